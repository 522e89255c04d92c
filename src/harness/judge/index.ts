/**
 * Every verdict, rule, limit and advice. All of it is pure: measurements go in, opinions come out.
 *
 * Each question has one rule: `disk/` says whether a disk is good enough, `plan/` what to order, `quota.ts` which quota to set, `timeouts.ts` which timeouts.
 * A result is judged once, when it has been measured, and stores what was decided. Limits that several rules share are in `thresholds.ts`.
 */
export {
  adviceForAll,
  commonFindings,
  decisionOf,
  LOADS_MISSING,
  loadReasons,
  loadVerdict,
  missingLoads,
} from './assessment.ts';
export { judgementOf, judgeRun, reAdvise } from './run.ts';
export { overloadsSharedDisk, sharedDiskText } from './disk/members.ts';
export { saturation } from './saturation.ts';
export { isMiss } from './diagnosis/run/cause.ts';
export { timeSpent, type TimeSpent } from './diagnosis/run/time-spent.ts';
export { judgeModel, judgeRunOnModel, longestModelledMs } from './disk-models.ts';
export {
  CHECKS,
  commitLimitMs,
  type DiskLimits,
  isSettled,
  ruleOf,
  WAIT_TICK_MS,
  worstWindows,
} from './disk/checks.ts';
export { excessMs, judgeP99, p99IntervalMs, slowCount, sureVerdict, USUAL_CONFIDENCE } from './disk/percentile.ts';
export { type Window, WINDOW_S, WINDOW_STEP_S, windowsOf } from './disk/windows.ts';
export { judgeBackup, type BackupEvidence, type Restored } from './backup.ts';
export { hostVerdict, judgeFleet } from './fleet.ts';
export { isStall, stallLimitMs } from './disk/stalls.ts';
export { type Rule } from './rule.ts';
export { type Judgement, NOTHING_MEASURED, withNext } from './run-reasons.ts';
export { isActionable, isAside } from './findings/index.ts';
export { judgeProbe, limitsOf, liveVerdict, type MeasuredProbe, worstProbe } from './disk/probe.ts';
export { isRemark } from './disk/warnings.ts';
export { keepsLogUntilSnapshot } from './capacity.ts';
export { isNearQuota, quotaFor, type PresentDatabase } from './quota.ts';
export { DEFAULT_THRESHOLDS, LIMIT_NAMES, type Limit, type Thresholds } from './thresholds.ts';
export { farthestPeer, plannedTimeouts } from './timeouts.ts';
export { isRateHeld, judgedPhase, judgedRung } from './disk/steps.ts';
export { checksOf, longestProbedMs, nextStepOf, objectionOf } from './disk/stored.ts';
