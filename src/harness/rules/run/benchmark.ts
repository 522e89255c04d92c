/** Decides whether a run's workload says anything about the size of the user's database. */
import type { Run } from '../../results/run/index.ts';

/** The shipped profiles that model neither a Kubernetes cluster nor an application. */
const GENERIC_PROFILES = /^(mixed-read-write|lease-churn|quota-fill|check-perf-(s|m|l|xl)|gate\/.+)$/;

/** True for a generic profile, and for any workload that sends requests as fast as the target answers them. */
export function isGenericBenchmark({ profile, schedule }: Run): boolean {
  return GENERIC_PROFILES.test(profile.name) || (profile.loop === 'closed' && schedule === undefined);
}
