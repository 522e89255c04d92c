/**
 * Runs light, steady fsyncs alongside a heavy load that can be toggled. Together they show whether the disk slows down when another host
 * writes heavily.
 */
import type { Disk } from '../../../common/base/disk.ts';
import { median } from '../../base/stats/index.ts';
import type { LoadSpec, RunningLoad } from './load/load.ts';
import { fixedSize } from './load/record-sizes.ts';
import { workerRunner } from './load/worker-runner.ts';
import { makeScratch, probedDirectory } from './scratch.ts';

interface LightOptions {
  readonly path: string;
  readonly disk: Disk;
  readonly ratePerS: number;
}

interface LightSyncs {
  /** Starts a load of back-to-back fsyncs in the same scratch directory. Resolves after its first samples. */
  startHeavy(seed: number): Promise<RunningLoad>;
  /** Rejects if the disk fails. */
  readonly ended: Promise<void>;
  /** Ends the syncs and removes their files. */
  stop(): Promise<void>;
}

const FILE_BYTES = 4 << 20;
const RECORD_BYTES = 4_096;
/** Several writers, because one alone may use only a small part of what the storage can do. */
const HEAVY_WRITERS = 4;

/** Syncs at a steady rate until it is stopped. `onSyncs` gets their latencies in ms. */
export function lightSyncs(options: LightOptions, onSyncs: (syncsMs: readonly number[]) => void): LightSyncs {
  const { path, disk, ratePerS } = options;
  const runner = workerRunner(disk);
  const neededBytes = (HEAVY_WRITERS + 1) * FILE_BYTES;
  const scratch = makeScratch(probedDirectory(path), neededBytes, disk);
  const buildSpec = (seed: number): LoadSpec => {
    const directory = scratch.nextDirectory();
    const recordSizes = fixedSize(RECORD_BYTES);
    return { shape: { kind: 'append', directory, fileBytes: FILE_BYTES, recordSizes, atEnd: 'again' }, seed };
  };
  const light = runner.start({ ...buildSpec(1), ratePerS }, (batch) => onSyncs(batch.map(({ syncMs }) => syncMs)));
  // Callers receive the error through `ended` or `stop`.
  light.ended.catch(() => undefined);
  return {
    startHeavy: async (seed) => {
      const firstSync = Promise.withResolvers<void>();
      const load = runner.start(buildSpec(seed), () => firstSync.resolve());
      await Promise.race([firstSync.promise, load.ended]);
      return load;
    },
    ended: light.ended,
    async stop() {
      light.stop();
      try {
        await light.ended;
      } finally {
        scratch.remove();
      }
    },
  };
}

export interface Turns {
  /** Returns the median fsync latency since the last call, or undefined without samples. */
  take(): number | undefined;
  /** Resolves when the heavy load runs, or has ended. */
  setHeavy(isOn: boolean): Promise<void>;
  /** Ends both loads and removes their files. */
  stop(): Promise<void>;
}

/** High enough for a median within two seconds, and low enough not to affect other hosts, even on slow shared storage. */
const LIGHT_PER_S = 10;

export function takeTurns(path: string, disk: Disk): Turns {
  const syncsMs: number[] = [];
  const light = lightSyncs({ path, disk, ratePerS: LIGHT_PER_S }, (some) => syncsMs.push(...some));
  let heavy: RunningLoad[] = [];
  const setHeavy = async (isOn: boolean): Promise<void> => {
    const before = heavy;
    const seeds = Array.from({ length: isOn ? HEAVY_WRITERS : 0 }, (_, i) => i + 2);
    heavy = await Promise.all(seeds.map((seed) => light.startHeavy(seed)));
    for (const load of before) load.stop();
    await Promise.all(before.map((load) => load.ended));
  };
  return {
    take: () => (syncsMs.length === 0 ? undefined : median(syncsMs.splice(0))),
    setHeavy,
    async stop() {
      try {
        await setHeavy(false);
      } finally {
        await light.stop();
      }
    },
  };
}
