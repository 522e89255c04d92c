// Fills a real etcd as a scenario says, writes to it with compactions, and returns what the member then needs.
//
// A scenario has kinds of objects ({ name, count, valueBytes, updatesPerS, createsPerS }), a compaction interval in seconds, and the length of
// the load. For each created object, the oldest one is deleted.
import { setTimeout as sleep } from 'node:timers/promises';
import { normalQuantile } from '../../../dist/common/base/normal-quantile.js';
import { CompareResult, CompareTarget } from '../../../dist/common/api/index.js';
import { connectControl } from '../../../dist/harness/measure/cluster/control/index.js';
import { httpGet, startTarget } from '../../../dist/harness/measure/cluster/index.js';
import { parseMetrics, sumMetric } from '../../../dist/harness/measure/cluster/metrics/text.js';
import { connectLoadClient } from '../../../dist/harness/measure/runner/client/index.js';
import { realClock } from '../../../dist/common/platform/clock.js';

const clock = realClock();
const CONNECTIONS = 4;
/** Requests without an answer while the keys are written. */
const WINDOW = 64;
const MOST_SINGLE_WRITES = 100_000;
const OBJECTS_PER_TXN = 50;
const OBJECTS_PER_LIST = 500;
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

export async function measureScenario(scenario, { binary, dataRoot, members = 1 }) {
  const target = await startTarget(
    {
      kind: 'etcd',
      binary,
      members,
      dataRoot,
      flags: ['--quota-backend-bytes=17179869184', ...(scenario.flags ?? [])],
    },
    { clock },
  );
  const control = connectControl(target.connection);
  const client = await connectLoadClient(
    { client: 'lean', endpoints: target.endpoints.slice(0, 1), connections: CONNECTIONS, timeoutMs: 60_000 },
    clock,
  );
  const send = (request) =>
    new Promise((resolve, reject) => {
      client.call(request, (Math.random() * CONNECTIONS) | 0, clock.nowMs(), {
        answered: (error, reply) =>
          error === undefined
            ? resolve({ revision: reply.revision, modRevision: reply.modRevision, succeeded: reply.succeeded })
            : reject(new Error(`${error.code} ${error.message}`)),
      });
    });
  const metrics = async () => {
    const parsed = parseMetrics((await httpGet(`${target.members[0].metricsUrl}/metrics`, 10_000, {})).body);
    const value = (name) => sumMetric(parsed, name) ?? 0;
    return {
      syncs: value('etcd_disk_wal_fsync_duration_seconds_count'),
      syncS: value('etcd_disk_wal_fsync_duration_seconds_sum'),
      walBytes: value('etcd_disk_wal_write_bytes_total'),
      fileBytes: value('etcd_mvcc_db_total_size_in_bytes'),
      inUseBytes: value('etcd_mvcc_db_total_size_in_use_in_bytes'),
      residentBytes: value('process_resident_memory_bytes'),
      heapBytes: value('go_memstats_heap_inuse_bytes'),
      commits: value('etcd_disk_backend_commit_duration_seconds_count'),
      sentBytes: value('etcd_network_peer_sent_bytes_total'),
    };
  };
  try {
    const spaces = scenario.kinds.map((kind) => new Space(kind));
    for (const space of spaces) {
      const { count } = space.kind;
      // Large transactions take memory that etcd otherwise never needs. They only save time with very many objects.
      const together = count > MOST_SINGLE_WRITES ? OBJECTS_PER_TXN : 1;
      await inParallel(Math.ceil(count / together), (i) => space.fill(i * together, together, send));
    }
    await readAll(control);
    return await churn(scenario, spaces, send, control, metrics);
  } finally {
    client.close();
    control.close();
    await target.stop();
  }
}

class Space {
  constructor(kind) {
    this.kind = kind;
    this.revisions = new Map();
    this.next = kind.count;
    this.oldest = 0;
    this.quantile = 0.5;
    this.value = Buffer.alloc(1_000_000, 'k8s object ');
  }
  keyOf(i) {
    return `/registry/${this.kind.name}/namespace-01/${String(i).padStart(10, '0')}`;
  }
  /**
   * Lognormal around the mean if the kind has a `sizeSigma`. The sizes follow the golden ratio and not chance, so that few of them already have
   * the mean of the kind.
   */
  valueOf() {
    const { valueBytes, sizeSigma = 0 } = this.kind;
    this.quantile = (this.quantile + GOLDEN_RATIO) % 1;
    const normal = normalQuantile(this.quantile);
    return this.value.subarray(0, Math.round(valueBytes * Math.exp(sizeSigma * normal - sizeSigma ** 2 / 2)));
  }
  async fill(from, together, send) {
    const numbers = Array.from({ length: Math.min(together, this.kind.count - from) }, (_, i) => from + i);
    const puts = numbers.map((i) => ({ requestPut: { key: this.keyOf(i), value: this.valueOf() } }));
    const { revision } = await send({ method: 'txn', request: { compare: [], success: puts } });
    for (const i of numbers) this.revisions.set(i, revision);
  }
  async create(i, send) {
    const key = this.keyOf(i);
    const { revision } = await send({
      method: 'txn',
      request: {
        compare: [{ target: CompareTarget.MOD, result: CompareResult.EQUAL, key, modRevision: 0 }],
        success: [{ requestPut: { key, value: this.valueOf() } }],
      },
    });
    this.revisions.set(i, revision);
  }
  async change(i, send, op) {
    const key = this.keyOf(i);
    const known = this.revisions.get(i);
    if (known === undefined) return;
    const { revision, succeeded } = await send({
      method: 'txn',
      request: {
        compare: [{ target: CompareTarget.MOD, result: CompareResult.EQUAL, key, modRevision: known }],
        success: [op(key)],
        failure: [{ requestRange: { key } }],
      },
    });
    if (succeeded) this.revisions.set(i, revision);
  }
  update(i, send) {
    return this.change(i, send, (key) => ({ requestPut: { key, value: this.valueOf() } }));
  }
  async remove(i, send) {
    await this.change(i, send, (key) => ({ requestDeleteRange: { key } }));
    this.revisions.delete(i);
  }
}

