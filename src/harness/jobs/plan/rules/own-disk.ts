/** Judges a running cluster's disks by the latencies that its members report. */
import { MIB } from '../../../../common/base/byte-units.ts';
import type { PassedLoad } from '../../../../common/disk-models/model.ts';
import { largest, smallest } from '../../../base/stats/index.ts';
import { type Buckets, latencyFromBuckets } from '../../../results/run/buckets.ts';
import { judgeDisk } from '../../../rules/disk/checks.ts';
import type { DiskCheck } from '../../../rules/disk/types.ts';
import { type WriteLoad, writeRatesWithBursts } from '../../../rules/planning/load.ts';

/** The name of a disk that only its cluster's metrics describe. */
export const OWN_DISK = 'current disk';
/** Source: etcd's alerts judge latencies over five minutes. */
const MIN_OBSERVED_S = 300;
/** Assumed: a sample of ten seconds can have twice the mean rate, and the mean lacks deletions and lease grants. */
const RATE_SPREAD = 2;
/** Assumed: a database below this size is too small to slow a disk. */
const SMALL_DATABASE_BYTES = 100 * MIB;

/** One member's histograms over a period. */
export interface DiskUse {
  readonly member: string;
  readonly seconds: number;
  readonly writes: number;
  readonly syncs: Buckets | undefined;
  readonly commits: Buckets | undefined;
}

export type OwnDiskRuling =
  | { readonly verdict: 'fail'; readonly member: string; readonly check: DiskCheck }
  | { readonly verdict: 'pass'; readonly syncP99Ms: number; readonly passedLoad: PassedLoad };

/** One slow member fails the disk, and a pass needs every member. `today` is the cluster's load. Undefined if the metrics do not decide. */
export function judgeOwnDisk(
  uses: readonly DiskUse[],
  today: WriteLoad,
  databaseBytes: number,
): OwnDiskRuling | undefined {
  const { isStrict = false } = today;
  const judged = uses.flatMap(({ member, seconds, syncs, commits }) => {
    if (seconds < MIN_OBSERVED_S || !syncs?.count) return [];
    const walFsyncMs = latencyFromBuckets(syncs);
    const backendCommitMs = commits?.count ? latencyFromBuckets(commits) : undefined;
    // The histograms cover days, so a single stall in them says little about the disk.
    const checks = judgeDisk([{ walFsyncMs, backendCommitMs }], { isStrict, isForecast: true }).filter(
      ({ id }) => id === 'wal-fsync' || id === 'backend-commit',
    );
    const isPassed = backendCommitMs !== undefined && checks.every(({ verdict }) => verdict === 'pass');
    return { member, check: checks[0]!, isPassed, syncP99Ms: walFsyncMs.p99! };
  });
  const slow = judged.find(({ check }) => check.verdict === 'fail');
  if (slow) return { verdict: 'fail', member: slow.member, check: slow.check };
  if (uses.length === 0 || judged.filter(({ isPassed }) => isPassed).length < uses.length) return undefined;
  const carriedPerS = smallest(uses.map(({ writes, seconds }) => writes / seconds));
  // The latencies of a cluster that was idle until now say nothing about today's load.
  if (RATE_SPREAD * carriedPerS < today.writesPerS) return undefined;
  const { burstRevocationsPerS = 0, ...writes } = writeRatesWithBursts(today);
  return {
    verdict: 'pass',
    syncP99Ms: largest(judged.map(({ syncP99Ms }) => syncP99Ms)),
    passedLoad: {
      writes: { ...writes, burstRevocationsPerS },
      databaseBytes: Math.max(databaseBytes, SMALL_DATABASE_BYTES),
      isStrict,
    },
  };
}
