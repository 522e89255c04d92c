import { describe, expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import type { Agent } from '../../../../../src/harness/measure/remote/channel.ts';
import { probeFleet } from '../../../../../src/harness/jobs/disk/fleet/probe-fleet.ts';
import { WAL_BUDGETS } from '../../../../../src/harness/measure/probe/index.ts';
import { buildProbe } from '../../../../support/run-builder.ts';
import { noProgress } from '../../../../support/no-progress.ts';

/** Hosts whose second one is gone when it is probed. */
function hosts(hasEtcd: boolean): Agent[] {
  return ['node-1', 'node-2', 'node-3'].map((host, i) => {
    let isGone = false;
    const call = (name: string): Promise<unknown> => {
      if (name === 'probe') isGone = i === 1;
      if (isGone) return Promise.reject(new Error('No route to host'));
      if (name === 'probe') return Promise.resolve(buildProbe());
      const health = { hasLeader: true, leaderChanges: 1 };
      return Promise.resolve(name === 'member' && hasEtcd ? { evidence: 'etcd runs', health } : {});
    };
    return { host, address: undefined, call, close: () => Promise.resolve() } as Agent;
  });
}

describe('testing the disks of several hosts (probeFleet)', () => {
  const errorsOf = async (agents: readonly Agent[]): Promise<(string | undefined)[]> => {
    const plan = { probe: { path: '/disk', budget: WAL_BUDGETS.etcd }, allAtOnce: false, peerPort: 2380 };
    const environment = { progress: noProgress, clock: realClock(), signal: new AbortController().signal };
    return (await probeFleet(agents, plan, environment)).hosts.map(({ error }) => error);
  };

  it('measures the other hosts if one is lost half way', async () => {
    expect(await errorsOf(hosts(false))).toEqual([undefined, 'No route to host', undefined]);
  });

  it('reports possible leftover directories on a lost host, but not after an ordinary probe error', async () => {
    const lost = { ...hosts(false)[1]!, directory: '/tmp/agent' };
    const call = (name: string) => (name === 'probe' ? Promise.reject(new Error('full')) : Promise.resolve({}));
    expect(await errorsOf([lost, { ...lost, call } as Agent])).toEqual([
      expect.stringMatching(/\/tmp\/agent.*\/disk/),
      'full',
    ]);
  });

  it('records a failed connection between hosts', async () => {
    const agents = hosts(false)
      .slice(0, 2)
      .map((agent, i): Agent => {
        const call = (name: string) =>
          name === 'roundTrip' ? Promise.reject(new Error('refused')) : Promise.resolve({});
        return { ...agent, call, address: i === 0 ? 'node-1' : undefined } as Agent;
      });
    const environment = { progress: noProgress, clock: realClock(), signal: new AbortController().signal };
    expect(await probeFleet(agents, { probe: {}, allAtOnce: false, peerPort: 2380 }, environment)).toMatchObject({
      roundTrips: [],
      failedLinks: [{ from: 'node-2', to: 'node-1', error: 'refused' }],
    });
  });

  it('stops the running probe on interrupt, keeps its partial result, and lists the unprobed hosts', async () => {
    const soFar = buildProbe({ changes: { partial: true } });
    const interruption = new AbortController();
    let finish: (probe: unknown) => void;
    const call = (name: string, _: object, onProgress: (probe: unknown) => void) =>
      new Promise((resolve) => {
        if (name === 'stop') finish(soFar);
        if (name !== 'probe') return resolve({});
        finish = resolve;
        onProgress(soFar);
      });
    const measured = await probeFleet(
      hosts(false).map((agent) => ({ ...agent, call }) as Agent),
      { probe: {}, allAtOnce: false, peerPort: 2380 },
      {
        clock: realClock(),
        signal: interruption.signal,
        progress: noProgress,
        onPartial: () => interruption.abort(),
      },
    );
    expect(measured.hosts.map(({ probe, error }) => probe ?? error)).toEqual([
      soFar,
      'interrupted before the probe started',
      'interrupted before the probe started',
    ]);
  });

  it('skips the remaining hosts of a live cluster if a member becomes unreachable', async () => {
    expect(await errorsOf(hosts(true))).toEqual([
      undefined,
      'No route to host',
      'etcd on node-2 is not responding (No route to host); repair the cluster first',
    ]);
  });
});
