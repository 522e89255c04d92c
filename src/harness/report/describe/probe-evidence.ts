/** The measurements behind the verdict of a probe. The chart or table of its recipe comes first. */
import { judgedLatency } from '../../judge/disk/stored.ts';
import {
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatRate,
  formatShare,
  isMeasured,
  type Latency,
  type Probe,
} from '../../results/run/index.ts';
import { type Blocks, chart, facts, paragraph, section, table } from '../blocks.ts';
import { fsyncChart } from '../charts/distribution.ts';
import { ladderChart } from '../charts/latency-by-rate.ts';
import { neighbourChart } from '../charts/neighbours.ts';
import { probeLatencyChart, probeRateChart } from '../charts/probe-over-time.ts';
import { byPercentile, ifKnown, joined, percentiles } from './parts.ts';
import { budgetOf, intervalText } from './probe-answer.ts';
import { judgedName, recipeView, fioText } from './probe-recipes.ts';

export function probeEvidence(probe: Probe): Blocks {
  const budgetMs = budgetOf(probe);
  const { table: ofRecipe } = recipeView(probe);
  const [name, draw] = probe.ladder ? (['ladder', ladderChart] as const) : (['neighbours', neighbourChart] as const);
  const latencies = Object.entries({
    fdatasync: probe.walFsyncMs,
    'write before fdatasync': probe.writeMs,
    'backend commit': probe.backendCommitMs,
    'fdatasync in a compaction': probe.compaction?.walFsyncMs,
    'backend commit in a compaction': probe.compaction?.backendCommitMs,
    'wait of a write': probe.writeWaitMs,
    'WAL segment switch': probe.segmentSwitchMs,
  }).flatMap(([label, latency]) => (isMeasured(latency) ? [{ label, latency }] : []));
  const naming = { title: `Latency: ${judgedName(probe)}`, calls: 'syncs' };
  return [
    ofRecipe && chart(name, () => draw(probe, ofRecipe, budgetMs), table(ofRecipe)),
    chart('fsync', () => fsyncChart(judgedLatency(probe), budgetMs, naming)),
    chart('series', () => probeLatencyChart(probe, budgetMs)),
    chart('rate', () => probeRateChart(probe)),
    byPercentile('disk-percentiles', 'Disk latency by percentile', '', latencies),
    latencyTable(probe, latencies),
    paragraph(fioText(probe)),
    peerTable(probe),
    section('Disk', diskFacts(probe)),
  ];
}

/** Says how reliable a p99.9 is. */
function samplesAboveP999({ count }: Latency): string {
  return count < 1000 ? 'too few samples' : `${formatCount(Math.floor(count / 1000))} samples are above it`;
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
    title: 'Latencies',
    columns: ['Operation', 'Samples', 'p50', 'p90', 'p99', 'p99.9', 'Max'],
    rows,
    note: `Reliability of the p99.9: ${samplesAboveP999(judgedLatency(probe))}.`,
  });
}

function peerTable({ peers = [] }: Probe): Blocks {
  const figures = (latency: Latency): string[] => [formatCount(latency.count), ...percentiles(latency, 'mean', 'p99')];
  return table({
    title: 'Round trips to peers',
    columns: ['Peer', 'Connects', 'Mean', 'p99', 'Requests', 'Mean', 'p99'],
    rows: peers.map(({ address, connectMs, requestMs }) => [address, ...figures(connectMs), ...figures(requestMs)]),
    note: 'A connect takes one network round trip. A request also includes the time that the peer needs to answer.',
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
    ['Device layers, top first', (volume.stack ?? []).join(' › ')],
    ['Class', volume.class],
    ['Note on the class', volume.classNote],
    ['Size', ifKnown(volume.sizeBytes, formatBytes)],
    ['Free', ifKnown(volume.freeBytes, formatBytes)],
    ['Filesystem', [volume.filesystem, volume.mountPoint].filter((part) => part).join(' on ')],
    ['Mount options', volume.mountOptions],
    ['Rotational', ifKnown(volume.rotational, yesNo)],
    ['Scheduler', volume.scheduler],
    ['Write cache', volume.writeCache],
    ['FUA (forced unit access)', ifKnown(volume.fua, yesNo)],
    ['cgroup write limits', limits.join(', ')],
    ['p99', intervalText(probe)],
    ['Small sync, back to back (median)', ifKnown(probe.traits?.busySyncMs.p50, formatMs)],
    ['Small sync after a pause (median)', ifKnown(probe.traits?.idleSyncMs.p50, formatMs)],
    ['Throughput of synced writes', ifKnown(probe.traits?.bytesPerS, (bytes) => `${formatBytes(bytes)}/s`)],
    ['Bytes per write', method === undefined ? null : formatCount(method.writeBytes)],
    ['File size', ifKnown(method?.fileBytes, formatBytes)],
    ['Preallocation', method?.preallocation],
    ['Device writes per sync', deviceUse === undefined ? null : formatNumber(deviceUse.writesPerSync)],
    ['Bytes written per sync', deviceUse === undefined ? null : formatBytes(deviceUse.writtenBytesPerSync)],
    ['Flushes per sync', ifKnown(deviceUse?.flushesPerSync, formatNumber)],
    ['Busy before the probe', ifKnown(deviceUse?.busyShareBefore, formatShare)],
    ['Writes before the probe', ifKnown(deviceUse?.writesPerSBefore, formatRate)],
    ['Other processes that wrote', writers.join(', ')],
    ['Highest rate within the limit', ifKnown(maxRateWithinBudgetPerS, formatRate)],
    ['Swap', host === undefined ? null : host.swapBytes === 0 ? 'off' : formatBytes(host.swapBytes)],
    ['Transparent huge pages', host?.transparentHugePages],
    ['CPU governor', host?.cpuGovernor],
  ]);
}