/** As kube-apiserver does when it starts. Only then is the whole database in memory. */
async function readAll(control) {
  let key = '/registry/';
  for (;;) {
    const { kvs, more } = await control.range({ key, rangeEnd: '/registry0', limit: OBJECTS_PER_LIST });
    if (!more) return;
    key = `${kvs.at(-1).key}\0`;
  }
}

async function inParallel(count, task) {
  let next = 0;
  await Promise.all(
    Array.from({ length: Math.min(WINDOW, count) }, async () => {
      while (next < count) await task(next++);
    }),
  );
}

/** Sends the load of the scenario at its rates, and compacts as kube-apiserver does: to the revision of one interval ago. */
async function churn(scenario, spaces, send, control, metrics) {
  const { durationS, compactEveryS } = scenario;
  const startMs = clock.nowMs();
  // Evenly, so that the rate is exactly that of the plan.
  const nextGap = (perS) => 1 / perS;
  const arrivals = spaces.flatMap((space) => {
    const { updatesPerS = 0, createsPerS = 0, count } = space.kind;
    return [
      { perS: updatesPerS, send: () => space.update(space.oldest + ((Math.random() * count) | 0), send) },
      { perS: createsPerS, send: () => space.create(space.next++, send) },
      { perS: createsPerS, send: () => space.remove(space.oldest++, send) },
    ]
      .filter(({ perS }) => perS > 0)
      .map((one) => ({ ...one, atS: Math.random() / one.perS }));
  });
  const pending = new Set();
  let writes = 0;
  let failed = 0;
  const track = (promise) => {
    writes++;
    const done = promise.catch(() => failed++).finally(() => pending.delete(done));
    pending.add(done);
  };
  let before;
  let beforeWrites = 0;
  let peakInUse = 0;
  let peakResident = 0;
  let lastRevision;
  let compactAtS = compactEveryS;
  let sampleAtS = 0;
  let sampling;
  for (;;) {
    const atS = (clock.nowMs() - startMs) / 1000;
    if (atS >= durationS) break;
    if (before === undefined && atS > durationS / 2) {
      before = { ...(await metrics()), atS };
      beforeWrites = writes;
    }
    if (atS >= sampleAtS && sampling === undefined) {
      sampleAtS = atS + 0.5;
      sampling = metrics().then((one) => {
        peakInUse = Math.max(peakInUse, one.inUseBytes);
        // At first, etcd still holds memory that only the writing of all objects needed.
        if (before !== undefined) peakResident = Math.max(peakResident, one.residentBytes);
        sampling = undefined;
      });
    }
    if (atS >= compactAtS) {
      compactAtS += compactEveryS;
      const { header } = await control.status({});
      if (lastRevision !== undefined) await control.compact({ revision: lastRevision }).catch(() => undefined);
      lastRevision = header.revision;
    }
    for (const one of arrivals) {
      while (one.atS <= atS) {
        track(one.send());
        one.atS += nextGap(one.perS);
      }
    }
    // Timers are too coarse for more than a few hundred writes per second.
    const leftMs = 1000 * (Math.min(...arrivals.map((one) => one.atS)) - atS);
    await (leftMs > 2 ? sleep(1) : new Promise((resolve) => setImmediate(resolve)));
  }
  await Promise.all(pending);
  await sampling;
  const after = await metrics();
  const atS = (clock.nowMs() - startMs) / 1000;
  const spanS = atS - before.atS;
  return {
    fileBytes: after.fileBytes,
    peakInUse,
    residentBytes: Math.max(peakResident, after.residentBytes),
    heapBytes: after.heapBytes,
    walBytesPerS: (after.walBytes - before.walBytes) / spanS,
    syncsPerS: (after.syncs - before.syncs) / spanS,
    syncMs: (1000 * (after.syncS - before.syncS)) / (after.syncs - before.syncs),
    writesPerS: (writes - beforeWrites) / spanS,
    sentBytesPerS: (after.sentBytes - before.sentBytes) / spanS,
    commitsPerS: (after.commits - before.commits) / spanS,
    failed,
  };
}
