/** Quota, compaction retention and snapshot count, which depend on how much the cluster writes. */
import type { Facts } from '../results/run/index.ts';
import { isBundled, type Case } from './evidence.ts';
import { quotaFor } from './quota.ts';
import type { Ruling } from './ruling.ts';
import { compareValues, type SettingAdvice } from './settings.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { apiserverCompaction, quotaMax, snapshotIntervalMin } = DEFAULT_THRESHOLDS;

export type CapacityGround =
  | Ruling<'no-size' | 'bundled' | 'apiserver-compacts' | 'without-kubernetes'>
  | Ruling<'no-count' | 'trims-log' | 'short-log' | 'frequent-snapshots'>
  | Ruling<'over-maximum' | 'present-size' | 'write-rate' | 'long-log', { measured: number }>
  | Ruling<'expected-size', { measured: number; willGrow: boolean }>
  | Ruling<'horizon', NonNullable<Facts['horizon']>>
  | Ruling<'growth' | 'history', { measured: number; spanS: number }>;

/** `measured` is the size of the database: today, or when it has grown. */
export type QuotaNeed = Ruling<
  'has' | 'grows',
  { needed: number; measured: number; months: number | undefined; isNearQuota: boolean }
>;

export type CapacityAdvice =
  | (SettingAdvice<'quota-backend-bytes', CapacityGround> & { readonly need?: QuotaNeed })
  | (SettingAdvice<'auto-compaction-retention', CapacityGround> & { readonly isByRevision: boolean })
  | SettingAdvice<'snapshot-count', CapacityGround>;

export function capacity(context: Case): CapacityAdvice[] {
  return [quota(context), retention(context), snapshotCount(context)];
}

function quota(context: Case): CapacityAdvice {
  const { run, facts } = context;
  const id = 'quota-backend-bytes';
  const { isQuotaRaised } = run.target.fill ?? run.target;
  const current = isQuotaRaised ? null : (run.target.settings?.quotaBackendBytes ?? null);
  const size = expectedSize(context);
  if (size === undefined) return { id, ...compareValues(current, null), because: [{ id: 'no-size' }] };
  const fileBytes = run.server.dbSizeBytes ?? 0;
  const recommended = quotaFor(size.bytes, { fileBytes, quotaBytes: current ?? undefined });
  const [measured, usual] = [Math.max(size.bytes, fileBytes), quotaFor(size.bytes, { fileBytes })];
  const { because } = size;
  if (usual > quotaMax.value) because.unshift({ id: 'over-maximum', measured });
  if (isBundled(run) && facts.expectedDbBytes === undefined) because.push({ id: 'bundled' });
  const need: QuotaNeed = {
    id: measured === fileBytes ? 'has' : 'grows',
    measured,
    needed: usual > recommended ? measured : usual,
    months: measured === facts.horizon?.dbBytes ? facts.horizon.months : undefined,
    isNearQuota: current !== null && measured < current && current < recommended,
  };
  return { id, ...compareValues(current, recommended), because, need };
}

function expectedSize({ run, facts }: Case): { bytes: number; because: CapacityGround[] } | undefined {
  const { expectedDbBytes: measured, horizon } = facts;
  if (measured !== undefined) {
    const because: CapacityGround[] = [{ id: 'expected-size', measured, willGrow: horizon !== undefined }];
    if (horizon !== undefined) because.push({ ...horizon, id: 'horizon' });
    return { bytes: Math.max(measured, horizon?.dbBytes ?? 0), because };
  }
  // Runs that were stored without an expected size only tell how fast the database grew under the load.
  const { dbSizeStartBytes: start = null, dbSizeBytes: end } = run.server;
  if (start === null || end === null || run.durationS <= 0 || end <= start) {
    if (run.target.kind !== 'endpoints' || end === null) return undefined;
    return { bytes: end, because: [{ id: 'present-size', measured: end }] };
  }
  // With a compaction every R seconds, up to 2 R seconds of history remain.
  const spanS = 2 * apiserverCompaction.value;
  const bytes = start + ((end - start) / run.durationS) * spanS;
  const growth: CapacityGround = { id: 'growth', measured: end - start, spanS: run.durationS };
  return { bytes, because: [growth, { id: 'history', measured: bytes, spanS }] };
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
