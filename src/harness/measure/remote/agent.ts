/**
 * The agent that runs on remote hosts, for `fleet probe` and load generators. It reads requests from standard input and
 * writes responses to standard output, one JSON document per line. It listens on a port only while peer RTT is
 * measured.
 *
 * The agent removes its files and exits when its input closes or stays idle too long, which means that the coordinator
 * is gone.
 *
 * Every request and response has its sender's version, and each side refuses another one. The messages and a load generator's
 * tasks can therefore change freely, except for `id`, `version`, `error` and the `ping` call.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createInterface } from 'node:readline';
import { deserialize, serialize } from 'node:v8';
import type { Clock } from '../../../common/base/clock.ts';
import { errorCode, errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { projectVersion } from '../../../common/platform/process.ts';
import { etcdDirectory } from '../host/installation.ts';
import { listenersAt, readListeners } from '../host/listeners.ts';
import type { MeasuredProbe } from '../../rules/disk/probe.ts';
import {
  hostTree,
  liveEtcdAt,
  memberHealth,
  NotOwnerError,
  probePeer,
  takeTurns,
  type LiveEtcd,
  type MemberHealth,
  type PeerRtt,
  type ProbeOptions,
  type Tree,
  type Turns,
  measureProbe,
} from '../probe/index.ts';
import type { Environment, Probe } from '../../results/run/index.ts';
import { startLocalGenerator, type FromWorker, type GeneratorProcess, type ToWorker } from '../runner/index.ts';

interface AtPath {
  /** Defaults to the directory of the host's etcd. */
  readonly path?: string | undefined;
}

export type HostProbeOptions = Omit<ProbeOptions, 'path'> & AtPath;

/** The agent's RPCs. Each request gets exactly one response. */
export interface AgentCalls {
  /** Keeps the agent alive. */
  ping: (request: object) => unknown;
  /** Reports whether etcd is running on the disk under `path`, and its health. */
  member: (request: AtPath) => Promise<MemberState>;
  /** Listens on the peer port so that other hosts can measure the RTT, unless etcd is already listening there. */
  listen: (request: { readonly port: number }) => unknown;
  /** Measures the RTT to another host. */
  roundTrip: (request: { readonly address: string }) => Promise<PeerRtt>;
  endListen: (request: object) => unknown;
  /** Runs a probe. Once per minute, the progress callback receives the partial Probe. */
  probe: (request: HostProbeOptions, onProgress: (progress: AgentProgress | Probe) => void) => Promise<Probe>;
  /** Stops the running probe, which then returns a partial result. */
  stop: (request: object) => unknown;
  /** Starts the shared storage check: a few fsyncs per second on the disk under `path`. */
  beginTurns: (request: AtPath) => unknown;
  setHeavy: (request: { readonly isOn: boolean }) => unknown;
  /** Returns the median fsync latency since the previous call. */
  takeMedian: (request: object) => Promise<{ readonly medianMs: number | null }>;
  endTurns: (request: object) => unknown;
  /** Returns this host's clock, for estimating the offset from the caller's. */
  clock: (request: object) => Promise<{ readonly nowMs: number }>;
  /** Starts a load generator process and forwards its messages. Responds when the process exits. */
  generate: (
    request: { readonly generator: number },
    onMessage: (message: Packed<FromWorker>) => void,
  ) => Promise<{ readonly reason: string }>;
  /** Forwards a message to a load generator process, or kills the process if there is no message. */
  tell: (request: { readonly generator: number; readonly message?: Packed<ToWorker> }) => unknown;
}

/** A message that JSON cannot represent, serialized as base64. */
export type Packed<Message> = string & { readonly packed?: Message };

export function pack<Message>(message: Message): Packed<Message> {
  return serialize(message).toString('base64');
}

export function unpack<Message>(text: Packed<Message>): Message {
  return deserialize(Buffer.from(text, 'base64')) as Message;
}

