/** Every output of a stored result has the same verdict. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { render } from '../../../src/harness/index.ts';
import type { Result } from '../../../src/harness/results/result.ts';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { combineResults } from '../../../src/harness/store/bundles.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { readResult } from '../../../src/harness/store/read-result.ts';

const RELEASES = join(import.meta.dirname, '../../golden/released');
const names = readdirSync(RELEASES, { recursive: true, encoding: 'utf8' });
const read = (name: string): string => readFileSync(join(RELEASES, name), 'utf8');

const stored = names
  .filter((name) => /\.jsonl?$/.test(name) && !/(model|keys|csv)\.json$|\/inputs\//.test(name))
  .flatMap((name) =>
    (name.endsWith('l') ? read(name).trim().split('\n') : [read(name)]).map((json) => ({ name, json })),
  );

/** `!` marks a pass with a warning. */
const HEADLINES = { pass: /^(✓|!|PASS)/, fail: /^(✗|FAIL)/, inconclusive: /^(\?|INCONCLUSIVE)/ };

/** The verdicts of a whole result in its CSV. Empty if the rows are about its parts. */
function csvVerdicts(csv: string, { kind }: Result): string[] {
  const column = kind === 'assessment' ? 'Overall verdict' : ['probe', 'probes', 'run'].includes(kind) && 'Verdict';
  if (column === false) return [];
  const [header, ...rows] = csv
    .replaceAll(/"[^"]*"/g, '_')
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','));
  const cells = rows.map((row) => row[header!.indexOf(column)]!).filter((cell) => cell !== '');
  expect(cells).not.toEqual([]);
  return cells;
}

async function agreedVerdict(result: Result): Promise<string | undefined> {
  const { verdict } = JSON.parse(JSON.stringify(withHeadline(result))) as { verdict?: keyof typeof HEADLINES };
  if (verdict === undefined) return undefined;
  expect((await render(result, 'text', { summary: true })).trim()).toMatch(HEADLINES[verdict]);
  for (const cell of csvVerdicts(await render(result, 'csv'), result)) expect(cell).toBe(verdict);
  const junit = await render(result, 'junit');
  expect(junit.includes('<failure'), junit).toBe(verdict === 'fail');
  if (verdict === 'inconclusive') expect(junit).toContain('<skipped');
  return verdict;
}

it.each(stored)('$name has its stored verdict in every format', async ({ name, json }) => {
  const { verdict } = JSON.parse(json) as { verdict?: string };
  if (verdict !== undefined) expect(await agreedVerdict(parseResult(json, name))).toBe(verdict);
});

it.each(names.filter((name) => /^\w+\/assess$/.test(name)))('%s has one verdict in every format', async (name) => {
  expect(await agreedVerdict(await readResult(join(RELEASES, name)))).toBeDefined();
});

it('an interrupted probe that 1.2.0 stored as a pass is inconclusive in every format', async () => {
  const { json } = stored.find(({ name }) => name.startsWith('c5cdba9/history/'))!;
  const probe = parseResult(JSON.stringify({ ...(JSON.parse(json) as object), partial: true }), 'probe.json');
  expect(withHeadline(probe)).toMatchObject({ reason: 'interrupted', superseded: { verdict: 'pass' } });
  expect(await agreedVerdict(probe)).toBe('inconclusive');
  expect(await agreedVerdict(combineResults([probe, probe]))).toBe('inconclusive');
  expect(parseResult(JSON.stringify(probe), 'probe.json')).toEqual(probe);
});

const storedAs = (name: string) => JSON.parse(stored.find((one) => one.name.startsWith(name))!.json);

it('a fleet or a list that passed with such a probe is inconclusive, and keeps the stored verdicts', () => {
  const probe = { ...storedAs('c5cdba9/history/'), partial: true };
  const fleet = storedAs('25d3ced/fleet.json');
  const hosts = [{ ...fleet.hosts[0], verdict: 'pass', probe }];
  const corrected = { verdict: 'inconclusive', superseded: { verdict: 'pass' } };
  const upgraded = parseResult(JSON.stringify({ ...fleet, verdict: 'pass', hosts }), 'fleet.json');
  expect(upgraded).toMatchObject({ ...corrected, hosts: [corrected] });
  const list = {
    ...combineResults([parseResult(JSON.stringify(probe), 'a'), parseResult(JSON.stringify(probe), 'b')]),
  };
  const passed = JSON.stringify({ ...list, verdict: 'pass', probes: [probe, probe] });
  expect(parseResult(passed, 'probes.json')).toMatchObject(corrected);
});

it('an assessment without a decision gets a reason that has its stored verdict', async () => {
  const assessment = JSON.parse(JSON.stringify(await readResult(join(RELEASES, 'c5cdba9/assess'))));
  for (const verdict of ['pass', 'fail', 'inconclusive']) {
    const json = JSON.stringify({ ...assessment, verdict, decision: undefined });
    expect(parseResult(json, 'assessment.json').decision.verdict).toBe(verdict);
  }
});

it('a gate up to 1.3.0 is known to have stored medians', () => {
  const statistic = (name: string) => parseResult(read(name), name).statistic;
  expect([statistic('25d3ced/gate.json'), statistic('876e679/gate.json')]).toEqual(['median', undefined]);
});
