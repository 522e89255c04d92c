/** The etcd settings that a run, an assessment or a probe recommends. */
import { configuredQuota, isNearQuota } from '../../rules/sizing.ts';
import { strictestRecommendations, combineRunSizings } from '../../rules/assessment.ts';
import { isGenericBenchmark } from '../../rules/run/benchmark.ts';
import { mustBeRaised, NEVER_LOWERED_DEFAULTS } from '../../rules/settings.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { formatBytes, formatMonth, formatMs } from '../../base/format/figures.ts';
import {
  diskVerdictOf,
  type Probe,
  type Recommendation,
  type Run,
  type Sizing,
  volumeFaultCode,
} from '../../results/run/index.ts';
import { decidingStall, longestFsync, longestProbedFsync } from '../../rules/evidence.ts';
import { longestProbedMs } from '../../rules/disk/stored.ts';
import { reserveFor } from '../../rules/memory.ts';
import { describeEvidence } from '../../rules/settings.messages.ts';
import { quotaCostText, resizeFirstText, uncompactedText } from '../../rules/sizing.messages.ts';
import { type Blocks, htmlOnly, type Item, type SettingsTable } from '../blocks.ts';
import { isTimeout } from '../settings-text.ts';
import { joined } from '../parts/phrases.ts';
import { rttText, type SettingsBasis, settingsTable } from './setting-rows.ts';
import { type Snippets, snippetsSection } from './snippets.ts';

const { electionDefault, rttAcrossZones } = DEFAULT_THRESHOLDS;

/** The input for the table of settings. A probe has no `runs`. */
export interface Advice {
  readonly recommendations: readonly Recommendation[];
  readonly sizing?: Sizing | undefined;
  readonly runs?: readonly Run[];
  /** The note that follows raised timeouts. */
  readonly verify?: string | undefined;
  /** The space available to etcd on the probed volume. */
  readonly roomBytes?: number | undefined;
  readonly probe?: Probe | undefined;
  /** The probes of several disks that share these timeouts. */
  readonly probes?: readonly Probe[];
  /** The sizing of a generic benchmark, which applies only to an application with the same write rate. */
  readonly conditional?: Advice;
}

/** Combines the recommendations of one run, or of all runs in an assessment. There are none if the volume filled up or failed. */
export function combineAdvice(runs: readonly Run[]): Advice {
  if (runs.some((run) => volumeFaultCode(run) !== undefined)) return { recommendations: [], runs };
  const advice = {
    recommendations: strictestRecommendations(runs.map((run) => run.recommendations)),
    sizing: combineRunSizings(runs),
    runs,
    roomBytes: runs[0]?.disk?.database?.roomBytes,
    probe: runs[0]?.disk,
  };
  if (!runs.every(isGenericBenchmark)) return advice;
  const conditional = { ...advice, recommendations: advice.recommendations.filter((setting) => !isTimeout(setting)) };
  return { recommendations: advice.recommendations.filter(isTimeout), runs, conditional };
}

/** Assumed: a shorter run only tries out a profile, and nobody plans to sustain its write rate. */
const MIN_SIZING_RUN_S = 20;

/** A summary extrapolates no database size from a short trial on temporary members, unless the user described a cluster or the database is almost full. */
export function withoutTrialSizing(advice: Advice): Advice {
  const isTrial = ({ durationS, partial, cluster, server, target }: Run): boolean =>
    durationS < MIN_SIZING_RUN_S &&
    target.kind !== 'endpoints' &&
    !partial &&
    cluster === undefined &&
    !isNearQuota(server.dbSizeBytes ?? 0, target.settings?.quotaBackendBytes ?? DEFAULT_THRESHOLDS.quotaDefault.value);
  return advice.runs?.every(isTrial)
    ? { ...advice, sizing: undefined, recommendations: advice.recommendations.filter(isTimeout) }
    : advice;
}

/** The index in a recommendation's `cases` that applies until the peer RTT is measured: multi-zone. */
const ASSUMED_TOPOLOGY = 1;

/** True if etcdmark started the members, in which case their settings may not be the user's. */
function hasStartedMembers({ runs = [] }: Advice): boolean {
  return runs.some(({ target }) => target.kind !== 'endpoints');
}

function isProbeOnly({ probe, runs }: Advice): boolean {
  return probe !== undefined && runs === undefined;
}

