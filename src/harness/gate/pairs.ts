/** Measures one pair after the other: both sides of a gate, under each scenario. */
import { dirname } from 'node:path';
import type { Clock } from '../../common/base/clock.ts';
import { definedOf } from '../../common/base/defined.ts';
import { errorMessage } from '../../common/base/errors.ts';
import type { Random } from '../../common/base/random.ts';
import { fullVolume, startTarget, type Target, type TargetSpec } from '../cluster/index.ts';
import { latencyOfBuckets } from '../results/run/buckets.ts';
import type { Snapshot } from '../results/run/index.ts';
import { SIDES, type Pair, type Side } from '../results/gate.ts';
import { faultOfAnswers, faultsOfMember, type Fault, type SideFault } from '../judge/gate/faults.ts';
import type { MetricName } from '../judge/gate/metrics.ts';
import { faultText } from '../report/wording/gate.ts';
import {
  mayWrite,
  SLICE_START_AFTER_MS,
  SliceLoads,
  SliceTarget,
  startRestored,
  TargetFailure,
  timeUpkeep,
  type Observer,
  type Slice,
  type Upkeep,
} from '../runner/index.ts';
import type { Profile } from '../workload/index.ts';
import { syncMs } from './disk-witness.ts';
import { asIfRunning, DISK_HISTOGRAMS, slowestMember } from './figures.ts';
import type { GatePlan, Scenario } from './scenarios.ts';
import { inTurns, takesTurns } from './turns.ts';

export interface PairOptions {
  readonly baseline: TargetSpec;
  readonly candidate: TargetSpec;
  readonly plan: GatePlan;
  /** For each side. */
  readonly generators?: number;
  readonly allowKubernetes: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
}

/** Ends a pair. */
export class SideFailure extends Error {
  readonly fault: SideFault;

  constructor(side: Side, fault: Fault) {
    super(`the ${side} ${faultText(fault)}`);
    this.fault = { ...fault, side };
  }
}

export class PairMeter {
  readonly versions: Partial<Record<Side, string>> = {};
  readonly snapshots: Partial<Record<Side, Snapshot>> = {};
  /** What must be done by hand, such as deleting keys. */
  readonly warnings: string[] = [];
  readonly faults: SideFault[] = [];
  /** Members that report nothing about their disk. */
  readonly unseen = new Set<string>();
  /** The member of the candidate behind each metric of the disks, in the last pair. */
  readonly memberOf = new Map<MetricName, string>();
  /** Of every metric that one scenario has measured. */
  readonly scenarioOf = new Map<MetricName, Scenario>();
  private readonly options: PairOptions;
  /** One for each side. They change sides at random, so that a difference between the sides cannot come from the generators. */
  private readonly loads: readonly [SliceLoads, SliceLoads];
  private readonly sides = new Map<Side, SliceTarget>();
  private readonly upkeep: Partial<Record<Side, Upkeep>> = {};
  private readonly onAbort = (): void => this.loads.forEach((loads) => loads.stop());

  constructor(options: PairOptions) {
    this.options = options;
    const { clock, generators: workers } = options;
    this.loads = [new SliceLoads(clock, { workers }), new SliceLoads(clock, { workers })];
    options.signal.addEventListener('abort', this.onAbort);
  }

  async close(): Promise<void> {
    this.options.signal.removeEventListener('abort', this.onAbort);
    await Promise.all(this.loads.map((loads) => loads.quit()));
    for (const side of SIDES) await this.closeSide(side);
  }

