/** fio 3.33 printed both files for the same command in the same ext4 directory. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import { parseFioOutput } from '../../../../src/harness/measure/probe/index.ts';

const read = (name: string) =>
  readFileSync(new URL(`../../../golden/fio/fio-real-${name}-file.txt`, import.meta.url), 'utf8');
const [first, second] = [read('new'), read('reused')];
const JSON_PART = /^\{[^]*^\}/m;
const text = (both: string) => both.replace(JSON_PART, '');
const json = (both: string) => JSON_PART.exec(both)![0];
const REUSED = 'fio-reused-file';

function outcomes(output: string, p99Ms = 10) {
  const probes = fioResults(parseFioOutput(output, 'f'), 'f', { name: 'etcd', p99Ms, source: 'etcd' });
  return probes.map(({ verdict, checks }) => checks[0]!.doubt ?? verdict);
}

describe.each([
  ['text and JSON', (both: string) => both],
  ['text', text],
  ['JSON', json],
  ['text without its start', (both: string) => both.slice(both.indexOf('wal: (groupid'))],
  ['text without disk statistics', (both: string) => text(both).split('Disk stats')[0]!],
])('fio output as %s', (_, part) => {
  it('passes a job on a new file but not one on a reused file, in either order', () => {
    expect(outcomes(`${part(first)}\n${part(second)}`)).toEqual(['pass', REUSED]);
    expect(outcomes(`${part(second)}\n${part(first)}`)).toEqual([REUSED, 'pass']);
  });

  it('fails a disk that is too slow even for overwrites', () => {
    expect(outcomes(part(second), 0.1)).toEqual(['fail']);
  });
});

it.each([
  ['no "Laying out" line and no reads', text(first).replace(/.*Laying.*/, ''), 'pass'],
  [
    'an elided "Laying out" line',
    text(first)
      .replace(/.*Laying.*/, '[...]')
      .split('Disk stats')[0]!,
    'pass',
  ],
  [
    'disk reads by another process',
    json(first).replace('"read_ios" : 0', '"read_ios" : 1000').replace('"read_ticks" : 0', '"read_ticks" : 100'),
    'pass',
  ],
  [
    'disk reads only in the second pass over the file',
    json(second)
      .replace('"4m"', '"2m"')
      .replace('"read_ios" : 902', '"read_ios" : 451')
      .replace('"read_ticks" : 18', '"read_ticks" : 9'),
    'pass',
  ],
  ['disk reads in both passes over the file', json(second).replace('"4m"', '"2m"'), REUSED],
  [
    'whole-page writes, which need no reads',
    text(second).replaceAll('2300B', '4096B').replace('ios=902', 'ios=0'),
    REUSED,
  ],
  [
    'writes that waited for slow reads',
    text(second).replaceAll(/(lat(?: percentiles)?) \(usec\):/g, '$1 (msec):'),
    REUSED,
  ],
  ['--overwrite on the command line', `$ fio --overwrite=1\n${text(first)}`, REUSED],
  ['--overwrite in JSON', json(first).replace('"rw" :', '"overwrite" : "1", "rw" :'), REUSED],
  ['a raw device', json(first).replace('"rw" :', '"filename" : "/dev/sdb", "rw" :'), REUSED],
])('detects whether fio reused its file, given %s', (_, output, expected) => {
  expect(outcomes(output)).toEqual([expected]);
});
