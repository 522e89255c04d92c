/** Watches the host and the disk's other users while a probe runs. */
import type { Clock } from '../../../common/base/clock.ts';
import { countCopies, hasParity } from '../host/block-devices.ts';
import type { Tree } from '../host/index.ts';
import type { Observations } from '../../rules/disk/warnings.ts';
import type { Window } from '../../rules/disk/windows.ts';
import type { HostDelays } from '../../results/run/index.ts';
import { watchCpuUse } from './cpu-use.ts';
import { watchDisk } from './disk-watch.ts';
import { HostLog } from './host-log.ts';
import type { LoadRunner } from './load/load.ts';
import type { Measurement } from './load/measurement.ts';
import { canBeStall } from './load/stall-log.ts';
import type { WorkerRunner } from './load/worker-runner.ts';
import type { ProbeSetup } from './setup.ts';

export interface Surroundings extends Pick<Observations, 'cpuUse' | 'activity'> {
  readonly hostDelays: HostDelays | undefined;
  readonly hostWindows: readonly Window[];
}

export interface SurroundingsWatch {
  /** Ends the record of the host's CPU use and jitter. Its pauses still count, because they can explain a stall. */
  stopCounting(): void;
  /** Loads must start through this runner, which drives the watch. */
  readonly runner: LoadRunner;
  readonly host: HostLog | undefined;
  /** Returns what was seen so far, on the time axis of `main`. */
  readonly read: (main: Measurement, idleWritesPerS: number | undefined) => Surroundings;
  stop(): Promise<void>;
}

/** Often enough to see a process that writes for less than a second. */
const POLL_MS = 200;

export async function watchSurroundings(
  { path, facts, limits, liveEtcd, recipe }: ProbeSetup,
  runner: WorkerRunner,
  tree: Tree,
  clock: Clock,
): Promise<SurroundingsWatch> {
  const ownPids = [process.pid, liveEtcd?.pid ?? []].flat();
  const disk = watchDisk(tree, clock, {
    path,
    names: facts.disks.map(({ name }) => name),
    copies: facts.device && countCopies(facts.device),
    hasParity: facts.device && hasParity(facts.device),
    ownPids,
    mount: facts.mount,
  });
  const control = await runner.startControl?.();
  const cpus = watchCpuUse(tree, clock);
  const host = control && new HostLog(control, limits, cpus.unseenMs);
  const poll = (): void => {
    disk.poll();
    timer = clock.after(POLL_MS, poll);
  };
  // A fio recipe pauses for each batch, and nothing else may run between its batches.
  let timer = recipe.fioFlags ? undefined : clock.after(POLL_MS, poll);
  const readHost = () => ({ cpu: cpus.totals(), jitter: host?.totals(), hostWindows: host?.windows() ?? [] });
  let counted: ReturnType<typeof readHost> | undefined;
  return {
    host,
    stopCounting: () => void (counted = readHost()),
    runner: {
      start: (spec, onBatch) =>
        runner.start(spec, (batch, originMs) => {
          disk.addSyncs(batch.length);
          cpus.poll();
          host?.update();
          for (const { atMs, writeMs, syncMs, switchMs, cpuWaitMs = 0 } of batch) {
            const endMs = originMs + atMs;
            const durationMs = Math.max(writeMs + syncMs, switchMs);
            host?.addIo(endMs - durationMs, endMs);
            if (canBeStall(spec, durationMs)) host?.addCall(endMs, durationMs, cpuWaitMs);
          }
          onBatch(batch, originMs);
          if (timer === undefined) disk.poll();
        }),
    },
    read({ hostSplit: split, hostSeries: series, originMs }, idleWritesPerS) {
      const { cpu, jitter, hostWindows } = counted ?? readHost();
      const { cpuUse, ...counters } = cpu;
      const totals = jitter && { ...host!.totals()!, wakeUpMs: jitter.wakeUpMs, lateShare: jitter.lateShare };
      return {
        cpuUse,
        hostDelays: totals && split && { ...totals, ...counters, split, series },
        hostWindows,
        activity: { ...disk.activity(originMs), idleWritesPerS },
      };
    },
    async stop() {
      timer?.cancel();
      await control?.stop();
    },
  };
}
