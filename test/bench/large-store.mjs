// Measures what it costs a large etcd without Kubernetes to be planned, and to be checked before a run.
//   npm run bench -- large-store [OTHER_MAIN_JS]
//
// Fills one member each with 100,000 keys, 1,000,000 keys and 2 GiB of large values, and deletes its data afterward. Prints etcd's CPU
// time and the values that it loaded, also for another build if one is given. Takes five minutes, 3 GiB of disk space and Linux. Fails if
// this build refuses a database, or makes etcd load more than 64 MiB.
//
// The keys are numbered, in one directory. Random names cost more: up to 40 visits per key for 100,000 hexadecimal names. A relay counts
// the values that etcd loads: those of each Range response, even if it has only keys, and one more if the range continues.
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { formatBytes } from '../../dist/harness/base/format/figures.js';
import { scratch } from './support/etcdmark.mjs';
import { measureCpuS, startMember } from './support/lone-member.mjs';
import { startRangeMeter } from './support/range-meter.mjs';

const MIB = 2 ** 20;
const MAX_LOADED_BYTES = 64 * MIB;
const DATABASES = [
  { keys: 100_000, valueBytes: 200 },
  { keys: 1_000_000, valueBytes: 200 },
  { keys: 2_048, valueBytes: MIB },
];
const TXN = { maxPuts: 5_000, maxBytes: MIB };
const BUILDS = { this: join(import.meta.dirname, '../../dist/main.js') };
if (process.argv[2]) BUILDS.other = resolve(process.argv[2]);

/** Each task resolves with whether it accepted the database. */
const TASKS = {
  plan: async (main, endpoint) => {
    const words = [main, 'plan', `--endpoints=${endpoint}`, '--json', '--quiet'];
    return (await execa(process.execPath, words, { reject: false, cwd: scratch })).stdout !== '';
  },
  // A run checks once before it starts anything, and again before its workload.
  checks: async (main, endpoint) => {
    const load = (file) => import(pathToFileURL(join(dirname(main), 'harness/measure/runner', file)));
    const [{ assertSafe }, { findLeftoverKeys }] = await Promise.all(['safety.js', 'other-runs.js'].map(load));
    const connection = { endpoints: [endpoint] };
    try {
      await withControl(connection, async (control) => {
        for (let i = 0; i < 2; i++) await assertSafe(control, { kind: 'endpoints', connection, members: [] }, false);
        await findLeftoverKeys(control, '/etcdmark', connection);
      });
      return true;
    } catch {
      return false;
    }
  },
};

async function fill(endpoint, { keys, valueBytes }) {
  const value = randomBytes(valueBytes);
  const perTxn = Math.min(TXN.maxPuts, Math.floor(TXN.maxBytes / valueBytes));
  await withControl({ endpoints: [endpoint], timeoutMs: 60_000 }, async (control) => {
    for (let first = 0; first < keys; first += perTxn) {
      const success = Array.from({ length: Math.min(perTxn, keys - first) }, (_, i) => ({
        requestPut: { key: `/app/segments/${String(first + i).padStart(8, '0')}`, value },
      }));
      await control.txn({ success });
    }
  });
}

async function measure(database) {
  const directory = join(scratch, 'data');
  const member = startMember(directory, { flags: [`--max-txn-ops=${TXN.maxPuts}`, '--unsafe-no-fsync'] });
  try {
    await member.untilWritable();
    await member.call('kv/deleterange', { key: Buffer.from('last').toString('base64') });
    const endpoint = member.url.replace('http://', '');
    await fill(endpoint, database);
    const idleS = await measureCpuS(member.pid, () => sleep(10_000));
    console.log(
      `${database.keys.toLocaleString('en')} keys of ${formatBytes(database.valueBytes)} (idle for 10 s: ${idleS.toFixed(2)} s of CPU)`,
    );
    for (const [task, run] of Object.entries(TASKS)) {
      for (const [build, main] of Object.entries(BUILDS)) {
        const meter = await startRangeMeter(member.url);
        let isAccepted;
        const usedS = await measureCpuS(member.pid, async () => (isAccepted = await run(main, meter.endpoint)));
        const { requests, loadedValues } = meter.stop();
        const loadedBytes = loadedValues * database.valueBytes;
        const figures = `${usedS.toFixed(2)} s of CPU, ${formatBytes(loadedBytes)} of values, ${requests} ranges`;
        console.log(`  ${task.padEnd(6)} ${build.padEnd(5)} ${figures}${isAccepted ? '' : ', refused'}`);
        if (build === 'this' && (!isAccepted || loadedBytes > MAX_LOADED_BYTES)) process.exitCode = 1;
      }
    }
  } finally {
    await member.stop('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

for (const database of DATABASES) await measure(database);
