import { isOfProbe, loadReasons, missingLoads } from '../judge/index.ts';
import { withNext } from './wording/run/reasons.ts';
import type { Run, Verdict } from '../results/run/index.ts';

interface Case {
  readonly metric: string;
  readonly verdict: Verdict;
  readonly text: string;
  readonly next?: string | undefined;
}

/** The Run as JUnit XML, with a test case for each reason of the verdict. */
export function renderJUnit(run: Run): string {
  return document([runSuite(run, run.reasons ?? [])]);
}

/** The runs of one assessment as JUnit XML: the disk is a suite of its own, and so is each load. */
export function renderAssessmentJUnit(runs: readonly Run[]): string {
  const disk = runs[0]?.reasons?.filter(isOfProbe) ?? [];
  const loads = runs.map((run) => runSuite(run, [...loadReasons(run), ...missingLoads([run])]));
  return document([...(disk.length === 0 ? [] : [suite('etcdmark disk', 'etcdmark.disk', disk)]), ...loads]);
}

function runSuite(run: Run, cases: readonly Case[]): string {
  const times = { time: run.durationS.toFixed(3), timestamp: run.startedAt.slice(0, 19) };
  return suite(`etcdmark ${run.profile.name}`, `etcdmark.${run.profile.name}`, cases, times, run.environment.labels);
}

/** The result of a gate as JUnit XML, with a test case for each metric. A metric that only warns is never a failure. */
export function renderGateJUnit(gate: { readonly results: readonly (Case & { readonly action?: string })[] }): string {
  const cases = gate.results.map((one): Case =>
    one.action === 'warn' && one.verdict === 'fail' ? { ...one, verdict: 'inconclusive' } : one,
  );
  return document([suite('etcdmark gate', 'etcdmark.gate', cases)]);
}

function document(suites: readonly string[]): string {
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...suites, '</testsuites>', ''].join('\n');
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
