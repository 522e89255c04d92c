/** Runs fio next to a probe for comparison. */
import { execa } from 'execa';
import { OperationError, UsageError, errorCode, errorMessage } from '../../../common/base/errors.ts';
import { percentileMs } from '../../rules/disk/fio-times.ts';
import type { Latency, Probe } from '../../results/run/index.ts';
import { median, ratioOf, sum } from '../../base/stats/index.ts';
import { parseFioOutput } from './fio-output.ts';
import { findRecipe } from './recipes/index.ts';
import { measureProbe } from './run-probe.ts';
import type { ProbeEnvironment, ProbeOptions } from './setup.ts';
import { makeScratch, probedDirectory } from './scratch.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';

type FioFigures = NonNullable<Probe['fio']>;

/** The results of the first job with syncs. Throws UsageError if there is none. */
export function parseFio(text: string, name: string): FioFigures {
  const { version, syncs, samples = 0 } = parseFioOutput(text, name).find((job) => job.syncs !== undefined)!;
  const at = (level: number): number => {
    const ms = percentileMs(syncs!, level);
    if (ms === undefined) throw new UsageError(`${name} has no fsync p${level}`);
    return ms;
  };
  return { version, samples, p50Ms: at(50), p99Ms: at(99), p999Ms: at(99.9) };
}

/** Runs fio with a recipe's flags in `directory` and removes its file. Throws OperationError if fio is missing or fails. */
export async function runFio(
  directory: string,
  recipeFlags: readonly string[],
  { neededBytes = 0, signal }: { readonly neededBytes?: number; readonly signal?: AbortSignal | undefined } = {},
): Promise<FioFigures> {
  using scratch = makeScratch(directory, neededBytes, nodeDisk());
  const flags = ['--rw=write', '--ioengine=sync', '--fdatasync=1', ...recipeFlags, '--output-format=json'];
  try {
    const { stdout } = await execa('fio', ['--name=etcdmark', ...flags], {
      cwd: scratch.directory,
      ...(signal === undefined ? {} : { cancelSignal: signal }),
      cleanup: false,
    });
    return parseFio(stdout, 'fio');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') {
      throw new OperationError('fio is not installed: install it (Debian: apt-get install fio), or remove --with-fio');
    }
    if (error instanceof UsageError) throw error;
    throw new OperationError(`fio failed in ${directory}: ${errorMessage(error).split('\n')[0] ?? ''}`);
  }
}

/** Six pairs are the minimum for a 95% confidence interval. Each run is long enough for a p99, and the total stays under a minute. */
const PAIRS = { count: 6, sliceS: 4 };
export const FIO_PAIRS_S = 2 * PAIRS.count * PAIRS.sliceS;

/**
 * Runs a recipe and fio alternately, because the load on a disk changes from minute to minute. The order changes with each pair.
 * Undefined if it was aborted before there were two pairs.
 */
export async function compareWithFio(
  options: Pick<ProbeOptions, 'path' | 'recipe' | 'ratePerS' | 'liveEtcdAtRisk'>,
  environment: Pick<ProbeEnvironment, 'clock' | 'random' | 'signal'>,
  onPair: (pair: { readonly number: number; readonly count: number; readonly leftS: number }) => void,
  { count, sliceS } = PAIRS,
): Promise<FioFigures | undefined> {
  const { signal } = environment;
  const rateFlags = options.ratePerS === undefined ? [] : [`--rate_iops=${Math.round(options.ratePerS)}`];
  const { fioFlags = [], neededBytes = 0 } = findRecipe(options.recipe ?? '') ?? {};
  const flags = [...fioFlags, `--runtime=${sliceS}`, ...rateFlags];
  const measureFio = (): Promise<FioFigures> => runFio(probedDirectory(options.path), flags, { neededBytes, signal });
  const measureOwn = async (): Promise<Latency> =>
    (await measureProbe({ ...options, durationS: sliceS }, { ...environment, watchBeforeMs: 0 })).document.walFsyncMs;
  const pairs: { readonly fio: FioFigures; readonly own: Latency }[] = [];
  try {
    for (let i = 0; i < count && signal?.aborted !== true; i++) {
      onPair({ number: i + 1, count, leftS: 2 * sliceS * (count - i) });
      const first = i % 2 === 0 ? await measureFio() : undefined;
      const own = await measureOwn();
      pairs.push({ fio: first ?? (await measureFio()), own });
    }
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
  return pairs.length < 2 ? undefined : summarizePairs(pairs);
}

export function summarizePairs(pairs: readonly { readonly fio: FioFigures; readonly own: Latency }[]): FioFigures {
  const middle = (name: 'p50Ms' | 'p99Ms' | 'p999Ms'): number => median(pairs.map(({ fio }) => fio[name]));
  const ratio = (measureFio: 'p50Ms' | 'p99Ms', ownField: 'p50' | 'p99'): FioFigures['p99Ratio'] => {
    const slices = pairs.map(({ fio, own }) => ({ candidate: own[ownField] ?? 0, baseline: fio[measureFio] }));
    const { ratio, interval } = ratioOf(slices);
    return { ratio, low: interval[0], high: interval[1] };
  };
  return {
    version: pairs[0]!.fio.version,
    samples: sum(pairs, ({ fio }) => fio.samples),
    p50Ms: middle('p50Ms'),
    p99Ms: middle('p99Ms'),
    p999Ms: middle('p999Ms'),
    pairs: pairs.length,
    p50Ratio: ratio('p50Ms', 'p50'),
    p99Ratio: ratio('p99Ms', 'p99'),
  };
}
