/** Measures pairs. A pair runs each scenario on both the baseline and the candidate. */
import { join } from 'node:path';
import { open } from 'node:fs/promises';
import { definedOf } from '../../../../common/base/defined.ts';
import type { Random } from '../../../../common/base/random.ts';
import { SIDES, type Pair, type Side } from '../../../results/gate.ts';
import type { MetricName } from '../rules/metrics.ts';
import { SLICE_START_AFTER_MS, SliceLoads, type Observer, type Slice } from '../../../measure/runner/index.ts';
import { asClusters, BothSides, type ObserverFactory, type SideLog, type SideOptions } from './both-sides.ts';
import { dropIncomparable, DISK_HISTOGRAMS, slowestMember, type MetricValues } from './figures.ts';
import type { PairTimes } from './narrower.ts';
import { ProductionClusters } from './production.ts';
import { PROFILER_FLAG } from './profiler.ts';
import { measuresDisk, type Scenario } from './scenarios.ts';
import { groupByProcess } from './schedule.ts';
import { splitIntoTurns, takesTurns } from './turns.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { median } from '../../../base/stats/index.ts';

export interface PairOptions extends SideOptions {
  readonly random: Random;
}

export class PairRunner {
  /** For each disk metric, the candidate's slowest member in the latest pair. */
  readonly slowestMemberByMetric = new Map<MetricName, string>();
  /** Maps each metric to the scenario that measured it. */
  readonly scenarioOf = new Map<MetricName, Scenario>();
  readonly times: PairTimes = { scenarioS: new Map(), restartS: { empty: 0, filled: 0 }, failoverS: 0 };
  /** True once its load generators have stopped, after which it cannot measure. */
  isClosed = false;
  private readonly options: PairOptions;
  /** Two sets of load generators, assigned to the sides at random so that a generator cannot bias the comparison. */
  private readonly loads: readonly [SliceLoads, SliceLoads];
  private readonly sides: BothSides;
  /** Open only while they are measured, because the heartbeats of six members would disturb the other scenarios. */
  private readonly clusters: BothSides;
  private readonly production: ProductionClusters | undefined;
  /** Whether both sides support RangeStream. Undefined until a scenario needs to know. */
  private canStream: boolean | undefined;
  private readonly onAbort = (): void =>
    [...this.loads, this.sides, this.clusters, this.production].forEach((part) => part?.interrupt());

  constructor(options: PairOptions, log: SideLog) {
    this.options = options;
    this.sides = new BothSides(options, log);
    this.clusters = new BothSides(asClusters(options), log);
    if (options.plan.scenarios.some(({ isDelayed }) => isDelayed))
      this.production = new ProductionClusters(options, log);
    const { clock, generators: workers } = options;
    this.loads = [new SliceLoads(clock, { workers }), new SliceLoads(clock, { workers })];
    options.signal.addEventListener('abort', this.onAbort);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.options.signal.removeEventListener('abort', this.onAbort);
    await Promise.all(this.loads.map((loads) => loads.quit()));
    await this.sides.close();
    await this.closeClusters();
  }

  private async closeClusters(): Promise<void> {
    await this.clusters.close();
    await this.production?.close();
  }

  /**
   * Measures one pair on freshly started processes. Two processes of the same binary can differ by a few percent for their whole
   * lifetime, for example because of memory layout. Reusing them would make that difference look like a regression.
   */
  measure(scenarios: readonly Scenario[], seed: number, withFailover: boolean): Promise<Pair> {
    return this.measureGroups(scenarios, seed, withFailover).finally(() => this.closeClusters());
  }

