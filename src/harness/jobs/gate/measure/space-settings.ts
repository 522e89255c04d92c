/** Reads a side's quota and compaction as etcd does, and marks the differences in them that can stop all writes. */
import { parseGoDurationMs } from '../../../../common/base/duration.ts';
import type { ConfiguredSpec } from '../../../measure/cluster/config-file.ts';
import { normalizeArguments } from '../../../measure/cluster/admission.ts';
import { parseFlags } from '../../../measure/host/config/command.ts';
import { type Detail, type Entry, isComputed } from '../../../measure/host/config/config.ts';
import { variableSetting } from '../../../measure/host/config/setting-names.ts';
import type { Difference } from '../../../results/gate.ts';
import type { Settings } from '../../../results/run/index.ts';
import { hasDurationAsRevisions, NO_COMPACTION, parseAutoCompaction } from '../../../rules/planning/compaction.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { writeRiskText } from '../rules/write-risks.messages.ts';
import { findWriteRisks, type SpaceSettings, type WriteRisk } from '../rules/write-risks.ts';

export const QUOTA = 'quota-backend-bytes';
const APISERVER_INTERVAL = /etcd[-_]compaction[-_]interval(\]|\]\.value)?$/;

/** Each risk's own name, and the names of the flags and variables that cause it. */
const CAUSES: Readonly<Record<WriteRisk['id'], readonly [name: string, settings: RegExp]>> = {
  'lower-quota': [QUOTA, /^(quota-backend-bytes|ETCD_QUOTA_BACKEND_BYTES)$/],
  'auto-compaction': ['auto-compaction', /^(auto-compaction-(mode|retention)|ETCD_AUTO_COMPACTION_(MODE|RETENTION))$/],
  'apiserver-compaction': ['etcd-compaction-interval', APISERVER_INTERVAL],
};

export function readSpaceSettings({ spec, details }: ConfiguredSpec): SpaceSettings {
  const { flags, env } = normalizeArguments(spec);
  const settings = new Map([
    // A computed value is not applied, but it still replaces the default.
    ...details.filter(({ value }) => isComputed(value)).map(({ name, value }): Entry => [name, value]),
    ...Object.entries(env).map(([name, value]): Entry => [variableSetting(name), value]),
    ...parseFlags(flags),
  ]);
  const quota = settings.get(QUOTA) || undefined;
  const mode = settings.get('auto-compaction-mode') ?? '';
  const auto: Settings = {
    autoCompactionMode: mode === 'revision' ? mode : 'periodic',
    autoCompactionRetention: settings.get('auto-compaction-retention') || '0',
  };
  return {
    quotaBytes: parseQuotaBytes(quota ?? '0'),
    isQuotaSet: quota !== undefined,
    autoCompaction: isComputed(mode) && auto.autoCompactionRetention !== '0' ? undefined : parseAutoCompaction(auto),
    hasDurationAsRevisions: hasDurationAsRevisions(auto),
    apiserverCompaction: readApiserverCompaction(details),
  };
}

/** Source: Go's package flag, which reads a leading zero as octal, and etcd's NewBackendQuota. */
function parseQuotaBytes(text: string): number | undefined {
  const bytes = Number(text.replaceAll('_', '').replace(/^\+?0(?=\d)/, '0o'));
  if (Number.isNaN(bytes)) return undefined;
  return bytes < 0 ? Infinity : bytes || DEFAULT_THRESHOLDS.quotaDefault.value;
}

function readApiserverCompaction(details: readonly Detail[]): SpaceSettings['apiserverCompaction'] {
  const interval = details.findLast(({ name }) => APISERVER_INTERVAL.test(name));
  if (interval === undefined) return null;
  const everyMs = parseGoDurationMs(interval.value);
  if (everyMs === undefined) return undefined;
  return everyMs === 0 ? NO_COMPACTION : { mode: 'interval', everyS: everyMs / 1_000 };
}

export function markWriteRisks(
  differences: readonly Difference[],
  baseline: ConfiguredSpec,
  candidate: ConfiguredSpec,
): Difference[] {
  return findWriteRisks(readSpaceSettings(baseline), readSpaceSettings(candidate)).reduce(markRisk, [...differences]);
}

/** For a quota that the backup does not fit, which no entry can accept. */
export function withoutQuotaRisk(differences: readonly Difference[] = []): Difference[] {
  return differences.map((each) => {
    const { canStopWrites: _canStopWrites, warning: _warning, ...unmarked } = each;
    return CAUSES['lower-quota'][1].test(each.name) ? unmarked : each;
  });
}

function markRisk(differences: Difference[], risk: WriteRisk): Difference[] {
  const [name, settings] = CAUSES[risk.id];
  const mark = { affectsPerformance: true, canStopWrites: true, warning: writeRiskText(risk) };
  const isCause = (each: Difference): boolean => settings.test(each.name);
  // A setting in an added or removed section is not listed by itself.
  if (!differences.some(isCause)) return [...differences, { name, isTested: false, ...mark }];
  return differences.map((each) => (isCause(each) ? { ...each, ...mark } : each));
}
