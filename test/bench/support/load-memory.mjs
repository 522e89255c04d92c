// For generator-cost.mjs, which runs it with --expose-gc: sends millions of operations through the generator's driver, ledger and
// recorder to a server in memory. The clock is simulated, so an hour of load takes seconds. Pods are created and deleted, and a
// fixed set of pods is updated. Prints the memory in use after each twentieth of the load, from the second on.
import process from 'node:process';
import { setImmediate } from 'node:timers';
import { Driver } from '../../../dist/harness/runner/worker/driver.js';
import { phaseEndsMs, Recorder } from '../../../dist/harness/runner/worker/recorder.js';
import {
  RevisionChecker,
  composeProfile,
  keyspaceOf,
  modelOf,
  newLedger,
  parseProfile,
  planOperations,
} from '../../../dist/harness/workload/index.js';

const HOUR_MS = 3_600_000;
const PARTS = 20;
const written = {
  schemaVersion: 1,
  name: 'hour',
  description: 'an hour of load',
  phases: [{ name: 'hour', kind: 'hold', duration: `${HOUR_MS}ms` }],
  objects: {
    pod: { resource: 'pods', size: '256B', count: 1_000, preload: 0 },
    job: { resource: 'jobs', size: '256B' },
  },
  sources: [
    { name: 'writes', model: 'update', object: 'pod', pick: 'uniform', arrivals: { kind: 'poisson', rate: '400/s' } },
    {
      name: 'jobs',
      model: 'pod',
      object: 'job',
      statusWrites: 1,
      events: 0,
      bindAfter: '50ms',
      statusEvery: '50ms',
      runFor: '100ms',
      arrivals: { kind: 'constant', rate: '100/s' },
    },
  ],
};
const profile = composeProfile(parseProfile(written, 'hour'), () => undefined);
const keyspace = keyspaceOf(profile, '/hour', 1);
const ledger = newLedger(keyspace.objects.map(({ kind }) => kind.count));
const plan = planOperations(profile, 1);
let seconds = 0;
const recorder = new Recorder(0, phaseEndsMs(profile), () => seconds++);

let nowMs = 0;
let dueMs = Infinity;
let tick = () => {};
const pacer = {
  onDue: (callback) => (tick = callback),
  wakeAt: (atMs) => (dueMs = atMs),
  loopDelay: () => new Uint32Array(0),
  close: () => {},
};
let revision = 1;
let requests = 0;
const answers = [];
const client = {
  call(_request, _connection, _nowMs, caller) {
    requests++;
    const reply = { revision: ++revision, succeeded: true, modRevision: 0, kvs: 0, more: false, lastKey: '', leaseId: 0n, ttlS: 0 }; // prettier-ignore
    answers.push(() => caller.answered(undefined, reply));
  },
};

/** Memory in use after a garbage collection, including buffers outside the heap. */
function held() {
  // The second collection frees buffers whose owners were freed by the first.
  globalThis.gc();
  globalThis.gc();
  const { heapUsed, external } = process.memoryUsage();
  return { requests, seconds, bytes: heapUsed + external };
}

const driver = new Driver({
  clock: { nowMs: () => nowMs },
  client,
  pacer,
  recorder,
  ledger,
  revisions: new RevisionChecker(),
  models: profile.sources.map((source) => modelOf(source, { keyspace, ledger, mayCompact: false })),
  sourceNames: profile.sources.map(({ name }) => name),
  plan,
  startMs: 0,
  mostInFlight: Infinity,
});
let done = false;
void driver.run().then(() => (done = true));
const points = [];
let part = 2;
while (!done) {
  for (let turn = 0; turn < 10_000 && (dueMs !== Infinity || answers.length > 0); turn++) {
    if (dueMs !== Infinity) {
      nowMs = Math.max(nowMs, dueMs);
      dueMs = Infinity;
      tick();
    }
    nowMs += 0.2;
    for (const answer of answers.splice(0)) answer();
  }
  if (nowMs > (HOUR_MS * part) / PARTS) {
    points.push(held());
    part++;
  }
  await new Promise((resolve) => setImmediate(resolve));
}
console.log(JSON.stringify(points));
