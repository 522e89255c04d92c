/** A gauge judges one resource of a member under any load. Every state, date and limit in a plan is a search over gauges. */
import type { AnswerResource } from '../../results/plan-answer.ts';
import type { State } from '../../results/plan-terms.ts';
import { worstState } from './answer.ts';
import type { CpuUse } from './cpu.ts';
import type { DiskLoad, WriteLoad } from './load.ts';

export interface MemoryUse extends Readonly<Record<'usedBytes' | 'databaseBytes' | 'liveBytes' | 'listBytes', number>> {
  /** `listBytes` if all data that may be unseen objects belongs to the largest list. */
  readonly worstListBytes: number;
  /** What the Raft log adds if that data is the history of rewritten objects instead. */
  readonly unseenLogBytes: number;
  /** The part of `usedBytes` that the recommended snapshot count would free. */
  readonly longLogBytes: number;
  /** What a running etcd uses beyond `usedBytes`, as last observed and at its observed peak. */
  readonly excess?: Readonly<Record<'latestBytes' | 'peakBytes', number>> | undefined;
}

/** What a cluster of one size asks of a member. A search needs only some of the figures, so each is computed on demand. */
export interface Use {
  /** Whole nodes. Zero if unknown. */
  readonly nodes: number;
  /** Includes the pods of a workload, also the finished ones. */
  readonly pods: () => number;
  readonly databaseBytes: () => number;
  /** Whether the high estimate could fill this quota, if this is the load at the horizon. */
  readonly mayFill: (quotaBytes: number) => boolean;
  /** The part of `disk` that is fast to compute. */
  readonly writes: () => WriteLoad;
  readonly disk: () => DiskLoad;
  readonly memory: () => MemoryUse;
  /** `disk` and `memory` assume the recommended snapshot count. These are the figures with the cluster's own. */
  readonly untuned: { readonly memory: () => MemoryUse; readonly walBytes: () => number };
  readonly cpu: () => CpuUse;
  /** The history that the slowest paged list needs, with the margin, as a share of the history that is kept. */
  readonly listShare: () => number;
}

export interface Gauge {
  readonly resource: AnswerResource;
  /** Infinity if no limit is known. */
  readonly has: number;
  /** The amount that leaves the recommended margin. Absent if no amount describes the resource. */
  readonly need?: (use: Use) => number;
  /** Short below the minimum, and tight below the need. This is often much faster than `need`. */
  readonly state: (use: Use) => State;
}

/** The worst state of any of the gauges under any of the loads. */
export function readState(gauges: readonly Gauge[], uses: readonly Use[]): State {
  return worstState(gauges.flatMap((gauge) => uses.map((use) => gauge.state(use))));
}
