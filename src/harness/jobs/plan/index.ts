/** What other jobs may use of the plan. */
export { parseCandidateDisk } from './candidate-disks.ts';
export { profilesFromPlan, readPlan } from './plan-file.ts';
export {
  clusterWithJobs,
  describedLoad,
  describedSizing,
  isProbeable,
  plannedWrites,
  type ProbedLoad,
  probedLoad,
  workloadFromPlan,
} from './probed-load.ts';
export { namedDisksChart, namedDisksTable } from './report/disks.ts';
export { describePlan } from './report/report.ts';
export { planForRuns } from './runs.ts';
export type { Candidate } from './solve/disks/disks.ts';
export { jobLoadOf, planDatabase } from './solve/growing-load.ts';
