/** Findings, and what to do about them: the report of `advise`, and a part of others. */
import { mustBeRaised } from '../../judge/settings.ts';
import { isActionable } from '../../judge/index.ts';
import {
  capitalized,
  countOf,
  type Finding,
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
  detail,
  flat,
  type Item,
  list,
  type Mark,
  note,
  paragraph,
  section,
  table,
} from '../blocks.ts';
import type { ResultOf } from '../../results/result.ts';
import { ifKnown, joined } from './parts.ts';
import { probeRemarks } from './probe-answer.ts';
import { settingsSection, settingText } from './settings.ts';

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

const BADGES: Readonly<Record<Finding['severity'], { mark: Mark; badge: string }>> = {
  critical: { mark: 'fail', badge: 'Critical' },
  warning: { mark: 'warning', badge: 'Warning' },
  unknown: { mark: 'inconclusive', badge: 'Unknown' },
  info: { mark: 'info', badge: 'Note' },
  good: { mark: 'pass', badge: 'Good' },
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

const MOST_ACTIONS = 3;

/** The most important things to do, in order: findings that one can act on, then settings to change. */
export function actionsFor(run: Run, findings: readonly Finding[], recommendations: readonly Recommendation[]): Item[] {
  const found = findings.filter(isActionable).map(({ severity, title, text, settle }) => ({
    title: `${title}.`,
    text: severity === 'unknown' && settle !== undefined ? settle : text,
  }));
  return [...found, ...settingChanges(run, recommendations)].slice(0, MOST_ACTIONS);
}

/** A cluster that was started for the run is gone, so nobody changes its settings. */
export function settingChanges({ target }: Run, recommendations: readonly Recommendation[]): Item[] {
  return (
    recommendations
      .filter((one) => mustBeRaised(one) || (one.answer === 'change' && target.kind === 'endpoints'))
      // The list may be cut, and with only a longer heartbeat etcd may not start.
      .sort((a, b) => Number(b.setting === 'election-timeout') - Number(a.setting === 'election-timeout'))
      .map(({ flag, answer, recommended, unit, because, need }) => ({
        title: `Set ${flag} to ${answer === 'change' && target.kind === 'endpoints' ? '' : 'at least '}${settingText(recommended, unit)}.`,
        text: unit === 'bytes' && need ? `${capitalized(need.because)}.` : (because[0]?.text ?? ''),
      }))
  );
}
