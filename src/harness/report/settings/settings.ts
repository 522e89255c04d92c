/** The etcd settings that a run, an assessment or a probe recommends. */
import { configuredQuota, isNearQuota } from '../../rules/sizing.ts';
import { strictestRecommendations, combineRunSizings } from '../../rules/assessment.ts';
import { isGenericBenchmark } from '../../rules/run/benchmark.ts';
import { mustBeRaised, NEVER_LOWERED_DEFAULTS } from '../../rules/settings.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { capitalize, formatBytes, formatMs } from '../../base/format/figures.ts';
import { type Probe, type Recommendation, type Run, type Sizing, volumeFaultCode } from '../../results/run/index.ts';
import { failoverText } from '../../rules/settings.messages.ts';
import { quotaCostText, resizeFirstText, uncompactedText } from '../../rules/sizing.messages.ts';
import { type Blocks, type Fact, facts, type FigurePanel, htmlOnly, type Item, section, table } from '../blocks.ts';
import { isTimeout } from '../settings-text.ts';
import { joined } from '../parts/phrases.ts';
import {
  compactionRow,
  memoryRow,
  quotaRow,
  roundTripText,
  SETTINGS_TITLE,
  snapshotRow,
  timeoutsRow,
  settingFigure,
} from './setting-rows.ts';
import { type Snippets, snippetsSection } from './snippets.ts';

