/** Compares the rate at which a live sample sees keys accumulate with the time that a real etcd takes to fill its quota. */
import { setTimeout as sleep } from 'node:timers/promises';
import { it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { observedCluster, resolveCompaction } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import { type ControlClient, withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { controlPlaneKeys } from '../../../support/metered-etcd.ts';
import { describeWithPeers } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';

/** A slow host lowers this rate in the sample and afterwards alike. */
const KEYS_PER_S = 20;

/** Creates keys until etcd rejects one, and returns the time of that. */
async function fill(client: ControlClient, prefix: string, valueBytes: number): Promise<number> {
  const startMs = performance.now();
  for (let i = 0; ; i++) {
    await sleep(Math.max(0, startMs + (1_000 * i) / KEYS_PER_S - performance.now()));
    try {
      await client.put({ key: `${prefix}${i}`, value: Buffer.alloc(valueBytes) });
    } catch (error) {
      if (!/space/.test(String(error))) throw error;
      return performance.now();
    }
  }
}

describeWithPeers(['etcd'], 'a real etcd whose keys accumulate', () => {
  it.concurrent.for([
    { prefix: '/app/uploads/', others: ['/app/config'], valueBytes: 9_000, quotaBytes: 4_500_000 },
    {
      prefix: '/registry/secrets/ci/',
      others: controlPlaneKeys('/registry/'),
      valueBytes: 2_100,
      quotaBytes: 1_500_000,
    },
  ])(
    'fills its quota under $prefix within a factor of two of the predicted time',
    async (store, { expect, annotate }) => {
      const { prefix, others, valueBytes, quotaBytes } = store;
      const etcd = await startRealEtcd([`--quota-backend-bytes=${quotaBytes}`]);
      try {
        await withControl({ endpoints: [etcd.endpoint], timeoutMs: 200_000 }, async (client) => {
          await Promise.all(others.map((key) => client.put({ key, value: Buffer.alloc(100) })));
          // As in a plan, the file's size is read before the sample.
          const { dbSize } = await client.status({});
          const startMs = performance.now();
          const [fullMs, observed] = await Promise.all([
            fill(client, prefix, valueBytes),
            observeEtcd(client, realClock()),
          ]);
          const cluster = observedCluster(observed, { members: 1, ...resolveCompaction(observed) });
          expect(cluster.hasKubernetes).toBe(prefix.startsWith('/registry/'));
          const predictedS = (quotaBytes - dbSize) / cluster.accumulatingBytesPerS!;
          const realS = (fullMs - startMs) / 1_000;
          await annotate(`predicted ${predictedS.toFixed(1)} s, real ${realS.toFixed(1)} s`);
          expect(predictedS / realS).toBeGreaterThan(0.5);
          expect(predictedS / realS).toBeLessThan(2);
        });
      } finally {
        await etcd.stop();
      }
    },
  );
});
