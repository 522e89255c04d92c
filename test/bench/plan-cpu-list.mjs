// Measures the CPU time of lists and counts over large ranges, up to as many events as event-flood keeps.
//
//   npm run bench -- plan-cpu-list
//
// Fills one member step by step, and reads all its keys at each size. `scanWeight` in src/harness/rules/planning/cpu.ts is fitted to the
// lists in pages of 500. Fails if an estimate is off by more than a factor of 1.5.
// Needs Linux, `npm run peers` (or ETCD=path), 2 GiB of disk space, and an idle host for eight minutes.
//
// The keys are written in random order, as events are, and have one revision each. One request runs at a time, without TLS.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import process from 'node:process';
import { buildRates } from '../../dist/harness/rules/estimate/requests.js';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { cpuUse, scannedKeys, scanWeight } from '../../dist/harness/rules/planning/cpu.js';
import { scratch } from './support/etcdmark.mjs';
import { measureCpuS, startMember } from './support/lone-member.mjs';

/** A case without `pageKeys` counts the keys. */
const CASES = [
  { keys: 30_000, pageKeys: 100, repeats: 5 },
  { keys: 100_000, pageKeys: 500, repeats: 1 },
  { keys: 200_000, repeats: 200 },
  { keys: 250_000, pageKeys: 1_000, repeats: 1 },
  { keys: 400_000, pageKeys: 500, repeats: 1 },
  { keys: 700_000, pageKeys: 5_000, repeats: 1 },
  { keys: 1_000_000, repeats: 50 },
  { keys: 1_200_000, pageKeys: 500, repeats: 1 },
];
const VALUE_BYTES = 786;
const PUTS_PER_TXN = 1_000;
const MAX_FACTOR = 1.5;
const PREFIX = '/registry/events/';
const RANGE_END = '/registry/events0';

/** Pod names end in random characters, so events do not arrive in the order of their keys. */
const keyAt = (i) => `${PREFIX}namespace-${i % 20}/pod-${randomBytes(5).toString('hex')}.${i}`;

async function fill(control, from, to) {
  const value = randomBytes(VALUE_BYTES);
  for (let first = from; first < to; first += PUTS_PER_TXN) {
    const success = Array.from({ length: PUTS_PER_TXN }, (_, i) => ({ requestPut: { key: keyAt(first + i), value } }));
    await control.txn({ success });
  }
}

async function read(control, { pageKeys, repeats }) {
  const request = pageKeys ? { limit: pageKeys } : { countOnly: true };
  for (let i = 0; i < repeats; i++) {
    let page = await control.range({ key: PREFIX, rangeEnd: RANGE_END, ...request });
    while (page.more) page = await control.range({ key: `${page.kvs.at(-1).key}\0`, rangeEnd: RANGE_END, ...request });
  }
}

function estimateCpuS({ keys, pageKeys }) {
  const pages = pageKeys ? keys / pageKeys : 1;
  const listedKeys = pageKeys ? keys : 0;
  const idle = { ...buildRates(() => 0), writesPerS: 0, writtenBytesPerS: 0 };
  const oncePerS = {
    ...idle,
    readsPerS: pages,
    scannedKeysPerS: scanWeight(keys) * scannedKeys(keys, pages),
    listedKeysPerS: listedKeys,
    readBytesPerS: listedKeys * VALUE_BYTES,
  };
  return cpuUse(oncePerS, 1).usedCpus - cpuUse(idle, 1).usedCpus;
}

const member = startMember(join(scratch, 'data'), { flags: [`--max-txn-ops=${PUTS_PER_TXN}`, '--unsafe-no-fsync'] });
try {
  await member.untilWritable();
  await withControl({ endpoints: [member.url.replace('http://', '')], timeoutMs: 60_000 }, async (control) => {
    console.log('| keys | request | CPU time | estimate / measured |\n|-|-|-|-|');
    for (const [i, each] of CASES.entries()) {
      const { keys, pageKeys, repeats } = each;
      await fill(control, CASES[i - 1]?.keys ?? 0, keys);
      const cpuS = (await measureCpuS(member.pid, () => read(control, each))) / repeats;
      const ratio = estimateCpuS(each) / cpuS;
      const request = pageKeys ? `pages of ${pageKeys}` : 'count';
      console.log(`| ${keys.toLocaleString('en')} | ${request} | ${cpuS.toPrecision(3)} s | ${ratio.toFixed(2)} |`);
      if (Math.max(ratio, 1 / ratio) > MAX_FACTOR) process.exitCode = 1;
    }
  });
} finally {
  await member.stop('SIGKILL');
}
