/** The uncertainty in the objects and writes of CI jobs whose profile parameters are left at their defaults. */
import type { LoadObjects } from '../../../results/run/index.ts';
import type { Profile } from '../../../workload/index.ts';

export type AssumedInput = NonNullable<LoadObjects['kinds'][number]['assumedInputs']>[number];

/** The role of an object in a CI job. */
export interface JobRole {
  /** True for a PipelineRun or a Workflow, but not for tasks, pods or events. */
  readonly isRun: boolean;
  readonly isFinished: boolean;
  readonly isEvent: boolean;
}

interface Parameter extends Pick<AssumedInput, 'name' | 'low' | 'high'> {
  readonly scales: (role: JobRole) => Readonly<Record<AssumedInput['scales'][number], boolean>>;
}

/** Shorter jobs are replaced more often, and leave more events and finished runs. */
const JOB_DURATION: Pick<Parameter, 'name' | 'scales'> = {
  name: 'job duration',
  scales: ({ isFinished, isEvent }) => ({ count: isFinished || isEvent, rates: true }),
};

/** The factors are relative to the defaults in profiles/ci-200-jobs.yaml. */
const PLAIN_JOB_PARAMETERS: Readonly<Record<string, Parameter>> = {
  // Assumed: 15 min to 20 s.
  'job-duration': { ...JOB_DURATION, low: 1 / 45, high: 1 },
};

const PIPELINE_PARAMETERS: Readonly<Record<string, Parameter>> = {
  // Assumed: 1 h to 5 min.
  'job-duration': { ...JOB_DURATION, low: 1 / 4, high: 3 },
  // Assumed: 3 to 30 tasks.
  tasks: { name: 'number of tasks', low: 0.3, high: 3, scales: ({ isRun }) => ({ count: !isRun, rates: true }) },
  // Measured with Tekton: the writes per task with 1 and with 8 steps.
  steps: {
    name: 'number of steps',
    low: 0.8,
    high: 1.6,
    scales: ({ isRun, isFinished, isEvent }) => ({ count: isEvent, rates: !isRun && !isFinished }),
  },
  // From 5 min, the shortest time in the manual of Tekton's pruner, to 24 h, the default of Tekton's operator.
  'keep-finished': {
    name: 'retention of finished runs',
    low: 1 / 12,
    high: 24,
    scales: ({ isFinished }) => ({ count: isFinished, rates: false }),
  },
};

/** The job parameters that the user has not set, with their names in the profile. */
export function assumedParameters({ parameters = {}, set, pipelines }: Profile): [string, Parameter][] {
  // Without any --set, the profile's sources do not use its parameters.
  if (set === undefined && pipelines === undefined) return [];
  return Object.entries(pipelines ? PIPELINE_PARAMETERS : PLAIN_JOB_PARAMETERS).filter(
    ([name]) => name in parameters && set?.[name] === undefined && (name !== 'steps' || pipelines?.system === 'tekton'),
  );
}

export function listAssumedInputs(profile: Profile, role: JobRole): AssumedInput[] {
  return assumedParameters(profile).flatMap(([, { scales: scalesOf, ...range }]) => {
    const scales = (['count', 'rates'] as const).filter((figure) => scalesOf(role)[figure]);
    return scales.length > 0 ? { ...range, scales } : [];
  });
}
