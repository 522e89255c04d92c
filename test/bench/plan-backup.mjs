// Time and memory of plan --snapshot, for backups of 100 MB and of 1 GB with small and with large objects.
//   npm run bench -- plan-backup
//
// Takes two minutes, and needs GNU time. Fails at a minute or 300 MB, or if ten times the keys take over fifteen times as long.
import { closeSync, openSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { encodeKeyValue } from '../../dist/common/api/key-value.js';
import { encodeRevision } from '../../dist/common/api/revision-key.js';
import { writeBolt } from '../../dist/common/bolt/writer.js';
import { scratch } from './support/etcdmark.mjs';

const file = join(scratch, 'backup.db');
const MAIN = join(import.meta.dirname, '../../dist/main.js');

/** Every fifth revision rewrites an earlier object. */
function writeBackup(revisions, valueBytes) {
  const managedFields = [{ manager: 'controller', time: '2026-01-01T00:00:00Z' }];
  const value = Buffer.from(JSON.stringify({ metadata: { managedFields }, spec: 'x'.repeat(valueBytes - 100) }));
  function* entries() {
    for (let main = 1; main <= revisions; main++) {
      const object = main % 5 === 0 ? 5 * (main % 1000) + 1 : main;
      const key = `/registry/example.com/kind${object % 50}/namespace-${object % 997}/object-${object}`;
      yield {
        key: encodeRevision(main),
        value: encodeKeyValue({ key, value, createRevision: object, modRevision: main }),
      };
    }
  }
  const meta = [{ key: Buffer.from('finishedCompactRev'), value: encodeRevision(revisions / 2) }];
  const descriptor = openSync(file, 'w');
  const buckets = [
    { name: 'key', entries },
    { name: 'meta', entries: () => meta },
  ];
  for (const page of writeBolt(buckets).pages()) writeSync(descriptor, page);
  closeSync(descriptor);
}

for (const [most, valueBytes] of [
  [2_400_000, 300],
  [100_000, 10_000],
]) {
  const seconds = [];
  for (const revisions of [most / 10, most]) {
    writeBackup(revisions, valueBytes);
    const { stderr } = await execa('time', [
      '-f',
      '%e %M',
      process.execPath,
      MAIN,
      'plan',
      '--snapshot',
      file,
      '--disk=gp3',
    ]);
    const [elapsedS, kib] = stderr.split('\n').at(-1).split(' ').map(Number);
    const [fileMB, memoryMB] = [statSync(file).size, 1024 * kib].map((bytes) => Math.round(bytes / 1e6));
    console.log(`${fileMB} MB with ${revisions} revisions: ${elapsedS} s, ${memoryMB} MB of memory`);
    seconds.push(elapsedS);
    if (elapsedS >= 60 || memoryMB >= 300) process.exitCode = 1;
  }
  if (seconds[1] > 15 * seconds[0]) process.exitCode = 1;
}
