// time-eviction.mjs FOLDER TRIALS DISK: compacts a real etcd in a memory cgroup, once per trial, and prints the results as JSON.
import { mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { scratch } from './etcdmark.mjs';
import { buildDatabase, copyUncached, startMember, timeS } from './lone-member.mjs';

const [folder, trials, disk] = process.argv.slice(2);
const database = await buildDatabase(folder, { written: 30_000, valueBytes: 6000 });
const [data, large] = [join(disk, 'data'), join(disk, 'large')];
const [, parent] = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'));
const cgroup = join('/sys/fs/cgroup/memory', parent, basename(scratch));
const before = ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', cgroup];
const readBesideEtcd = (...words) => execa(before[0], [...before.slice(1), 'dd', 'of=/dev/null', ...words]);
const majorFaults = ({ pid }) => Number(readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[11]);

/** Sends 20 writes/s during the compaction. */
async function compact(member) {
  const faultsBefore = majorFaults(member);
  const writes = [];
  let failed = 0;
  const timer = globalThis.setInterval(() => writes.push(timeS(() => member.put().catch(() => failed++))), 50);
  const compactS = await timeS(member.compact).finally(() => globalThis.clearInterval(timer));
  const slowestS = Math.max(...(await Promise.all(writes)));
  return { compactS, faults: majorFaults(member) - faultsBefore, slowestS, failed, writes: writes.length };
}

async function runTrial({ limitMiB, allocateMiB, readMiB, flags }) {
  await copyUncached(join(folder, 'data'), data);
  mkdirSync(cgroup);
  writeFileSync(join(cgroup, 'memory.limit_in_bytes'), `${limitMiB}M`);
  const member = startMember(data, { flags, before });
  try {
    await member.untilWritable();
    if (allocateMiB) await readBesideEtcd('if=/dev/zero', `bs=${allocateMiB}M`, 'count=1');
    if (readMiB) {
      // A sparse file fills the page cache without using the disk.
      await execa('truncate', [`--size=${readMiB}M`, large]);
      await readBesideEtcd(`if=${large}`, 'bs=1M');
    }
    await sleep(1000);
    return await compact(member);
  } catch (error) {
    return { error: error.message };
  } finally {
    await member.stop('SIGKILL');
    for (const path of [data, large]) rmSync(path, { recursive: true, force: true });
    rmdirSync(cgroup);
  }
}

const results = [];
for (const trial of JSON.parse(trials)) results.push(await runTrial(trial));
console.log(JSON.stringify({ database, results }));
