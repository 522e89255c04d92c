// Compares the memory that a plan reserves with the peak of a real etcd, with the default and the lower snapshot count.
//
//   npm run bench -- plan-memory [CASE...]
//
// Writes until both the Raft log and the history are at their longest. Two clients then list all objects, while a third one watches from
// the oldest revision. Fails if a peak exceeds its reservation, or if the lower count saves over twice or under half of what the plan says.
// Needs Linux, `npm run peers -- 3.5.35` (or ETCD=path), 8 GiB of memory, and five minutes per case.
//
// The rule was chosen after the cases with 20,000, 5,000 and 10,000 objects, so only the other two test it independently.
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { etcdmark, scratch } from './support/etcdmark.mjs';
import { startMember } from './support/lone-member.mjs';

const CASES = {
  mixed: { objects: 20_000, valueBytes: 3_000, writesPerS: 100 },
  large: { objects: 5_000, valueBytes: 10_000, writesPerS: 30 },
  busy: { objects: 10_000, valueBytes: 1_000, writesPerS: 300 },
  history: { objects: 1_000, valueBytes: 8_000, writesPerS: 120 },
  listed: { objects: 40_000, valueBytes: 6_000, writesPerS: 15 },
};
const RETENTION_S = 300;
/** Just short of a snapshot with either count. */
const WRITES = 199_000;
const WRITERS = 50;
const LIST_ROUNDS = 5;
const WATCH_MS = 20_000;
const MAX_SAVING_FACTOR = 2;
const ALL_OBJECTS = { key: '/entries/', rangeEnd: '/entries0' };

async function planReserves({ objects, valueBytes, writesPerS }) {
  const { host } = await etcdmark(
    ...['plan', `--object=entries=${objects}:${valueBytes}B:${writesPerS}/s`, '--growth=0%', '--etcd-version=3.5'],
    ...[`--auto-compaction-retention=${RETENTION_S}s`, '--cpus=4', '--memory=512MiB'],
  );
  return [
    { snapshotCount: 100_000, reserveBytes: host.untunedReserveBytes ?? host.reserveBytes },
    { snapshotCount: 10_000, reserveBytes: host.reserveBytes },
  ];
}

/** Writes as fast as it can, and compacts as the retention would at the case's rate. Returns the oldest revision that is left. */
async function writeHistory(control, { objects, valueBytes, writesPerS }) {
  const retained = RETENTION_S * writesPerS;
  const value = randomBytes(valueBytes);
  let written = 0;
  let oldest = 1;
  for (let end = WRITES % retained; end <= WRITES; end += retained) {
    if (written > retained) {
      oldest = written - retained;
      await control.compact({ revision: oldest, physical: true });
    }
    const write = async () => {
      while (written < end) await control.put({ key: `${ALL_OBJECTS.key}${written++ % objects}`, value });
    };
    await Promise.all(Array.from({ length: WRITERS }, write));
  }
  return oldest;
}

async function listInPairs(control) {
  for (let round = 0; round < LIST_ROUNDS; round++)
    await Promise.all([control.range(ALL_OBJECTS), control.range(ALL_OBJECTS)]);
}

async function watchFrom(control, startRevision) {
  const stream = await control.watch();
  stream.send({ createRequest: { ...ALL_OBJECTS, startRevision } });
  void sleep(WATCH_MS).then(() => stream.cancel());
  for await (const { canceled } of stream) if (canceled) throw new Error('etcd canceled the watch');
}

function readPeakBytes(pid) {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
}

async function measure(load, snapshotCount) {
  const directory = join(scratch, 'data');
  const member = startMember(directory, { flags: [`--snapshot-count=${snapshotCount}`, '--unsafe-no-fsync'] });
  try {
    await member.untilWritable();
    return await withControl({ endpoints: [member.url.replace('http://', '')], timeoutMs: 60_000 }, async (control) => {
      const oldest = await writeHistory(control, load);
      const writingBytes = readPeakBytes(member.pid);
      await listInPairs(control);
      const listingBytes = readPeakBytes(member.pid);
      await Promise.all([watchFrom(control, oldest), listInPairs(control)]);
      return { writingBytes, listingBytes, peakBytes: readPeakBytes(member.pid) };
    });
  } finally {
    await member.stop('SIGKILL');
    rmSync(directory, { recursive: true });
  }
}

const gib = (bytes) => (bytes / 2 ** 30).toFixed(2);

console.log('| case | snapshot count | reserved GiB | peak while writing | with lists | and a watch |\n|-|-|-|-|-|-|');
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CASES)) {
  const runs = [];
  for (const { snapshotCount, reserveBytes } of await planReserves(CASES[name])) {
    const { writingBytes, listingBytes, peakBytes } = await measure(CASES[name], snapshotCount);
    const cells = [reserveBytes, writingBytes, listingBytes, peakBytes].map(gib);
    console.log(`| ${name} | ${snapshotCount} | ${cells.join(' | ')} |`);
    if (peakBytes > reserveBytes) process.exitCode = 1;
    runs.push({ reserveBytes, peakBytes });
  }
  const [usual, lower] = runs;
  const factor = (usual.reserveBytes - lower.reserveBytes) / (usual.peakBytes - lower.peakBytes);
  console.log(`| ${name} | the planned saving is ${factor.toFixed(2)} times the real one |`);
  if (!(factor <= MAX_SAVING_FACTOR && factor >= 1 / MAX_SAVING_FACTOR)) process.exitCode = 1;
}
