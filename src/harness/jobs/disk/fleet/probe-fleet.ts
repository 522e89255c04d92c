/** Measures the disks of all hosts through their agents, and the network between them. */
import { errorMessage, UsageError } from '../../../../common/base/errors.ts';
import { formatAddress } from '../../../../common/base/network.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { interruptible, unlessInterrupted } from '../../../../common/platform/interrupt.ts';
import { expectedProbeS } from '../../../measure/probe/index.ts';
import type { FailedLink, FleetMeasurement, MeasuredHost, RoundTrip } from '../../../results/fleet.ts';
import type { Step } from '../../../base/progress/progress.ts';
import type { HostProbeOptions, MemberState } from '../../../measure/remote/agent.ts';
import type { Agent, FleetEnvironment } from '../../../measure/remote/channel.ts';
import { findSharedStorage, sharedStorageStep } from './shared-storage.ts';

export interface FleetPlan {
  readonly probe: HostProbeOptions;
  /** Check for shared storage, then probe all disks in parallel. Not allowed if etcd is running on any host. */
  readonly allAtOnce: boolean;
  /** The port for measuring peer RTT. */
  readonly peerPort: number;
}

/** Throws UsageError if all disks should be probed at once although an etcd runs on one of them. */
export async function probeFleet(
  agents: readonly Agent[],
  plan: FleetPlan,
  environment: FleetEnvironment,
): Promise<FleetMeasurement> {
  const members = new Map<Agent, MemberState>();
  const { path } = plan.probe;
  for (const agent of agents) members.set(agent, await agent.call('member', { path }).catch(() => ({})));
  const live = agents.find((agent) => members.get(agent)!.evidence !== undefined);
  if (plan.allAtOnce && live !== undefined) {
    throw new UsageError(
      `--all-at-once would slow down a running etcd (${live.host}: ${members.get(live)!.evidence}): remove --all-at-once`,
    );
  }
  const { progress } = environment;
  const trips = agents.length > 1 ? { phase: 'measuring peer RTT', aboutS: 2 * agents.length } : undefined;
  const search = plan.allAtOnce && agents.length > 1 ? sharedStorageStep(agents) : undefined;
  const probes = (plan.allAtOnce ? ['all disks'] : agents.map(({ host }) => host)).map((name) => ({
    phase: `probing ${name}`,
    aboutS: expectedProbeS(plan.probe),
  }));
  progress.plan([trips, search, ...probes].filter((step) => step !== undefined));
  if (trips) progress.begin(trips);
  const links = trips ? await roundTrips(agents, plan, environment) : { roundTrips: [] };
  if (search) progress.begin(search);
  const storage = search && (await findSharedStorage(agents, path, environment));
  const hosts = plan.allAtOnce
    ? await Promise.all(agents.map((agent) => probeHost(agent, plan, environment, probes[0]!)))
    : await probeSequentially(agents, members, plan, environment, probes);
  return { hosts, ...links, sharedStorage: storage };
}

