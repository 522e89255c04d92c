/** What a task gets besides the values of its options. A task measures and judges; it prints nothing. */
import type { Clock } from '../../common/base/clock.ts';
import { withoutSecrets } from '../../common/base/secrets.ts';
import { shellWord } from '../../common/base/shell.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { CliContext } from '../../common/platform/process.ts';
import type { Result } from '../report/index.ts';
import type { LiveMetrics } from '../report/live-metrics.ts';
import type { ProgressReporter } from '../results/progress.ts';
import type { SuiteTimes } from '../results/run/index.ts';

export interface TaskContext extends Pick<CliContext, 'env' | 'argv' | 'version' | 'signal'> {
  /** The flags whose values all come from `etcdmark.yaml` or a variable, and single names such as `--set jobs`. */
  readonly presetFlags?: readonly string[];
  /** Results that a program has passed in place of files, by the names that stand for them in the options. */
  readonly results?: ReadonlyMap<string, Result>;
  readonly clock: Clock;
  /** In place of the CPU suite, which takes a quarter of a second. */
  readonly timeCpu?: () => SuiteTimes;
  /** Shortens the warm-up of started members, for tests that judge no speed. */
  readonly warmUpS?: number;
  readonly log: Logger;
  readonly progress: ProgressReporter;
  /** Set while `--metrics-listen` serves them. */
  readonly liveMetrics?: LiveMetrics;
}

/** Undefined if the signal ends a step before it has measured anything. What earlier steps have measured must not be lost then. */
export function unlessInterrupted<T>(step: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  return step.catch((error: unknown) => {
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  });
}

/** The command line for reports: without passwords and the values of headers, and quoted for a POSIX shell. */
export function commandText(argv: readonly string[]): string {
  const words = argv.map((word, i) => {
    const [, flag = '', header] = /^(--prometheus-?header=)(.*)/is.exec(word) ?? [];
    if (header !== undefined || /^--prometheus-?header$/i.test(argv[i - 1] ?? ''))
      return flag + withoutValue(header ?? word);
    if (/^--(prometheus-?)?user=/i.test(word)) return withoutPassword(word);
    return /^--(prometheus-?)?user$/i.test(argv[i - 1] ?? '') ? withoutPassword(word) : withoutSecrets(word);
  });
  return ['etcdmark', ...words.map(shellWord)].join(' ');
}

/** `Name: secret` becomes `Name=HIDDEN`. */
function withoutValue(header: string): string {
  const name = /^\s*([\w.-]+) *[:=]/.exec(header)?.[1];
  return name === undefined ? 'HIDDEN' : `${name}=HIDDEN`;
}

/** `name:secret` becomes `name:PASSWORD`. */
function withoutPassword(word: string): string {
  return word.replace(/:.*/s, ':PASSWORD');
}
