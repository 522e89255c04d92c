/** Measures the cluster stage. In each round, two new clusters get the same workload at the same time. */
import type { Target } from '../../../measure/cluster/index.ts';
import type { Reading } from '../../../measure/cluster/metrics/readings.ts';
import { SIDES, type Round, type Side } from '../../../results/gate.ts';
import { SLICE_START_AFTER_MS, SliceLoads, type SecondRecord, type Slice } from '../../../measure/runner/index.ts';
import { measuredMs, type Profile } from '../../../workload/index.ts';
import {
  asClusters,
  BothSides,
  extractSideFailures,
  type ObserverFactory,
  type SideLog,
  type SideOptions,
} from './both-sides.ts';
import { measureLiveHeap, PROFILER_FLAG, type Heap } from './profiler.ts';
import { summarizeRound, type RoundRecording } from './round-figures.ts';
import { type ClusterStage, withLoadTime } from './scenarios.ts';

export class RoundRunner {
  readonly stage: ClusterStage;
  /** The heap profiles of all members after each round. */
  readonly heaps: Record<Side, Uint8Array[]> = { baseline: [], candidate: [] };
  /** The pprof endpoint is the only way to trigger a garbage collection from outside. */
  private hasProfiler: boolean;
  private readonly options: SideOptions;
  private readonly log: SideLog;

  constructor(stage: ClusterStage, options: SideOptions, log: SideLog) {
    this.stage = stage;
    this.options = options;
    this.log = log;
    this.hasProfiler = SIDES.every((side) => options[side].kind === 'etcd');
  }

  /** Measures one round. `onSecond` is called for each second of the workload. */
  async measure(seed: number, loadS: number, onSecond: () => void): Promise<Round> {
    const profile = withLoadTime(this.stage.profile, loadS);
    const seconds: Record<Side, SecondRecord[]> = { baseline: [], candidate: [] };
    const seen: Partial<Record<Side, Omit<RoundRecording, 'slice' | 'seconds'>>> = {};
    const samplers: { abort: () => Promise<void> }[] = [];
    const watch: ObserverFactory = async (running, side) => {
      const before = await this.measureHeaps(running.target);
      return (startMs) => {
        const readings: Reading[] = [];
        const sampler = running.sample(this.options.clock, (reading) => readings.push(reading));
        samplers.push(sampler);
        return async () => {
          await sampler.abort();
          const after = await this.measureHeaps(running.target);
          this.heaps[side].push(...after.map(({ file }) => file));
          seen[side] = { startMs, readings, heapsBefore: before, heapsAfter: after };
        };
      };
    };
    const slices = await this.send(profile, seed, watch, (side, record) => {
      seconds[side].push(record);
      onSecond();
    }).finally(() => Promise.all(samplers.map((sampler) => sampler.abort())));
    const of = (side: Side): RoundRecording => ({ ...seen[side]!, slice: slices[side], seconds: seconds[side] });
    return summarizeRound({ baseline: of('baseline'), candidate: of('candidate') }, profile);
  }

  /** Runs an extra round that does not count toward the verdict. */
  repeat(createObserver: ObserverFactory): Promise<Record<Side, Slice>> {
    return this.send(this.stage.profile, 0, createObserver, () => undefined);
  }

  /** Runs one round on new generators and members, so that a difference between two processes does not carry over to the next round. */
  private async send(
    profile: Profile,
    seed: number,
    createObserver: ObserverFactory,
    onSecond: (side: Side, record: SecondRecord) => void,
  ): Promise<Record<Side, Slice>> {
    const { clock, signal, generators: workers } = this.options;
    // Alternate the order, so that any effect of going first does not always hit the same side.
    const order = seed % 2 === 0 ? SIDES : SIDES.toReversed();
    const sides = await this.start(order);
    const loads = order.map(
      (side) => new SliceLoads(clock, { workers }, { onSecond: (record) => onSecond(side, record) }),
    );
    const stop = (): void => loads.forEach((load) => load.stop());
    const interrupt = (): void => [...loads, sides].forEach((running) => running.interrupt());
    signal.addEventListener('abort', interrupt);
    try {
      const start = await sides.each((side) => sides.prepare(side, loads[order.indexOf(side)]!, profile, seed));
      const observe = await sides.each((side) => createObserver(sides.of(side), side));
      const startMs = clock.nowMs() + SLICE_START_AFTER_MS;
      // Stop on time, because unfinished jobs would otherwise run for another 20 s.
      const end = clock.after(SLICE_START_AFTER_MS + profile.warmup + measuredMs(profile), stop);
      const slices = await sides
        .each(async (side) => sides.check(side, await start[side](startMs, observe[side](startMs)), { isKept: true }))
        .finally(() => end.cancel());
      sides.checkSyncs(slices, profile);
      return slices;
    } finally {
      signal.removeEventListener('abort', interrupt);
      await Promise.all(loads.map((load) => load.quit()));
      await sides.close();
    }
  }

  private async start(order: readonly Side[]): Promise<BothSides> {
    const sides = new BothSides(asClusters(this.options, this.hasProfiler ? [PROFILER_FLAG] : []), this.log, order);
    try {
      await sides.open();
      return sides;
    } catch (error) {
      await sides.close();
      // An etcd-compatible program may reject the profiler flag.
      const isRefused =
        this.hasProfiler && extractSideFailures(error).some((failure) => failure.message.includes(PROFILER_FLAG));
      if (!isRefused) throw error;
      this.hasProfiler = false;
      return this.start(order);
    }
  }

  /** Returns an empty list without a profiler, or if a member does not respond. Memory is then reported as not covered. */
  private async measureHeaps({ members, connection: { tls } }: Target): Promise<Heap[]> {
    if (!this.hasProfiler) return [];
    const { clock, signal } = this.options;
    return Promise.all(members.map(({ clientUrl: url }) => measureLiveHeap({ url, tls, clock, signal }))).catch(
      () => [],
    );
  }
}
