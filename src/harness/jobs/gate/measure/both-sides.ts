/** Manages the running baseline and candidate: starts them, sends them slices of a workload, and attributes failures to a side. */
import { dirname } from 'node:path';
import type { Clock } from '../../../../common/base/clock.ts';
import { errorMessage } from '../../../../common/base/errors.ts';
import {
  DataDirectoryError,
  volumeFault,
  startTarget,
  type Target,
  type TargetSpec,
} from '../../../measure/cluster/index.ts';
import { latencyFromBuckets } from '../../../results/run/buckets.ts';
import type { Snapshot } from '../../../results/run/index.ts';
import { SIDES, type Side } from '../../../results/gate.ts';
import {
  findResponseFault,
  findSkippedFsyncs,
  findSlowResponse,
  findMemberFaults,
  type Fault,
  type SideFault,
} from '../rules/faults.ts';
import {
  SliceTarget,
  startRestored,
  TargetFailure,
  timeMaintenance,
  type Observer,
  type Routing,
  type Slice,
  type SliceLoads,
  type MaintenanceTimes,
} from '../../../measure/runner/index.ts';
import type { Profile } from '../../../workload/index.ts';
import { countWalFsyncs } from './figures.ts';
import { CLUSTER_STAGE_MEMBERS, type GatePlan } from './scenarios.ts';
import { admit } from '../../../measure/cluster/admission.ts';

export const GATE_PREFIX = '/etcdmark/gate';

export interface SideOptions extends Readonly<Record<Side, TargetSpec>> {
  readonly plan: GatePlan;
  /** Number of load generators per side. */
  readonly generators?: number;
  readonly allowKubernetes: boolean;
  readonly allowCompaction: boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called whenever both sides are up, before a workload runs. */
  readonly onOpen?: (versions: SideLog['versions']) => void;
}

/** The same sides as empty clusters of at least three members, with `moreFlags`. */
export function asClusters(options: SideOptions, moreFlags: readonly string[] = []): SideOptions {
  const grow = (spec: TargetSpec): TargetSpec =>
    spec.kind === 'endpoints'
      ? spec
      : {
          ...spec,
          members: Math.max(CLUSTER_STAGE_MEMBERS, spec.members),
          flags: [...(spec.flags ?? []), ...moreFlags],
        };
  const { baseline, candidate, plan } = options;
  return { ...options, baseline: grow(baseline), candidate: grow(candidate), plan: { ...plan, backup: undefined } };
}

/** A fault on one side that aborts the current pair or round. */
export class SideFailure extends Error {
  readonly fault: SideFault;

  constructor(side: Side, fault: Fault, options?: ErrorOptions) {
    super(`the ${side} failed: ${'message' in fault ? fault.message : fault.id}`, options);
    this.fault = { ...fault, side };
  }
}

/** Extracts the side failures from an error, and rethrows any other error. */
export function extractSideFailures(error: unknown): SideFailure[] {
  if (error instanceof SideFailure) return [error];
  if (error instanceof AggregateError) return error.errors.flatMap(extractSideFailures);
  throw error;
}

/** Collects everything that the gate learns about the two sides, apart from metrics. */
export class SideLog {
  readonly versions: Partial<Record<Side, string>> = {};
  readonly snapshots: Partial<Record<Side, Snapshot>> = {};
  /** Warnings for the user, such as keys that must be deleted manually. */
  readonly warnings: string[] = [];
  readonly faults: SideFault[] = [];
  /** Members that expose no disk metrics. */
  readonly membersWithoutMetrics = new Set<string>();
  /** Why gate/production runs without its fsync delay. */
  whyUndelayed: string | undefined;
}

/** Called before a workload runs. Returns a function that starts observing the side at the workload's start time. */
export type ObserverFactory = (target: SliceTarget, side: Side) => Promise<(startMs: number) => Observer>;

export class BothSides {
  /** The first side is started, prepared and loaded slightly before the second. */
  order: readonly Side[];
  private readonly options: SideOptions;
  private readonly log: SideLog;
  private readonly running = new Map<Side, SliceTarget>();
  /** A running cluster gets no new room if its side is opened again. */
  private readonly membersAtStart: Partial<Record<Side, Target['membersAtStart']>> = {};
  private readonly maintenanceTimes: Partial<Record<Side, MaintenanceTimes>> = {};

  constructor(options: SideOptions, log: SideLog, order: readonly Side[] = SIDES) {
    this.options = options;
    this.order = order;
    this.log = log;
  }

  of(side: Side): SliceTarget {
    return this.running.get(side)!;
  }

