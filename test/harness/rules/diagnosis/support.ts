/** A healthy cluster of three members, watched for a minute. Tests change what they are about. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { buildDiagnosisContext } from '../../../../src/harness/rules/diagnosis/context.ts';
import { findCauses, isDiskTheCause, type Explanation } from '../../../../src/harness/rules/diagnosis/cause.ts';
import { checkCluster, type CheckRuling } from '../../../../src/harness/jobs/operations/rules/checks.ts';
import { DEFAULT_THRESHOLDS } from '../../../../src/harness/rules/thresholds.ts';
import type { ClusterFacts } from '../../../../src/harness/results/diagnosis/facts.ts';
import type { Buckets } from '../../../../src/harness/results/run/buckets.ts';
import type { MachineSample, MemberSample, Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import type { MemberInfo } from '../../../../src/harness/results/diagnosis/schema.ts';

const SECONDS = 60;
const NAMES = ['etcd-1', 'etcd-2', 'etcd-3'] as const;
export const MIB = 1_048_576;

/** The best explanation, with all named causes and the answer to "Was it the disk?". */
export function findCause(
  watched: Timeline,
  limits = DEFAULT_THRESHOLDS,
): Explanation & { causes: Explanation[]; isDisk: boolean | undefined } {
  const context = buildDiagnosisContext(watched, limits);
  const found = findCauses(context);
  const causes = found.filter(({ cause }) => cause !== 'none' && cause !== 'unknown');
  return { ...found[0], causes, isDisk: isDiskTheCause(found, context) };
}

export function checksOf(watched: Timeline, facts: ClusterFacts, limits = DEFAULT_THRESHOLDS): CheckRuling[] {
  return checkCluster(buildDiagnosisContext(watched, limits), facts);
}

/** `count` durations in the bucket of etcd's histogram that ends at `underMs`. */
export function durations(count: number, underMs: number): Buckets {
  const boundsMs = [...Array.from({ length: 14 }, (_, i) => 2 ** i), Infinity];
  const bounds = boundsMs.map((ms) => ({ leS: ms / 1_000, count: ms < underMs ? 0 : count }));
  return { count, sumS: (count * 0.75 * underMs) / 1_000, bounds };
}

/** Syncs of 9 ms, for which etcd's histogram does not tell on which side of 10 ms they lie. */
export const UNDECIDED_SYNCS: Buckets = { ...durations(100, 16), sumS: 0.9 };

/** What test/bench/diagnose.mjs recorded of a real etcd 3.6, each with the cause that it planted. */
export function recordings(): [cause: string, recorded: Timeline][] {
  const folder = join(import.meta.dirname, 'timelines');
  return readdirSync(folder).map((file) => [
    file.replace('.json.gz', ''),
    JSON.parse(gunzipSync(readFileSync(join(folder, file))).toString()) as Timeline,
  ]);
}

interface Changes {
  readonly members?: readonly MemberInfo[];
  /** What differs from a healthy second of a member. */
  readonly sample?: (member: string, t: number) => Partial<MemberSample>;
  readonly machine?: (t: number) => Partial<MachineSample>;
}

/** etcd-1 leads. */
export function timeline({ members, sample, machine }: Changes = {}): Timeline {
  const seconds = Array.from({ length: SECONDS }, (_, i) => i + 1);
  return {
    startedAt: '2026-12-17T09:47:00.000Z',
    durationS: SECONDS,
    members: members ?? NAMES.map((name, i) => ({ name, endpoint: `10.0.0.${i + 1}:2379`, id: `a${i}` })),
    samples: seconds.flatMap((t) =>
      NAMES.map((member) => ({
        member,
        t,
        seconds: 1,
        answerMs: 3,
        readMs: 4,
        isLeader: member === 'etcd-1',
        leaderChanges: 0,
        leadersSeen: 1,
        startedAtS: Date.parse('2026-12-16T09:48:00Z') / 1_000,
        databaseBytes: 100 * MIB,
        quotaBytes: 2_048 * MIB,
        sentBytes: 100_000,
        syncs: durations(100, 2),
        ...sample?.(member, t),
      })),
    ),
    machine: seconds.map((t) => ({ t, seconds: 1, lagMs: 0, disks: [], ...machine?.(t) })),
  };
}
