/** The report that lists disk models with their latencies, limits and sources. */
import { type PublishedMeasurement, withoutOverwrites } from '../../../../common/disk-models/index.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { capitalize, pluralize, formatCount, formatMs } from '../../../base/format/figures.ts';
import type { Verdict } from '../../../results/run/index.ts';
import { latencyRangeText } from '../../../rules/disk-models.messages.ts';
import {
  answer,
  type Blocks,
  reportOnly,
  terminalOnly,
  list,
  paragraph,
  section,
  table,
} from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

const FAST_ENOUGH: Readonly<Record<Verdict, string>> = { pass: 'yes', inconclusive: 'probably not', fail: 'no' };

export function describeDisks({ disks }: ResultOf<'disks'>, { details }: ReportOptions): Blocks {
  const limitMs = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
  const limit = formatMs(limitMs);
  const sources = [...new Set(disks.flatMap((disk) => disk.sources))];
  const rows = disks.map((disk) => [
    [disk.name, ...(disk.aliases ?? [])].join(', '),
    formatMs(disk.p50Ms),
    formatMs(disk.p99Ms),
    fastEnoughText(disk, limitMs),
    joined([ifKnown(disk.writesPerS, formatCount) ?? '–', ifKnown(disk.burstWritesPerS, formatCount)], ', burst '),
    disk.confidence,
  ]);
  const ranges = disks.flatMap(({ name, measurements = [] }) => {
    const text = latencyRangeText(withoutOverwrites(measurements));
    return text === '' ? [] : { title: `${name}:`, text };
  });
  const quoted = disks.flatMap(({ name, measurements = [] }) =>
    measurements.map((one) => ({ title: `${name}:`, text: describeMeasurement(one, sources) })),
  );
  const each = list(disks.map((disk) => ({ title: `${disk.name}:`, text: describeModel(disk, sources) })));
  return [
    reportOnly(answer({ subject: 'Disk models', text: pluralize(disks.length, 'disk model') })),
    table({
      columns: ['Model', 'fsync p50', 'fsync p99', 'Fast enough', 'IOPS', 'Confidence'],
      rows,
    }),
    disks.some(({ name }) => name.startsWith('gp3-busy')) &&
      paragraph('gp3-busy, or gp3:root, is a root volume that etcd shares with the system, images and logs.'),
    paragraph(
      `etcd needs an fsync p99 below ${limit} and enough IOPS for write bursts. Latencies are modeled for a disk below its IOPS limit, so probe the actual disk. “Fast enough” assumes a small cluster, and says “probably” for a class of drives with a good published p99. To check your own, run: etcdmark plan --nodes 300 --disk gp3`,
    ),
    paragraph(
      'Confidence is high for disks with three or more published measurements, and medium with one or two. It is low for assumed latencies, which alone never give a “yes” or a “no”. Measurements of overwrites do not count, because etcd’s appends are slower.',
    ),
    details ? each : [reportOnly(each), terminalOnly(paragraph('For details on one model, run: etcdmark disks gp3'))],
    ranges.length > 0 && section('Published fsync latency', list(ranges)),
    details && quoted.length > 0 && section('Measurements', list(quoted)),
    sources.length > 0 && section('Sources', list(sources, 'steps')),
  ];
}

function fastEnoughText(disk: ResultOf<'disks'>['disks'][number], limitMs: number): string {
  const { verdict, p99Ms, confidence, writesPerS, measurements = [] } = disk;
  // An assumed latency never fails a disk.
  if (verdict === 'fail' && (p99Ms < limitMs || confidence === 'low')) return 'too few IOPS';
  if (verdict !== 'inconclusive' || p99Ms >= limitMs) return FAST_ENOUGH[verdict];
  // A published latency does not settle a doubt about the IOPS.
  const isSupported = writesPerS === null && withoutOverwrites(measurements).some((one) => one.p99Ms !== undefined);
  return isSupported ? 'probably' : 'unknown';
}

function describeModel(disk: ResultOf<'disks'>['disks'][number], sources: readonly string[]): string {
  const { title, text, note, asOf } = disk;
  const cited = disk.sources.map((source) => sources.indexOf(source) + 1).join(', ');
  const verdict = text?.startsWith('fsync') ? text : ifKnown(text, capitalize);
  return joined([`${title}.`, verdict && `${verdict}.`, note, cited && `Sources as of ${asOf}: ${cited}.`], ' ');
}

const PATTERNS: Readonly<Record<PublishedMeasurement['pattern'], string>> = {
  append: 'appends',
  overwrite: 'overwrites',
  unstated: 'write pattern unknown',
};

function describeMeasurement(measurement: PublishedMeasurement, sources: readonly string[]): string {
  const { method, pattern, source } = measurement;
  return `${latencyRangeText([measurement])} (${method}; ${PATTERNS[pattern]}; source ${sources.indexOf(source) + 1})`;
}
