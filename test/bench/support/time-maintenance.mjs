// time-maintenance.mjs FOLDER DATABASE DISK: prints a real etcd's maintenance times on DISK, as JSON.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { scratch } from './etcdmark.mjs';
import { buildDatabase, copyUncached, peerUrl, startMember, timeS, tool } from './lone-member.mjs';

const [folder, shape, disk] = process.argv.slice(2);
const database = await buildDatabase(folder, JSON.parse(shape));
const [source, data] = [join(folder, 'data'), join(disk, 'data')];

/** Each operation starts with an idle volume, whose burst allowance is full. */
async function timeIdleS(work) {
  await execa('sync', ['-f', disk]);
  await sleep(1000);
  return timeS(work);
}

let member;
await copyUncached(source, data);
const restartS = await timeIdleS(() => (member = startMember(data)).untilWritable());
const defragmentS = await timeIdleS(() => member.call('maintenance/defragment'));
await member.stop();
rmSync(data, { recursive: true });

cpSync(source, join(scratch, 'leader'), { recursive: true });
const leader = startMember(join(scratch, 'leader'));
await leader.untilWritable();
await leader.call('cluster/member/add', { peerURLs: [peerUrl(1)], isLearner: true });
const flags = ['--initial-cluster-state=existing', `--initial-cluster=m0=${peerUrl(0)},m1=${peerUrl(1)}`];
// Without a write after the snapshot, a new member of etcd 3.6.16 can fail to publish itself indefinitely.
const writer = globalThis.setInterval(() => leader.put().catch(() => {}), 200);
const catchUpS = await timeIdleS(() => (member = startMember(data, { id: 1, flags })).untilCaughtUp());
globalThis.clearInterval(writer);
await Promise.all([member.stop('SIGKILL'), leader.stop('SIGKILL')]);
rmSync(data, { recursive: true });

const backup = join(folder, 'backup.db');
const restoreS = await timeIdleS(() => tool('etcdutl', 'snapshot', 'restore', backup, `--data-dir=${data}`));
console.log(JSON.stringify({ database, times: { restartS, defragmentS, catchUpS, restoreS } }));
