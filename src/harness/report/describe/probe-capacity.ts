/** What a probe found beside its verdict: what the disk can do, and what a member does to it. */
import {
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatSeconds,
  formatShare,
} from '../../results/run/index.ts';
import type { Probe } from '../../results/run/index.ts';
import { type Blocks, facts } from '../blocks.ts';
import { joined, orDash, roughly } from './parts.ts';

export function capacityFacts(probe: Probe): Blocks {
  const { traits, compaction, database, wear, load } = probe;
  return facts([
    ['Compaction', compaction && compactionText(compaction)],
    ['Writes', speedText(traits)],
    ['Database', database && databaseText(database, load?.name)],
    ['Cold read', traits?.coldRead && database && coldReadText(traits.coldRead, database.sizeBytes)],
    ['Wear', wear && wearText(wear)],
  ]);
}

/** For the one line of a probe. */
export function capacityParts({ traits, wear }: Probe): (string | undefined)[] {
  return [speedText(traits), wear && wearText(wear)];
}

function speedText(traits: Probe['traits']): string | undefined {
  return traits?.iops ? `${formatCount(roughly(traits.iops))} IOPS, ${formatBytes(traits.bytesPerS)}/s` : undefined;
}

function compactionText({ durationS, share, walFsyncMs, backendCommitMs }: NonNullable<Probe['compaction']>): string {
  const p99s = `WAL fsync ${orDash(walFsyncMs, 'p99')}, commit ${orDash(backendCommitMs, 'p99')}`;
  return `${formatMs(1000 * durationS)} (${formatShare(share)} of the time); p99 during it: ${p99s}`;
}

function databaseText({ sizeBytes, isGiven, roomBytes }: NonNullable<Probe['database']>, load = 'this load'): string {
  const size = `${formatBytes(sizeBytes)}${isGiven ? '' : ` from ${load}`}`;
  return joined([size, roomBytes !== undefined && `the volume has room for ${formatBytes(roomBytes)}`], '; ');
}

function coldReadText(speed: NonNullable<NonNullable<Probe['traits']>['coldRead']>, sizeBytes: number): string {
  const took = (bytesPerS: number): string => formatSeconds(roughly(sizeBytes / bytesPerS));
  return `${took(speed.bytesPerS)} at a start; ${took(speed.pagewiseBytesPerS)} if the database falls out of memory`;
}

function wearText({ bytesPerYear, enduranceBytes }: NonNullable<Probe['wear']>): string {
  const terabytes = (bytes: number): string => `${formatNumber(bytes / 1e12)} TB`;
  const life =
    enduranceBytes &&
    `${terabytes(enduranceBytes)} last ${formatNumber(roughly(enduranceBytes / bytesPerYear))} years at most`;
  return joined([`at least ${terabytes(roughly(bytesPerYear))} written a year`, life || undefined], '; ');
}
