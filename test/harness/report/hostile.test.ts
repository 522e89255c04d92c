import { describe, expect, it } from 'vitest';
import { renderJUnit } from '../../../src/harness/jobs/junit.ts';
import { renderPrometheusText } from '../../../src/harness/jobs/prometheus-text.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { upgradeResult } from '../../../src/harness/store/upgrade.ts';
import { markdownOf, pageOf, runsOf } from '../../support/reports.ts';
import { buildProbe, buildRun, CLEAN_AUDIT } from '../../support/run-builder.ts';

/** Profiles, paths, endpoints and answers of servers may contain this. */
const HOSTILE = `"><script>alert(1)</script><img src=x onerror=alert(2)>' | **b** \`c\` ]]> \u2028\u001b[31m\u0000&amp;`;

const base = buildRun({ durationS: 4 });
const run = upgradeResult<Run>({
  ...base,
  id: HOSTILE,
  command: HOSTILE,
  verdict: 'fail',
  profile: { ...base.profile, name: HOSTILE, thresholds: [{ metric: HOSTILE, comparison: '<', value: 1 }] },
  environment: { ...base.environment, cpu: HOSTILE, kernel: HOSTILE },
  target: { ...base.target, kind: 'endpoints', version: HOSTILE, endpoints: [HOSTILE] },
  operations: { [HOSTILE]: { ...base.total, errorsByCode: { [HOSTILE]: 3 } } },
  total: { ...base.total, errors: 3, errorsByCode: { [HOSTILE]: 3 } },
  disk: buildProbe({ samples: 100, changes: { path: HOSTILE, warnings: [{ code: HOSTILE, text: HOSTILE }] } }),
  audit: { ...CLEAN_AUDIT, lostWrites: 1, violations: [HOSTILE] },
  events: [{ t: 1, kind: 'note', member: HOSTILE, text: HOSTILE }],
  phases: [{ name: HOSTILE, startS: 0, durationS: 4, total: base.total }],
});

describe('untrusted strings', () => {
  it('are plain text in the page', async () => {
    const page = await pageOf(runsOf([run, run]));
    expect(page).not.toMatch(/<script|<img|onerror=(?!alert\(2\)&gt;)/);
    expect(page).not.toContain('\0');
    expect(page).not.toContain('\u2028');
    expect(page).toContain('&lt;script&gt;');
  });

  it('are rendered even if they match an Object.prototype property, such as "hasOwnProperty"', async () => {
    const odd = upgradeResult({ ...base, operations: { constructor: base.total, hasOwnProperty: base.total } });
    expect(await pageOf(odd)).toContain('hasOwnProperty');
  });

  it('cannot break a table or add HTML in the Markdown summary', async () => {
    const summary = await markdownOf(run);
    const outsideCode = summary.split('```sh')[0] ?? '';
    expect(outsideCode).not.toMatch(/<script|<img/);
    for (const table of summary.match(/^(\| .*\n)+/gm)!) {
      const rows = table.trim().replaceAll('\\|', '').split('\n');
      expect(new Set(rows.map((row) => row.split('|').length)).size, table).toBe(1);
    }
  });

  it('keep the JUnit file well-formed', () => {
    const xml = renderJUnit(run);
    expect(xml).not.toMatch(/<script|\]\]>/);
    expect(xml.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
    expect(xml.match(/<testcase /g)?.length).toBe(Number(/tests="(\d+)"/.exec(xml)?.[1]));
  });

  it('cannot break a label in metrics.prom', () => {
    for (const line of renderPrometheusText(run).split('\n')) {
      expect(line).toMatch(/^(#.*|[a-z_]+(\{([a-z_]+="([^"\\\n]|\\.)*",?)*\})? [-+\d.e]+|)$/);
    }
  });

  it('cannot inject control characters into terminal output', async () => {
    expect((await render(run, 'text', { color: false, width: 80 })).replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  });
});

describe('a very long Markdown summary', () => {
  it('is truncated to fit a GitHub Actions step summary, and refers to the full report', async () => {
    const violations = Array.from({ length: 20_000 }, (_, i) => `violation ${i} `.repeat(10));
    const long = { ...run, audit: { ...run.audit!, violations }, findings: [], disk: buildProbe({ samples: 10 }) };
    const warnings = violations.map((text) => ({ code: 'x', text }));
    const summary = await markdownOf(runResult({ ...long, disk: { ...long.disk, warnings } }));
    expect(summary.length).toBeLessThan(300_000);
    expect(summary).toContain('See report.html for the full report');
  });
});
