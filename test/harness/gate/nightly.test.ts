import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { withoutSecrets } from '../../../src/common/base/secrets.ts';
import { parseSide } from '../../../src/harness/gate/side.ts';
import { compareStored } from '../../../src/harness/judge/gate/compare.ts';
import type { GateDocument } from '../../../src/harness/judge/gate/document.ts';
import { compareWithHistory } from '../../../src/harness/judge/gate/newest.ts';
import { render } from '../../../src/harness/report/index.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { addToGateHistory, checkGateHistory, readHistory } from '../../../src/harness/store/history.ts';
import { commandText } from '../../../src/harness/tasks/context.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-nightly-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(name: string, content: string | Buffer, place = folder): string {
  writeFileSync(join(place, name), content);
  return join(place, name);
}

const RUN = buildRun({ durationS: 3, kind: 'etcd' });
const dateOf = (day: number): string => new Date(Date.UTC(2026, 2, day)).toISOString();

function night(day: number, cpuUsPerOp = 100 + 3 * Math.sin(2 * day), changes: Partial<Run> = {}): Run {
  return { ...RUN, id: `night-${day}`, startedAt: dateOf(day), server: { ...RUN.server, cpuUsPerOp }, ...changes };
}

const NIGHTS = Array.from({ length: 20 }, (_, i) => night(i + 1));
const OVERLOADED = { generator: { ...RUN.generator, saturated: true } };
const SLOW = { total: { ...RUN.total, responseMs: { ...RUN.total.responseMs, p50: 50 } } };
const SLOW_TAIL = { total: { ...RUN.total, responseMs: { ...RUN.total.responseMs, p99: 500 } } };
const ELSEWHERE = { environment: { ...RUN.environment, cpu: 'Graviton' } };

describe('the newest run against a history', () => {
  it.each<[string, Run, string]>([
    ['an equal run', night(21), 'pass'],
    ['a better run', night(21, 50), 'pass'],
    ['20 % more CPU', night(21, 120), 'fail'],
    ['failed requests', night(21, 100, { total: { ...RUN.total, errors: 50 } }), 'fail'],
    ['no CPU figure', night(21, 0), 'inconclusive'],
    ['a run cut short', night(21, 100, { partial: true }), 'inconclusive'],
    ['an overloaded generator', night(21, 100, { ...OVERLOADED, verdict: 'inconclusive' }), 'inconclusive'],
    ['slow answers', night(21, 100, SLOW), 'fail'],
    ['a high p99 alone', night(21, 100, SLOW_TAIL), 'inconclusive'],
    ['a high p99 that misses a limit', night(21, 100, { ...SLOW_TAIL, verdict: 'fail' }), 'fail'],
    ['slow answers and a late generator', night(21, 100, { ...OVERLOADED, ...SLOW }), 'inconclusive'],
    ['usual answers despite a late generator', night(21, 100, OVERLOADED), 'pass'],
    ['another rate', night(21, 100, { total: { ...RUN.total, scheduled: 9 } }), 'inconclusive'],
    ['a run with four before it', night(5), 'inconclusive'],
  ])('judges %s', (_, run, verdict) => {
    expect(compareWithHistory([...NIGHTS, run], run).verdict).toBe(verdict);
  });

  it('does not pass where the spread could hide a step', () => {
    const noisy = NIGHTS.map((_, i) => night(i + 1, i % 2 === 0 ? 80 : 125));
    expect(compareWithHistory(noisy, night(21)).verdict).toBe('inconclusive');
  });

  it('passes although an earlier night had a hiccup', () => {
    expect(compareWithHistory([...NIGHTS, night(21, 100, SLOW_TAIL)], night(22)).verdict).toBe('pass');
  });

  it('fails if an improvement is lost again', () => {
    const improved = NIGHTS.map((run, i) => (i < 12 ? run : night(i + 1, 60 + Math.sin(i))));
    expect(compareWithHistory(improved, night(21)).verdict).toBe('fail');
  });

  it('names another machine, and judges it only as the change under test', () => {
    const moved = night(21, 130, ELSEWHERE);
    const unasked = compareWithHistory(NIGHTS, moved);
    expect(unasked.verdict).toBe('inconclusive');
    expect(unasked.notes!.join(' ')).toMatch(/Graviton.*--machine-changed/);
    expect(compareWithHistory(NIGHTS, moved, true).verdict).toBe('fail');
    const pairs = NIGHTS.map((run, i) => (i % 2 === 0 ? run : { ...run, ...ELSEWHERE }));
    expect([compareStored(pairs).verdict, compareStored(pairs, true).verdict]).toEqual(['inconclusive', 'pass']);
  });
});

describe('measured nights on a machine whose speed varies', () => {
  const file = join(import.meta.dirname, '../../golden/gate/nights.json');
  const { idle } = JSON.parse(readFileSync(file, 'utf8')) as {
    idle: { runs: { cpuUsPerOp: number; generatorUs: number }[] };
  };
  const generator = (cpuUsPerOp: number) => ({ generator: { ...RUN.generator, cpuUsPerOp } });
  const nights = idle.runs.map(({ cpuUsPerOp, generatorUs }, i) => night(i + 1, cpuUsPerOp, generator(generatorUs)));

  it.each([
    [1, 'pass'],
    [1.2, 'fail'],
  ])('with %d times the CPU time, each of the last five must %s', (factor, verdict) => {
    for (const [i, { cpuUsPerOp, generatorUs }] of [...idle.runs.entries()].slice(20)) {
      expect(compareWithHistory(nights, night(i + 1, factor * cpuUsPerOp, generator(generatorUs))).verdict).toBe(
        verdict,
      );
    }
  });

  it('does not correct away a machine that is much slower, or the change under test', () => {
    expect(compareWithHistory(nights, night(26, 700, generator(600))).verdict).toBe('fail');
    expect(compareWithHistory(nights, night(26, 460, { ...generator(395), ...ELSEWHERE }), true).verdict).toBe(
      'inconclusive',
    );
  });
});

