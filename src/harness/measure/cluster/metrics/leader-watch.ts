/**
 * Measures for how long the leader is silent. A linearizable read needs the leader's Raft loop and an answer from a majority, so it
 * waits for a slow fsync, a paused process and a frozen link alike.
 */
import type { ByteString } from '../../../../common/base/bytes.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { watchLag } from './lag.ts';
import type { Reading } from './readings.ts';
import { sum } from '../../../base/stats/index.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { LEADER_READ_EVERY_MS, MAX_SILENCE_MS } from '../../../results/diagnosis/timeline.ts';
import { type ControlClient, EndpointError, isTransient } from '../control/index.ts';

/** How often a silent member is asked. This limits by how much a measured silence is too long. */
const POLL_EVERY_MS = 100;
/** Half of the default election timeout. A shorter wait causes no election, and is not worth a scrape. */
const MIN_SILENCE_MS = 500;

/** A wait for the leader, and the part of it that etcdmark's own process may have caused. */
interface Wait {
  readonly leaderSilentMs: number;
  readonly lagMs?: number;
}

function longer(a: Wait | undefined, b: Wait): Wait {
  const netMs = ({ leaderSilentMs, lagMs = 0 }: Wait): number => leaderSilentMs - lagMs;
  return a !== undefined && netMs(a) >= netMs(b) ? a : b;
}

interface Options {
  readonly control: { at(endpoint: string): ReturnType<ControlClient['at']> };
  readonly key: ByteString;
  /** Resolves to undefined if the member's metrics cannot be read. */
  readonly scrape: (endpoint: string) => Promise<Reading | undefined>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export class LeaderWatch {
  private readonly options: Options;
  private leader: string | undefined;
  /** The longest finished read of each endpoint since it was last taken. */
  private readonly longest = new Map<string, Wait>();
  private pending: { readonly endpoint: string; readonly soFar: () => Wait; readonly done: Promise<void> } | undefined;
  private isRefused = false;

  /** Reads from the leader until `signal` aborts. */
  constructor(options: Options) {
    this.options = options;
    void this.watch();
  }

  follow(endpoint: string): void {
    this.leader = endpoint;
  }

  /** The longest wait at this endpoint since the last call, including one that continues. Undefined if it was not watched. */
  take(endpoint: string): Wait | undefined {
    const finished = this.longest.get(endpoint);
    this.longest.delete(endpoint);
    return this.pending?.endpoint === endpoint ? longer(finished, this.pending.soFar()) : finished;
  }

  /** Resolves when the current silence, if any, has ended or counts as an outage. */
  async settled(): Promise<void> {
    await this.pending?.done;
  }

  private async watch(): Promise<void> {
    const { clock, signal } = this.options;
    while (!signal.aborted && !this.isRefused) {
      if (this.leader !== undefined) {
        const sinceMs = clock.nowMs();
        const lag = watchLag(clock);
        const soFar = (): Wait => {
          const leaderSilentMs = clock.nowMs() - sinceMs;
          return { leaderSilentMs, ...(leaderSilentMs >= MIN_SILENCE_MS && { lagMs: lag.edgesMs() }) };
        };
        this.pending = { endpoint: this.leader, soFar, done: this.measure(this.leader, soFar) };
        await this.pending.done;
        lag.stop();
        this.pending = undefined;
      }
      await pause(clock, LEADER_READ_EVERY_MS, signal);
    }
  }

  /** Stays with the member if it loses the leadership, because it hears of that only when its silence ends. */
  private async measure(endpoint: string, soFar: () => Wait): Promise<void> {
    const { clock, key, scrape } = this.options;
    const ended = new AbortController();
    const stop = (): void => ended.abort();
    const limit = clock.after(MAX_SILENCE_MS + POLL_EVERY_MS, stop);
    this.options.signal.addEventListener('abort', stop);
    const call = { timeoutMs: 2 * MAX_SILENCE_MS, signal: ended.signal };
    const client = this.options.control.at(endpoint);
    let hasExited = false;
    /** Asks until the answer ends the silence. */
    const poll = async (ask: () => Promise<boolean>): Promise<void> => {
      while (!ended.signal.aborted) {
        const isOver = await ask().catch((error: unknown) => {
          if (ended.signal.aborted || isTransient(error)) return false;
          // If a call is refused, etcd would log every further one.
          if (error instanceof EndpointError) hasExited = true;
          else this.isRefused = true;
          return true;
        });
        if (isOver) stop();
        else await pause(clock, POLL_EVERY_MS, ended.signal);
      }
    };
    const reading = poll(() => client.range({ key, countOnly: true }, call).then(() => true));
    // If no link worked, the read also waits for the next election, although the silence ends when the peers are heard again.
    await pause(clock, MIN_SILENCE_MS, ended.signal);
    let firstHeardBytes: number | undefined;
    void poll(async () => {
      const { values, peers = {} } = (await scrape(endpoint)) ?? {};
      if (values === undefined) return false;
      const bytes = sum(Object.values(peers), (peer) => peer.values.peerReceivedBytes ?? 0);
      firstHeardBytes ??= bytes;
      return values.hasLeader === 0 && bytes > firstHeardBytes;
    });
    await reading;
    limit.cancel();
    this.options.signal.removeEventListener('abort', stop);
    const wait = hasExited ? { leaderSilentMs: 0 } : soFar();
    if (!this.isRefused) this.longest.set(endpoint, longer(this.longest.get(endpoint), wait));
  }
}
