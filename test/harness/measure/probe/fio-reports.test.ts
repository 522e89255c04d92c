/** fio 3.33 printed the gzipped files with --status-interval=1, for `clients` on two servers. The other files were written in its format. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import { parseFioOutput } from '../../../../src/harness/measure/probe/index.ts';

const read = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'fio-reports', name));
const real = (name: string): string => gunzipSync(read(`${name}.gz`)).toString();
const [INTERIM, HOSTS] = [read('status-interval.txt').toString(), read('two-hosts.txt').toString()];

const samples = (text: string) => parseFioOutput(text, 'f').map((job) => job.samples);
const names = (text: string) => parseFioOutput(text, 'f').map((job) => job.name);
const judged = (text: string) =>
  fioResults(parseFioOutput(text, 'f'), 'f', { name: 'etcd', p99Ms: 10, source: 'etcd' }).map(
    ({ path, verdict, fio }) => `${path} ${verdict} ${fio!.p99Ms.toFixed(1)}`,
  );

describe('interim reports', () => {
  it('judges only the last report', () => expect(judged(INTERIM)).toEqual(['f pass 5.4']));

  it.each([
    ['one-job.txt', [300]],
    ['one-job.json', [300]],
    ['text-and-json.txt', [300]],
    ['numjobs.txt', [300, 299]],
    ['numjobs.json', [300, 300]],
    ['group-reporting.txt', [600]],
    ['group-reporting.json', [600]],
    ['stonewall.txt', [180, 200]],
    ['stonewall.json', [200, 200]],
    ['ramp-time.txt', [299, 298]],
    ['ramp-time.json', [297, 301]],
    ['clients.txt', [300, 300]],
    ['clients.json', [300, 300]],
    ['clients-numjobs.txt', [300, 300, 100, 300, 300, 100]],
    ['clients-numjobs.json', [300, 300, 100, 300, 300, 100]],
  ])('reads each job of %s once', (name, expected) => {
    expect(samples(real(name))).toEqual(expected);
    expect(samples(real(name).replaceAll('\n', '\r\n'))).toEqual(expected);
  });

  it.each(['numjobs.txt', 'group-reporting.txt'])('keeps the writers and the new file of %s', (name) => {
    expect(parseFioOutput(real(name), 'f')[0]).toMatchObject({ workload: { writers: 2 }, file: { isLaidOut: true } });
  });

  it('keeps two runs with the same name and process ID', () => {
    const [start, first, , last] = INTERIM.split(/^(?=wal: \(groupid)/m);
    expect(judged(start + first + start + last)).toEqual(['f, job 1 (wal) fail 11.6', 'f, job 2 (wal) pass 5.4']);
    expect(samples(last.replace('[ 5400]', '[ 7400]') + last)).toEqual([22795, 22795]);
  });

  it('keeps two runs in JSON, also if the first was interrupted', () => {
    const [first, , , last] = JSON.parse(`[${real('one-job.json').replace(/^\}\s*\{/gm, '},{')}]`);
    const join = (...documents) => documents.map((each) => JSON.stringify(each)).join('\n');
    expect(samples(join(first, { ...last, timestamp: last.timestamp + 60 }))).toEqual([81, 300]);
    const otherHost = structuredClone(last);
    otherHost.jobs[0].sync.lat_ns.N = 900;
    expect(samples(join(last, otherHost))).toEqual([300, 900]);
  });
});

describe('several hosts', () => {
  const VERDICTS = ['f, job 1 (wal on node-a) pass 3.4', 'f, job 2 (wal on node-b) fail 18.4'];

  it.each([
    ['as printed', HOSTS],
    ['with one process ID', HOSTS.replace('pid=731', 'pid=700')],
    ['without trailing spaces', HOSTS.replace(/ +$/gm, '')],
    ['with CRLF', HOSTS.replaceAll('\n', '\r\n')],
    ['indented', HOSTS.replace(/^/gm, '    ')],
  ])('judges each host, and not their sum: %s', (_, text) => expect(judged(text)).toEqual(VERDICTS));

  it('names both hosts if they finished together', () => {
    expect(names(real('clients.txt'))).toEqual(['wal on node-a or node-b', 'wal on node-a or node-b']);
  });

  it('keeps apart which host created its file', () => {
    const jobs = parseFioOutput(HOSTS.replace(/<node-a> wal: Laying.*\n/, ''), 'f');
    expect(jobs.map(({ file }) => file!.isLaidOut)).toEqual([false, true]);
  });

  it('reads several runs in one file', () => {
    expect(samples(HOSTS + real('clients.txt') + INTERIM)).toEqual([10029, 10029, 300, 300, 22795]);
  });

  it('refuses an output that lacks a host', () => {
    expect(() => names(HOSTS.slice(0, HOSTS.indexOf('<node-b> \n')))).toThrow('no results for one of its hosts');
  });

  it('reads the global options that newer versions list per server', () => {
    const text = real('clients.json');
    const document = JSON.parse(text.slice(text.indexOf('{')));
    document['global options'] = [
      { hostname: '127.0.0.2', port: 18766, rw: 'randwrite' },
      { hostname: '127.0.0.1', port: 18765, rw: 'write' },
    ];
    const patterns = parseFioOutput(JSON.stringify(document), 'f').map(({ workload }) => workload!.pattern);
    expect(patterns).toEqual(['write', 'randwrite']);
  });
});