/** A stored election timeout names the longest stall only if that raised it, and only for its own workload. */
function withLongestStall({ recommendations, runs, probe, probes = probe ? [probe] : [] }: Advice): Recommendation[] {
  const stalls = runs?.map(longestFsync) ?? probes.map(longestProbedFsync);
  return recommendations.map((advised) => {
    if (advised.setting !== 'election-timeout' || stalls.length === 0) return advised;
    const others = advised.because.filter(({ metric = '' }) => !(metric in STALL_KINDS));
    const longest = decidingStall(stalls);
    return longest.measured > 0 ? { ...advised, because: [describeEvidence(longest), ...others] } : advised;
  });
}

/** Resolves each recommendation to a single value, and drops current values that are not the user's. */
export function resolveRecommendations(advice: Advice): Recommendation[] {
  return withLongestStall(advice).map((recommendation) => {
    const isLowered = !(recommendation.setting in NEVER_LOWERED_DEFAULTS);
    if (isLowered)
      return recommendation.need && hasStartedMembers(advice) ? { ...recommendation, answer: 'set' } : recommendation;
    const configured = isTimeout(recommendation) ? null : configuredQuota(Number(recommendation.current));
    const current = hasStartedMembers(advice) ? configured : recommendation.current;
    const recommended =
      (isTimeout(recommendation) ? recommendation.cases?.[ASSUMED_TOPOLOGY]?.recommended : undefined) ??
      recommendation.recommended;
    if (recommended === null || (recommended === recommendation.recommended && current === recommendation.current))
      return { ...recommendation, current };
    const isEnough = recommended === (current ?? NEVER_LOWERED_DEFAULTS[recommendation.setting]);
    const answer = isEnough ? 'keep' : current === null ? 'set' : 'change';
    return { ...recommendation, current, recommended, answer };
  });
}

export function buildSnippets(advice: Advice): Snippets {
  const { sizing, roomBytes = Infinity } = advice;
  return {
    settings: resolveRecommendations(advice),
    isNew: hasStartedMembers(advice) || isProbeOnly(advice),
    isKubernetes: (sizing ?? advice.conditional?.sizing)?.isKubernetes ?? true,
    snapshotCount: sizing?.snapshotCount,
    warning: sizing && roomBytes < sizing.minVolumeBytes ? resizeFirstText(sizing) : undefined,
  };
}

/** What a full report has below its table of settings. */
export function settingsAppendix(advice: Advice): Blocks {
  const { recommendations, conditional } = advice;
  const sources = [...new Set(recommendations.map(({ source }) => source))];
  const ifSustained = conditional && adviceTable(conditional);
  return [
    recommendations.length > 0 && snippetsSection(buildSnippets(advice), `Sources: ${sources.join('; ')}.`),
    ifSustained && htmlOnly({ ...ifSustained, title: `${ifSustained.title}, if your application writes at this rate` }),
  ];
}

/** Undefined if the user described a cluster, whose plan then gives the size. */
function largestWorkload({ sizing, runs = [] }: Advice): string | undefined {
  return runs.find(
    ({ cluster, facts }) => cluster?.nodes === undefined && facts?.sizing?.databaseBytes === sizing?.databaseBytes,
  )?.profile.name;
}

/** The settings of a run's summary: only those that the run gives a reason to change. */
export function settingChanges(advice: Advice): SettingsTable | undefined {
  const isDue = (recommendation: Recommendation): boolean => {
    if (!(recommendation.setting in NEVER_LOWERED_DEFAULTS))
      return recommendation.answer === 'change' || recommendation.answer === 'set';
    const isTooSmall = recommendation.unit === 'bytes' && advice.sizing?.quotaReason === 'maximum';
    return (
      mustBeRaised(recommendation) || isTooSmall || (recommendation.answer === 'change' && !hasStartedMembers(advice))
    );
  };
  const due = advice.recommendations.filter(isDue);
  const isShown = (recommendation: Recommendation): boolean =>
    due.includes(recommendation) || (isTimeout(recommendation) && due.some(isTimeout));
  const basis = describeBasis({ ...advice, recommendations: advice.recommendations.filter(isShown) });
  return settingsTable({
    ...basis,
    sizing: due.every(isTimeout) ? undefined : basis.sizing,
    reserveBytes: undefined,
    moreRows: [],
  });
}

/** Warns about growth that leads to an outage unless the user acts. */
export function sizingWarnings({ sizing, runs = [] }: Advice): Item[] {
  const uncompacted = sizing && uncompactedText(sizing);
  const isKept = runs.some(({ facts }) => facts?.objects?.kinds.some((kind) => kind.isKept));
  const kept =
    isKept && 'This workload never deletes the keys that it creates, so compaction alone will not stop the growth.';
  return uncompacted ? [{ mark: 'warning', text: joined([`${uncompacted}.`, kept], ' ') }] : [];
}

