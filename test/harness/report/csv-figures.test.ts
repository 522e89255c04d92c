/** Every figure in a CSV table is one that the report of the same result shows, apart from rounding. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { plan, readResult } from '../../../src/harness/index.ts';
import { MAIN_TABLES } from '../../../src/harness/jobs/csv.ts';
import { describe } from '../../../src/harness/jobs/reports.ts';
import { blocksForFormat } from '../../../src/harness/report/blocks.ts';
import { probesOf, runsOf } from '../../support/reports.ts';
import { measuredResult, releasedResult } from '../../support/stored-results.ts';

const SCALES = {
  ms: { µs: 1e-3, ms: 1, s: 1e3 },
  s: { ms: 1e-3, s: 1, min: 60 },
  bytes: { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 },
  'MiB/s': { KiB: 2 ** -10, MiB: 1, GiB: 2 ** 10 },
  us: { µs: 1, ms: 1e3 },
  fraction: { '%': 0.01 },
  '%': { '%': 1, '': 1 },
};

/** Whether the text has a number that `value` rounds to, up or down. */
function shows(text, value, unit) {
  return [...text.matchAll(/(\d[\d,]*(?:\.(\d+))?) ?(µs|ms|min|s|[KMGT]iB|B|%)?(?![\w.]\w)/g)].some(
    ([, digits, decimals = '', shownUnit = '']) => {
      const scale = SCALES[unit] ? SCALES[unit][shownUnit] : 1;
      return Math.abs(Number(digits.replaceAll(',', '')) - Math.abs(value) / scale) < 10 ** -decimals.length;
    },
  );
}

/** The text of a page, without the charts, whose data has nearly every number. */
function textsOf(part) {
  if (typeof part === 'string') return [part.replaceAll('\u00a0', ' ')];
  return typeof part === 'object' && part !== null ? Object.values(part).flatMap(textsOf) : [];
}

/** The columns whose unit is in the column `Unit`. */
const AMOUNTS = /^(Baseline|Candidate|Limit|Absolute threshold|You have|Needed|Worst case)/;

function listUnshown(result, extraColumns) {
  const [header, ...rows] = MAIN_TABLES[result.kind](result);
  const text = textsOf(blocksForFormat('html', describe(result, {}))).join('\n');
  return rows.flatMap((row) =>
    row.flatMap((value, i) => {
      const unit = /\(([^)]*)\)$/.exec(header[i])?.[1] ?? (AMOUNTS.test(header[i]) && row[header.indexOf('Unit')]);
      // A report rounds measured IOPS to two digits.
      const rounded = header[i] === 'IOPS' && value ? Number(value.toPrecision(2)) : value;
      const isShown =
        typeof value !== 'number' || !value || extraColumns.includes(header[i]) || shows(text, rounded, unit);
      return isShown ? [] : `${row[0]}: ${header[i]} ${value}`;
    }),
  );
}

const probe = await measuredResult('probe');
const compacting = {
  ...probe,
  walFsyncMs: { ...probe.walFsyncMs, max: 78.2 },
  compaction: { ...probe.compaction, walFsyncMs: { ...probe.walFsyncMs, max: 153 } },
};
const golden = (name) => () => readResult(join(import.meta.dirname, '../../golden/results', name));
const released = (name) => [name, () => releasedResult(`25d3ced/${name}`)];

// The third entry lists the columns that the report does not have.
it.each([
  ...['probe', 'run', 'failed-run', 'gate'].map((name) => [name, () => measuredResult(name)]),
  ['assessment', () => measuredResult('assessment'), ['Completed']],
  ['probe with its longest fsync in a compaction', () => compacting],
  ['probes', () => probesOf([compacting, { ...probe, path: '/other' }])],
  ['runs', async () => runsOf([await measuredResult('run'), await measuredResult('failed-run')])],
  ...['fleet.json', 'diagnosis-live.json', 'backup.json', 'history', 'recipes', 'gate-history.jsonl'].map(released),
  ...['disk-comparison.json', 'advice-verified.json'].map((name) => [name, golden(name)]),
  ['gates', golden('gates.json'), ['Baseline', 'Candidate', 'Absolute threshold']],
  ['order', () => plan({ nodes: 250, provider: 'aws' })],
  ['checked plan', () => plan({ nodes: 400, instance: 'm6i.xlarge', disk: 'gp3:10GiB' })],
])('has only figures of the report: %s', async (_, load, extraColumns = []) => {
  expect(listUnshown(await load(), extraColumns)).toEqual([]);
});

it('has the longest fsync, also if it was in a compaction', () => {
  const [header, row] = MAIN_TABLES.probe(compacting);
  expect(row[header.indexOf('fsync max (ms)')]).toBe(153);
});
