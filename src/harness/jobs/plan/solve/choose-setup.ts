/** Chooses a setup that fits, in one pass: remedies, quota, snapshot count, volume, host. Each choice reads only earlier ones. */
import { lacksMargin, type Quota, type Setup } from '../../../rules/planning/check.ts';
import { memoryRule } from '../rules/host.ts';
import { quotaRule } from '../../../rules/planning/quota.ts';
import { combineSizings, withVolumeSizes } from '../../../rules/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { isBefore36 } from '../../../rules/wal.ts';
import type { Sizing } from '../../../results/run/index.ts';
import { chooseHost, type HostOffer } from './choose-host.ts';
import { afterRemedies, type Timeline } from './demand.ts';
import { chooseVolume, type DiskChoice } from './disks/choose-volume.ts';
import { sizeCluster } from '../../../measure/capacity/space/sizing.ts';
import type { Subject } from './subject.ts';

const { quotaDefault, quotaMax } = DEFAULT_THRESHOLDS;

/** The setup that fits, and what its hardware was chosen from. */
export interface Choice {
  readonly target: Setup;
  /** The target's quota and snapshot count, with the sizes that follow from them at the horizon. */
  readonly sizing: Sizing;
  readonly disks: DiskChoice;
  /** The host that etcd alone needs. */
  readonly dedicated: HostOffer;
}

export function chooseSetup(timeline: Timeline, current: Setup): Choice {
  const { subject } = timeline;
  const remedied = { ...current, remedies: subject.fullest.space.due?.steps ?? [] };
  const advised = sizeWorkloads(subject, false);
  const quota = chooseQuota(timeline, remedied, advised);
  const needed = savesMemory(timeline, { ...remedied, quota }) ? sizeWorkloads(subject, true) : advised;
  const settings = { ...remedied, quota, snapshotCount: needed.snapshotCount };
  const databaseBytes = Math.max(...timeline.demands(settings).map((demand) => demand.disk().databaseBytes));
  const quotaReason = quota.bytes < needed.quotaBytes ? 'database' : needed.quotaReason;
  const sizing = withVolumeSizes({ ...needed, quotaBytes: quota.bytes, quotaReason, databaseBytes });
  const disks = chooseVolume(timeline, settings, sizing);
  const withVolume = { ...settings, volume: disks.target };
  const { host, dedicated } = chooseHost(timeline, withVolume, disks);
  return { target: { ...withVolume, host }, sizing, disks, dedicated };
}

function sizeWorkloads(subject: Subject, isMemorySaved: boolean): Sizing {
  return subject.workloads
    .map((each) => sizeCluster(afterRemedies(subject, each), each.overhead, subject.horizon, isMemorySaved))
    .reduce((a, b) => combineSizings([a, b]));
}

/** An order gets the maximum. Any other cluster keeps its quota for as long as that lasts, and no member's is lowered. */
function chooseQuota(timeline: Timeline, setup: Setup, advised: Sizing): Quota {
  const { isNew, workloads, fullest, today } = timeline.subject;
  const { present } = today.cluster;
  if (isNew) return { bytes: Math.max(advised.quotaBytes, quotaMax.value), basis: 'recommended' };
  const { bytes, basis, atMostBytes } = setup.quota;
  // The file is at the alert of the assumed quota, or above it.
  if (atMostBytes === Infinity && !present?.unread) return { bytes: advised.quotaBytes, basis };
  const ownBytes = present?.largestQuotaBytes ?? present?.quotaBytes ?? Math.max(bytes, quotaDefault.value);
  // The remedies include the raise of a quota that all members were read to have.
  const isRaised =
    bytes === ownBytes && bytes === present?.quotaBytes
      ? [fullest, ...workloads].some(({ space }) => space.due?.steps.some(({ id }) => id === 'raise-quota'))
      : timeline.checks([quotaRule], { ...setup, quota: { bytes: ownBytes, basis } }).some(lacksMargin);
  return { bytes: isRaised ? Math.max(advised.quotaBytes, ownBytes) : ownBytes, basis };
}

/** Before 3.6, etcd keeps its Raft log in memory until a snapshot. A setting is free, so it comes before more memory. */
function savesMemory(timeline: Timeline, setup: Setup): boolean {
  const { today, isOrder } = timeline.subject;
  const { version = '3.6' } = today.cluster;
  return isBefore36(version) && (isOrder || timeline.checks([memoryRule], setup).some(lacksMargin));
}
