// Compares the memory that a plan reserves with the peak of a real etcd, at sizes that the rule was not fitted to.
//
//   npm run bench -- plan-reserve [CASE...]
//
// Prints the plan's figure first. Then writes the objects, restarts etcd, and lets two clients list the largest type at once, without
// pages. Fails unless the reservation is between 1 and 1.6 times the peak.
// Needs Linux, `npm run peers -- 3.6.18` (or ETCD=path), 5 GiB of memory, and a minute per case.
//
// The database has three resource types, and each client lists the largest five times. Values just above 32 KiB need the most memory,
// because Go's allocator wastes the most there.
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { etcdmark, scratch } from './support/etcdmark.mjs';
import { startMember } from './support/lone-member.mjs';

/** The count and size of each resource type, largest type first. */
const CASES = {
  medium: { pods: [14_000, 11_000], secrets: [20_000, 5_000], events: [30_000, 800] },
  large: { runs: [6_500, 45_000], pods: [12_000, 10_000], secrets: [8_000, 20_000] },
};
const PUTS_PER_TXN = 25;
const LIST_ROUNDS = 5;
const MAX_RATIO = 1.6;

async function plannedBytes(kinds) {
  const objects = Object.entries(kinds).map(([name, [count, bytes]]) => `--object=${name}=${count}:${bytes}B:0/s`);
  const { host } = await etcdmark('plan', ...objects, '--growth=0%', '--auto-compaction-retention=5m');
  return host.reserveBytes;
}

async function withMember(directory, use) {
  const member = startMember(directory, { flags: ['--unsafe-no-fsync'] });
  try {
    await member.untilWritable();
    const options = { endpoints: [member.url.replace('http://', '')], timeoutMs: 300_000 };
    return await withControl(options, (control) => use(control, member.pid));
  } finally {
    await member.stop('SIGTERM');
  }
}

async function write(control, kinds) {
  for (const [name, [count, bytes]] of Object.entries(kinds)) {
    const value = randomBytes(bytes);
    for (let first = 0; first < count; first += PUTS_PER_TXN) {
      const success = Array.from({ length: PUTS_PER_TXN }, (_, i) => ({
        requestPut: { key: `/registry/${name}/namespace/object-${first + i}`, value },
      }));
      await control.txn({ success });
    }
  }
}

async function listInPairs(control, pid, name) {
  const range = { key: `/registry/${name}/`, rangeEnd: `/registry/${name}0` };
  for (let round = 0; round < LIST_ROUNDS; round++) await Promise.all([control.range(range), control.range(range)]);
  const peakBytes = 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
  return { peakBytes, fileBytes: (await control.status({})).dbSize };
}

const mib = (bytes) => Math.round(bytes / 2 ** 20);

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CASES)) {
  const kinds = CASES[name];
  const reserveBytes = await plannedBytes(kinds);
  console.log(`${name}: the plan reserves ${mib(reserveBytes)} MiB`);
  const directory = join(scratch, name);
  await withMember(directory, (control) => write(control, kinds));
  const { peakBytes, fileBytes } = await withMember(directory, (control, pid) =>
    listInPairs(control, pid, Object.keys(kinds)[0]),
  );
  rmSync(directory, { recursive: true });
  const ratio = reserveBytes / peakBytes;
  console.log(`${name}: file ${mib(fileBytes)} MiB, peak ${mib(peakBytes)} MiB, ratio ${ratio.toFixed(2)}`);
  if (ratio < 1 || ratio > MAX_RATIO) process.exitCode = 1;
}
