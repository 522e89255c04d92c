/** The recommended settings of etcd: in short for the first screen, and in full with their reasons. */
import { RAISED_ONLY } from '../../judge/settings.ts';
import { formatBytes, formatCount, formatMs, type Recommendation, type Run } from '../../results/run/index.ts';
import {
  type Blocks,
  type Card,
  cards,
  flat,
  folded,
  inShort,
  list,
  type Mark,
  note,
  paragraph,
  paste,
  section,
  table,
} from '../blocks.ts';
import { failoverText } from '../../wording/settings.ts';
import { isTimeout, isTooSmall } from '../settings-text.ts';
import { ifKnown, joined } from './parts.ts';
import { linesToPaste, type PastedCase } from './settings-lines.ts';

type Measured = Pick<Run, 'target'>;

/** Members that were started for a test are gone, so their settings are not the user's. */
function isStarted(run: Measured | undefined): boolean {
  return run !== undefined && run.target.kind !== 'endpoints';
}

function usersAdvice(recommendations: readonly Recommendation[], run: Measured | undefined): Recommendation[] {
  return recommendations.map((one) =>
    isStarted(run) && one.setting in RAISED_ONLY
      ? { ...one, current: null, answer: one.recommended === null ? 'cannot tell' : 'set' }
      : one,
  );
}

/** For the answer of a run or an assessment. */
export function settingsInShort(recommendations: readonly Recommendation[], run: Measured): Blocks {
  const advice = usersAdvice(recommendations, run);
  const quota = advice.find(({ setting }) => setting === 'quota-backend-bytes');
  return [timeoutsInShort(advice, 'For your own network, add --peer HOST:2380.'), paragraph(quota && quotaText(quota))];
}

/** `settle` says how to measure a round trip that is unknown. */
function timeoutsInShort(advice: readonly Recommendation[], settle: string | undefined): Blocks {
  const [heartbeat, election] = advice.filter(isTimeout);
  if (heartbeat === undefined || election === undefined) return undefined;
  const row = (name: string, ...values: Recommendation['current'][]): string[] => [
    name,
    ...values.map((value) => settingText(value, 'ms')),
    ifKnown(values[1], (ms) => failoverText(Number(ms))) ?? 'unknown',
  ];
  const isKnown = heartbeat.current !== null && election.current !== null;
  const now = (heartbeat.current ?? election.current) === null ? [] : [row('Now', heartbeat.current, election.current)];
  const rttMs = heartbeat.because.find(({ metric = '' }) => /^(facts\.peerRtt|peers)\./.test(metric))?.value;
  const needs = heartbeat.cases?.map(({ when, recommended }, i) => ({
    when,
    values: [recommended, election.cases?.[i]?.recommended ?? null],
  })) ?? [
    {
      when: rttMs === undefined ? 'Recommended' : `For a round trip of ${formatMs(rttMs)}`,
      values: [heartbeat.recommended, election.recommended],
    },
  ];
  const isEnough = needs.every(({ values }) => values[0] === heartbeat.current && values[1] === election.current);
  const isAssumed = heartbeat.cases !== undefined;
  const columns = (title: string): string[] => [title, 'Heartbeat', 'Election timeout', 'New leader after'];
  if (isKnown && isEnough) {
    const { when } = needs.at(-1)!;
    const reach = isAssumed
      ? `for members in ${when}. Your round trip was not measured`
      : ifKnown(rttMs, (ms) => `for a round trip of ${formatMs(ms)}`);
    return [
      table({ columns: columns('Timeouts'), rows: now, words: true }),
      paragraph(`${joined(['Keep both timeouts: they are long enough', reach], ' ')}.`),
    ];
  }
  const { need, recommended, answer, setting } = election;
  const isRaised = answer !== 'keep' && need?.value === recommended && need.value > RAISED_ONLY[setting]!;
  const why = isRaised && `The election timeout needs ${need.because}.`;
  const action = !isKnown
    ? 'These are minimums. If yours are longer, keep them.'
    : isAssumed
      ? 'If the row of your network has longer timeouts, set both.'
      : 'Set both timeouts to these values.';
  const rows = [...now, ...needs.map(({ when, values }) => row(when, ...values))];
  return [
    table({ columns: columns(isAssumed ? 'Members in (assumed round trip)' : 'Timeouts'), rows, words: true }),
    paragraph(joined([action, why || (isAssumed && settle)], ' ')),
  ];
}

