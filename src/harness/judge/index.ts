/**
 * Every verdict, rule, limit and advice. All of it is pure: measurements go in, opinions come out.
 *
 * Each question has one rule: `syncs.ts` says whether syncs are fast enough, `quota.ts` which quota to set, `timeouts.ts` which timeouts.
 * A result is judged once, when it has been measured, and stores what was decided. Limits that several rules share are in `thresholds.ts`.
 */
export { adviceForAll, assessmentVerdict, commonFindings, decisionOf, loadReasons, loadVerdict } from './assessment.ts';
export { judgementOf, judgeRun, reAdvise } from './run.ts';
export type { Reason } from '../results/run/index.ts';
export { overloadsSharedDisk, sharedDiskText } from './member-disks.ts';
export { findBottleneck, saturation } from './bottleneck.ts';
export { judgeRunOnModel, longestModelledMs } from './disk-models.ts';
export { budgetVerdict, excessMs, isWellWithin } from './syncs.ts';
export { judgeBackup, type BackupEvidence, type Restored } from './backup.ts';
export { hostVerdict, judgeFleet } from './fleet.ts';
export { judgeStalls } from './stalls.ts';
export { type Rule } from './rule.ts';
export { type Judgement, NOTHING_MEASURED } from './run-reasons.ts';
export { isActionable } from './findings/index.ts';
export {
  decidingEtcdLatency,
  isNearLimit,
  judgeProbe,
  likelyVerdict,
  objectionOf,
  worstProbe,
  withPeers,
  type MeasuredProbe,
} from './probe.ts';
export { cpuRemedy, isRemark, obstacleOf } from './probe-warnings.ts';
export { isTimeout, pasteText, SETTING_FORMATS, type SettingFormat } from './settings-text.ts';
export { judgeDisk, mayCarry, speedOf } from './disk-fit.ts';
export { diskNeed, IDLE_CLUSTER, type DiskLoad } from './disk-need.ts';
export { keepsLogUntilSnapshot } from './capacity.ts';
export { isNearQuota, quotaFor, type PresentDatabase } from './quota.ts';
export { DEFAULT_THRESHOLDS, LIMIT_NAMES, type Limit, type Thresholds } from './thresholds.ts';
export { farthestPeer, peerTimeouts, plannedTimeouts, probeTimeouts } from './timeouts.ts';

export { isRateHeld, judgedPhase, judgedRung, slowestPeriod } from './probe-steps.ts';

export { latePercent, liveVerdict, thresholdsFor } from './probe-checks.ts';