  /**
   * Both sides are started anew for each pair. Two processes of one program can differ by a few percent as long as they run, for
   * example because of where their memory lies. Such a difference would look like a regression.
   */
  async measure(scenarios: readonly Scenario[], seed: number, withFailover: boolean): Promise<Pair> {
    const { clock, random } = this.options;
    // One after the other, so that neither is timed beside the other.
    for (const side of SIDES) await this.timeBackup(side);
    await this.both((side) => this.open(side));
    const firstOnEmpty = scenarios.findIndex(({ isOnEmpty }) => isOnEmpty);
    if (firstOnEmpty !== 0) await this.both((side) => this.renew(side, scenarios));
    const folder = this.folderToProbe();
    const diskMs = folder === undefined ? undefined : await syncMs(clock, folder);
    const order = random.below(2) === 0 ? SIDES : SIDES.toReversed();
    const loads = random.below(2) === 0 ? this.loads : this.loads.toReversed();
    const figures: Record<Side, Record<MetricName, number>> = { baseline: {}, candidate: {} };
    const hasRunningSide = SIDES.some((side) => this.options[side].kind === 'endpoints');
    const writing: Record<Side, Slice[]> = { baseline: [], candidate: [] };
    for (const scenario of scenarios) {
      if (scenario === scenarios[firstOnEmpty] || scenario.isOnFresh) await this.both((side) => this.clear(side));
      const slices = await this.measureSlices(scenario.profile, order, loads, seed);
      for (const side of SIDES) {
        if (mayWrite(scenario.profile)) writing[side].push(slices[side]);
        const own = definedOf(scenario.figuresOf(hasRunningSide ? asIfRunning(slices[side]) : slices[side]));
        Object.assign(figures[side], own);
        for (const metric of Object.keys(own)) this.scenarioOf.set(metric, scenario);
      }
    }
    for (const side of order) {
      for (const [metric, histogram] of DISK_HISTOGRAMS) {
        const slowest = slowestMember(writing[side], histogram);
        if (slowest?.p99Ms !== undefined) figures[side][metric] = slowest.p99Ms;
        if (slowest && side === 'candidate') this.memberOf.set(metric, slowest.name);
      }
      if (withFailover) figures[side]['failoverMs'] = await this.failOver(side);
    }
    return { ...figures, diskMs };
  }

  /** Starts the sides anew with more flags, and sends them one slice that is not judged. */
  async repeat(
    scenario: Scenario,
    flags: readonly string[],
    observerOf: (side: SliceTarget, name: Side) => Promise<(startMs: number) => Observer>,
  ): Promise<Record<Side, Slice>> {
    await this.both((side) => this.open(side));
    for (const { target } of this.sides.values()) target.data?.addFlags(flags);
    await this.both((side) => (scenario.isOnEmpty ? this.clear(side) : this.renew(side, [scenario])));
    const observe = await this.both((side) => observerOf(this.sides.get(side)!, side));
    return this.measureSlices(scenario.profile, SIDES, this.loads, 0, (side, startMs) => observe[side](startMs));
  }

  /** If both sides fail, both failures are thrown. */
  private async both<T>(action: (side: Side) => Promise<T>): Promise<Record<Side, T>> {
    const { signal } = this.options;
    signal.throwIfAborted();
    const [baseline, candidate] = await Promise.allSettled(SIDES.map(action));
    const failures = [baseline!, candidate!].flatMap((one) =>
      one.status === 'rejected' ? [one.reason as unknown] : [],
    );
    if (failures.length > 0) throw new AggregateError(failures);
    signal.throwIfAborted();
    const values = [baseline!, candidate!].map((one) => (one as PromiseFulfilledResult<T>).value);
    return { baseline: values[0]!, candidate: values[1]! };
  }

  /** Once for each side that begins with a backup. */
  private async timeBackup(side: Side): Promise<void> {
    const { [side]: spec, plan } = this.options;
    if (plan.backup === undefined || spec.kind === 'endpoints') return;
    try {
      this.upkeep[side] ??= await timeUpkeep(spec, plan.backup, this.options);
    } catch (error) {
      throw new SideFailure(side, { id: 'bad-backup', kind: 'unserved', message: errorMessage(error) });
    }
  }

  private start(side: Side): Promise<Target> {
    const { [side]: spec, plan, clock, signal } = this.options;
    const upkeep = this.upkeep[side];
    if (!plan.backup || !upkeep || spec.kind === 'endpoints') return startTarget(spec, { clock, signal });
    const profiles = plan.scenarios.map(({ profile }) => profile);
    return startRestored(spec, plan.backup, { upkeep, profiles, isSampled: true, clock, signal });
  }

  /** Starts the side, or connects to it, if it is not open. */
  private async open(side: Side): Promise<void> {
    if (this.sides.has(side)) return;
    const { signal, allowKubernetes } = this.options;
    signal.throwIfAborted();
    let target: Target | undefined;
    try {
      target = await this.start(side);
      if (target.snapshot !== undefined) this.snapshots[side] = target.snapshot;
      this.versions[side] = target.version;
      this.sides.set(side, await SliceTarget.connect(target, `/etcdmark/gate/${side}`, allowKubernetes));
    } catch (error) {
      await target?.stop();
      throw new SideFailure(side, { id: 'no-start', kind: 'unserved', message: errorMessage(error) });
    }
  }

