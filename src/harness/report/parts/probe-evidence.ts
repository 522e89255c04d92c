/** The charts and tables behind a probe's verdict. The recipe's own chart or table comes first. */
import { TIMING_NAMES } from '../../rules/disk/checks.messages.ts';
import { judgedLatency } from '../../rules/disk/stored.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatRate,
  formatPercent,
} from '../../base/format/figures.ts';
import { isMeasured, type Latency, type Probe } from '../../results/run/index.ts';
import { TIMINGS, type Timings } from '../../results/run/timings.ts';
import { type Blocks, chart, collapsed, facts, paragraph, section, table, terminalOnly } from '../blocks.ts';
import { fsyncChart } from '../charts/distribution.ts';
import { ladderChart } from '../charts/latency-by-rate.ts';
import { neighbourChart } from '../charts/neighbours.ts';
import { probeLatencyChart, probeRateChart } from '../charts/probe-over-time.ts';
import { byPercentile, percentiles, throughputText } from './common.ts';
import { ifKnown, joined } from './phrases.ts';
import { intervalText, p99Name } from './probe-answer.ts';
import { hostFacts } from './probe-host.ts';
import { judgedName, recipeView, fioText } from './probe-recipes.ts';

export function probeEvidence(probe: Probe): Blocks {
  const budgetMs = probe.budgetMs;
  const { table: recipeTable } = recipeView(probe);
  const [name, draw] = probe.ladder ? (['ladder', ladderChart] as const) : (['neighbours', neighbourChart] as const);
  const latencies = listLatencies(probe);
  const naming =
    probe.recipe === 'backend'
      ? TIMING_NAMES.backendCommitMs
      : probe.ladder && { title: `Distribution of ${judgedName(probe)}`, calls: 'writes' };
  return [
    recipeTable && chart(name, () => draw(probe, recipeTable, budgetMs), table(recipeTable)),
    chart('series', () => probeLatencyChart(probe, budgetMs)),
    chart('rate', () => probeRateChart(probe)),
    chart('fsync', () =>
      fsyncChart(judgedLatency(probe), budgetMs, naming ?? { whileCompacting: probe.compaction?.walFsyncMs }),
    ),
    byPercentile('disk-percentiles', 'Disk latency by percentile', '', latencies),
    latencyTable(probe, latencies),
    paragraph(fioText(probe)),
    peerTable(probe),
    terminalOnly(section('Volume and host', diskFacts(probe))),
    collapsed('Volume and host', diskFacts(probe)),
  ];
}

/** Lists the measured latencies. The details of fsyncs and commits follow those two timings. */
function listLatencies(probe: Probe): { label: string; latency: Latency }[] {
  const whileCompacting: Timings = probe.compaction ?? {};
  const [fsync, commit, ...others] = TIMINGS.map((timing) => ({
    label: TIMING_NAMES[timing].operation,
    latency: withMaxOf(probe[timing], whileCompacting[timing]),
  }));
  return [
    fsync!,
    { label: 'WAL write (before fsync)', latency: probe.writeMs },
    commit!,
    { label: 'WAL fsync during compaction', latency: probe.compaction?.walFsyncMs },
    { label: 'Backend commit during compaction', latency: probe.compaction?.backendCommitMs },
    ...others,
    { label: 'WAL segment switch', latency: probe.segmentSwitchMs },
  ].flatMap(({ label, latency }) => (isMeasured(latency) ? [{ label, latency }] : []));
}

/** An overall latency has only a weighted share of the compaction's samples, so it can lack the slowest. */
function withMaxOf(overall: Latency | undefined, part: Latency | undefined): Latency | undefined {
  return isMeasured(overall) && isMeasured(part) ? { ...overall, max: Math.max(overall.max, part.max) } : overall;
}

/** Says how reliable a p99.9 is. */
function p999ReliabilityText({ count }: Latency): string {
  return count < 1000
    ? 'There are too few samples for a reliable p99.9.'
    : `The p99.9 is based on the slowest ${pluralize(Math.floor(count / 1000), 'sample')}.`;
}

function latencyTable(probe: Probe, latencies: readonly { label: string; latency: Latency }[]): Blocks {
  const rows = latencies.map(({ label, latency }) => [
    label,
    latency.isCountUnknown === true ? '–' : formatCount(latency.count),
    ...percentiles(latency, 'p50', 'p90', 'p99', 'p999', 'max'),
  ]);
  if (probe.fio !== undefined && probe.recipe !== 'fio') {
    const { version, samples, p50Ms, p99Ms, p999Ms } = probe.fio;
    rows.push([version, formatCount(samples), formatMs(p50Ms), '–', formatMs(p99Ms), formatMs(p999Ms), '–']);
  }
  return table({
    title: 'Latency by operation',
    columns: ['Operation', 'Samples', 'p50', 'p90', 'p99', 'p99.9', 'Max'],
    rows,
    note: p999ReliabilityText(judgedLatency(probe)),
  });
}