export interface MemberState {
  /** Evidence that etcd is running on this host. Absent if it is not. */
  readonly evidence?: string;
  readonly health?: MemberHealth;
  /** Why etcd's health could not be read. */
  readonly unreadable?: string;
}

export interface AgentRequest {
  readonly id: number;
  readonly version: string;
  readonly call: keyof AgentCalls;
  readonly request: object;
}

export type AgentMessage =
  | { readonly id: number; readonly answer: unknown }
  | { readonly id: number; readonly error: string; readonly code?: 'usage' | 'not-owner' }
  | { readonly id: number; readonly progress: unknown };

/** Explains a mismatch. */
export function versionMismatchText(agent: string | undefined, coordinator: string | undefined): string {
  const name = (version: string | undefined): string =>
    version === undefined ? 'an unknown version' : `version ${version}`;
  return `the host runs ${name(agent)} of etcdmark, but the command runs ${name(coordinator)}: pass an --executable or --image of the same version`;
}

interface AgentProgress {
  readonly elapsedS: number;
  readonly leftS: number;
  readonly p99Ms?: number;
}

export interface AgentOptions {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
  readonly clock: Clock;
  readonly environment: Environment;
  /** Aborted by Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal;
  readonly probeResult: (measured: MeasuredProbe) => Probe;
  /** The agent runs in a container and cannot see the host's processes. */
  readonly isContainer: boolean;
}

/** The coordinator sends a ping every ten seconds. */
const IDLE_TIMEOUT_MS = 60_000;

/** Resolves when the input has ended and all files are removed. */
export async function serveAgent(options: AgentOptions): Promise<void> {
  const { input, output, clock, signal } = options;
  const end = new AbortController();
  const lines = createInterface({ input });
  const close = (): void => lines.close();
  signal.addEventListener('abort', close);
  const calls = agentCalls(options, end.signal);
  const running = new Set<Promise<void>>();
  const version = projectVersion();
  const send = (message: AgentMessage): void => void output.write(`${JSON.stringify({ ...message, version })}\n`);
  let idleTimer = clock.after(IDLE_TIMEOUT_MS, close);
  lines.on('line', (line) => {
    const request = JSON.parse(line) as AgentRequest;
    if (request.version !== version) {
      send({ id: request.id, error: versionMismatchText(version, request.version) });
      close();
      return;
    }
    idleTimer.cancel();
    idleTimer = clock.after(IDLE_TIMEOUT_MS, close);
    const answered = handleRequest(request, calls, send).finally(() => running.delete(answered));
    running.add(answered);
  });
  // An output error means that the connection is gone.
  output.on('error', close);
  await new Promise<void>((resolve) => lines.once('close', resolve));
  idleTimer.cancel();
  signal.removeEventListener('abort', close);
  end.abort();
  await Promise.all(running);
  await Promise.all([calls.endTurns({}), calls.endListen({})]);
}

/** Metrics URLs on a control-plane node: kubeadm's metrics port, then the client port. */
const METRICS_URLS = ['http://127.0.0.1:2381', 'http://127.0.0.1:2379'];
const CLIENT_PORT = 2379;
const PEER_PORT = 2380;

/** Detects an etcd in the same network namespace by its ports. */
function listeningEtcd(tree: Tree): LiveEtcd | undefined {
  const listeners = readListeners(tree, 'self');
  const port = [CLIENT_PORT, PEER_PORT].find((candidate) => listeners.some((listener) => listener.port === candidate));
  if (port === undefined) return undefined;
  const metricsUrls = METRICS_URLS.filter((url) => listenersAt(listeners, new URL(url)).length > 0);
  return { evidence: `a process is listening on etcd port ${port}`, metricsUrls };
}

