// Checks that a modelled disk has the latencies of its model.
//
//   npm run bench -- disk-models [alone|cluster|both] [seconds, 10] [/directory] [model ...]
//
//   alone    one writer: 2,300 bytes, then fdatasync
//   cluster  three bundled members under load. Latencies are those that the members record in their own WAL fsync metric
//
// Prints p50 and p99 relative to the model and the CPU time that waiting costs. Syncs that the real disk made slower than the
// model are counted as "late". If there are many, use a directory in memory such as /dev/shm.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath, URL } from 'node:url';
import { seededRandom } from '../../dist/common/base/random.js';
import { connectControl } from '../../dist/harness/measure/cluster/control/index.js';
import { httpGet, startTarget } from '../../dist/harness/measure/cluster/index.js';
import { ascending, nearestRank } from '../../dist/harness/base/stats/index.js';
import { realClock } from '../../dist/common/platform/clock.js';
import { nodeDisk } from '../../dist/common/platform/node-disk.js';
import { findDiskModel, modelledDisk } from '../../dist/common/disk-models/index.js';
import { modelledVolume } from '../../dist/common/disk-models/modelled-volume.js';

const [mode = 'both', secondsText = '10', ...rest] = process.argv.slice(2);
const root = rest.find((argument) => argument.startsWith('/')) ?? tmpdir();
const names = rest.filter((argument) => !argument.startsWith('/'));
const seconds = Number(secondsText);
if (!['alone', 'cluster', 'both'].includes(mode) || !(seconds > 0)) {
  console.error('usage: npm run bench -- disk-models [alone|cluster|both] [seconds] [/directory] [model ...]');
  process.exit(2);
}
const MODELS = names.length > 0 ? names : ['gp3', 'gp3-busy', 'gp2:300GiB', 'nvme-consumer', 'hdd'];
const WITHIN = 0.1;
const RECORD_BYTES = 2300;
/** The writes of all clients in one sync stay below the 8 KB that a model's latency includes. */
const VALUE_BYTES = 400;
/** Few enough to stay below the models' throughput limits. */
const CLIENTS = 8;
/** Mean pause of a client between two writes. Gives about 300 writes/s, as the profiles of a whole cluster do. */
const REST_MS = 20;
/** Not measured, because the members still compile their code. */
const WARM_UP_MS = 5000;
/** The model is sampled this many times per measured sync, so that its own randomness matters less. */
const REPEATS = 5;
const LEAST_SAMPLES = 1000;
const RECORDER = fileURLToPath(new URL('support/record-syncs.mjs', import.meta.url));