function peerTable({ peers = [] }: Probe): Blocks {
  const figures = (latency: Latency): string[] => [formatCount(latency.count), ...percentiles(latency, 'mean', 'p99')];
  return table({
    title: 'Peer RTT',
    columns: ['Peer', 'Connections', 'Mean', 'p99', 'Requests', 'Mean', 'p99'],
    rows: peers.map(({ address, connectMs, requestMs }) => [address, ...figures(connectMs), ...figures(requestMs)]),
    note: 'Opening a connection takes one network round trip. Request latency also includes the peer’s processing time.',
  });
}

function diskFacts(probe: Probe): Blocks {
  const { path, volume, method, deviceUse, host, maxRateWithinBudgetPerS } = probe;
  const yesNo = (value: boolean): string => (value ? 'yes' : 'no');
  const writers = (deviceUse?.otherWriters ?? []).map(
    ({ command, pid, writtenBytes }) => `${command} (${pid}) ${formatBytes(writtenBytes)}`,
  );
  const limits = (volume.ioLimits ?? []).map(({ cgroup, writesPerS, writeBytesPerS }) =>
    joined(
      [cgroup, ifKnown(writesPerS, formatRate), ifKnown(writeBytesPerS, (bytes) => `${formatBytes(bytes)}/s`)],
      ' ',
    ),
  );
  return facts([
    ['Path', path],
    ['Device', [volume.device, volume.model].filter((part) => part !== null).join(', ')],
    ['Device stack', (volume.stack ?? []).join(' › ')],
    ['Device class', volume.class],
    ['Class note', volume.classNote],
    ['Size', ifKnown(volume.sizeBytes, formatBytes)],
    ['Free space', ifKnown(volume.freeBytes, formatBytes)],
    ['Filesystem', [volume.filesystem, volume.mountPoint].filter((part) => part).join(' on ')],
    ['Mount options', volume.mountOptions],
    ['Rotational', ifKnown(volume.rotational, yesNo)],
    ['I/O scheduler', volume.scheduler],
    ['Write cache', volume.writeCache],
    ['FUA (forced unit access)', ifKnown(volume.fua, yesNo)],
    ['cgroup write limits', limits.join(', ')],
    [p99Name(probe), intervalText(probe)],
    ['Back-to-back fsync p50', ifKnown(probe.traits?.busySyncMs.p50, formatMs)],
    ['fsync p50 after idle', ifKnown(probe.traits?.idleSyncMs.p50, formatMs)],
    ['Synchronous write throughput', ifKnown(probe.traits, (speed) => throughputText(probe, speed))],
    ['Uncached read throughput', ifKnown(probe.traits?.coldRead, (speed) => throughputText(probe, speed))],
    ['Bytes per write', method === undefined ? null : formatCount(method.writeBytes)],
    ['File size', ifKnown(method?.fileBytes, formatBytes)],
    ['Preallocation', method?.preallocation],
    ['Device writes per fsync', deviceUse === undefined ? null : formatNumber(deviceUse.writesPerSync)],
    ['Bytes written per fsync', deviceUse === undefined ? null : formatBytes(deviceUse.writtenBytesPerSync)],
    ['Flushes per fsync', ifKnown(deviceUse?.flushesPerSync, formatNumber)],
    ['Utilization before the probe', ifKnown(deviceUse?.busyShareBefore, formatPercent)],
    ['Writes before the probe', ifKnown(deviceUse?.writesPerSBefore, formatRate)],
    ['Other writing processes', writers.join(', ')],
    ['Max fsync rate within the limit', ifKnown(maxRateWithinBudgetPerS, formatRate)],
    ...hostFacts(probe),
    ['Swap', host === undefined ? null : host.swapBytes === 0 ? 'off' : formatBytes(host.swapBytes)],
    ['Transparent huge pages', host?.transparentHugePages],
    ['CPU governor', host?.cpuGovernor],
  ]);
}

/** The p99 limit of the probes, or undefined if their limits differ. */
export function commonBudgetMs(probes: readonly Probe[]): number | undefined {
  const [first, other] = new Set(probes.map(({ budgetMs }) => budgetMs));
  return other === undefined ? first : undefined;
}
