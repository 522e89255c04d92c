/** Load generators behind the agents of several hosts. Here the hosts are processes of this machine. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { compiledEntry } from '../../../../../src/common/platform/process.ts';
import { connectControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { CHANNEL_OPTIONS, connectAgent, type Agent } from '../../../../../src/harness/measure/remote/channel.ts';
import { placeGenerators } from '../../../../../src/harness/measure/remote/generators.ts';
import { loadProfile, type RemoteGenerators } from '../../../../../src/harness/measure/runner/index.ts';
import { runProfile } from '../../../../../src/harness/measure/runner/run-profile.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { CLEAN_AUDIT } from '../../../../support/run-builder.ts';

const clock = realClock();

function startAgent(host: string): Agent & { crash(): void } {
  const child = execa(process.execPath, [fileURLToPath(compiledEntry('main.js')), 'fleet', 'agent'], CHANNEL_OPTIONS);
  return { ...connectAgent({ host, child, clock, explain: (stderr) => stderr }), crash: () => child.kill('SIGKILL') };
}

describeWithPeers(['etcd'], 'load generators on other hosts', () => {
  it('send the same requests and write the same keys as a single local generator', async () => {
    const target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1 }, { clock });
    const control = connectControl(target.connection);
    const agents = ['a', 'b'].map(startAgent);
    // Without a warm-up, because timing decides on which side of its end a request falls.
    const profile = { ...loadProfile('event-flood'), warmup: 0 };
    const measure = async (remote?: RemoteGenerators) => {
      const options = { profile, target, seed: 7, client: 'lean', clock, durationS: 2, leaveKeys: true } as const;
      const parts = await runProfile({ ...options, workers: 1, remote });
      const everything = { key: '/etcdmark/', rangeEnd: '/etcdmark0' };
      const keys = (await control.range({ ...everything, keysOnly: true })).kvs.map(({ key }) => key);
      await control.deleteRange(everything);
      // Each generator has leases of its own, as each kube-apiserver has.
      const { 'grant lease': _leases, ...operations } = parts.operations;
      const completed = Object.entries(operations).map(([name, { completed }]) => [name, completed]);
      return { parts, sent: { completed, keys, watched: parts.watch.events } };
    };
    try {
      const one = await measure();
      const eight = await measure(await placeGenerators(agents, 8, clock));
      expect(one.sent.keys.length).toBeGreaterThan(100);
      expect(eight.sent).toEqual(one.sent);
      const { generator, total, audit, watch } = eight.parts;
      expect(audit).toEqual({ ...CLEAN_AUDIT, acknowledgedWrites: one.parts.audit!.acknowledgedWrites });
      expect(watch.deliveryMs.count).toBeGreaterThan(0);
      expect(generator.each!.map(({ host }) => host).join('')).toBe('abababab');
      expect(generator.each!.reduce((sum, { completed }) => sum + completed, 0)).toBe(total.completed);
    } finally {
      await Promise.all(agents.map((agent) => agent.close()));
      control.close();
      await target.stop();
    }
  });

  it('keep the results of the other hosts if one host dies', async () => {
    const target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1 }, { clock });
    const agents = ['a', 'b'].map(startAgent);
    try {
      let completed = 0;
      const parts = await runProfile({
        profile: { ...loadProfile('event-flood'), warmup: 0 },
        target,
        seed: 7,
        client: 'lean',
        clock,
        durationS: 600,
        remote: await placeGenerators(agents, 2, clock),
        onProgress: ({ requests }) => {
          completed += requests.completed;
          if (completed > 50) agents[0]!.crash();
        },
      });
      expect([parts.partial, parts.audit]).toEqual([true, undefined]);
      expect(parts.warnings.map(({ code }) => code)).toContain('generator-lost');
      expect(parts.generator.each).toMatchObject([
        { host: 'a', completed: 0 },
        { host: 'b', completed: parts.total.completed },
      ]);
      expect(parts.total.completed).toBeGreaterThan(0);
    } finally {
      await Promise.all(agents.map((agent) => agent.close()));
      await target.stop();
    }
  });
});

describe('clock synchronization between hosts', () => {
  const clockAgent = (host: string, aheadMs: number, roundTripMs: number) => {
    const now = { ms: 0 };
    const call = () => {
      now.ms += roundTripMs / 2;
      const nowMs = now.ms + aheadMs;
      now.ms += roundTripMs / 2;
      return Promise.resolve({ nowMs });
    };
    return { agent: { host, call } as unknown as Agent, clock: { ...clock, nowMs: () => now.ms } };
  };

  it('estimates the start skew, and rejects a host whose RTT is too high', async () => {
    const near = clockAgent('near', 5_000, 4);
    expect((await placeGenerators([near.agent], 1, near.clock)).startSkewMs).toBe(2);
    const far = clockAgent('far', 0, 50);
    await expect(placeGenerators([far.agent], 1, far.clock)).rejects.toThrow(
      /25 ms apart \(limit 10 ms\) because the RTT to far is 50/,
    );
  });
});
