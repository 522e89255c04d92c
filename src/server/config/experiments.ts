/**
 * Flags that simulate slow disks and networks. etcd does not have them. They start with `experiment`, so that nobody takes a
 * result measured with them for a normal one.
 */
import { UsageError } from '../../common/base/errors.ts';
import { parseDurationMs } from './values.ts';

/** Faults injected into the network between members. */
export interface NetworkFaults {
  /** Added to every message. */
  readonly delayMs: number;
  /** Up to this much more delay, at random. */
  readonly jitterMs: number;
  /** Share of the messages that are lost, from 0 to 1. */
  readonly lossRatio: number;
}

export function hasFaults(faults: NetworkFaults): boolean {
  return faults.delayMs > 0 || faults.jitterMs > 0 || faults.lossRatio > 0;
}

interface Experiments {
  readonly faults: NetworkFaults;
  /** The name or file of the disk model that throttles the write-ahead log. */
  readonly diskModel: string | undefined;
  /** A simulated competing workload on the modeled disk, such as `image-pull`. */
  readonly diskNeighbour?: string | undefined;
  /** How long the member may take to stop. */
  readonly stopGraceMs: number | undefined;
  /** All other arguments. */
  readonly rest: string[];
}

/** Each flag's default and what it does, for --help. */
export const EXPERIMENT_FLAGS = {
  'experiment-peer-delay': ['0', 'delay every message between members by this time'],
  'experiment-peer-jitter': ['0', 'delay each message by up to this time more, at random'],
  'experiment-peer-loss': ['0', 'lose this share of the messages, from 0 to 1'],
  'experiment-disk-model': ['', 'slow the write-ahead log down to this disk: a model such as gp3, or a file'],
  'experiment-disk-neighbour': ['', 'share the limits of that disk model with other work, such as image-pull'],
  'experiment-stop-grace': ['25s', 'exit with code 1 if stopping takes longer'],
} as const;

type ExperimentFlag = keyof typeof EXPERIMENT_FLAGS;

/** Takes the experiment flags (`--experiment-peer-delay=5ms`) out of the arguments. */
export function takeExperimentFlags(argv: readonly string[]): Experiments {
  const given = new Map<ExperimentFlag, string>();
  const rest: string[] = [];
  for (let i = 0; i < argv.length; i++) {
    const match = /^--?(experiment-[\w-]+)(?:=(.*))?$/.exec(argv[i]!);
    if (match === null) {
      rest.push(argv[i]!);
      continue;
    }
    const [, name = '', inline] = match;
    if (!Object.hasOwn(EXPERIMENT_FLAGS, name)) {
      const known = Object.keys(EXPERIMENT_FLAGS).map((flag) => `--${flag}`);
      throw new UsageError(`unknown flag --${name}; use one of ${known.join(', ')}`);
    }
    const value = inline ?? argv[++i];
    if (value === undefined) throw new UsageError(`flag needs an argument: --${name}`);
    given.set(name as ExperimentFlag, value);
  }
  if (given.has('experiment-disk-neighbour') && !given.has('experiment-disk-model')) {
    throw new UsageError('--experiment-disk-neighbour needs --experiment-disk-model');
  }
  const read = <T>(name: ExperimentFlag, parse: (name: string, text: string) => T): T | undefined => {
    const value = given.get(name);
    return value === undefined ? undefined : parse(name, value);
  };
  return {
    faults: {
      delayMs: read('experiment-peer-delay', parseDurationMs) ?? 0,
      jitterMs: read('experiment-peer-jitter', parseDurationMs) ?? 0,
      lossRatio: read('experiment-peer-loss', parseRatio) ?? 0,
    },
    diskModel: given.get('experiment-disk-model'),
    diskNeighbour: given.get('experiment-disk-neighbour'),
    stopGraceMs: read('experiment-stop-grace', parseDurationMs),
    rest,
  };
}

function parseRatio(name: string, text: string): number {
  const value = Number(text);
  if (text === '' || !(value >= 0 && value <= 1)) {
    throw new UsageError(`--${name}: '${text}' is not a number from 0 to 1`);
  }
  return value;
}
