/** The progress steps of a workload, with estimated durations. The estimates are assumed, based on runs on two CPUs. */
import { MIB } from '../../../common/base/byte-units.ts';
import { estimateBackupPassS } from '../../measure/backup/time-estimate.ts';
import type { TargetSpec } from '../../measure/cluster/index.ts';
import type { Step } from '../../base/progress/progress.ts';
import { sum } from '../../base/stats/index.ts';
import { fitProfile, measuredMs, type Profile } from '../../workload/index.ts';
import type { WithBackup } from '../../measure/setup/targets/started-members.ts';

/** Cluster startup. That of the bundled server includes its warm-up. */
const START_S = { bundled: 7, etcd: 2 };
/** Overhead of starting the load generators and running the final consistency check. */
export const WORKLOAD_OVERHEAD_S = 2;
/** The rate at which objects are preloaded, checked and deleted. Source: 100 clients reached 18,877 puts/s with etcd 3.6 on an idle host. */
const PRELOAD_OBJECTS_PER_S = 18_000;
const FILL_BYTES_PER_S = 20 * MIB;

export interface LoadSteps {
  readonly name: string;
  readonly start: Step;
  readonly fill: Step | undefined;
  readonly load: Step;
}

interface LoadSize extends WithBackup {
  readonly durationS: number | undefined;
  readonly databaseBytes: number | undefined;
}

/** Builds a workload's steps. `name` distinguishes it from the command's other workloads. */
export function loadSteps(name: string, profile: Profile, spec: TargetSpec, size: LoadSize): LoadSteps {
  const { durationS, databaseBytes = 0, backup } = size;
  const members = spec.kind === 'endpoints' ? 0 : spec.members;
  const restoreS = backup === undefined ? 0 : members * estimateBackupPassS(backup.bytes);
  const preloadS = sum(Object.values(profile.objects), ({ preload }) => preload) / PRELOAD_OBJECTS_PER_S;
  return {
    name,
    start:
      spec.kind === 'endpoints'
        ? { phase: `${name}: connecting`, aboutS: 1 }
        : { phase: `${name}: starting the cluster`, aboutS: START_S[spec.kind] + restoreS },
    fill:
      databaseBytes > 0 && backup === undefined
        ? { phase: 'filling the database', aboutS: databaseBytes / FILL_BYTES_PER_S }
        : undefined,
    load: {
      phase: `${name}: sending the load`,
      aboutS: preloadS + runDurationS(profile, durationS) + WORKLOAD_OVERHEAD_S,
    },
  };
}

/** The duration of a run, including the profile's warm-up. */
export function runDurationS(profile: Profile, durationS: number | undefined): number {
  const fitted = fitProfile(profile, { durationS });
  return (fitted.warmup + measuredMs(fitted)) / 1_000;
}

/** The steps in execution order. `search` is the optional max throughput search. */
export function orderSteps({ start, fill, load }: LoadSteps, search?: Step): Step[] {
  return [start, fill, search, load].filter((step) => step !== undefined);
}
