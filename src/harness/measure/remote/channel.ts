/** The connection to the agent on one host: the standard input and output of a child process, such as `ssh`. */
import { createInterface } from 'node:readline';
import type { Subprocess } from 'execa';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { projectVersion } from '../../../common/platform/process.ts';
import { NotOwnerError } from '../probe/index.ts';
import type { ProgressReporter } from '../../base/progress/progress.ts';
import type { Probe } from '../../results/run/index.ts';
import { type AgentCalls, type AgentMessage, type AgentRequest, versionMismatchText } from './agent.ts';
import { attempt } from '../host/tree.ts';

export type Request<Name extends keyof AgentCalls> = Parameters<AgentCalls[Name]>[0];
export type Answer<Name extends keyof AgentCalls> = Awaited<ReturnType<AgentCalls[Name]>>;
/** Receives the progress messages that precede a response. */
type OnProgress<Name extends keyof AgentCalls> = Parameters<AgentCalls[Name]>[1];

export interface Agent {
  /** The host name as the user typed it. */
  readonly host: string;
  /** The address at which other members reach this host. */
  readonly address: string | undefined;
  /** Where the agent is installed, if that directory remains when the host goes down. */
  readonly directory?: string | undefined;
  call<Name extends keyof AgentCalls>(
    name: Name,
    request: Request<Name>,
    onProgress?: OnProgress<Name>,
  ): Promise<Answer<Name>>;
  /** Stops the agent and waits for it to exit. */
  close(): Promise<void>;
}

/** The connected agents, and an error for each host that failed. */
export interface StartedAgents {
  readonly agents: readonly Agent[];
  readonly failed: readonly { readonly host: string; readonly error: string }[];
  /** Stops all agents and deletes the resources created for them. */
  readonly close: () => Promise<void>;
}

/** Dependencies of a measurement across several agents. */
export interface FleetEnvironment {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly progress: ProgressReporter;
  readonly onPartial?: (soFar: Probe) => void;
}

/** The child gets its own process group, so that Ctrl-C does not kill it before the agent has removed its files. */
export const CHANNEL_OPTIONS = { detached: true, buffer: false, reject: false } as const;

interface AgentConnection {
  readonly host: string;
  readonly child: Subprocess<typeof CHANNEL_OPTIONS>;
  readonly clock: Clock;
  /** Explains a closed connection from the child's standard error. */
  readonly explain: (stderr: string, exitCode: number | null) => string;
  /** Receives output that is not from the agent, such as a login banner. */
  readonly onText?: (line: string) => void;
}

/** The agent exits after a minute without a request. */
const PING_MS = 10_000;
/** A host that is silent for this long is considered down. kubectl does not detect that by itself. */
const RESPONSE_TIMEOUT_MS = 60_000;
/** Time for the agent to stop a probe and remove its files, even on a slow disk. */
const CLOSE_MS = 20_000;
const STDERR_CHARACTERS = 4_096;

const ERROR_TYPES = { usage: UsageError, 'not-owner': NotOwnerError, other: OperationError };

interface PendingCall {
  readonly resolve: (answer: never) => void;
  readonly reject: (error: Error) => void;
  readonly onProgress: ((progress: never) => void) | undefined;
}

export function connectAgent({ host, child, clock, explain, onText }: AgentConnection): Agent {
  const waiting = new Map<number, PendingCall>();
  const version = projectVersion();
  let nextId = 1;
  let stderr = '';
  let failure: OperationError | undefined;
  /** Undefined until the agent first responds, because copying the executable can take a long time. */
  let lastResponseMs: number | undefined;
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-STDERR_CHARACTERS);
  });
  // Ignore pipe errors, because the process exit gives a better message.
  child.stdin.on('error', () => undefined);
  const fail = (why: string): void => {
    failure ??= new OperationError(why);
    for (const { reject } of waiting.values()) reject(failure);
    waiting.clear();
  };
  const exited = new Promise<void>((resolve) => {
    child.nodeChildProcess.once('close', (exitCode) => {
      fail(explain(stderr, exitCode));
      resolve();
    });
  });
  createInterface({ input: child.stdout }).on('line', (line) => {
    // The host's shell may also write to standard output.
    const message = line.startsWith('{"id":')
      ? attempt(() => JSON.parse(line) as AgentMessage & { version?: string })
      : undefined;
    const one = message && waiting.get(message.id);
    if (message === undefined) onText?.(line);
    else lastResponseMs = clock.nowMs();
    if (message === undefined || one === undefined) return;
    if (message.version !== version) {
      fail(versionMismatchText(message.version, version));
      // The agent exits when its input ends.
      child.stdin.end();
      return;
    }
    if ('progress' in message) {
      one.onProgress?.(message.progress as never);
      return;
    }
    waiting.delete(message.id);
    if ('error' in message) {
      one.reject(new ERROR_TYPES[message.code ?? 'other'](message.error));
    } else one.resolve(message.answer as never);
  });
  const agent: Agent = {
    host,
    address: undefined,
    call: (call, request, onProgress) =>
      new Promise((resolve, reject) => {
        if (failure !== undefined) throw failure;
        const id = nextId++;
        waiting.set(id, { resolve, reject, onProgress });
        child.stdin.write(`${JSON.stringify({ id, version, call, request } satisfies AgentRequest)}\n`);
      }),
    async close() {
      child.stdin.end();
      const timer = clock.after(CLOSE_MS, () => child.kill());
      await exited;
      timer.cancel();
    },
  };
  let ping = clock.after(PING_MS, function again() {
    if (lastResponseMs !== undefined && clock.nowMs() - lastResponseMs > RESPONSE_TIMEOUT_MS) {
      fail(`no response for ${RESPONSE_TIMEOUT_MS / 1000} s: check that the host is up`);
      child.kill();
      return;
    }
    agent.call('ping', {}).catch(() => undefined);
    ping = clock.after(PING_MS, again);
  });
  void exited.then(() => ping.cancel());
  return agent;
}
