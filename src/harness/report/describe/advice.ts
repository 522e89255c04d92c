/** Findings and recommended settings: the report of `advise`, and a part of others. */
import { isActionable } from '../../judge/index.ts';
import { isTimeout, pasteText } from '../wording/settings-text.ts';
import {
  countOf,
  type Finding,
  formatBytes,
  formatCount,
  formatMs,
  formatSeconds,
  type Probe,
  type Recommendation,
  type Run,
} from '../../results/run/index.ts';
import {
  answer,
  type Blocks,
  type Card,
  cards,
  type DataTable,
  detail,
  flat,
  folded,
  inShort,
  type Item,
  list,
  type Mark,
  note,
  paragraph,
  paste,
  section,
  table,
} from '../blocks.ts';
import type { ResultOf } from '../result.ts';
import { ifKnown, joined } from './parts.ts';
import { probeRemarks } from './probe-answer.ts';

export function describeAdvice({ findings = [], recommendations, tried, watchS }: ResultOf<'advice'>): Blocks {
  const advice = [
    answer({ subject: 'Advice', text: `Advice on ${countOf(recommendations.length, 'setting')} of etcd` }),
    section('Findings', cards(findings.map(findingCard))),
    settingsSection(recommendations),
  ];
  if (tried === undefined) return advice;
  const rows = tried.map(({ heartbeatMs, electionMs, falseElections, failoverMs }, i) => [
    i === 0 ? (tried.length === 1 ? 'current, no change needed' : 'current') : 'recommended',
    formatMs(heartbeatMs),
    formatMs(electionMs),
    joined([String(falseElections), ifKnown(watchS, formatSeconds)], ' in '),
    formatMs(failoverMs),
  ]);
  return [
    detail(advice),
    table({ columns: ['Timeouts', 'Heartbeat', 'Election', 'False elections', 'Failover'], rows }),
    note(
      'Tried on the bundled cluster, with the measured round trip. Only the probe of an assessment gives it the disk too.',
    ),
  ];
}

const BADGES: Readonly<Record<Finding['severity'] | Recommendation['answer'], { mark: Mark; badge: string }>> = {
  critical: { mark: 'fail', badge: 'Critical' },
  warning: { mark: 'warning', badge: 'Warning' },
  unknown: { mark: 'inconclusive', badge: 'Unknown' },
  info: { mark: 'info', badge: 'Note' },
  good: { mark: 'pass', badge: 'Good' },
  change: { mark: 'info', badge: 'Change' },
  set: { mark: 'info', badge: 'Set' },
  keep: { mark: 'pass', badge: 'Keep' },
  'cannot tell': { mark: 'inconclusive', badge: 'Inconclusive' },
};

export function findingCard({ severity, title, text, because, settle, source }: Finding): Card {
  const more = flat([
    list(because),
    settle !== text && paragraph(settle && `Next step: ${settle}`),
    note(`Source: ${source}`),
  ]);
  return { ...BADGES[severity], title: `${title}.`, text, more };
}

/** What is good to know, but needs no action. */
export function remarks(findings: readonly Finding[], disk: Probe | undefined): Blocks {
  const notes = findings.filter(({ severity }) => severity === 'info').map(({ title, text }) => `${title}. ${text}`);
  return note(joined([...notes, probeRemarks(disk)], ' '));
}

const MAIN_SETTINGS = {
  'heartbeat-interval': 'Heartbeat',
  'election-timeout': 'Election timeout',
  'quota-backend-bytes': 'Quota',
};

/** For the first screen. */
export function settingsTable(recommendations: readonly Recommendation[]): DataTable {
  const rows = Object.entries(MAIN_SETTINGS).flatMap(([setting, label]) =>
    recommendations.filter((one) => one.setting === setting).map((one) => [label, ...settingCells(one)]),
  );
  return { columns: ['Setting', 'Now', 'Needs', 'Keep or change'], rows, words: true, wrapsLast: true };
}

/** Earlier releases stored only their advice, which is never below the present value. */
function settingCells({ answer, current, recommended, need, cases, unit, because }: Recommendation): string[] {
  const value = need?.value ?? recommended ?? cases?.[0]?.recommended ?? null;
  const bound = need === undefined && value !== null && value === current ? 'at most ' : '';
  const isEnough = Number(current) >= Number(value);
  // The need is then only the least that is known.
  const isOpen = current === null || value === null || (isEnough && answer === 'cannot tell');
  const action = isOpen ? 'Check' : isEnough ? 'Keep' : 'Change';
  const why = need?.because ?? because[0]?.text.replace(/^\p{Lu}(?=\p{Ll}| )/u, (first) => first.toLowerCase());
  return [settingText(current, unit), bound + settingText(value, unit), joined([action, why], ': ')];
}