describe('a folder of runs', () => {
  const nights = mkdtempSync(join(folder, 'nights-'));
  const upgraded = { target: { ...RUN.target, version: '<3.9.9>' } };
  const runs = NIGHTS.map((run, i) => (i < 14 ? run : night(i + 1, 130 + Math.sin(i), upgraded)));
  const files = runs.map((run) => saved(`${run.id}.json`, JSON.stringify(run), nights));
  saved('cut.json', JSON.stringify(RUN).slice(0, 500), nights);

  it.each([
    [2, 3],
    [13, 0],
    [14, 99],
  ])('gives run %i the exit code %i', async (i, code) => {
    const { exitCode, stdout } = await runCli(['compare', '--history', nights, files[i]!]);
    expect(exitCode).toBe(code);
    expect(stdout).toMatch(/Skipped:\s+\S+cut.json/);
  });

  it('is drawn over the dates, also from its JSON', async () => {
    const { stdout: json } = await runCli(['report', nights, '--json']);
    const { stdout } = await runCli(['report', saved('history.json', json)]);
    expect(stdout.replace(/<\/?span[^>]*>/g, '')).toMatch(/CPU time per request changed by \+[23]\d.* on 2026-03-15/);
    expect(stdout).toContain('New then: version &lt;3.9.9&gt;');
    expect(stdout).toContain('>1 Mar 2026</text>');
    expect(stdout).not.toMatch(/<3\.9|undefined|NaN/);
  });

  it('is shown in the same way if its runs are named one by one', async () => {
    expect((await runCli(['report', ...files, '--format', 'text'])).stdout).toContain('on 2026-03-15');
  });
});

describe('the history of a gate', () => {
  const gate = JSON.parse(
    readFileSync(join(import.meta.dirname, '../../golden/released/087bb78/gate.json'), 'utf8'),
  ) as GateDocument;

  it('goes on after a line that was cut off', async () => {
    const file = saved('gates.jsonl', JSON.stringify(gate).slice(0, 60));
    expect(await checkGateHistory(file)).toHaveLength(1);
    for (const day of [1, 2]) await addToGateHistory(file, { ...gate, startedAt: dateOf(day) });
    expect((await readHistory(file)).results).toHaveLength(2);
    const { stdout, stderr, exitCode } = await runCli(['report', file, '--format', 'text']);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(`Skipped: ${file}, line 1`)]);
    expect(stdout).toContain('2 results from 2026-03-01');
  });

  it.each([
    ['metrics: {}\n', /is not a history: .*, line 1/],
    [Buffer.from(`\uFEFF${JSON.stringify(gate)}\n`, 'utf16le'), /is UTF-16/],
  ])('is refused before anything starts if a new line would damage it: %#', async (content, message) => {
    const argv = ['gate', '--baseline', './missing', '--candidate', './missing', '--history', saved('other', content)];
    expect(await runCli(argv)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(message) as string });
  });

  it('has a page that draws each change', async () => {
    const figures = { baseline: 1, candidate: 1.3, ratio: 1.3, interval: [1.2, 1.4], couldHaveSeen: 0.1 } as const;
    const result = {
      metric: 'cpuMsPerWrite',
      verdict: 'fail',
      action: 'fail',
      text: '',
      pairs: 20,
      ...figures,
    } as const;
    expect(await render({ ...gate, verdict: 'fail', results: [result] }, 'html')).toMatch(/✗ CPU[^<]*\+30%<\/text>/);
  });
});

describe('a running cluster as a side', () => {
  it.each(['user=al:hunter2', '--user=al:hunter2', 'user=al password-env=OWN'])('takes %s', (words) => {
    const text = `127.0.0.1:1 insecure-skip-tls-verify ${words}`;
    expect(parseSide(text, '--baseline', { OWN: 'hunter2', ETCDCTL_PASSWORD: 'other' })).toMatchObject({
      connection: { user: { name: 'al', password: 'hunter2' }, tls: { insecureSkipVerify: true } },
    });
    const logged = JSON.stringify({ command: commandText(['gate', '--baseline', text, `--candidate=${text}`]) });
    expect(logged).not.toContain('hunter2');
    expect(withoutSecrets(logged)).toBe(logged);
  });

  it.each([
    '127.0.0.1:1 user=al:my hunter2',
    '127.0.0.1:1 --user al:hunter2',
    '127.0.0.1:1 user=al password=hunter2',
    '127.0.0.1:1 user=al password-env=hunter2',
    'https://al:hunter2@127.0.0.1:1',
    'etcd --user al:hunter2',
  ])('refuses %s without quoting the password', async (side) => {
    const { exitCode, stderr } = await runCli(['gate', '--baseline', side, '--candidate', './missing']);
    expect([exitCode, stderr]).toEqual([2, expect.not.stringContaining('hunter2')]);
  });
});
