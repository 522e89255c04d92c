/**
 * Runs load generators on remote hosts. Each is the same process as a local generator, with its messages relayed by the
 * host's agent.
 *
 * All generators use the coordinator's clock, so that they share one start time and a watch can measure the delivery of
 * a write from another host.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import type { RemoteGenerators, StartGenerator, ToWorker } from '../runner/index.ts';
import { pack, unpack } from './agent.ts';
import type { Agent } from './channel.ts';

/** The clock offset is taken from the fastest of these round trips. Source: assumed; at least one sees no queueing. */
const ROUND_TRIPS = 20;
/** Source: assumed; below the latency SLO of every profile. */
const MAX_SKEW_MS = 10;

/**
 * Assigns `count` load generators to the hosts round-robin. Throws OperationError if the clock offsets are too
 * uncertain.
 */
export async function placeGenerators(
  agents: readonly Agent[],
  count: number,
  clock: Clock,
): Promise<RemoteGenerators> {
  const clocks = await Promise.all(agents.map((agent) => compareClocks(agent, clock)));
  const [first = 0, second = 0] = clocks.map(({ errorMs }) => errorMs).sort((a, b) => b - a);
  const startSkewMs = first + second;
  if (startSkewMs > MAX_SKEW_MS) {
    const worst = agents[clocks.findIndex(({ errorMs }) => errorMs === first)]!;
    throw new OperationError(
      `the load generators could start ${startSkewMs.toFixed(0)} ms apart (limit ${MAX_SKEW_MS} ms) because the RTT to ${worst.host} is ${(2 * first).toFixed(0)} ms: run etcdmark closer to the hosts`,
    );
  }
  let generators = 0;
  const places = Array.from({ length: count }, (_, i) => {
    const agent = agents[i % agents.length]!;
    const { aheadMs } = clocks[i % agents.length]!;
    const start: StartGenerator = ({ onMessage, onExit }) => {
      const generator = generators++;
      // If the agent is gone, the `generate` call reports it.
      const tell = (message?: ToWorker): void =>
        void agent
          .call('tell', { generator, ...(message === undefined ? {} : { message: pack(message) }) })
          .catch(() => undefined);
      agent
        .call('generate', { generator }, (text) => {
          const message = unpack(text);
          onMessage(message.kind === 'failed' ? { ...message, message: `${agent.host}: ${message.message}` } : message);
        })
        .then(({ reason }) => onExit(`${reason} on ${agent.host}`))
        .catch((error: unknown) => onExit(`${agent.host}: ${errorMessage(error)}`));
      tell({ kind: 'clock', aheadMs });
      return { send: tell, kill: tell };
    };
    return { host: agent.host, start };
  });
  return { places, startSkewMs };
}

/** Estimates how far the local clock is ahead of the host's. The error is at most half the RTT. */
async function compareClocks(agent: Agent, clock: Clock): Promise<{ aheadMs: number; errorMs: number }> {
  let best = { aheadMs: 0, errorMs: Infinity };
  for (let i = 0; i < ROUND_TRIPS; i++) {
    const askedMs = clock.nowMs();
    const { nowMs } = await agent.call('clock', {});
    const answeredMs = clock.nowMs();
    const errorMs = (answeredMs - askedMs) / 2;
    if (errorMs < best.errorMs) best = { aheadMs: askedMs + errorMs - nowMs, errorMs };
  }
  return best;
}