/** The settings to change, those to keep, and the timeouts for each network. */
export function settingsSection(recommendations: readonly Recommendation[]): Blocks {
  const known = recommendations.filter(({ cases, recommended }) => cases === undefined || recommended !== null);
  const kept = known.filter((one) => one.answer === 'keep');
  const card = (one: Recommendation): Card => settingCard(one, recommendations.filter(isTimeout));
  const keep = `Keep ${kept.map((one) => `${one.setting} ${settingText(one.recommended, one.unit)}`).join(', ')}`;
  return section(
    'Settings of etcd',
    cards(known.filter((one) => !kept.includes(one)).map(card)),
    kept.length > 0 && [inShort(paragraph(`${keep}.`)), folded(keep, cards(kept.map(card)))],
    timeoutsByNetwork(recommendations.filter(({ cases }) => cases !== undefined)),
  );
}

function settingCard(one: Recommendation, timeouts: readonly Recommendation[]): Card {
  const { setting, current, recommended, unit, because, cost, settle, source } = one;
  const [from, to] = [settingText(current, unit), settingText(recommended, unit)];
  const values = {
    change: `${from} → ${to}`,
    set: `at least ${to}; keep a higher value`,
    keep: to,
    'cannot tell': `inconclusive (now ${from})`,
  };
  const [text = '', ...evidence] = [...(settle ? [`Next step: ${settle}`] : []), ...because.map((why) => why.text)];
  const more = flat([
    list(evidence),
    paragraph(cost && `Cost: ${cost}.`),
    one.answer === 'change' && paste(isTimeout(one) ? pasteText(timeouts, 'flags') : `${one.flag}=${recommended}`),
    one.answer === 'change' && isTimeout(one) && note('Set both or neither. Keep longer ones, such as those of k3s.'),
    note(`Source: ${source}`),
  ]);
  return { ...BADGES[one.answer], title: `${setting}: ${values[one.answer]}.`, text, more };
}

function timeoutsByNetwork(open: readonly Recommendation[]): Blocks {
  const [first] = open;
  if (first?.cases === undefined) return undefined;
  const columns = ['Members in (round trip)', ...open.map(({ setting }) => setting), 'Failover takes'];
  const rows = first.cases.map(({ when }, i) => [
    when,
    ...open.map(({ cases, unit }) => settingText(cases?.[i]?.recommended ?? null, unit)),
    open.map(({ cases }) => cases?.[i]?.cost ?? '').join(''),
  ]);
  // The present timeouts are long enough for any distance.
  if (open.every(({ cases, current }) => cases?.every((one) => one.recommended === current))) return undefined;
  return [
    detail(
      paragraph('The timeouts depend on the round trip between the members, which this machine alone cannot show.'),
    ),
    table({ columns, rows, words: true }),
    note(joined(['These are minimums: keep longer timeouts.', first.settle], ' ')),
  ];
}

/** `2 GiB`, `100 ms`. */
export function settingText(value: number | string | null, unit: string): string {
  if (value === null) return 'unknown';
  if (typeof value === 'string') return value === '0' ? 'off' : value;
  if (unit === 'bytes') return formatBytes(value);
  return `${formatCount(value)} ${unit}`;
}

const MOST_ACTIONS = 3;

/**
 * The most important things to do, in order: findings that one can act on, then settings to change. A cluster that was started for the
 * run is gone, so nobody changes its settings.
 */
export function actionsFor(
  { target }: Run,
  findings: readonly Finding[],
  recommendations: readonly Recommendation[],
): Item[] {
  const found = findings.filter(isActionable).map(({ severity, title, text, settle }) => ({
    title: `${title}.`,
    text: severity === 'unknown' && settle !== undefined ? settle : text,
  }));
  const changes = recommendations
    .filter(({ answer }) => answer === 'change' && target.kind === 'endpoints')
    // The list may be cut, and with only a longer heartbeat etcd may not start.
    .sort((a, b) => Number(b.setting === 'election-timeout') - Number(a.setting === 'election-timeout'))
    .map(({ flag, recommended, unit, because }) => ({
      title: `Set ${flag} to ${settingText(recommended, unit)}.`,
      text: because[0]?.text ?? '',
    }));
  return [...found, ...changes].slice(0, MOST_ACTIONS);
}
