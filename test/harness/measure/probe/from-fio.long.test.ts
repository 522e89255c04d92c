/** fio 3.33 printed fio-text-and-json.txt. The other files were written in fio's formats. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { compiledEntry } from '../../../../src/common/platform/process.ts';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import { parseFioOutput, WAL_BUDGETS } from '../../../../src/harness/measure/probe/index.ts';
import { serializeProbe, worstVerdict, type Probe } from '../../../../src/harness/results/run/index.ts';
import { runCli } from '../../../support/cli.ts';

const pathOf = (name: string): string => join(import.meta.dirname, '../../../golden/fio', `fio-${name}`);
const read = (name: string): string => readFileSync(pathOf(name), 'utf8');
const judged = (text: string): Probe[] => fioResults(parseFioOutput(text, 'out.txt'), 'out.txt', WAL_BUDGETS.etcd);
const verdicts = (text: string): string[] => judged(text).map(({ verdict }) => verdict);

it.each([
  ['two-jobs.json', 99, /✓ \S+ job 1 \(ssd\).* 2.87 ms.*✗ \S+ job 2 \(hdd\).* 205 ms/],
  ['wal-and-bulk.txt', 0, /job 1 \(wal\) passes the fio test.* 1.43 ms.*Job 'bulk' was skipped/],
  ['in-memory.json', 3, /too low for a real disk/],
  ['job-failed.json', 3, /error 28 \(no space left\)/],
  ['near-limit.json', 3, /too close to .* 9.2 ms/],
  ['3.7.json', 0, /passes the fio test.* 5.41 ms/],
  ['etcd-perf.txt', 0, /5.41 ms.*fio ran for 22 s/],
  ['etcd-perf-verdict.txt', 99, /fsync latency is too high.* 48.5 ms/],
  ['with-a-sentence.txt', 0, /passes the fio test.* 1.09 ms/],
  ['quoted-again.txt', 0, /passes the fio test.* 1.09 ms/],
  ['text-msec.txt', 99, /p99 43 ms.*2.05 s/],
  ['text-block-only.txt', 3, /sample count is unknown.*2.38 ms limit 10 ms/],
])('prints the result and sets the exit code for the fio output %s', async (name, code, words) => {
  const { exitCode, stdout } = await runCli(['probe', '--from-fio', pathOf(name)]);
  expect(stdout.replace(/\s+/g, ' ')).toMatch(words);
  expect(exitCode).toBe(code);
});

it('still prints a "probes" array in JSON if all fio jobs but one are skipped', async () => {
  const { stdout } = await runCli(['probe', '--from-fio', pathOf('wal-and-bulk.txt'), '--json']);
  const judgedJob = { verdict: 'pass', fio: { p99Ms: expect.closeTo(1.43) } };
  expect(JSON.parse(stdout)).toMatchObject({ ...judgedJob, kind: 'probes', reason: 'ok', probes: [judgedJob] });
});

it.each([
  [9.99, 'inconclusive'],
  [10.01, 'fail'],
  [500, 'fail'],
])('gives a fio excerpt with only a p99 of %d ms the verdict "%s"', (ms, verdict) => {
  const [us, ns] = [Math.round(ms * 1e3), Math.round(ms * 1e6)];
  const table = `sync percentiles (usec):\n | 99.00th=[${us}]`;
  const excerpts = [
    table,
    `${table}\nissued rwts: total=0,10029,0,0 short=10029,0,0,0`,
    `sync (usec): min=300, max=600000, avg=900.1, stdev=10.2\n${table}`,
    `99th percentile of the fsync is greater than the recommended value which is ${ns} ns > 20 ms`,
    `"lat_ns" : {\n(omitted)\n99th percentile of fsync is ${ns} ns`,
  ];
  expect(excerpts.flatMap(verdicts)).toEqual(excerpts.map(() => verdict));
});

it('deduplicates a quoted result wherever it appears, but keeps results that differ', () => {
  const whole = read('with-a-sentence.txt');
  const quotes = [whole, /sync \(usec.*/.exec(whole)![0], 'sync percentiles (usec):\n| 99.00th=[ 1090]'];
  for (const quote of quotes) {
    expect(verdicts(`${whole}\nMind the sync percentiles:\n${quote.replace(/^/gm, '> ')}`)).toEqual(['pass']);
    expect(verdicts(`${quote}\nIt is from:\n${whole}`)).toEqual(['pass']);
  }
  expect(verdicts(`${whole}sync percentiles (usec):\n| 99.00th=[ 41090]`)).toEqual(['pass', 'fail']);
  expect(verdicts(whole + whole.replace('max=4711', 'max=2004711'))).toEqual(['pass', 'fail']);
});