function quotaText(quota: Recommendation): string {
  const { answer, current, recommended, need } = quota;
  if (recommended === null) return 'For the quota, run etcdmark advise on this result.';
  const [from, to] = [settingText(current, 'bytes'), settingText(recommended, 'bytes')];
  const action = {
    set: `Set a quota of ${to}`,
    keep: `Keep the quota of ${to}`,
    'cannot tell': `The quota of ${to} is too small`,
    change: `Raise the quota from ${from} to ${to}`,
  };
  return `${joined([action[answer], need?.because], ': ')}.`;
}

/** The reasons, and the lines to paste. With a `run`, the answer has the table of the timeouts already. */
export function settingsSection(recommendations: readonly Recommendation[], run?: Measured): Blocks {
  const advice = usersAdvice(recommendations, run);
  const open = advice.filter(({ cases, recommended }) => cases !== undefined && recommended === null);
  const kept = advice.filter(({ answer }) => answer === 'keep');
  const keep = `Keep ${kept.map((one) => `${one.setting} ${settingText(one.recommended, one.unit)}`).join(', ')}`;
  return section(
    'Settings of etcd',
    cards(advice.filter((one) => !kept.includes(one) && !open.includes(one)).map(settingCard)),
    run === undefined && open.some(isTimeout) && timeoutsInShort(advice, open[0]!.settle),
    linesToPaste(pastedCases(recommendations), isStarted(run)),
    folded('What the estimates rest on', cards(open.map(settingCard))),
    kept.length > 0 && [inShort(paragraph(`${keep}.`)), folded(keep, cards(kept.map(settingCard)))],
  );
}

/** One for each network that needs other timeouts than the one before it. */
function pastedCases(recommendations: readonly Recommendation[]): PastedCase[] {
  const advice = recommendations.filter(({ setting }) => setting in RAISED_ONLY);
  const networks = advice.find(isTimeout)?.cases;
  if (networks === undefined) return [{ settings: advice }];
  const settingsIn = (i: number): Recommendation[] =>
    advice.map((one) => {
      const recommended = isTimeout(one) ? one.cases?.[i]?.recommended : undefined;
      if (recommended === undefined) return one;
      const answer = one.current === null ? 'set' : one.current === recommended ? 'keep' : 'change';
      return { ...one, recommended, answer };
    });
  const valuesIn = (i: number): string => String(settingsIn(i).map(({ recommended }) => recommended));
  return networks.flatMap((_, i) => {
    const alike = networks.filter((_other, j) => valuesIn(j) === valuesIn(i));
    const when = alike.map((one) => one.when).join(' or ');
    return alike[0] === networks[i] ? { when, settings: settingsIn(i) } : [];
  });
}

const BADGES: Readonly<Record<Recommendation['answer'], { mark: Mark; badge: string }>> = {
  change: { mark: 'info', badge: 'Change' },
  set: { mark: 'info', badge: 'Set' },
  keep: { mark: 'pass', badge: 'Keep' },
  'cannot tell': { mark: 'inconclusive', badge: 'Inconclusive' },
};

function settingCard(one: Recommendation): Card {
  const { setting, current, recommended, unit, because, cost, settle, source } = one;
  const [from, to] = [settingText(current, unit), settingText(recommended, unit)];
  const values = {
    change: `${from} → ${to}`,
    set: `at least ${to}; keep a higher value`,
    keep: to,
    'cannot tell': current === null ? 'inconclusive' : `inconclusive (now ${from})`,
  };
  const [text = '', ...evidence] = [...(settle ? [`Next step: ${settle}`] : []), ...because.map((why) => why.text)];
  const more = flat([
    list(evidence),
    paragraph(cost && `Cost: ${cost}.`),
    one.answer === 'change' && !(setting in RAISED_ONLY) && paste(`${one.flag}=${recommended}`),
    note(`Source: ${source}`),
  ]);
  const badge = isTooSmall(one) ? ({ mark: 'warning', badge: 'Too small' } as const) : BADGES[one.answer];
  return {
    ...badge,
    title: `${setting}: ${isTooSmall(one) ? settingText(recommended, one.unit) : values[one.answer]}.`,
    text,
    more,
  };
}

/** `2 GiB`, `100 ms`. */
export function settingText(value: number | string | null, unit: string): string {
  if (value === null) return 'unknown';
  if (typeof value === 'string') return value === '0' ? 'off' : value;
  if (unit === 'bytes') return formatBytes(value);
  return `${formatCount(value)} ${unit}`;
}
