/** Describes a probe's results other than the checks: disk performance, compaction and wear. */
import { formatBytes, formatCount, formatMs, formatNumber, formatPercent } from '../../../base/format/figures.ts';
import type { Probe } from '../../../results/run/index.ts';
import { type Blocks, facts } from '../../../report/blocks.ts';
import { mayBeBurst } from '../../../rules/disk/credits.ts';
import { orDash, throughputText } from '../../../report/parts/common.ts';
import { joined, roughly } from '../../../report/parts/phrases.ts';

export function capacityFacts(probe: Probe): Blocks {
  const { traits, compaction, database, wear, load } = probe;
  return facts([
    ['Write performance', speedText(probe)],
    ['Uncached reads', traits?.coldRead && coldReadText(probe, traits.coldRead)],
    ['Compaction time', compaction && compactionText(compaction)],
    ['p99 during compaction', compaction && compactionLatencyText(compaction)],
    ['Simulated database', database && databaseText(database, load?.name)],
    ['Drive wear', wear && wearText(wear)],
  ]);
}

/** Returns the parts for the --quiet line. */
export function capacityParts(probe: Probe): (string | undefined)[] {
  return [speedText(probe), probe.wear && wearText(probe.wear)];
}

function speedText(probe: Probe): string | undefined {
  const { traits } = probe;
  if (!traits?.iops) return undefined;
  const caveat = mayBeBurst(probe) ? ' (both may be a burst)' : '';
  return `${formatCount(roughly(traits.iops))} IOPS, ${formatBytes(traits.bytesPerS)}/s${caveat}`;
}

function compactionText({ durationS, share }: NonNullable<Probe['compaction']>): string {
  return `${formatMs(1000 * durationS)} (${formatPercent(share)} of the compaction interval)`;
}

function compactionLatencyText({ walFsyncMs, backendCommitMs }: NonNullable<Probe['compaction']>): string {
  return `WAL fsync ${orDash(walFsyncMs, 'p99')}, backend commit ${orDash(backendCommitMs, 'p99')}`;
}

function databaseText(
  { sizeBytes, isGiven, roomBytes }: NonNullable<Probe['database']>,
  name = 'the workload',
): string {
  const size = `${formatBytes(sizeBytes)}${isGiven ? '' : ` (sized for ${name})`}`;
  return joined([size, roomBytes !== undefined && `${formatBytes(roomBytes)} available`], ', ');
}

function coldReadText(probe: Probe, speed: NonNullable<NonNullable<Probe['traits']>['coldRead']>): string {
  return `${throughputText(probe, speed)}; ${formatBytes(speed.pagewiseBytesPerS)}/s page by page`;
}

function wearText({ bytesPerYear, enduranceBytes }: NonNullable<Probe['wear']>): string {
  const terabytes = (bytes: number): string => `${formatNumber(bytes / 1e12)} TB`;
  const life =
    enduranceBytes &&
    `a ${terabytes(enduranceBytes)} endurance rating lasts at most ${formatNumber(roughly(enduranceBytes / bytesPerYear))} years`;
  return joined([`at least ${terabytes(roughly(bytesPerYear))} written per year`, life || undefined], '; ');
}