/** The input for the settings section. A probe has no `runs`. */
export interface Advice {
  readonly recommendations: readonly Recommendation[];
  readonly sizing?: Sizing | undefined;
  readonly runs?: readonly Run[];
  /** The row that follows raised timeouts. */
  readonly verify?: Fact;
  /** The space available to etcd on the probed volume. */
  readonly roomBytes?: number | undefined;
  /** The source of the memory advice. */
  readonly probe?: Probe | undefined;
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

/** Resolves each recommendation to a single value, and drops current values that are not the user's. */
export function resolveRecommendations(advice: Advice): Recommendation[] {
  return advice.recommendations.map((recommendation) => {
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

/** The settings section of a full report. */
export function settingsSection(advice: Advice): Blocks {
  const { recommendations, conditional } = advice;
  const sources = [...new Set(recommendations.map(({ source }) => source))];
  return (
    (recommendations.length > 0 || advice.probe?.maintenance !== undefined) &&
    section(
      SETTINGS_TITLE,
      facts([
        // A probe shows its database among its own results.
        ...(isProbeOnly(advice) ? [] : sizeRows(advice)),
        ...settingRows(advice),
        memoryRow(advice.probe, advice.sizing, largestWorkload(advice)),
      ]),
      recommendations.length > 0 &&
        snippetsSection(buildSnippets(advice), topologyTable(advice), `Sources: ${sources.join('; ')}.`),
      conditional &&
        htmlOnly(
          section(
            'If your application writes at this rate',
            facts([...sizeRows(conditional), ...settingRows(conditional)]),
          ),
        ),
    )
  );
}

/** Undefined if the user described a cluster, whose plan then gives the size. */
function largestWorkload({ sizing, runs = [] }: Advice): string | undefined {
  return runs.find(
    ({ cluster, facts }) => cluster?.nodes === undefined && facts?.sizing?.databaseBytes === sizing?.databaseBytes,
  )?.profile.name;
}

/** The main settings, for a report's first screen. Those without a recommended value are omitted. */
export function settingsPanel(advice: Advice): FigurePanel | undefined {
  const { sizing } = advice;
  const settings = resolveRecommendations(advice);
  const [heartbeat, election] = settings.filter(isTimeout);
  const quota = settings.find(({ setting }) => setting === 'quota-backend-bytes');
  const figures = [
    settingFigure('Heartbeat interval', heartbeat, formatMs),
    settingFigure('Election timeout', election, formatMs),
    settingFigure('Quota', quota, formatBytes),
  ].filter((figure) => figure !== undefined);
  const notes = [
    heartbeat && rttBasisText(heartbeat),
    [heartbeat, election].some((timeout) => timeout?.answer === 'set' && mustBeRaised(timeout)) &&
      'Keep both timeouts if they are longer.',
    sizing?.quotaReason === 'maximum' && 'The database may outgrow this quota.',
    sizing?.autoCompaction && 'The quota assumes automatic compaction.',
    buildSnippets(advice).warning,
  ];
  return figures.length > 0 ? { title: SETTINGS_TITLE, figures, note: joined(notes, ' ') } : undefined;
}

/** The settings in the summary of a probe or an assessment. */
export function settingsSummary(advice: Advice): Blocks {
  const rows = facts(settingRows(advice));
  return rows && section(SETTINGS_TITLE, rows);
}

/** The settings of a run's summary: only those that the run gives a reason to change. */
export function settingChanges(advice: Advice): Blocks {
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
  return settingsSummary({ ...advice, recommendations: advice.recommendations.filter(isShown) });
}

/** Warns about growth that leads to an outage unless the user acts. */
export function sizingWarnings({ sizing, runs = [] }: Advice): Item[] {
  const uncompacted = sizing && uncompactedText(sizing);
  const isKept = runs.some(({ facts }) => facts?.objects?.kinds.some((kind) => kind.isKept));
  const kept =
    isKept && 'This workload never deletes the keys that it creates, so compaction alone will not stop the growth.';
  return uncompacted ? [{ mark: 'warning', text: joined([`${uncompacted}.`, kept], ' ') }] : [];
}

/** The volume row is omitted after a probe, whose checks already include the free space. */
function sizeRows(advice: Advice): Fact[] {
  const { sizing, roomBytes, runs = [] } = advice;
  if (sizing === undefined) return [];
  const condition = sizing.autoCompaction ? 'with the compaction below' : 'under sustained load';
  const basis = runs.length > 1 ? `estimated for ${largestWorkload(advice) ?? 'the largest workload'}` : 'estimated';
  return [
    ['Database size', `About ${formatBytes(sizing.databaseBytes)} ${condition} (${basis}).`],
    ['Volume', roomBytes === undefined ? `${formatBytes(sizing.volumeBytes)}. ${quotaCostText(sizing)}.` : undefined],
  ];
}

function settingRows(advice: Advice): Fact[] {
  const all = resolveRecommendations(advice);
  const find = (name: string): Recommendation | undefined => all.find(({ setting }) => setting === name);
  const due = (name: string): Recommendation | undefined =>
    ['change', 'set'].includes(find(name)?.answer ?? '') ? find(name) : undefined;
  const [heartbeat, election] = all.filter(isTimeout);
  const quota = find('quota-backend-bytes');
  const retention = due('auto-compaction-retention');
  const snapshots = due('snapshot-count');
  const rows = [
    heartbeat && election && timeouts(heartbeat, election, advice),
    election && mustBeRaised(election) ? advice.verify : undefined,
    quota && quotaFact(quota, advice),
    retention && compactionRow(String(retention.recommended), advice.sizing),
    snapshots && !isDefaultCount(snapshots)
      ? snapshotRow(Number(snapshots.recommended), snapshots.because[0]?.text)
      : undefined,
  ];
  return rows.filter((row) => row !== undefined);
}

/** The tested members already had this count by default. The snippets still set it, for older versions of etcd. */
function isDefaultCount({ current, recommended }: Recommendation): boolean {
  return current === recommended && recommended === DEFAULT_THRESHOLDS.snapshotCount.value;
}

function timeouts(heartbeat: Recommendation, election: Recommendation, { runs, probe }: Advice): Fact {
  if (heartbeat.recommended === null || election.recommended === null) return ['Timeouts', heartbeat.settle];
  const { need, recommended, answer, setting } = election;
  const isRaised = answer !== 'keep' && need?.value === recommended && need.value > NEVER_LOWERED_DEFAULTS[setting]!;
  const isKnown = heartbeat.current !== null && election.current !== null;
  return timeoutsRow(
    { heartbeatMs: Number(heartbeat.recommended), electionMs: Number(recommended) },
    isKnown ? { heartbeatMs: Number(heartbeat.current), electionMs: Number(election.current) } : undefined,
    isRaised && `${capitalize(need.because)}.`,
    rttBasisText(heartbeat),
    heartbeat.cases &&
      (runs || (probe && !probe.peers)
        ? 'To measure it, add --peer HOST:2380.'
        : heartbeat.settle && `${heartbeat.settle}.`),
  );
}

function rttBasisText({ cases, because }: Recommendation): string | undefined {
  if (cases) return roundTripText(DEFAULT_THRESHOLDS.rttAcrossZones.value, true);
  const rttMs = because.find(({ metric = '' }) => /^(facts\.peerRtt|peers)\./.test(metric))?.value;
  return rttMs === undefined ? undefined : roundTripText(rttMs, false);
}

function quotaFact({ current, recommended, because }: Recommendation, advice: Advice): Fact {
  if (recommended === null) return ['Quota', 'To get a recommendation, run etcdmark advise on this result.'];
  // After a pass, the next step of the probe already says that the volume is too small.
  const results = advice.runs ?? (advice.probe ? [advice.probe] : []);
  const resize = results.some(({ verdict }) => verdict !== 'pass') && buildSnippets(advice).warning;
  return quotaRow(Number(recommended), Number(current), because[0] && `${because[0].text}.`, resize);
}

/** A table of timeouts by topology. Empty if the peer RTT is known. */
function topologyTable({ recommendations }: Advice): Blocks {
  const [heartbeat, election] = recommendations.filter(isTimeout);
  const rows = (heartbeat?.cases ?? []).map(({ when, recommended }, i) => {
    const electionMs = Number(election?.cases?.[i]?.recommended);
    return [when, formatMs(Number(recommended)), formatMs(electionMs), failoverText(electionMs)];
  });
  return table({
    columns: ['Topology (assumed peer RTT)', 'Heartbeat interval', 'Election timeout', 'Failover time'],
    rows,
    words: true,
    note: 'The snippets below assume a multi-zone cluster. For another topology, pass your peer RTT with --peer-rtt-ms.',
  });
}
