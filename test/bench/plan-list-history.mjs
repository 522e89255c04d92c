// Checks that paged lists finish on a real etcd wherever a plan says that its retention is long enough for them.
//
//   npm run bench -- plan-list-history
//
// For each database, tries a retention below the estimated time of a list, one above it, and the shortest one without a warning.
// Fails if a compaction aborts a list without a warning, or none below the estimated time.
// Needs Linux, `npm run peers` (or ETCD=path), and ten minutes.
//
// Each retention gets six lists in a row, beside 20 writes/s. The plan's margin of two was chosen on the database with 200,000 keys, and
// the other two are held out.
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { clearInterval, setInterval } from 'node:timers';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { LIST_MARGIN, listDurationS } from '../../dist/harness/rules/planning/cpu.js';
import { etcdmark, scratch } from './support/etcdmark.mjs';
import { startMember, timeS } from './support/lone-member.mjs';

const CASES = [
  { keys: 200_000, pageKeys: 500 },
  { keys: 80_000, pageKeys: 100 },
  { keys: 400_000, pageKeys: 2_000 },
];
/** Each retention, as a share of the one that the plan needs. */
const SHARES = [0.2, 0.55, 1];
const LISTS = 6;
const VALUE_BYTES = 300;
const WRITES_PER_S = 20;
const PUTS_PER_TXN = 1_000;
const PREFIX = '/entries/';
const RANGE_END = '/entries0';

/** The row of the lists. Undefined if they fit. */
async function planLists({ keys, pageKeys }, retentionS) {
  const constant = (rate) => ({ kind: 'constant', rate });
  const profile = {
    schemaVersion: 1,
    name: 'lists',
    description: 'Paged lists beside a few updates',
    phases: [{ name: 'hold', kind: 'hold', duration: '20s' }],
    objects: { entry: { resource: 'entries', count: keys, preload: keys, size: `${VALUE_BYTES}B` } },
    sources: [
      { name: 'updates', model: 'update', object: 'entry', arrivals: constant(`${WRITES_PER_S}/s`) },
      { name: 'lists', model: 'list', object: 'entry', page: pageKeys, arrivals: constant('1/min') },
    ],
  };
  writeFileSync(join(scratch, 'lists.yaml'), JSON.stringify(profile));
  const flags = ['--profile=lists.yaml', '--growth=0%', `--auto-compaction-retention=${retentionS}s`];
  const warning = (await etcdmark('plan', ...flags)).warnings.find((text) => text.includes('paged lists'));
  return warning === undefined ? 'fits' : warning.includes('no vCPUs') ? 'short' : 'tight';
}

async function fill(control, keys) {
  const value = randomBytes(VALUE_BYTES);
  const put = () => ({ requestPut: { key: `${PREFIX}${randomBytes(12).toString('hex')}`, value } });
  for (let count = 0; count < keys; count += PUTS_PER_TXN)
    await control.txn({ success: Array.from({ length: PUTS_PER_TXN }, put) });
}

/** Reads every page at the revision of the first, as kube-apiserver does. */
async function list(control, limit) {
  let page = await control.range({ key: PREFIX, rangeEnd: RANGE_END, limit });
  const { revision } = page.header;
  while (page.more)
    page = await control.range({ key: `${page.kvs.at(-1).key}\0`, rangeEnd: RANGE_END, limit, revision });
}

/** The time of each list that finished. */
async function timeLists(control, pageKeys) {
  const timesS = [];
  for (let i = 0; i < LISTS; i++) {
    try {
      timesS.push(await timeS(() => list(control, pageKeys)));
    } catch (error) {
      if (!/compacted/.test(error.message)) throw error;
    }
  }
  return timesS;
}

async function measure({ keys, pageKeys }, retentionS) {
  const directory = join(scratch, 'data');
  const flags = [`--max-txn-ops=${PUTS_PER_TXN}`, '--unsafe-no-fsync', `--auto-compaction-retention=${retentionS}s`];
  const member = startMember(directory, { flags });
  let writer;
  try {
    await member.untilWritable();
    return await withControl({ endpoints: [member.url.replace('http://', '')], timeoutMs: 60_000 }, async (control) => {
      await fill(control, keys);
      // A write that is in flight when the member stops fails.
      writer = setInterval(() => member.put().catch(() => undefined), 1000 / WRITES_PER_S);
      return timeLists(control, pageKeys);
    });
  } finally {
    clearInterval(writer);
    await member.stop('SIGKILL');
    rmSync(directory, { recursive: true });
  }
}

console.log('| keys | page | retention | plan | aborted | finished in |\n|-|-|-|-|-|-|');
for (const each of CASES) {
  const neededS = LIST_MARGIN * listDurationS(each.keys, each.pageKeys);
  for (const retentionS of SHARES.map((share) => Math.ceil(share * neededS))) {
    const state = await planLists(each, retentionS);
    const timesS = await measure(each, retentionS);
    const aborted = LISTS - timesS.length;
    const times = timesS.map((seconds) => seconds.toFixed(1)).join(', ');
    console.log(`| ${each.keys} | ${each.pageKeys} | ${retentionS} s | ${state} | ${aborted} of ${LISTS} | ${times} |`);
    if (state === (aborted > 0 ? 'fits' : 'short')) process.exitCode = 1;
  }
}
