// Compares `etcdmark backup check` with etcd's own tools: `etcdutl snapshot status` and `restore`, etcd's start and `hashkv`.
//
//   npm run bench -- backup-check [MiB, 200, or a backup file] [rounds, 3] [another build's dist/main.js]
//
// The backup has one directory of 40 B keys with 1 kB values, written in random order. Each round runs etcd's tools, then the check
// with --etcd, then the check with the bundled server. Needs `npm run peers -- 3.6.18`, an idle host, and three times the backup's
// size in the temporary directory.
import { rmdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { putKeys } from './support/inputs.mjs';
import { clock } from './support/load.mjs';
import { printRatios, timed } from './support/timed.mjs';

const [SIZE = '200', ROUNDS = 3, MAIN = `${import.meta.dirname}/../../dist/main.js`] = process.argv.slice(2);
/** Three keys share a page of 4 KiB. */
const KEYS_PER_MIB = 760;
const MEMBER = { kind: 'etcd', binary: ETCD, members: 1, flags: [`--quota-backend-bytes=${16 * 2 ** 30}`] };

const tool = (name, ...words) => execa(join(dirname(ETCD), name), words);

async function createBackup(keys) {
  const path = join(scratch, 'backup.db');
  const target = await startTarget({ ...MEMBER, flags: [...MEMBER.flags, '--unsafe-no-fsync'] }, { clock });
  try {
    await putKeys(target.connection, '/data/', keys);
    await tool('etcdctl', `--endpoints=${target.endpoints[0]}`, 'snapshot', 'save', path);
  } finally {
    await target.stop();
  }
  return path;
}

async function etcdTools(path) {
  await tool('etcdutl', 'snapshot', 'status', path);
  const prepare = async ({ dataDir, flags }) => {
    rmdirSync(dataDir);
    const names = flags.filter((flag) => /^--(name|initial-cluster|initial-advertise-peer-urls)=/.test(flag));
    await tool('etcdutl', 'snapshot', 'restore', path, `--data-dir=${dataDir}`, ...names);
  };
  const target = await startTarget(MEMBER, { clock, prepare, readyTimeoutMs: 600_000 });
  try {
    await tool('etcdctl', `--endpoints=${target.endpoints[0]}`, '--command-timeout=10m', 'endpoint', 'hashkv');
  } finally {
    await target.stop();
  }
}

const check = (path, ...flags) => execa(process.execPath, [resolve(MAIN), 'backup', 'check', path, ...flags]);

const path = /^\d+$/.test(SIZE) ? await createBackup(SIZE * KEYS_PER_MIB) : resolve(SIZE);
console.log(`The backup has ${Math.round(statSync(path).size / 2 ** 20)} MiB.`);
const [tools, withEtcd, bundled] = [[], [], []];
for (let round = 0; round < ROUNDS; round++) {
  tools.push(await timed("etcd's tools", () => etcdTools(path)));
  withEtcd.push(await timed('backup check --etcd', () => check(path, `--etcd=${ETCD}`)));
  bundled.push(await timed('backup check', () => check(path)));
}
printRatios("backup check --etcd / etcd's tools", withEtcd, tools);
printRatios("backup check / etcd's tools", bundled, tools);
