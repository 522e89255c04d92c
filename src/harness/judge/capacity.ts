/** Quota, compaction retention and snapshot count, which depend on how much the cluster writes. */
import type { Case } from './evidence.ts';
import { QUOTA_BY_SIZE, quotaFor } from './quota.ts';
import type { Ruling } from './ruling.ts';
import { compareValues, type SettingAdvice } from './settings.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { quotaMax, snapshotIntervalMin } = DEFAULT_THRESHOLDS;

export type CapacityGround =
  | Ruling<'no-cluster' | 'apiserver-compacts' | 'without-kubernetes'>
  | Ruling<'no-count' | 'trims-log' | 'short-log' | 'frequent-snapshots'>
  | Ruling<'over-maximum' | 'planned-quota' | 'present-size' | 'lasting-load', { measured: number }>
  | Ruling<'write-rate' | 'long-log', { measured: number }>;

/** `measured` is the quota of the plan, or the size of the database. */
export type QuotaNeed = Ruling<'planned' | 'has', { needed: number; measured: number; isNearQuota: boolean }>;

type QuotaAdvice = SettingAdvice<'quota-backend-bytes', CapacityGround> & {
  readonly need?: QuotaNeed;
  /** Only if the size of the user's cluster is unknown. */
  readonly cases?: typeof QUOTA_BY_SIZE;
};

export type CapacityAdvice =
  | QuotaAdvice
  | (SettingAdvice<'auto-compaction-retention', CapacityGround> & { readonly isByRevision: boolean })
  | SettingAdvice<'snapshot-count', CapacityGround>;

export function capacity(context: Case): CapacityAdvice[] {
  return [quota(context), retention(context), snapshotCount(context)];
}

/** The user's cluster decides: its plan, or the database that it has. A test load ends, so its size orders nothing. */
function quota({ run, facts }: Case): QuotaAdvice {
  const id = 'quota-backend-bytes';
  const { isQuotaRaised } = run.target.fill ?? run.target;
  const current = isQuotaRaised ? null : (run.target.settings?.quotaBackendBytes ?? null);
  const { plannedQuotaBytes: plannedBytes = 0, expectedDbBytes } = facts;
  const fileBytes = (run.target.kind === 'endpoints' && run.server.dbSizeBytes) || 0;
  const lasting: CapacityGround[] = expectedDbBytes ? [{ id: 'lasting-load', measured: expectedDbBytes }] : [];
  if (plannedBytes === 0 && fileBytes === 0) {
    return { id, ...compareValues(current, null), because: [{ id: 'no-cluster' }, ...lasting], cases: QUOTA_BY_SIZE };
  }
  const recommended = quotaFor(0, { fileBytes, quotaBytes: Math.max(current ?? 0, plannedBytes) });
  const forFile = fileBytes && Math.min(recommended, quotaFor(fileBytes));
  const isNearQuota = current !== null && fileBytes < current && current < recommended;
  const need: QuotaNeed =
    plannedBytes >= forFile
      ? { id: 'planned', needed: plannedBytes, measured: plannedBytes, isNearQuota: false }
      : { id: 'has', needed: forFile, measured: fileBytes, isNearQuota };
  const usual = Math.max(plannedBytes, quotaFor(fileBytes));
  const because: (CapacityGround | false)[] = [
    usual > quotaMax.value && { id: 'over-maximum', measured: usual },
    plannedBytes > 0 && { id: 'planned-quota', measured: plannedBytes },
    fileBytes > 0 && { id: 'present-size', measured: fileBytes },
  ];
  return { id, ...compareValues(current, recommended), because: [...because.filter((one) => !!one), ...lasting], need };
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
