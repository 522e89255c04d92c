// Compares the hot paths of the bundled server with those of an earlier build, and fails if one is slower or allocates more.
//
//   npm run bench -- hot-paths DIST
//
// DIST is the dist folder of the earlier build. New processes measure the two builds in turn, because the compiler treats the same
// code differently from process to process. The ratios of their times and of their allocated bytes are compared. Ends with 99 if a
// ratio is above 1.1, and with 3 if the builds cannot be compared.
import { Buffer } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setImmediate } from 'node:timers';
import { fileURLToPath, pathToFileURL, URL } from 'node:url';
import { Bench } from 'tinybench';
import { holmAdjusted, pAboveZero, ratioOf } from '../../dist/harness/base/stats/index.js';

const SMALLEST_EFFECT = 0.1;
const FALSE_ALARMS = 0.01;
/** With fewer pairs, not even a difference in all of them would be certain. */
const PAIRS = 11;
const SAMPLES_MS = 40;
/** Operations in one sample, because one operation is shorter than the resolution of the clock. */
const BATCH = 200;

const [first, build] = process.argv.slice(2);
if (first === undefined) {
  console.error('Name the dist folder of the earlier build: npm run bench -- hot-paths ../before/dist');
  process.exit(2);
}

const key = '/registry/pods/namespace-17/deployment-5d4f8c7b9d-x2x9z';
const value = Buffer.alloc(2_300, 'v');
const keys = Array.from({ length: 1_000 }, (_, i) => `${key}-${i}`);

/** The hot paths of the build in `dist`, as functions that do one operation. */
async function hotPaths(dist, directory) {
  const load = (file) => import(new URL(file, pathToFileURL(`${resolve(dist)}/`)));
  const { codecs } = await load('common/wire/messages/index.js');
  const { RecordEncoder } = await load('server/disk/wal/encoder.js');
  const { Store } = await load('server/mvcc/index.js');
  const { openLmdbBackend } = await load('server/disk/backend/lmdb-backend.js');

  const into = Buffer.alloc(1 << 20);
  const put = codecs.PutRequest.encode({ key, value });
  const compare = [{ result: 0, target: 2, key, modRevision: 123456789 }];
  const txn = codecs.TxnRequest.encode({
    compare,
    success: [{ requestPut: { key, value } }],
    failure: [{ requestRange: { key } }],
  });
  const log = new RecordEncoder(() => into, into.length, 0);
  const entry = { type: 0, term: 3, index: 1, data: put };
  const backend = openLmdbBackend(directory);
  const store = new Store(backend);
  let index = 0;
  const range = {
    ...{ rangeEnd: '', limit: 1, revision: 0, sortOrder: 0, sortTarget: 0, serializable: false, keysOnly: false },
    ...{ countOnly: false, minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 },
  };
  return {
    paths: {
      'decode PutRequest': () => codecs.PutRequest.decode(put),
      'encode PutRequest': () => codecs.PutRequest.write({ key, value }, into, 0),
      'decode TxnRequest': () => codecs.TxnRequest.decode(txn),
      'write a log entry': () => {
        log.swap(into);
        log.entry(entry);
      },
      'put a key': () => {
        const request = { key: keys[index % 1_000], value, lease: 0n, prevKv: false };
        store.apply({ put: { ...request, ignoreValue: false, ignoreLease: false } }, ++index, 1, 0);
      },
      'read a key': () => store.range({ ...range, key: keys[index % 1_000] }),
    },
    settle: async () => {
      store.commit();
      while (backend.flushedIndex < backend.consistentIndex) await new Promise((done) => setImmediate(done));
    },
    close: () => new Promise((done) => backend.close(done)),
  };
}

function repeated(path) {
  for (let i = 0; i < BATCH; i++) path();
}

/** What each hot path of the build in `dist` costs: microseconds and allocated bytes per operation. */
async function costs(dist) {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-hot-paths-'));
  try {
    const { paths, settle, close } = await hotPaths(dist, directory);
    const result = {};
    for (const [name, path] of Object.entries(paths)) {
      const bench = new Bench({ time: SAMPLES_MS, warmupTime: SAMPLES_MS });
      bench.add(name, () => repeated(path));
      await bench.run();
      await settle();
      globalThis.gc();
      const before = process.memoryUsage().heapUsed;
      repeated(path);
      const bytes = (process.memoryUsage().heapUsed - before) / BATCH;
      await settle();
      // The fastest sample, because other work on the machine only makes samples slower.
      result[name] = { time: (bench.tasks[0].result.latency.min * 1_000) / BATCH, bytes };
    }
    await close();
    return result;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function costsInNewProcess(dist) {
  // The young generation holds all that a batch allocates, so that the garbage collector does not run while bytes are counted. The
  // compiler must not depend on a thread that a busy machine delays.
  const memory = ['--expose-gc', '--min-semi-space-size=32', '--max-semi-space-size=32'];
  const flags = [...memory, '--no-concurrent-recompilation'];
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, import.meta.filename, '--measure', dist], {
    encoding: 'utf8',
  });
  if (status === 0) return JSON.parse(stdout);
  console.log(`The hot paths of ${dist} cannot be measured: ${/^\w*Error.*/m.exec(stderr)?.[0] ?? stderr}`);
  process.exit(3);
}

if (first === '--measure') {
  console.log(JSON.stringify(await costs(build)));
  process.exit();
}

const pairs = [];
for (let i = 0; i < PAIRS; i++) {
  const pair = {};
  const order = [
    ['before', first],
    ['now', fileURLToPath(new URL('../../dist', import.meta.url))],
  ];
  for (const [name, dist] of i % 2 === 0 ? order : order.toReversed()) pair[name] = costsInNewProcess(dist);
  pairs.push(pair);
}
const results = Object.keys(pairs[0].now).flatMap((path) =>
  ['time', 'bytes'].map((what) => {
    // What allocates next to nothing has no meaningful ratio.
    const least = what === 'bytes' ? 200 : 0;
    const logs = pairs.map(({ before, now }) =>
      Math.log(Math.max(least, now[path][what]) / Math.max(least, before[path][what])),
    );
    return { path, what, logs, p: pAboveZero(logs.map((log) => log - Math.log1p(SMALLEST_EFFECT))) };
  }),
);
const adjusted = holmAdjusted(results.map(({ p }) => p));
results.forEach(({ path, what, logs }, i) => {
  const isWorse = adjusted[i] <= FALSE_ALARMS;
  if (isWorse) process.exitCode = 99;
  const found = ratioOf(logs.map((log) => ({ baseline: 1, candidate: Math.exp(log) })));
  const [ratio, low, high] = [found.ratio, ...found.interval].map((one) => one.toFixed(2));
  console.log(`${path.padEnd(20)} ${what.padEnd(6)} ${ratio} x (${low} to ${high})${isWorse ? '  WORSE' : ''}`);
});
