/**
 * Load generators on other machines. Each is the same process as on this machine; its messages travel through the agent of its host.
 *
 * All work by the clock of this machine, so that one start time holds for all, and a watch can measure the delivery of a write that
 * another machine sent.
 */
import type { Clock } from '../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import type { RemoteGenerators, StartGenerator, ToWorker } from '../runner/index.ts';
import { pack, unpack } from './agent.ts';
import type { Agent } from './channel.ts';

/** The smallest of these round trips counts. Source: assumed; one of them meets no queue. */
const ROUND_TRIPS = 20;
/** Source: assumed; less than the response time limit of every profile. */
const MOST_SKEW_MS = 10;

/** `count` load generators, in turn on all hosts. Throws OperationError if the clock of a host cannot be compared well enough. */
export async function generatorsOn(agents: readonly Agent[], count: number, clock: Clock): Promise<RemoteGenerators> {
  const clocks = await Promise.all(agents.map((agent) => compareClocks(agent, clock)));
  const [first = 0, second = 0] = clocks.map(({ errorMs }) => errorMs).sort((a, b) => b - a);
  const startSkewMs = first + second;
  if (startSkewMs > MOST_SKEW_MS) {
    const worst = agents[clocks.findIndex(({ errorMs }) => errorMs === first)]!;
    throw new OperationError(
      `the load generators could start ${startSkewMs.toFixed(0)} ms apart (limit ${MOST_SKEW_MS} ms) because the RTT to ${worst.host} is ${(2 * first).toFixed(0)} ms: run etcdmark closer to the hosts`,
    );
  }
  let generators = 0;
  const places = Array.from({ length: count }, (_, i) => {
    const agent = agents[i % agents.length]!;
    const { aheadMs } = clocks[i % agents.length]!;
    const start: StartGenerator = ({ onMessage, onExit }) => {
      const generator = generators++;
      // If the agent is gone, the answer of `generate` says so.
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

/** How far the clock of this machine is ahead of the host's, and how wrong that can be: by half of a round trip. */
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