export async function probeHost(
  agent: Agent,
  { probe }: Pick<FleetPlan, 'probe'>,
  { signal, progress, onPartial }: FleetEnvironment,
  step: Step,
): Promise<MeasuredHost> {
  if (signal.aborted) return { host: agent.host, error: 'interrupted before the probe started' };
  progress.begin(step);
  const stop = (): void => void agent.call('stop', {}).catch(() => undefined);
  signal.addEventListener('abort', stop);
  try {
    const measured = await agent.call('probe', probe, (soFar) =>
      'kind' in soFar ? onPartial?.(soFar) : progress.update({ phase: step.phase, ...soFar }),
    );
    return { host: agent.host, probe: measured };
  } catch (error) {
    const leftovers = await describeLeftovers(agent, probe.path);
    return { host: agent.host, error: [errorMessage(error), ...leftovers].join('. ') };
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

/** An agent that still responds removes its own files. */
async function describeLeftovers(agent: Agent, path = 'the probed directory'): Promise<string[]> {
  if (agent.directory === undefined) return [];
  try {
    await agent.call('ping', {});
    return [];
  } catch {
    return [
      `The host may still have ${agent.directory}, and an .etcdmark-probe-* directory in ${path}. The next probe removes both.`,
    ];
  }
}

/** Interval between leader checks during a probe. */
const LEADER_POLL_MS = 1_000;

/**
 * Checks the leader before each probe and once per second during it. If the leader changes, the remaining hosts are
 * skipped.
 */
async function probeSequentially(
  agents: readonly Agent[],
  members: ReadonlyMap<Agent, MemberState>,
  plan: FleetPlan,
  environment: FleetEnvironment,
  steps: readonly Step[],
): Promise<MeasuredHost[]> {
  const { clock, progress } = environment;
  const { path } = plan.probe;
  const watched = agents.filter((agent) => members.get(agent)!.health !== undefined);
  for (const agent of agents) {
    const { unreadable } = members.get(agent)!;
    if (unreadable !== undefined) {
      progress.note(
        `${agent.host}: cannot monitor the etcd leader (${unreadable}). Monitor it with etcdctl endpoint status, and press Ctrl-C if the leader changes.`,
      );
    }
  }
  // An unreachable host counts as an unresponsive etcd.
  const ask = (agent: Agent): Promise<MemberState> =>
    agent.call('member', { path }).catch((error: unknown) => ({ unreadable: errorMessage(error) }));
  /** Returns the cluster's problem, or undefined if it is healthy. */
  const checkCluster = async (): Promise<string | undefined> => {
    for (const agent of watched) {
      const first = await ask(agent);
      // Retry once, because a single response may be late on a busy host.
      const { health, unreadable } = first.health === undefined ? await ask(agent) : first;
      if (health === undefined) return `etcd on ${agent.host} is not responding (${unreadable})`;
      if (!health.hasLeader) return `etcd on ${agent.host} has no leader`;
      if (health.leaderChanges > members.get(agent)!.health!.leaderChanges) return 'a leader election occurred';
    }
    return undefined;
  };
  const hosts: MeasuredHost[] = [];
  let stopped: string | undefined;
  for (const [i, agent] of agents.entries()) {
    stopped ??= await checkCluster();
    if (stopped !== undefined) {
      hosts.push({ host: agent.host, error: `${stopped}; repair the cluster first` });
      continue;
    }
    const watching = { isOver: false };
    const watch = async (): Promise<string | undefined> => {
      while (!watching.isOver && watched.length > 0 && !environment.signal.aborted) {
        const found = await checkCluster();
        if (found !== undefined) {
          await agent.call('stop', {}).catch(() => undefined);
          return found;
        }
        await pause(clock, LEADER_POLL_MS, environment.signal);
      }
      return undefined;
    };
    const leaderWatch = watch();
    const host = await probeHost(agent, plan, environment, steps[i]!);
    watching.isOver = true;
    stopped = await leaderWatch;
    hosts.push(host);
    if (stopped !== undefined) progress.note(`Stopped while probing ${agent.host}: ${stopped}`);
  }
  return hosts;
}

/** Measures the RTT of every pair in both directions. Hosts without a known address are skipped. */
async function roundTrips(
  agents: readonly Agent[],
  { peerPort }: FleetPlan,
  { progress, signal }: FleetEnvironment,
): Promise<Pick<FleetMeasurement, 'roundTrips' | 'failedLinks'>> {
  for (const agent of agents) {
    await agent.call('listen', { port: peerPort }).catch((error: unknown) => {
      progress.note(
        `${agent.host}: cannot listen on port ${peerPort} (${errorMessage(error)}). To measure peer RTT to this host, choose another port with --peer-port.`,
      );
    });
  }
  const measured = await Promise.all(
    agents.map(async (from) => {
      const trips: (RoundTrip | FailedLink)[] = [];
      for (const to of agents) {
        if (to === from || to.address === undefined || signal.aborted) continue;
        try {
          const trip = from.call('roundTrip', { address: formatAddress({ host: to.address, port: peerPort }) });
          const peer = await unlessInterrupted(interruptible(trip, signal), signal);
          if (peer) trips.push({ from: from.host, to: to.host, peer });
        } catch (error) {
          trips.push({ from: from.host, to: to.host, error: errorMessage(error) });
        }
      }
      return trips;
    }),
  );
  await Promise.all(agents.map((agent) => agent.call('endListen', {}).catch(() => undefined)));
  const links = measured.flat();
  return { roundTrips: links.filter((link) => 'peer' in link), failedLinks: links.filter((link) => 'error' in link) };
}
