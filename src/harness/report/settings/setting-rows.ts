/** The table of recommended etcd settings. Every report words each setting and its evidence in the same way. */
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { capitalize, formatBytes, formatCount, formatMs, formatPercent } from '../../base/format/figures.ts';
import type { Recommendation, Sizing } from '../../results/run/index.ts';
import { QUOTA_REASONS, walText } from '../../rules/sizing.messages.ts';
import type { SettingRow, SettingsTable } from '../blocks.ts';
import { joined } from '../parts/phrases.ts';
import { NEVER_LOWERED_DEFAULTS } from '../../rules/settings.ts';
import { failoverCostText } from '../../rules/settings.messages.ts';
import { isNearQuota, MAX_DATABASE_BYTES, minQuotaFor, STANDARD_QUOTAS_BYTES } from '../../rules/sizing.ts';
import { roundToHeartbeats, timeoutForStall } from '../../rules/timeouts.ts';
import { MAX_SILENCE_MS } from '../../results/diagnosis/timeline.ts';
import { minimumFlagsText, type Snippets, snippetText } from './snippets.ts';

const { electionDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;

type Sentence = string | false | undefined;

/** `current` is absent if the user's value is unknown. */
export type Setting = Pick<Recommendation, 'setting' | 'answer' | 'recommended'> &
  Partial<Pick<Recommendation, 'current' | 'because'>>;

/** The settings of one report, and what was measured or assumed for them. */
export interface SettingsBasis {
  readonly settings: readonly Setting[];
  /** The evidence for the heartbeat interval. */
  readonly rtt: string;
  /** The longest time for which the leader would have sent no heartbeat. */
  readonly stall?: { readonly ms: number; readonly kind: keyof typeof STALLS } | undefined;
  /** Why the election timeout must be above etcd's default, as a clause. */
  readonly raisedBecause?: string | undefined;
  /** The default of the user's distribution. */
  readonly assumedElectionMs?: number | undefined;
  readonly sizing?: Sizing | undefined;
  /** Where the database size comes from, such as a workload or a date. */
  readonly databaseName?: string | undefined;
  /** The growth that the database size includes, if its name does not say. */
  readonly growth?: string | undefined;
  readonly reserveBytes?: number | undefined;
  readonly moreRows?: readonly SettingRow[];
  readonly notes?: readonly Sentence[];
  readonly snippets?: Snippets;
}

const STALLS = {
  measured: ['Longest stall', 'disk'],
  bounded: ['Longest stall up to', 'disk'],
  modeled: ['Longest modeled stall', 'disk'],
  pause: ['Longest host pause', 'host'],
} as const;

/** The label of each setting, the format of its value, and its evidence. */
const SETTINGS: Readonly<
  Record<string, [label: string, (value: never) => string, (advised: Setting, basis: SettingsBasis) => string]>
> = {
  'heartbeat-interval': ['Heartbeat', formatMs, (_, { rtt }) => rtt],
  'election-timeout': ['Election timeout', formatMs, electionEvidence],
  'quota-backend-bytes': ['Quota', formatBytes, quotaEvidence],
  'auto-compaction-retention': ['Retention', (value: string) => (value === '0' ? 'off' : value), retentionEvidence],
  'snapshot-count': ['Snapshot count', formatCount, snapshotEvidence],
};

/** Undefined if there is nothing to recommend. */
export function settingsTable(basis: SettingsBasis): SettingsTable | undefined {
  const { settings, sizing, databaseName, growth, reserveBytes, moreRows = [], snippets } = basis;
  const rows = settings.map((advised): SettingRow => {
    const [label, format, evidence] = SETTINGS[advised.setting]!;
    const value = format(advised.recommended as never);
    return { label, value, state: stateText(advised, format), evidence: evidence(advised, basis) };
  });
  if (reserveBytes !== undefined)
    rows.push({ label: 'Memory', value: formatBytes(reserveBytes), state: '', evidence: MEMORY_EVIDENCE });
  if (rows.length === 0) return undefined;
  const database =
    sizing &&
    joined([`for a ${formatBytes(sizing.databaseBytes)} database`, databaseName && `(${databaseName})`, growth], ' ');
  const notes = [failoverCost(basis), ...(basis.notes ?? [])].filter((text) => typeof text === 'string');
  const flags = snippets ? snippetText(snippets, 'flags').trimEnd() : '';
  const warning = snippets?.warning !== undefined && !notes.includes(snippets.warning) && snippets.warning;
  return {
    type: 'settings',
    title: joined(['Recommended etcd settings', database], ' '),
    rows: [...rows, ...moreRows],
    notes,
    flags,
    flagsNote: joined([warning, snippets && minimumFlagsText(snippets), flags && KEEP_HIGHER], ' '),
  };
}

const MEMORY_EVIDENCE = 'Peak use. Reserve it, and set no limit';
const KEEP_HIGHER = 'Keep a higher quota, and keep both timeouts if they are longer.';

function stateText({ setting, answer, recommended, current }: Setting, format: (value: never) => string): string {
  if (current && current !== recommended) return `now ${format(current as never)}`;
  if (current) return 'current';
  if (recommended === NEVER_LOWERED_DEFAULTS[setting]) return 'default';
  return answer === 'set' && setting in NEVER_LOWERED_DEFAULTS ? 'or more' : '';
}

export function rttText(rttMs: number, origin: 'assumed' | 'given' | 'measured'): string {
  return `Peer RTT ${origin === 'assumed' ? 'up to ' : ''}${formatMs(rttMs)} (${origin})`;
}

function electionEvidence(
  { recommended, current }: Setting,
  { settings, stall, raisedBecause }: SettingsBasis,
): string {
  const reason = raisedBecause && capitalize(raisedBecause);
  const kept =
    Number(recommended) > electionDefault.value && current !== recommended && 'Longer timeouts in use are kept';
  if (!stall?.ms) return reason ?? (kept || 'No stall was attributed to the disk');
  const [name, culprit] = STALLS[stall.kind];
  const longest = `${name} ${formatMs(stall.ms)}`;
  if (stall.ms > MAX_SILENCE_MS) return joined([`${longest}: no timeout should cover such an outage`, reason], '. ');
  const heartbeatMs = Number(settings.find(({ setting }) => setting === 'heartbeat-interval')!.recommended);
  const neededMs = timeoutForStall(stall.ms, { heartbeatMs, electionMs: Number(recommended) });
  const isDeciding = (reason ?? kept) && roundToHeartbeats(neededMs, heartbeatMs) === recommended;
  const need = `${longest}, which needs ${formatMs(neededMs)}`;
  return joined(isDeciding ? [need, `Fix the ${culprit} first`] : [reason ?? kept, need], '. ');
}

function failoverCost({ settings, assumedElectionMs = electionDefault.value }: SettingsBasis): Sentence {
  const election = settings.find(({ setting }) => setting === 'election-timeout');
  const [advisedMs, currentMs] = [Number(election?.recommended), Number(election?.current ?? assumedElectionMs)];
  return advisedMs > currentMs && failoverCostText(advisedMs, currentMs);
}

/** Compares the deciding size with the alert threshold of the largest quota that it rules out, or else of this one. */
function quotaEvidence({ recommended, current, because }: Setting, { sizing }: SettingsBasis): string {
  if (sizing === undefined) return because?.[0]?.text ?? '';
  const { databaseBytes, peakBytes, quotaReason } = sizing;
  const quotaBytes = Number(recommended);
  const isCapped = peakBytes === MAX_DATABASE_BYTES - 1;
  const estimate = `High estimate ${formatBytes(peakBytes)}${isCapped ? ' or more' : ''}`;
  if (quotaReason !== 'database') return `${QUOTA_REASONS[quotaReason]}. ${estimate}`;
  // A plan raises an existing quota only for the expected size.
  const isByExpected = isNearQuota(peakBytes, quotaBytes) && !isNearQuota(databaseBytes, quotaBytes);
  const [bytes, size] = isByExpected
    ? [databaseBytes, `Expected size ${formatBytes(databaseBytes)}`]
    : [peakBytes, estimate];
  const share = formatPercent(quotaFullShare.value);
  const smaller = STANDARD_QUOTAS_BYTES.findLast((each) => each < quotaBytes) ?? 0;
  const isKept = quotaBytes === current;
  const side = isNearQuota(bytes, quotaBytes) ? 'over' : 'under';
  const sentences = [
    (!isKept || isCapped) && side === 'under' && isNearQuota(bytes, smaller)
      ? `${size}, over ${share} of ${formatBytes(smaller)}`
      : `${size}, ${side} ${share} of the quota`,
    isByExpected && `${estimate}, which would need a larger quota`,
    !isKept && quotaBytes > minQuotaFor(peakBytes) && 'The current file or a quota in use needs more',
    quotaBytes > quotaMax.value && `etcd recommends at most ${formatBytes(quotaMax.value)}`,
  ];
  return joined(sentences, '. ');
}

function retentionEvidence({ recommended }: Setting, { sizing }: SettingsBasis): string {
  const { replacedBytes, isOff } = sizing?.autoCompaction ?? {};
  const condition = replacedBytes
    ? ', in periodic mode'
    : isOff
      ? ''
      : ', unless a client already compacts this cluster';
  return `The quota assumes it. Set --auto-compaction-retention=${recommended}${condition}. Older revisions can then no longer be read`;
}

function snapshotEvidence({ recommended }: Setting, { sizing }: SettingsBasis): string {
  return joined([sizing && walText(sizing), `Set --snapshot-count=${recommended}`], '. ');
}