async function handleRequest(
  { id, call, request }: AgentRequest,
  calls: AgentCalls,
  send: (message: AgentMessage) => void,
): Promise<void> {
  const onProgress = (progress: unknown): void => send({ id, progress });
  try {
    const called = calls[call] as (request: object, onProgress: (progress: unknown) => void) => Promise<unknown>;
    send({ id, answer: await called(request, onProgress) });
  } catch (error) {
    if (error instanceof NotOwnerError) send({ id, error: error.problem, code: 'not-owner' });
    else send({ id, error: errorMessage(error), ...(error instanceof UsageError && { code: 'usage' }) });
  }
}

function agentCalls({ clock, environment, isContainer, probeResult }: AgentOptions, end: AbortSignal): AgentCalls {
  const generators = new Map<number, GeneratorProcess>();
  let turns: Turns | undefined;
  let listening: Server | undefined;
  let found: { readonly etcd: LiveEtcd | undefined } | undefined;
  // This is called once per second, so the process search is cached.
  const etcdAt = (path: string): LiveEtcd | undefined =>
    (found ??= { etcd: liveEtcdAt(path) ?? (isContainer ? listeningEtcd(hostTree()) : undefined) }).etcd;
  let directory: string | undefined;
  const defaultDirectory = (): string => (directory ??= etcdDirectory(hostTree()));
  let probing = new AbortController();
  return {
    ping: () => undefined,
    member: async ({ path = defaultDirectory() }) => {
      const etcd = etcdAt(path);
      if (etcd === undefined) return {};
      try {
        return { evidence: etcd.evidence, health: await memberHealth(hostTree(), etcd, end) };
      } catch (error) {
        return { evidence: etcd.evidence, unreadable: errorMessage(error) };
      }
    },
    listen: async ({ port }) => {
      // The server ignores the request and always sends an empty response.
      listening = createServer((_, response) => response.end());
      listening.maxConnections = 100;
      listening.listen(port);
      await once(listening, 'listening').catch((error: unknown) => {
        if (errorCode(error) !== 'EADDRINUSE') throw error;
      });
    },
    roundTrip: ({ address }) => probePeer({ address, connects: 20, requests: 50 }, clock, end),
    endListen: () => {
      listening?.close();
      listening?.closeAllConnections();
      listening = undefined;
    },
    probe: async ({ path = defaultDirectory(), ...options }, onProgress) => {
      probing = new AbortController();
      const signal = AbortSignal.any([end, probing.signal]);
      const measured = await measureProbe(
        { ...options, path },
        {
          clock,
          random: seededRandom(1),
          signal,
          liveEtcd: etcdAt(path),
          onPartial: (soFar) => onProgress({ ...probeResult(soFar), environment }),
          onProgress: ({ elapsedS, leftS, p99Ms }) =>
            onProgress({ elapsedS, leftS, ...(p99Ms === undefined ? {} : { p99Ms }) }),
        },
      );
      return { ...probeResult(measured), environment };
    },
    stop: () => probing.abort(),
    beginTurns: ({ path = defaultDirectory() }) => {
      turns = takeTurns(path, nodeDisk());
    },
    setHeavy: async ({ isOn }) => {
      if (turns === undefined) throw new OperationError('the shared storage check has not started');
      await turns.setHeavy(isOn);
    },
    takeMedian: () => Promise.resolve({ medianMs: turns?.take() ?? null }),
    endTurns: async () => {
      const ending = turns;
      turns = undefined;
      await ending?.stop();
    },
    clock: () => Promise.resolve({ nowMs: clock.nowMs() }),
    generate: ({ generator }, onMessage) =>
      new Promise((resolve) => {
        const onExit = (reason: string): void => {
          end.removeEventListener('abort', child.kill);
          generators.delete(generator);
          resolve({ reason });
        };
        const child = startLocalGenerator({ onMessage: (message) => onMessage(pack(message)), onExit });
        end.addEventListener('abort', child.kill);
        generators.set(generator, child);
      }),
    tell: ({ generator, message }) => {
      const child = generators.get(generator);
      if (message === undefined) child?.kill();
      else child?.send(unpack(message));
    },
  };
}