const directory = mkdtempSync(join(root, 'etcdmark-bench-model-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
const nowMs = () => performance.now();
let missed = 0;

if (mode !== 'cluster') for (const name of MODELS) alone(name);
if (mode !== 'alone') for (const name of MODELS) await underCluster(name);
console.log(
  missed === 0 ? 'every p50 and p99 within 10 %' : `${missed} models missed their p50 or p99 by more than 10 %`,
);
process.exitCode = missed === 0 ? 0 : 99;

function alone(name) {
  const model = findDiskModel(name);
  const disk = modelledDisk(nodeDisk(), { model, nowMs, random: seededRandom(1) });
  const file = disk.open(join(directory, name.replace(':', '-')), 'create');
  file.preallocate(64_000_000);
  const bytes = new Uint8Array(RECORD_BYTES).fill(7);
  const measured = [];
  const starts = [];
  const cpu = process.cpuUsage();
  const endMs = nowMs() + seconds * 1000;
  for (let offset = 0; nowMs() < endMs; offset = (offset + RECORD_BYTES) % 60_000_000) {
    file.write(bytes, offset);
    const startMs = nowMs();
    file.datasync();
    starts.push(startMs);
    measured.push(nowMs() - startMs);
  }
  const { user, system } = process.cpuUsage(cpu);
  file.close();
  const { syncs, late } = disk.fidelity();
  report(
    'alone',
    name,
    [{ measured, starts }],
    [`late ${((late / syncs) * 100).toFixed(1)} %`, `CPU ${((user + system) / syncs).toFixed(0)} µs per sync`],
  );
}

async function underCluster(name) {
  const traces = mkdtempSync(join(directory, 'traces-'));
  // The recorder changes the compiled files, not the one file into which they are joined. The next build makes that again.
  rmSync(fileURLToPath(new URL('../../dist/bundle', import.meta.url)), { recursive: true, force: true });
  // Members inherit these variables, and nothing else starts Node until they are removed.
  process.env.SYNC_TRACE_DIR = traces;
  process.env.NODE_OPTIONS = `--import=${RECORDER}`;
  const target = await startTarget(
    { kind: 'bundled', members: 3, diskModel: name, dataRoot: directory },
    { clock: realClock() },
  );
  const control = connectControl({ ...target.connection, timeoutMs: 60_000 });
  const value = 'v'.repeat(VALUE_BYTES);
  const rests = seededRandom(3);
  const client = async (id, endMs) => {
    for (let i = 0; nowMs() < endMs; i++) {
      await control.put({ key: `k/${id}/${i % 100}`, value });
      await setTimeout(2 * REST_MS * rests.float());
    }
  };
  const load = (ms) => Promise.all(Array.from({ length: CLIENTS }, (_, id) => client(id, nowMs() + ms)));
  await load(WARM_UP_MS);
  const fromMs = Date.now();
  const cpuBefore = cpuSeconds(target);
  await load(seconds * 1000);
  const elapsedS = (Date.now() - fromMs) / 1000;
  const cpuShare = (cpuSeconds(target) - cpuBefore) / elapsedS / target.members.length;
  const metrics = await Promise.all(target.members.map(({ metricsUrl }) => metricMeanMs(metricsUrl)));
  control.close();
  // Members write their traces when they exit on SIGTERM. `stop` would send SIGKILL.
  for (const { name: member } of target.members) await target.faults.terminate(member);
  await target.stop();
  delete process.env.NODE_OPTIONS;
  // Each member samples the model independently; together they give enough syncs for a p99.
  const all = readdirSync(traces).map((file) => readTrace(join(traces, file), fromMs));
  const means = metrics.map((mean) => mean.toFixed(2)).join(' / ');
  report('cluster', name, all, [
    `mean by the metrics ${means} ms`,
    `CPU ${(cpuShare * 100).toFixed(0)} % of a core per member`,
  ]);
}

function readTrace(path, fromMs) {
  const bytes = readFileSync(path);
  const pairs = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.byteLength / 8);
  const measured = [];
  const starts = [];
  for (let i = 0; i < pairs.length; i += 2) {
    if (pairs[i] < fromMs) continue;
    measured.push(pairs[i + 1]);
    starts.push(pairs[i] - pairs[i + 1]);
  }
  return { measured, starts };
}

/** Compares with the model at the same times, so that only waiting and the machine can make a difference. */
function report(where, name, traces, more) {
  const random = seededRandom(2);
  const measured = traces.flatMap((trace) => trace.measured);
  const expected = traces.flatMap(({ starts }) =>
    Array.from({ length: REPEATS }, () => replayed(name, starts, random)).flat(),
  );
  const ratio = (q) => nearestRank(ascending(measured), q) / nearestRank(ascending(expected), q);
  const [p50, p99] = [ratio(0.5), ratio(0.99)];
  const isKept = Math.abs(p50 - 1) <= WITHIN && Math.abs(p99 - 1) <= WITHIN;
  if (!isKept) missed += 1;
  const few = measured.length < LEAST_SAMPLES ? ` (too few for a p99: use more than ${seconds} seconds)` : '';
  console.log(
    `${where.padEnd(8)} ${name.padEnd(14)} ${String(measured.length).padStart(6)} syncs${few}, measured / model p50 ${p50.toFixed(3)} p99 ${p99.toFixed(3)}${isKept ? '' : ' MISSED'}, ${more.join(', ')}`,
  );
}

function replayed(name, starts, random) {
  const volume = modelledVolume(findDiskModel(name));
  let atMs = -Infinity;
  return starts.map((startMs) => {
    atMs = Math.max(atMs, startMs);
    return volume.nextSyncDelayMs(atMs, RECORD_BYTES, random);
  });
}

function cpuSeconds({ members }) {
  const ticks = members.map(({ pid }) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
    return Number(fields[11]) + Number(fields[12]);
  });
  return ticks.reduce((sum, count) => sum + count, 0) / 100;
}

async function metricMeanMs(url) {
  const { body: text } = await httpGet(`${url}/metrics`, 5000, {});
  const figure = (suffix) =>
    Number(new RegExp(`^etcd_disk_wal_fsync_duration_seconds_${suffix} (\\S+)$`, 'm').exec(text)?.[1]);
  return (figure('sum') / figure('count')) * 1000;
}