  private async renew(side: Side, scenarios: readonly Scenario[]): Promise<void> {
    const { plan, signal } = this.options;
    const profiles = scenarios.filter(({ isOnEmpty }) => !isOnEmpty).map(({ profile }) => profile);
    const content = { databaseBytes: plan.databaseBytes, profiles };
    try {
      await this.blame(side, () => this.sides.get(side)!.renew(this.loads[SIDES.indexOf(side)]!, content, signal));
    } catch (error) {
      // A database that is partly filled would differ from that of the other side.
      await this.closeSide(side);
      throw error;
    }
  }

  private clear(side: Side): Promise<void> {
    return this.blame(side, () => this.sides.get(side)!.clear());
  }

  private async closeSide(side: Side): Promise<void> {
    const left = await this.sides.get(side)?.close();
    this.sides.delete(side);
    if (left !== undefined) this.warnings.push(left);
  }

  /** Undefined if the sides have different folders: these can be on two disks, whose difference is then the question. */
  private folderToProbe(): string | undefined {
    const { baseline, candidate } = this.options;
    if (baseline.kind === 'endpoints' || candidate.kind === 'endpoints') return undefined;
    const dataDir = this.sides.get('baseline')?.target.members[0]?.dataDir;
    return dataDir === undefined || baseline.dataRoot !== candidate.dataRoot ? undefined : dirname(dataDir);
  }

  private async measureSlices(
    profile: Profile,
    order: readonly Side[],
    loads: readonly SliceLoads[],
    seed: number,
    observe?: (side: Side, startMs: number) => Observer,
  ): Promise<Record<Side, Slice>> {
    const { clock, signal } = this.options;
    const start = await this.both((side) => {
      const own = takesTurns(profile) ? inTurns(profile, side === order[0]) : profile;
      return this.blame(side, () => this.sides.get(side)!.prepare(loads[SIDES.indexOf(side)]!, own, seed));
    });
    const send = async (side: Side, nowMs: number): Promise<Slice> => {
      const startMs = nowMs + SLICE_START_AFTER_MS;
      return this.checked(side, await this.blame(side, () => start[side](startMs, observe?.(side, startMs))));
    };
    const nowMs = clock.nowMs();
    if (takesTurns(profile)) return this.both((side) => send(side, nowMs));
    const first = await send(order[0]!, nowMs);
    const second = await send(order[1]!, clock.nowMs());
    signal.throwIfAborted();
    return order[0] === 'baseline' ? { baseline: first, candidate: second } : { baseline: second, candidate: first };
  }

  private failOver(side: Side): Promise<number> {
    return this.blame(side, () => this.sides.get(side)!.failOver(this.options.clock));
  }

  private async blame<T>(side: Side, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof TargetFailure)) throw error;
      const full = fullVolume(this.sides.get(side)?.target);
      if (full !== undefined) throw full;
      const hasEnded = this.sides.get(side)?.target.failure() !== undefined;
      if (hasEnded) throw new SideFailure(side, { id: 'ended', kind: 'broken', message: error.message });
      throw new SideFailure(side, { id: 'no-service', kind: 'unserved', message: error.message });
    }
  }

  private checked(side: Side, slice: Slice): Slice {
    this.options.signal.throwIfAborted();
    const fault = faultOfAnswers(slice);
    if (fault !== undefined && fault.kind !== 'errors') throw new SideFailure(side, fault);
    const faults = fault === undefined ? [] : [fault];
    for (const { name, walFsync, backendCommit, values } of slice.use.members) {
      if (walFsync === undefined) this.unseen.add(`${name} of the ${side}`);
      const calls = [walFsync, backendCommit].flatMap((times) => (times ? latencyOfBuckets(times) : []));
      faults.push(...faultsOfMember(name, calls, values.leaderChanges));
    }
    // All members see the same election, so each kind counts once.
    this.faults.push(...new Map(faults.map((one) => [one.kind, { ...one, side }])).values());
    return slice;
  }
}
