import { afterAll, expect, it } from 'vitest';
import { Generator, type LoadTaskConfig } from '../../../../../src/harness/measure/runner/worker/generator.ts';
import { constant, PODS, profileOf } from '../../../workload/profiles.ts';

const generator = new Generator();
afterAll(() => generator.quit());

/** A load of pods on a port that nobody listens on. */
function task(preload: number): LoadTaskConfig {
  const source = { name: 'pods', model: 'apply', object: 'pods', arrivals: constant('1/s') };
  return {
    kind: 'load',
    connect: { client: 'lean', endpoints: ['127.0.0.1:1'], connections: 1, timeoutMs: 50 },
    profile: profileOf({ objects: { pods: { ...PODS, preload } }, sources: [source] }),
    seed: 1,
    prefix: '/p',
    shard: 0,
    shards: 1,
    mayCompact: false,
    mostInFlight: 1,
  };
}

it('can prepare another workload after failing to write the initial keys', async () => {
  await expect(generator.prepare(task(1))).rejects.toThrow(/preload failed/);
  await generator.prepare(task(0));
});
