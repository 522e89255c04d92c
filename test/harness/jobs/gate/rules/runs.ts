/** Stored runs to compare, and what can be wrong with them. */
import { latencyFromBuckets, type Buckets } from '../../../../../src/harness/results/run/buckets.ts';
import { slowestByP99, type Run } from '../../../../../src/harness/results/run/index.ts';
import { buildRun } from '../../../../support/run-builder.ts';

export const RUN = buildRun({ durationS: 3, kind: 'etcd', changes: { disk: undefined } });
export const dateOf = (day: number): string => new Date(Date.UTC(2026, 2, day)).toISOString();

export function night(day: number, cpuUsPerOp = 100 + 3 * Math.sin(2 * day), changes: Partial<Run> = {}): Run {
  return { ...RUN, id: `night-${day}`, startedAt: dateOf(day), server: { ...RUN.server, cpuUsPerOp }, ...changes };
}

export const NIGHTS = Array.from({ length: 20 }, (_, i) => night(i + 1));

/** etcd's histogram of syncs that all take this long. */
export function bucketsOf(ms: number, count: number): Buckets {
  const bounds = [...Array.from({ length: 14 }, (_, i) => 2 ** i / 1_000), Infinity];
  return {
    count,
    sumS: (count * ms) / 1_000,
    bounds: bounds.map((leS) => ({ leS, count: ms / 1_000 <= leS ? count : 0 })),
  };
}

export type Change = (run: Run) => Run;

export const same: Change = (run) => run;
export const server =
  (fields: Partial<Run['server']>): Change =>
  (run) => ({ ...run, server: { ...run.server, ...fields } });
export const total =
  (fields: Partial<Run['total']>): Change =>
  (run) => ({ ...run, total: { ...run.total, ...fields } });
export const errors = (share: number): Change => total({ errors: Math.round(share * RUN.total.scheduled) });

/** One more member, which makes fewer syncs the slower they are. */
export const member =
  (walMs: number, commitMs = 3): Change =>
  (run) => {
    const { members: others = [] } = run.server;
    const members = [
      ...others,
      {
        name: `m${others.length + 1}`,
        walFsyncMs: latencyFromBuckets(bucketsOf(walMs, Math.ceil(18_000 / walMs))),
        backendCommitMs: latencyFromBuckets(bucketsOf(commitMs, 300)),
      },
    ];
    const walFsyncMs = slowestByP99(members.map((one) => one.walFsyncMs));
    return server({ members, walFsyncMs, backendCommitMs: slowestByP99(members.map((one) => one.backendCommitMs)) })(
      run,
    );
  };

/** They are too few to move the totals. */
export const lists =
  (factor: number, count = 30): Change =>
  (run) => {
    const list = run.operations['list']!;
    const responseMs = { ...list.responseMs, p50: factor * list.responseMs.p50!, count };
    return { ...run, operations: { ...run.operations, list: { ...list, responseMs } } };
  };
