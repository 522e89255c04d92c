/** A result as JUnit XML. A fail has at least one failure, and a pass has none. */
import { UsageError } from '../../common/base/errors.ts';
import { isOfProbe, loadReasons, missingLoads } from '../judge/index.ts';
import type { Run, Verdict } from '../results/run/index.ts';
import { answered } from './answer.ts';
import type { Result } from '../results/result.ts';
import { withNext } from '../wording/run/reasons.ts';

interface Case {
  readonly metric: string;
  readonly verdict: Verdict;
  readonly text: string;
  readonly next?: string | undefined;
}

export function renderJUnit(result: Result): string {
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...suitesOf(result), '</testsuites>', ''].join(
    '\n',
  );
}

function suitesOf(result: Result): string[] {
  switch (result.kind) {
    case 'run':
      return [runSuite(result, result.reasons ?? [])];
    case 'runs':
      return result.runs.flatMap(suitesOf);
    case 'assessment':
      return assessmentSuites(result.runs);
    case 'gate': {
      // A metric that only warns is never a failure.
      const cases = result.results.map((one): Case =>
        one.action === 'warn' && one.verdict === 'fail' ? { ...one, verdict: 'inconclusive' } : one,
      );
      return [suite('etcdmark gate', 'etcdmark.gate', cases)];
    }
    case 'probe': {
      const cases = (result.checks ?? []).map((check) => ({ ...check, metric: check.id }));
      return [suite(`etcdmark ${result.path}`, 'etcdmark.probe', [answerOf(result), ...cases])];
    }
    case 'probes':
      return result.probes.flatMap(suitesOf);
    default:
      return [suite(`etcdmark ${result.kind}`, `etcdmark.${result.kind}`, [answerOf(result)])];
  }
}

function answerOf(result: Result): Case {
  const { verdict, text = '', accepted } = answered(result) as Partial<Case> & { accepted?: boolean };
  if (verdict === undefined) {
    throw new UsageError(`a result of the kind '${result.kind}' has no verdict for JUnit: use Markdown or a page`);
  }
  // `fleet probe --accept` exits with 0.
  return { metric: 'verdict', verdict: accepted === true ? 'pass' : verdict, text };
}

/** The disk is a suite of its own, and so is each load. */
function assessmentSuites(runs: readonly Run[]): string[] {
  const disk = runs[0]?.reasons?.filter(isOfProbe) ?? [];
  const loads = runs.map((run) => runSuite(run, [...loadReasons(run), ...missingLoads([run])]));
  return [...(disk.length === 0 ? [] : [suite('etcdmark disk', 'etcdmark.disk', disk)]), ...loads];
}

function runSuite(run: Run, cases: readonly Case[]): string {
  const times = { time: run.durationS.toFixed(3), timestamp: run.startedAt.slice(0, 19) };
  return suite(`etcdmark ${run.profile.name}`, `etcdmark.${run.profile.name}`, cases, times, run.environment.labels);
}

/** An inconclusive case is marked as skipped. */
function suite(
  name: string,
  className: string,
  cases: readonly Case[],
  extra: Readonly<Record<string, string>> = {},
  labels: Readonly<Record<string, string>> = {},
): string {
  const properties = Object.entries(labels).map(
    ([label, value]) => `      <property name="${escapeXml(label)}" value="${escapeXml(value)}"/>`,
  );
  const count = (verdict: Verdict): string => String(cases.filter((one) => one.verdict === verdict).length);
  const counts = { tests: String(cases.length), failures: count('fail'), skipped: count('inconclusive'), errors: '0' };
  return [
    `  <testsuite ${attributes({ name, ...counts, ...extra })}>`,
    ...(properties.length === 0 ? [] : ['    <properties>', ...properties, '    </properties>']),
    ...cases.map((one) => testCase(one, className)),
    '  </testsuite>',
  ].join('\n');
}

function testCase(one: Case, className: string): string {
  const { metric, verdict } = one;
  const open = `    <testcase ${attributes({ classname: className, name: metric, time: '0' })}`;
  if (verdict === 'pass') return `${open}/>`;
  const element = verdict === 'fail' ? 'failure' : 'skipped';
  return `${open}>\n      <${element} ${attributes({ message: withNext(one) })}/>\n    </testcase>`;
}

function attributes(values: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(values);
  return pairs.map(([name, value]) => `${name}="${escapeXml(value)}"`).join(' ');
}

/** XML 1.0 does not allow most control characters. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\ufffe\uffff]/gu, (char) => ('\t\n\r'.includes(char) ? char : '\ufffd'))
    .replaceAll(/[&<>"'\t\n\r]/g, (char) => `&#${char.charCodeAt(0)};`);
}