export function adviceTable(advice: Advice): SettingsTable | undefined {
  return settingsTable(describeBasis(advice));
}

const STALL_KINDS: Readonly<Record<string, NonNullable<SettingsBasis['stall']>['kind']>> = {
  'disk.walFsyncMs.max': 'measured',
  'server.walFsyncMs.max': 'bounded',
  'disk.hostDelays.longestPauseMs': 'pause',
};

function describeBasis(advice: Advice): SettingsBasis {
  const { runs, probe, roomBytes } = advice;
  const all = resolveRecommendations(advice);
  const settings = all
    .filter(hasRow)
    .map((one) =>
      hasStartedMembers(advice) && !(one.setting in NEVER_LOWERED_DEFAULTS) ? { ...one, current: null } : one,
    );
  const [heartbeat, election] = settings.filter(isTimeout);
  const sizing = settings.every(isTimeout) ? undefined : advice.sizing;
  const stall = election?.because.find(({ metric = '' }) => metric in STALL_KINDS);
  const { need, answer, recommended } = election ?? {};
  const isRaised = answer !== 'keep' && need?.value === recommended && Number(recommended) > electionDefault.value;
  const snippets = buildSnippets(advice);
  // After a pass, the next step of the probe already says that the volume is too small.
  const resize = (runs ?? (probe ? [probe] : [])).some(({ verdict }) => verdict !== 'pass') && snippets.warning;
  const isUnsized = all.some(({ unit, recommended }) => unit === 'bytes' && recommended === null);
  return {
    settings,
    rtt: heartbeat ? rttEvidence(heartbeat, advice) : '',
    stall: stall && { ms: stall.value!, kind: STALL_KINDS[stall.metric!]! },
    raisedBecause: isRaised ? need?.because : undefined,
    sizing,
    databaseName: largestWorkload(advice),
    growth: sizing && growthText(sizing),
    reserveBytes: sizing && reservedBytes(sizing, probe),
    // The checks of a probe already include the free space.
    moreRows:
      sizing && roomBytes === undefined
        ? [{ label: 'Volume', value: formatBytes(sizing.volumeBytes), state: '', evidence: quotaCostText(sizing) }]
        : [],
    notes: [
      resize,
      probe && election && uncountedStallText(probe, Number(recommended)),
      isUnsized && 'For a quota, run etcdmark advise on this result.',
      election && mustBeRaised(election) && advice.verify,
    ],
    snippets,
  };
}

/** Earlier releases, whose sizings have no `plannedDatabase`, assumed growth in the high estimate. */
function growthText({ grownUntil, plannedDatabase }: Sizing): string | undefined {
  return grownUntil ? `by ${formatMonth(grownUntil)}` : plannedDatabase && 'without growth';
}

function uncountedStallText(probe: Probe, electionMs: number): string | undefined {
  const stallMs = diskVerdictOf(probe) === 'inconclusive' ? longestProbedMs(probe) : 0;
  return stallMs < electionMs
    ? undefined
    : `The election timeout does not cover the stall of ${formatMs(stallMs)}, because the probe was inconclusive.`;
}

/** The tested members may have had the default snapshot count already. The flags still set it, for older versions of etcd. */
function hasRow({ setting, answer, current, recommended }: Recommendation): boolean {
  if (setting in NEVER_LOWERED_DEFAULTS) return recommended !== null;
  const isDefaultCount = current === recommended && recommended === DEFAULT_THRESHOLDS.snapshotCount.value;
  return (answer === 'change' || answer === 'set') && !isDefaultCount;
}

/** A reservation cannot be scaled, so that of a probe counts only if its database is the sized one. */
function reservedBytes(
  { plannedDatabase, databaseBytes }: Sizing,
  { database }: Partial<Probe> = {},
): number | undefined {
  const isProbed = database && formatBytes(database.sizeBytes) === formatBytes(databaseBytes);
  return plannedDatabase?.reserveBytes ?? (isProbed ? reserveFor(database) : undefined);
}

function rttEvidence({ cases, because, settle }: Recommendation, { runs, probe }: Advice): string {
  const rtt = because.find(({ metric = '' }) => /^(facts\.peerRtt|peers)\./.test(metric));
  if (rtt && !cases) return rttText(rtt.value!, rtt.text.includes('from --') ? 'given' : 'measured');
  const hint = runs || (probe && !probe.peers) ? 'To measure it, add --peer HOST:2380' : settle;
  return joined([rttText(rttAcrossZones.value, 'assumed'), hint], '. ');
}