  private async measureGroups(scenarios: readonly Scenario[], seed: number, withFailover: boolean): Promise<Pair> {
    const { times } = this;
    const { clock, random, plan } = this.options;
    const order = random.below(2) === 0 ? SIDES : SIDES.toReversed();
    const loads = random.below(2) === 0 ? this.loads : this.loads.toReversed();
    const figures: Record<Side, Record<MetricName, number>> = { baseline: {}, candidate: {} };
    const hasRunningSide = SIDES.some((side) => this.options[side].kind === 'endpoints');
    const keep = (side: Side, scenario: Scenario, measured: MetricValues): void => {
      const own = definedOf(measured);
      Object.assign(figures[side], own);
      for (const metric of Object.keys(own)) this.scenarioOf.set(metric, scenario);
    };
    const writing: Record<Side, Slice[]> = { baseline: [], candidate: [] };
    let lapStartMs = clock.nowMs();
    const lapS = (): number => {
      const fromMs = lapStartMs;
      lapStartMs = clock.nowMs();
      return (lapStartMs - fromMs) / 1_000;
    };
    let diskMs: number | undefined;
    for (const group of groupByProcess(scenarios)) {
      const first = group[0]!;
      this.sidesFor(first).order = order;
      const startMs = await this.start(first);
      const sides = this.sidesFor(first);
      if (!hasRunningSide) for (const side of SIDES) keep(side, first, { startMs: startMs?.[side] });
      const dir = sides.sharedDirectory();
      if (dir !== undefined) diskMs ??= await measureFsyncMs(clock, dir);
      times.restartS[first.isOnEmpty ? 'empty' : 'filled'] = lapS();
      if (!first.isOnEmpty) times.prefillS ??= times.restartS.filled;
      for (const scenario of group) {
        if (scenario.streaming === 'required' && !(await this.streamsLists(scenario))) continue;
        const slices = await this.measureSlices(scenario, order, loads, seed);
        sides.checkSyncs(slices, scenario.profile);
        for (const side of order) {
          if (measuresDisk(scenario)) writing[side].push(slices[side]);
          const other = side === 'baseline' ? slices.candidate : slices.baseline;
          keep(side, scenario, scenario.figuresOf(dropIncomparable(slices[side], other, hasRunningSide), other));
          const { probe } = scenario;
          if (probe)
            keep(
              side,
              scenario,
              await sides.attributeFailure(side, () => probe(sides.of(side), clock, hasRunningSide)),
            );
        }
        times.scenarioS.set(scenario, lapS());
      }
    }
    // A p99 over only some of the write scenarios would not be comparable with other pairs.
    const hasAllWrites = writing.baseline.length === plan.scenarios.filter(measuresDisk).length;
    const sides = this.sidesFor(scenarios.at(-1)!);
    for (const side of order) {
      for (const [metric, histogram] of hasAllWrites ? DISK_HISTOGRAMS : []) {
        const slowest = slowestMember(writing[side], histogram);
        if (slowest?.p99Ms !== undefined) figures[side][metric] = slowest.p99Ms;
        if (slowest && side === 'candidate') this.slowestMemberByMetric.set(metric, slowest.name);
      }
      if (withFailover)
        figures[side]['failoverMs'] = await sides.attributeFailure(side, () => sides.of(side).failOver(clock));
    }
    if (withFailover) times.failoverS = lapS();
    return { ...figures, diskMs };
  }

  /** Restarts both sides with the profiler enabled, and sends one slice that does not count toward the verdict. */
  async repeat(scenario: Scenario, createObserver: ObserverFactory): Promise<Record<Side, Slice>> {
    const sides = this.sidesFor(scenario);
    await sides.open();
    for (const side of SIDES) sides.of(side).target.data?.addFlags([PROFILER_FLAG]);
    await sides.each((side) => this.restart(sides, side, { isOnEmpty: scenario.isOnEmpty ?? false }));
    const observe = await sides.each((side) => createObserver(sides.of(side), side));
    return this.measureSlices({ ...scenario, isSimultaneous: false }, SIDES, this.loads, 0, (side, startMs) =>
      observe[side](startMs),
    );
  }

  private sidesFor({ isOnClusters, isDelayed }: Scenario): BothSides {
    if (isDelayed) return this.production!.sides;
    return isOnClusters ? this.clusters : this.sides;
  }

