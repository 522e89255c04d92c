// Streams a 100 MB list from the bundled server and from etcd 3.7, in turns.
//
//   npm run bench -- range-stream [rounds, 9] [etcd, 3.7.5]
//
// The list has 10,000 values of 10 kB. Exits with 99 if the bundled server is slower.
import { randomBytes } from 'node:crypto';
import process from 'node:process';
import { realClock } from '../../dist/common/platform/clock.js';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { median } from '../../dist/harness/base/stats/index.js';
import { connectLoadClient } from '../../dist/harness/measure/runner/client/index.js';
import { etcdOf } from '../peers/peers.mjs';

const KEYS = 10_000;
const VALUE_BYTES = 10_000;
const PUTS_PER_TXN = 100;
const WARMUP_ROUNDS = 2;
const LIST = { method: 'range', request: { key: '/pods/', rangeEnd: '/pods0' }, isStreamed: true };

const rounds = Number(process.argv[2] ?? 9);
const specs = [{ kind: 'bundled' }, { kind: 'etcd', binary: etcdOf(process.argv[3] ?? '3.7.5') }];
const clock = realClock();

async function fill(control) {
  for (let first = 0; first < KEYS; first += PUTS_PER_TXN) {
    const success = Array.from({ length: PUTS_PER_TXN }, (_, i) => ({
      requestPut: { key: `/pods/${first + i}`, value: randomBytes(VALUE_BYTES) },
    }));
    await control.txn({ success });
  }
}

function timeListMs(client) {
  const startMs = clock.nowMs();
  return new Promise((resolve, reject) => {
    client.call(LIST, 0, startMs, {
      answered: (error, { kvs }) => {
        if (error === undefined && kvs === KEYS) resolve(clock.nowMs() - startMs);
        else reject(new Error(error?.message ?? `the list has ${kvs} of ${KEYS} keys`));
      },
    });
  });
}

const sides = [];
try {
  for (const spec of specs) {
    const target = await startTarget({ ...spec, members: 1 }, { clock });
    const options = { client: 'lean', endpoints: target.endpoints, connections: 1, timeoutMs: 60_000 };
    sides.push({ target, client: await connectLoadClient(options, clock), timesMs: [] });
    await withControl(target.connection, fill);
  }
  for (let round = -WARMUP_ROUNDS; round < rounds; round++) {
    for (const { client, timesMs } of round % 2 === 0 ? sides : sides.toReversed()) {
      const tookMs = await timeListMs(client);
      if (round >= 0) timesMs.push(tookMs);
    }
  }
  const [ours, theirs] = sides;
  const ratio = median(ours.timesMs.map((tookMs, i) => tookMs / theirs.timesMs[i]));
  console.log(`bundled server: ${Math.round(median(ours.timesMs))} ms per list`);
  console.log(`etcd ${theirs.target.version}: ${Math.round(median(theirs.timesMs))} ms per list`);
  console.log(`time ratio, median of ${rounds} pairs: ${ratio.toFixed(2)} (target: at most 1)`);
  if (ratio > 1) process.exitCode = 99;
} finally {
  for (const { target, client } of sides) {
    client.close();
    await target.stop();
  }
}