it.each([
  ['etcdctl check perf', 'PASS: Throughput is 150 writes/s'],
  ['etcdctl endpoint status', '10.0.0.1:2379, 8e9e05c52164694d, 3.5.21, 20 kB, true, false, 2, 4, 4,'],
  ['dd', '512000 bytes (512 kB, 500 KiB) copied, 1.2 s, 427 kB/s'],
  ['pg_test_fsync', 'Compare file sync methods using one 8kB write:'],
  ['pg_test_fsync', '        fdatasync       2217.252 ops/sec     451 usecs/op'],
  ['kbench', 'FIO Benchmark Summary\nFor: test_device'],
  ['kbench', 'Latency in ns (Read/Write)\n  Random:  97222 / 44548'],
  ['ioping', '4 KiB <<< . (ext4 /dev/sda1): request=1 time=412.3 us (warmup)'],
  ['Troubleshoot', 'Write latency is high. p99 target >= 10ms'],
])('rejects the output of %s, and suggests an etcdmark command', (name, output) => {
  expect(() => judged(`Our result:\n${output}\n`)).toThrow(new RegExp(`is the output of ${name}: .*run etcdmark`));
});

it('is inconclusive on a throughput test, and suggests a suitable fio job', () => {
  const bulk = read('wal-and-bulk.txt').replace(/^wal: \(groupid[^]*?(?=^bulk)/m, '');
  const [probe, ...others] = judged(bulk);
  expect([probe!.verdict, probe!.checks[0]!.doubt, others]).toEqual(['inconclusive', 'fio-unlike-wal', []]);
  expect(probe!.next).toContain('--fdatasync=1 --bs=2300');
});

it.each([
  ['large writes', '21.0MiB/', '9.8GiB/', 'per fsync'],
  ['rare syncs', 'short=10029', 'short=100', 'per fsync'],
  ['random writes', 'rw=write', 'rw=randwrite', 'rw=randwrite'],
  ['a deep queue', /IO depths +: 1=[\d.]+%/, 'IO depths    : 1=0.1%', 'I/O depth'],
  ['many writers', 'jobs=1)', 'jobs=8)', '8 parallel writers'],
])('is inconclusive on a slow disk if fio’s text output shows a job unlike etcd’s WAL: %s', (_, from, to, reason) => {
  expect(verdicts(read('text-msec.txt'))).toEqual(['fail']);
  const [probe] = judged(read('text-msec.txt').replace(from, to));
  expect(probe!.verdict).toBe('inconclusive');
  expect(probe!.warnings.find(({ code }) => code === 'fio-not-judged')!.text).toContain(reason);
});

it.each([
  ['random writes', '"rw" : "write"', '"rw" : "randwrite"'],
  ['many writers', '"rw" : "write"', '"numjobs" : "8"'],
  ['large writes', /"io_bytes" : [1-9]\d*/g, '"io_bytes" : 10737418240'],
])('is inconclusive if fio’s JSON shows a job unlike etcd’s WAL: %s', (_, from, to) => {
  expect(verdicts(read('two-jobs.json').replace(from, to))).toEqual(['inconclusive', 'inconclusive']);
});

it('stays inconclusive on a file without a WAL-like job, even if another file passes', () => {
  const random = read('text-msec.txt').replace('rw=write', 'rw=randwrite');
  expect(verdicts(`==> a <==\n${read('with-a-sentence.txt')}\n==> b <==\n${random}`)).toEqual(['pass', 'inconclusive']);
});

it('reads fio output from standard input', async () => {
  const argv = [fileURLToPath(compiledEntry('main.js')), 'probe', '--from-fio', '-'];
  const { stdout } = await execa(process.execPath, argv, { input: read('3.7.json') });
  expect(stdout).toContain('standard input passes the fio test');
});

it('parses the same results from the text and JSON output of a fio job', () => {
  const both = read('text-and-json.txt');
  expect(judged(both)).toHaveLength(1);
  const [ofJson, ofText] = [both, both.replace(/^\{[^]*^\}/m, '')].map((text) => judged(text)[0]!.walFsyncMs);
  for (const name of ['count', 'p50', 'p99', 'max'] as const) expect(ofText![name]).toBeCloseTo(ofJson![name]!, 2);
});

it('gives a verdict for every fio run in a log', () => {
  const log = ['{"level":"info"}', read('3.7.json'), 'next: {disk}', read('in-memory.json'), read('text-msec.txt')];
  expect(verdicts(log.join('\n'))).toEqual(['pass', 'inconclusive', 'fail']);
});

it.each([
  [100, 'pass'],
  [1200, 'fail'],
])('reports a stall of %i ms despite a good p99', (ms, verdict) => {
  const [probe] = judged(read('3.7.json').replace('16220160', `${ms * 1e6}`));
  expect([probe!.verdict, probe!.warnings[0]!.code]).toEqual([verdict, 'fio-stall']);
});

it('does not pass if another job failed before its first sync', () => {
  const document = JSON.parse(read('3.7.json')) as { jobs: object[] };
  document.jobs.push({ jobname: 'other', error: 13, sync: { lat_ns: { min: 0, max: 0, mean: 0 } } });
  expect(verdicts(JSON.stringify(document))).toEqual(['inconclusive']);
});

it('refuses text that ends before the results of a job', () => {
  const cut = `hdd: (g=1): rw=write\n${read('text-msec.txt').split('Run status')[0]}`;
  expect(() => judged(cut)).toThrow('out.txt is truncated');
});

it('never passes corrupted output of a bad run, and names the file in parse errors', async () => {
  const bad = ['two-jobs.json', 'in-memory.json', 'job-failed.json', 'text-msec.txt', 'text-block-only.txt'].map(read);
  const lost = fc.oneof(fc.nat(40), fc.constant(Infinity));
  const added = fc.constantFrom('', '\0', '\n', '"', '{', '}', '-', 'x', '9999', '\uFFFD');
  const property = fc.property(
    fc.constantFrom(...bad),
    fc.noBias(fc.nat()),
    lost,
    added,
    (text, place, length, noise) => {
      const at = place % text.length;
      let probes: Probe[];
      try {
        probes = judged(text.slice(0, at) + noise + text.slice(at + length));
      } catch (error) {
        return void expect(String(error)).toMatch(/^UsageError: out\.txt /);
      }
      for (const probe of probes) serializeProbe(probe);
      // Added digits can turn the slow job into a valid bulk job. The pass is then for the other job, and says so.
      const isForFastJob = ({ path, warnings }: Probe) =>
        path.endsWith('job 1 (ssd)') && warnings.some(({ code }) => code === 'fio-not-judged');
      fc.pre(!probes.every(isForFastJob));
      expect(worstVerdict(probes.map(({ verdict }) => verdict))).not.toBe('pass');
    },
  );
  await fc.assert(property, { numRuns: 3000 });
});

it('keeps the names and values of several etcd-perf results, even identical ones', async () => {
  const result = (name: string, ns: number) => `==> ${name} <==\r\n99th percentile of fsync is ${ns} ns\r\n\r\n`;
  const folder = mkdtempSync(join(tmpdir(), 'etcd-perf-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'all.txt'), result('a.txt', 3784704) + result('b.txt', 232448) + result('c.txt', 232448));
  const { stdout } = await runCli(['probe', '--from-fio', join(folder, 'all.txt'), '--details']);
  expect(stdout).toMatch(/b.txt +WAL fsync p99 232 µs.*c.txt +WAL fsync p99 232 µs.*a.txt +WAL fsync p99 3.78 ms/s);
  expect(stdout).not.toContain(' 0 ms');
});