  /** Brings both sides into the scenario's initial state. New clusters are in that state already. */
  private async start(scenario: Scenario): Promise<Record<Side, number | undefined> | undefined> {
    const sides = this.sidesFor(scenario);
    await this.closeClusters();
    await (scenario.isDelayed ? this.production! : sides).open();
    return scenario.isOnClusters ? undefined : sides.each((side) => this.restart(sides, side, scenario));
  }

  /** Resets a side to the scenario's initial state. Resolves with the start time if the database is prefilled. */
  private async restart(
    sides: BothSides,
    side: Side,
    { isOnEmpty, launcher }: Pick<Scenario, 'isOnEmpty' | 'launcher'>,
  ): Promise<number | undefined> {
    const { plan, signal } = this.options;
    if (isOnEmpty) {
      await sides.attributeFailure(side, () => sides.of(side).clear(launcher));
      return undefined;
    }
    const profiles = plan.scenarios.filter((scenario) => !scenario.isOnEmpty).map(({ profile }) => profile);
    const content = { databaseBytes: plan.databaseBytes, profiles };
    try {
      return await sides.attributeFailure(side, () =>
        sides.of(side).renew(this.loads[SIDES.indexOf(side)]!, content, signal),
      );
    } catch (error) {
      // A partly filled database would differ from the other side's.
      await sides.close([side]);
      throw error;
    }
  }

  /** Both sides must get the same requests, so lists are streamed only if both support it. */
  private async streamsLists({ streaming }: Scenario): Promise<boolean> {
    return streaming !== undefined && (this.canStream ??= await this.sides.supportRangeStream());
  }

  private async measureSlices(
    scenario: Scenario,
    order: readonly Side[],
    loads: readonly SliceLoads[],
    seed: number,
    observe?: (side: Side, startMs: number) => Observer,
  ): Promise<Record<Side, Slice>> {
    const sides = this.sidesFor(scenario);
    const { clock, signal } = this.options;
    const { profile, isSimultaneous, via } = scenario;
    const streamsLists = await this.streamsLists(scenario);
    const start = await sides.each((side) => {
      const own = takesTurns(profile) && !isSimultaneous ? splitIntoTurns(profile, side === order[0]) : profile;
      return sides.prepare(side, loads[SIDES.indexOf(side)]!, own, seed, { streamsLists, via });
    });
    const send = async (side: Side, nowMs: number): Promise<Slice> => {
      const startMs = nowMs + SLICE_START_AFTER_MS;
      return sides.check(side, await start[side](startMs, observe?.(side, startMs)));
    };
    const nowMs = clock.nowMs();
    if (takesTurns(profile)) return sides.each((side) => send(side, nowMs));
    const first = await send(order[0]!, nowMs);
    const second = await send(order[1]!, clock.nowMs());
    signal.throwIfAborted();
    return order[0] === 'baseline' ? { baseline: first, candidate: second } : { baseline: second, candidate: first };
  }
}

/** The size of a WAL record for a typical Kubernetes object. */
const RECORD_BYTES = 2_300;
const MAX_FSYNCS = 20;
/** Caps the sampling time on a slow disk. */
const MAX_SAMPLING_MS = 150;

/**
 * Measures the median latency of a write plus fsync between workloads, to tell whether the disk was stable.
 * Leaves a small file in `dir`, which the caller must delete.
 */
async function measureFsyncMs(clock: Clock, dir: string): Promise<number> {
  const file = await open(join(dir, 'witness'), 'w', 0o600);
  try {
    // Preallocate the file, so that the timed fsyncs do not allocate space.
    await file.write(Buffer.alloc(MAX_FSYNCS * RECORD_BYTES));
    await file.sync();
    const record = Buffer.alloc(RECORD_BYTES, 1);
    const startMs = clock.nowMs();
    const timesMs: number[] = [];
    while (timesMs.length < MAX_FSYNCS && clock.nowMs() - startMs < MAX_SAMPLING_MS) {
      const beforeMs = clock.nowMs();
      await file.write(record, 0, RECORD_BYTES, timesMs.length * RECORD_BYTES);
      await file.datasync();
      timesMs.push(clock.nowMs() - beforeMs);
    }
    return median(timesMs);
  } finally {
    await file.close();
  }
}