  /** Runs `action` on both sides concurrently. If both fail, the thrown error holds both failures. */
  async each<T>(action: (side: Side) => Promise<T>): Promise<Record<Side, T>> {
    const { signal } = this.options;
    signal.throwIfAborted();
    const settled = await Promise.allSettled(this.order.map(action));
    const failures = settled.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason as unknown] : []));
    if (failures.length > 0) throw new AggregateError(failures);
    signal.throwIfAborted();
    const of = (side: Side): T => (settled[this.order.indexOf(side)] as PromiseFulfilledResult<T>).value;
    return { baseline: of('baseline'), candidate: of('candidate') };
  }

  /** Starts or connects to each side that is not open yet. */
  async open(): Promise<void> {
    // Time the backups sequentially, so that neither side disturbs the other.
    for (const side of SIDES) await this.timeBackup(side);
    await this.each((side) => this.openSide(side));
    this.options.onOpen?.(this.log.versions);
  }

  interrupt(): void {
    for (const running of this.running.values()) running.interrupt();
  }

  async close(sides: readonly Side[] = SIDES): Promise<void> {
    for (const side of sides) {
      const left = await this.running.get(side)?.close();
      this.running.delete(side);
      this.log.warnings.push(...(left ?? []));
    }
  }

  /** Resolves with the function that sends the slice. */
  async prepare(
    side: Side,
    loads: SliceLoads,
    profile: Profile,
    seed: number,
    routing: Routing = {},
  ): Promise<(startMs: number, observer?: Observer) => Promise<Slice>> {
    const send = await this.attributeFailure(side, () =>
      this.of(side).prepare(loads, profile, seed, this.options.signal, routing),
    );
    return (startMs, observer) => this.attributeFailure(side, () => send(startMs, observer));
  }

  async supportRangeStream(): Promise<boolean> {
    const { clock } = this.options;
    const { baseline, candidate } = await this.each((side) =>
      this.attributeFailure(side, () => this.of(side).supportsRangeStream(clock)),
    );
    return baseline && candidate;
  }

  /**
   * Records the faults of a slice, and throws SideFailure if its metrics are unusable. With `isKept`, failed requests are only
   * recorded.
   */
  check(side: Side, slice: Slice, { isKept = false } = {}): Slice {
    this.options.signal.throwIfAborted();
    const found = findResponseFault(slice);
    const fault: Fault | undefined = isKept && found?.kind === 'unserved' ? { ...found, kind: 'errors' } : found;
    if (fault !== undefined && fault.kind !== 'errors') throw new SideFailure(side, fault);
    const faults = fault === undefined ? [] : [fault];
    for (const { name, walFsync, backendCommit, values } of slice.use.members) {
      if (walFsync === undefined) this.log.membersWithoutMetrics.add(`${name} of the ${side}`);
      const calls = [walFsync, backendCommit].flatMap((times) => (times ? latencyFromBuckets(times) : []));
      faults.push(...findMemberFaults(name, calls, values.leaderChanges));
    }
    // All members see the same election, so count each type of fault once.
    this.log.faults.push(...new Map(faults.map((fault) => [fault.kind, { ...fault, side }])).values());
    return slice;
  }

  /** Throws SideFailure if the candidate skipped WAL fsyncs that the baseline performed. */
  checkSyncs({ baseline, candidate }: Readonly<Record<Side, Slice>>, profile: Profile): void {
    const fault = findSkippedFsyncs(countWalFsyncs(baseline, profile), countWalFsyncs(candidate, profile));
    if (fault !== undefined) throw new SideFailure('candidate', fault);
  }

  async attributeFailure<T>(side: Side, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof TargetFailure)) throw error;
      const fault = volumeFault(this.running.get(side)?.target);
      if (fault !== undefined) throw fault;
      const hasExited = this.running.get(side)?.target.failure() !== undefined;
      if (hasExited) throw new SideFailure(side, { id: 'ended', kind: 'broken', message: error.message });
      throw new SideFailure(side, { id: 'no-service', kind: 'unserved', message: error.message });
    }
  }

  /**
   * Returns a directory on the disk that both sides use. Undefined if their data roots differ, because the disks may then be the
   * change under test.
   */
  sharedDirectory(): string | undefined {
    const { baseline, candidate } = this.options;
    if (baseline.kind === 'endpoints' || candidate.kind === 'endpoints') return undefined;
    const dataDir = this.running.get('baseline')?.target.members[0]?.dataDir;
    const roots = [baseline, candidate].map(admit).flatMap(({ dataRoot, walRoot }) => [dataRoot, walRoot ?? dataRoot]);
    return dataDir === undefined || new Set(roots).size > 1 ? undefined : dirname(dataDir);
  }

  /** Times the restore and maintenance of the backup, once per side. */
  private async timeBackup(side: Side): Promise<void> {
    const { [side]: spec, plan } = this.options;
    if (plan.backup === undefined || spec.kind === 'endpoints') return;
    try {
      this.maintenanceTimes[side] ??= await timeMaintenance(spec, plan.backup, this.options);
    } catch (error) {
      if (error instanceof DataDirectoryError) throw error;
      throw new SideFailure(side, { id: 'bad-backup', kind: 'unserved', message: errorMessage(error) });
    }
  }

  private start(side: Side): Promise<Target> {
    const { [side]: given, plan, clock, signal } = this.options;
    const spec = given.kind === 'etcd' ? { ...given, electsAtOnce: true } : given;
    const maintenanceTimes = this.maintenanceTimes[side];
    if (!plan.backup || !maintenanceTimes || spec.kind === 'endpoints') return startTarget(spec, { clock, signal });
    const profiles = plan.scenarios.map(({ profile }) => profile);
    return startRestored(spec, plan.backup, { maintenanceTimes, profiles, isSampled: true, clock, signal });
  }

  private async openSide(side: Side): Promise<void> {
    if (this.running.has(side)) return;
    const { clock, signal } = this.options;
    signal.throwIfAborted();
    const onResponse = (tookMs: number): void => {
      const fault = findSlowResponse(tookMs);
      if (fault !== undefined) this.log.faults.push({ ...fault, side });
    };
    let target: Target | undefined;
    try {
      target = await this.start(side);
      if (target.snapshot !== undefined) this.log.snapshots[side] = target.snapshot;
      this.log.versions[side] = target.version;
      const membersAtStart = (this.membersAtStart[side] ??= target.cluster?.members);
      this.running.set(
        side,
        await SliceTarget.connect({ ...target, membersAtStart }, `${GATE_PREFIX}/${side}`, this.options, {
          clock,
          onResponse,
        }),
      );
    } catch (error) {
      await target?.stop();
      if (error instanceof DataDirectoryError) throw error;
      throw new SideFailure(side, { id: 'no-start', kind: 'unserved', message: errorMessage(error) }, { cause: error });
    }
  }
}
