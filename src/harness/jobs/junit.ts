/** Renders a result as JUnit XML. A failed result has at least one failure, and a passing result has none. */
import { UsageError } from '../../common/base/errors.ts';
import { isProbeReason, workloadReasons, missingWorkloadReasons } from '../rules/assessment.ts';
import type { Run, Verdict } from '../results/run/index.ts';
import { sum } from '../base/stats/index.ts';
import { withHeadline } from './headline.ts';
import type { Result, ResultOf } from '../results/result.ts';
import { withNext } from '../rules/run/reasons.messages.ts';

interface TestCase {
  readonly metric: string;
  readonly verdict: Verdict;
  readonly text: string;
  readonly next?: string | undefined;
  readonly isSettledByProbe?: true | undefined;
}

export function renderJUnit(result: Result): string {
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...buildSuites(result), '</testsuites>', ''].join(
    '\n',
  );
}

function buildSuites(result: Result): string[] {
  switch (result.kind) {
    case 'run':
      return [runSuite(result, result.reasons)];
    case 'runs':
      // A saturated point is no failure of a sweep.
      return result.verdict === undefined
        ? result.runs.flatMap(buildSuites)
        : [suite('etcdmark sweep', 'etcdmark.sweep', [verdictCase(result)], sum(result.runs, durationOf))];
    case 'assessment':
      return assessmentSuites(result.runs);
    case 'disk-comparison': {
      const cells = result.disks.map(({ model, run, verdict, note }) => ({
        metric: `${model}: ${run.profile.name}`,
        verdict,
        text: note ?? workloadReasons(run)[0]?.text ?? '',
      }));
      return [suite('etcdmark disk-comparison', 'etcdmark.disk-comparison', [verdictCase(result), ...cells], 0)];
    }
    case 'gate':
      return [gateSuite(result, 'etcdmark gate', 'etcdmark.gate')];
    case 'gates':
      return [
        suite('etcdmark gates', 'etcdmark.gates', [verdictCase(result)], 0),
        ...result.documents.map((gate, i) =>
          gateSuite(gate, `etcdmark gate: ${gate.candidate.target}`, `etcdmark.gate.${i + 1}`),
        ),
      ];
    case 'probe': {
      const cases = result.checks.map((check) => ({ ...check, metric: check.id }));
      return [suite(`etcdmark ${result.path}`, 'etcdmark.probe', [verdictCase(result), ...cases], durationOf(result))];
    }
    case 'probes':
      return result.probes.flatMap(buildSuites);
    default:
      return [suite(`etcdmark ${result.kind}`, `etcdmark.${result.kind}`, [verdictCase(result)], durationOf(result))];
  }
}

/** Returns zero for a result without a duration, such as a plan. Some test reporters show a missing time as NaN. */
function durationOf(result: Result | undefined): number {
  return (result !== undefined && 'durationS' in result ? result.durationS : undefined) ?? 0;
}

function verdictCase(result: Result): TestCase {
  const { verdict, text = '', accepted } = withHeadline(result) as Partial<TestCase> & { accepted?: boolean };
  if (verdict === undefined) {
    throw new UsageError(`'${result.kind}' results have no verdict to write as JUnit: use Markdown or HTML`);
  }
  // `fleet probe --accept` exits with 0.
  return { metric: 'verdict', verdict: accepted === true ? 'pass' : verdict, text };
}

/** Returns one suite for the disk and one per workload. */
function assessmentSuites(runs: readonly Run[]): string[] {
  const disk = runs[0]?.reasons.filter(isProbeReason) ?? [];
  const loads = runs.map((run) => runSuite(run, [...workloadReasons(run), ...missingWorkloadReasons([run])]));
  if (disk.length === 0) return loads;
  return [suite('etcdmark disk', 'etcdmark.disk', disk, durationOf(runs[0]?.disk)), ...loads];
}

function gateSuite({ results, durationS }: ResultOf<'gate'>, name: string, className: string): string {
  // A metric that only warns is never a failure.
  const cases = results.map((result): TestCase =>
    result.action === 'warn' && result.verdict === 'fail' ? { ...result, verdict: 'inconclusive' } : result,
  );
  return suite(name, className, cases, durationS);
}

function runSuite(run: Run, cases: readonly TestCase[]): string {
  const { name } = run.profile;
  const timestamp = run.startedAt.slice(0, 19);
  return suite(`etcdmark ${name}`, `etcdmark.${name}`, cases, run.durationS, { timestamp }, run.environment.labels);
}

/** An inconclusive case is marked as skipped. */
function suite(
  name: string,
  className: string,
  cases: readonly TestCase[],
  durationS: number,
  extra: Readonly<Record<string, string>> = {},
  labels: Readonly<Record<string, string>> = {},
): string {
  const properties = Object.entries(labels).map(
    ([label, value]) => `      <property name="${escapeXml(label)}" value="${escapeXml(value)}"/>`,
  );
  const count = (verdict: Verdict): string => String(cases.filter((test) => test.verdict === verdict).length);
  const counts = { tests: String(cases.length), failures: count('fail'), skipped: count('inconclusive'), errors: '0' };
  return [
    `  <testsuite ${attributes({ name, ...counts, time: durationS.toFixed(3), ...extra })}>`,
    ...(properties.length === 0 ? [] : ['    <properties>', ...properties, '    </properties>']),
    ...cases.map((test) => testCase(test, className)),
    '  </testsuite>',
  ].join('\n');
}

function testCase(test: TestCase, className: string): string {
  const { metric, verdict } = test;
  const open = `    <testcase ${attributes({ classname: className, name: metric, time: '0' })}`;
  if (verdict === 'pass' && test.isSettledByProbe)
    return `${open}>\n      <system-out>${escapeXml(test.text)}</system-out>\n    </testcase>`;
  if (verdict === 'pass') return `${open}/>`;
  const element = verdict === 'fail' ? 'failure' : 'skipped';
  // Some test reporters read the attribute. Others, such as GitLab, read the element's content.
  const message = escapeXml(withNext(test));
  return `${open}>\n      <${element} message="${message}">${message}</${element}>\n    </testcase>`;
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
