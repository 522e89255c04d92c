/** The quota, auto-compaction retention and snapshot count that a run recommends. All three follow from its sizing. */
import { formatRetention } from '../base/format/figures.ts';
import type { Sizing } from '../results/run/index.ts';
import type { AdviceInput } from './evidence.ts';
import type { Ruling } from './ruling.ts';
import { compareValues, type SettingAdvice } from './settings.ts';
import { type CurrentDatabase, minQuotaFor, sizeEtcd, testedQuota } from './sizing.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { quotaDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;

export type CapacityReason =
  | Ruling<'apiserver-compacts' | 'compacted' | 'no-count'>
  | Ruling<'planned-quota' | 'present-size' | 'lasting-load' | 'request-rate', { measured: number }>
  | Ruling<'quota' | 'uncompacted' | 'wal', { sizing: Sizing }>;

/** `needed` is the minimum quota for the estimate. Only the JSON field `need` shows it. */
export type QuotaNeed = Ruling<'quota', { needed: number; sizing: Sizing }>;

type QuotaSetting = SettingAdvice<'quota-backend-bytes', CapacityReason> & {
  readonly need: QuotaNeed;
  /** The quota to set if the database turns out to be below each size. Set only if the size was not measured. */
  readonly cases?: readonly { readonly belowBytes: number; readonly recommended: number }[];
};

/** The highest retention (in seconds) or snapshot count that the sizing allows. */
export type LimitNeed = Ruling<'uncompacted' | 'wal', { needed: number; sizing: Sizing }>;

/** `need` is set only if the setting must change. */
type LimitSetting<Id extends string> = SettingAdvice<Id, CapacityReason> & { readonly need?: LimitNeed };

export type CapacityAdvice =
  | QuotaSetting
  | (LimitSetting<'auto-compaction-retention'> & { readonly isByRevision: boolean })
  | LimitSetting<'snapshot-count'>;

export function adviseCapacity(context: AdviceInput): CapacityAdvice[] {
  const sizing = context.facts.sizing ?? sizingWithoutWorkload(context);
  return [adviseQuota(context, sizing), adviseRetention(sizing, context.run), snapshotCount(context, sizing)];
}

/** The quota that a probe checked the free space against, and the compaction and snapshot count that this space assumes. */
export function adviseProbedCapacity(sizing: Sizing): CapacityAdvice[] {
  const quota: QuotaSetting = {
    id: 'quota-backend-bytes',
    ...compareValues(sizing.currentQuotaBytes ?? null, sizing.quotaBytes),
    because: [{ id: 'quota', sizing }],
    need: { id: 'quota', needed: sizing.quotaBytes, sizing },
  };
  const need = { id: 'wal', needed: sizing.snapshotCount, sizing } as const;
  const count: CapacityAdvice = { id: 'snapshot-count', ...compareValues(null, need.needed), need, because: [need] };
  return [
    quota,
    ...(sizing.autoCompaction ? [adviseRetention(sizing)] : []),
    ...(sizing.replacedSnapshotCount ? [count] : []),
  ];
}

/** Sizes a run whose objects are unknown, such as a partial run. Assumes Kubernetes. */
export function sizingWithoutWorkload({ run, facts }: AdviceInput): Sizing {
  const { target, cluster } = run;
  const { plannedQuotaBytes = 0, expectedDbBytes = 0, horizon } = facts;
  const present = currentDatabaseInRun({ run, facts });
  return sizeEtcd({
    databaseBytes: Math.max(expectedDbBytes, present.fileBytes),
    peakBytes: Math.max(horizon?.dbBytes ?? expectedDbBytes, quotaFullShare.value * plannedQuotaBytes - 1),
    isKubernetes: true,
    isMeasured: present.fileBytes > 0 || (target.snapshot ?? cluster?.databaseBytes) !== undefined,
    present,
    writesPerS: 0,
    walBytesPerS: 0,
    version: target.version,
    snapshotCount: target.settings?.snapshotCount,
  });
}

function currentDatabaseInRun({ run }: AdviceInput): CurrentDatabase & { fileBytes: number } {
  return {
    fileBytes: (run.target.kind === 'endpoints' && run.server.dbSizeBytes) || 0,
    quotaBytes: testedQuota(run) ?? undefined,
    largestQuotaBytes: run.target.largestQuotaBytes,
  };
}

function adviseQuota(context: AdviceInput, sizing: Sizing): QuotaSetting {
  const { plannedQuotaBytes = 0, expectedDbBytes = 0 } = context.facts;
  const { fileBytes, quotaBytes = null, largestQuotaBytes = quotaBytes } = currentDatabaseInRun(context);
  const sizes = [
    { id: 'planned-quota', measured: plannedQuotaBytes },
    { id: 'present-size', measured: fileBytes },
    { id: 'lasting-load', measured: expectedDbBytes },
  ] as const;
  const values = compareValues(quotaBytes, sizing.quotaBytes);
  const needed = minQuotaFor(sizing.peakBytes, { fileBytes });
  const cases = [quotaDefault.value, 2 * quotaDefault.value, quotaMax.value].map((bytes) => ({
    belowBytes: quotaFullShare.value * bytes,
    recommended: Math.max(bytes, Math.min(needed, sizing.quotaBytes), largestQuotaBytes ?? 0),
  }));
  return {
    id: 'quota-backend-bytes',
    ...values,
    // No quota helps until the database shrinks.
    ...(values.answer === 'keep' && sizing.quotaReason === 'maximum' && { answer: 'cannot tell' }),
    because: [{ id: 'quota', sizing }, ...sizes.filter(({ measured }) => measured > 0)],
    need: { id: 'quota', needed, sizing },
    ...(!sizing.isMeasured && { cases }),
  };
}

/** A larger quota for members that a workload has filled, so that the test can be repeated. */
export function quotaForRetry({ run, facts }: AdviceInput): number {
  const fileBytes = Math.max(run.server.dbSizeBytes ?? 0, run.target.settings?.quotaBackendBytes ?? 0);
  return minQuotaFor(facts.expectedDbBytes ?? 0, { fileBytes, quotaBytes: run.target.largestQuotaBytes });
}

function adviseRetention(sizing: Sizing, run?: AdviceInput['run']): CapacityAdvice {
  const id = 'auto-compaction-retention';
  const { autoCompactionMode, autoCompactionRetention: current = null } = run?.target.settings ?? {};
  if (sizing.autoCompaction !== undefined) {
    const need = { id: 'uncompacted', needed: sizing.autoCompaction.retentionS, sizing } as const;
    const answer = current === null ? 'set' : 'change';
    return {
      id,
      answer,
      current,
      recommended: formatRetention(need.needed),
      need,
      because: [need],
      isByRevision: false,
    };
  }
  return {
    id,
    answer: 'keep',
    current,
    recommended: current ?? '0',
    because: [{ id: sizing.isKubernetes ? 'apiserver-compacts' : 'compacted' }],
    isByRevision: autoCompactionMode === 'revision' && current !== '0',
  };
}

function snapshotCount({ run }: AdviceInput, sizing: Sizing): CapacityAdvice {
  const id = 'snapshot-count';
  const current = run.target.settings?.snapshotCount ?? null;
  const need = { id: 'wal', needed: sizing.snapshotCount, sizing } as const;
  const because: CapacityReason[] = [need, { id: 'request-rate', measured: run.total.ratePerS }];
  if (sizing.replacedSnapshotCount) return { id, ...compareValues(current, need.needed), need, because };
  return { id, ...compareValues(current, current), because: current === null ? [{ id: 'no-count' }] : because };
}
