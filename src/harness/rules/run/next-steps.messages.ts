/** Next steps that rerun a workload with other options. Each is a complete command, so it works whichever command prints it. */
import { type OptionChanges, withOptions } from '../../../common/base/shell.ts';
import type { MeasuredRun } from '../../results/run/index.ts';

type RerunInput = Pick<MeasuredRun, 'command' | 'target' | 'durationS'>;

interface Step {
  readonly text: string;
  readonly options: OptionChanges;
}

/** Assumed: caches and the first compaction have settled by then. */
const STEADY_AFTER_S = 60;

export const STEPS = {
  // Only `run` supports remote generators, and only against a cluster that they can reach.
  strongerGenerator: ({ command, target }) =>
    target.kind === 'endpoints' && /^etcdmark run (?!.*--(hosts|kubernetes)\b)/.test(command)
      ? { text: 'Generate the load from other hosts', options: { '--hosts': 'HOST,HOST', '--generators': false } }
      : { text: 'Rerun on a host with more CPUs', options: {} },
  longer: ({ durationS }) => ({
    text: 'Rerun with a longer duration',
    options: { '--duration': `${Math.max(STEADY_AFTER_S, 2 * Math.round(durationS))}s` },
  }),
  // A real etcd cannot share a disk model with a neighbor.
  realEtcd: ({ target }) => ({
    text: 'To measure etcd itself',
    options: { '--etcd': 'etcd', ...(target.neighbour !== undefined && { '--disk-model': false }) },
  }),
} satisfies Record<string, (run: RerunInput) => Step>;

export function nextStep(name: keyof typeof STEPS, run: RerunInput): string {
  const { text, options }: Step = STEPS[name](run);
  return `${text}: ${withOptions(run.command, { '--report': false, ...options })}`;
}
