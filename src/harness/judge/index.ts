/**
 * All verdicts, rules, limits and recommendations. The code is pure: it takes measurements and returns the records in `ruling.ts`.
 *
 * Each question has one rule: `disk/` says whether a disk is good enough, `diagnosis/cause.ts` why etcd was slow, `plan/` what to order.
 * A result is judged once, after it is measured, and stores its verdict. Limits that several rules share are in `thresholds.ts`.
 */
export {
  strictestRecommendations,
  isProbeReason,
  WORKLOADS_MISSING,
  workloadReasons,
  workloadVerdict,
  missingWorkloadReasons,
  combineRunSizings,
} from './assessment.ts';
export { overloadsSharedDisk } from './run/disks.ts';
export { isMiss } from './run/reasons.ts';
export { splitLatency, estimateWaits } from './run/time-spent.ts';
export { saturation } from './saturation.ts';
export { judgeModel, judgeRunOnModel, longestModelledMs } from './disk-models.ts';
export { CHECKS, type DiskLimits, isSettled, WAIT_TICK_MS, worstWindows } from './disk/checks.ts';
export { slowCount } from './disk/bounds.ts';
export { judgeP99, p99IntervalMs, confidentVerdict, DEFAULT_CONFIDENCE } from './disk/percentile.ts';
export { type Window, WINDOW_S, WINDOW_STEP_S } from './disk/windows.ts';
export { judgeBackup, type BackupEvidence, type Restored } from './backup.ts';
export { hostVerdict, judgeFleet } from './fleet.ts';
export { isStall, stallLimitMs } from './disk/stalls.ts';
export { isActionable, isSecondaryFinding } from './findings.ts';
export { buildProbeLimits, liveVerdict, type MeasuredProbe } from './disk/probe.ts';
export { warningRole } from './disk/warnings.ts';
export { isNearQuota, minQuotaFor, type CurrentDatabase } from './sizing.ts';
export { DEFAULT_THRESHOLDS, LIMIT_NAMES, type Limit, type Thresholds } from './thresholds.ts';
export { farthestPeer, plannedTimeouts } from './timeouts.ts';
export { isRateSustained, judgedPhase, judgedRung } from './disk/steps.ts';
export { longestProbedMs } from './disk/stored.ts';
