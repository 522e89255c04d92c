/** Quota, compaction retention and snapshot count, which depend on how much the cluster writes. */
import { roomFor } from './disk/volume.ts';
import type { Case } from './evidence.ts';
import { adviseQuota, quotaFor, type QuotaWithVolume, withVolume } from './quota.ts';
import type { Ruling } from './ruling.ts';
import { compareValues, type SettingAdvice } from './settings.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { quotaFullShare, snapshotIntervalMin } = DEFAULT_THRESHOLDS;

export type CapacityGround =
  | Ruling<'apiserver-compacts' | 'without-kubernetes'>
  | Ruling<'no-count' | 'trims-log' | 'short-log' | 'frequent-snapshots'>
  | Ruling<'planned-quota' | 'present-size' | 'lasting-load', { measured: number }>
  | Ruling<'quota', { advice: QuotaWithVolume }>
  | Ruling<'write-rate' | 'long-log', { measured: number }>;

/** `loadBytes`: what the tested load would fill, if that decides. */
export type QuotaNeed = Ruling<'quota', { needed: number; advice: QuotaWithVolume; loadBytes?: number | undefined }>;

/** `volumeBytes`: the size of a volume that holds the recommended quota. */
type QuotaSetting = SettingAdvice<'quota-backend-bytes', CapacityGround> & {
  readonly need: QuotaNeed;
  readonly volumeBytes: number;
};

export type CapacityAdvice =
  | QuotaSetting
  | (SettingAdvice<'auto-compaction-retention', CapacityGround> & { readonly isByRevision: boolean })
  | SettingAdvice<'snapshot-count', CapacityGround>;

export function capacity(context: Case): CapacityAdvice[] {
  return [quota(context), retention(context), snapshotCount(context)];
}

/** It must hold the plan of the user's cluster, the present file, and the tested load if that goes on. */
function quota({ run, facts }: Case): QuotaSetting {
  const { target, server, cluster, disk } = run;
  const quotaBytes = (target.fill ?? target).isQuotaRaised ? undefined : target.settings?.quotaBackendBytes;
  const { plannedQuotaBytes = 0, expectedDbBytes = 0, horizon } = facts;
  const fileBytes = (target.kind === 'endpoints' && server.dbSizeBytes) || 0;
  const ofLoadBytes = horizon?.dbBytes ?? expectedDbBytes;
  const ofPlanBytes = quotaFullShare.value * plannedQuotaBytes - 1;
  const advice = adviseQuota({
    databaseBytes: Math.max(ofLoadBytes, ofPlanBytes),
    isMeasured: fileBytes > 0 || (target.snapshot ?? cluster?.databaseBytes) !== undefined,
    volumeBytes: disk?.database?.roomBytes,
    fileBytes,
    quotaBytes,
  });
  const sized = withVolume(advice);
  const sizes = [
    { id: 'planned-quota', measured: plannedQuotaBytes },
    { id: 'present-size', measured: fileBytes },
    { id: 'lasting-load', measured: expectedDbBytes },
  ] as const;
  const values = compareValues(quotaBytes ?? null, advice.recommendedBytes);
  // No quota helps until the volume grows or the database shrinks.
  const isStuck = values.answer === 'keep' && advice.neededBytes > advice.recommendedBytes;
  return {
    id: 'quota-backend-bytes',
    ...values,
    ...(isStuck && { answer: 'cannot tell' }),
    volumeBytes: roomFor(Number(values.recommended)),
    because: [{ id: 'quota', advice: sized }, ...sizes.filter(({ measured }) => measured > 0)],
    need: {
      id: 'quota',
      needed: advice.neededBytes,
      advice: sized,
      loadBytes: ofLoadBytes > Math.max(ofPlanBytes, fileBytes) ? expectedDbBytes : undefined,
    },
  };
}

/** For members whose quota a load has filled: one that this load does not fill, however long it runs. */
export function quotaForLoad({ run, facts }: Case): number {
  const fileBytes = Math.max(run.server.dbSizeBytes ?? 0, run.target.settings?.quotaBackendBytes ?? 0);
  return quotaFor(facts.expectedDbBytes ?? 0, { fileBytes });
}

/** In Kubernetes no value helps, because kube-apiserver compacts the history itself. */
function retention({ run }: Case): CapacityAdvice {
  const { autoCompactionMode, autoCompactionRetention: current = null } = run.target.settings ?? {};
  const isByRevision = autoCompactionMode === 'revision' && current !== '0';
  const because: CapacityGround[] = [{ id: 'apiserver-compacts' }, { id: 'without-kubernetes' }];
  return {
    id: 'auto-compaction-retention',
    answer: 'keep',
    current,
    recommended: current ?? '0',
    because,
    isByRevision,
  };
}

/** From 3.6 on, etcd trims its log in memory every 100 entries, whatever snapshot-count says. Source: etcdserver/server.go. */
export function keepsLogUntilSnapshot(version: string): boolean {
  return !/^v?3\.([6-9]|\d\d)\b/.test(version);
}

/** snapshot-count: after how many entries etcd takes a snapshot. */
function snapshotCount({ run }: Case): CapacityAdvice {
  const current = run.target.settings?.snapshotCount ?? null;
  const [wanted, writesPerS] = [DEFAULT_THRESHOLDS.snapshotCount.value, run.total.ratePerS];
  const advise = (recommended: number | null, ...because: CapacityGround[]): CapacityAdvice => ({
    id: 'snapshot-count',
    ...compareValues(current, recommended),
    because,
  });
  const rate: CapacityGround[] = writesPerS > 0 ? [{ id: 'write-rate', measured: writesPerS }] : [];
  if (current === null) return advise(null, { id: 'no-count' });
  if (current <= wanted) return advise(current, ...rate, { id: 'short-log' });
  if (!keepsLogUntilSnapshot(run.target.version)) return advise(current, { id: 'trims-log' });
  if (wanted / writesPerS < snapshotIntervalMin.value) return advise(current, ...rate, { id: 'frequent-snapshots' });
  return advise(wanted, { id: 'long-log', measured: current }, ...rate);
}
