/** Calls the cluster through `kubectl`, so that kubeconfig, contexts and authentication work as users expect. */
import { execa } from 'execa';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { CHANNEL_OPTIONS, connectAgent, type Agent } from './channel.ts';

export interface KubectlOptions {
  /** `--context` and `--kubeconfig` for kubectl. */
  readonly flags: readonly string[];
  /** Defaults to the context's namespace. */
  readonly namespace: string | undefined;
}

export interface KubernetesEvent {
  readonly type: string;
  readonly reason?: string;
  readonly message: string;
  readonly involvedObject: { readonly name: string };
}

export interface Kubectl {
  run(args: readonly string[], input?: string): Promise<string>;
  list<Item>(...args: readonly string[]): Promise<Item[]>;
  /** Returns events oldest first, or an empty list if they cannot be read. */
  events(...args: readonly string[]): Promise<KubernetesEvent[]>;
  attach(host: string, pod: string, clock: Clock): Agent;
}

/** The flags with which kubectl reaches the same cluster and namespace. */
export function scopeFlags({ flags, namespace }: KubectlOptions): string[] {
  return [...flags, ...(namespace === undefined ? [] : ['--namespace', namespace])];
}

export function createKubectl(options: KubectlOptions): Kubectl {
  const global = scopeFlags(options);
  const run = async (args: readonly string[], input = ''): Promise<string> => {
    // Use a separate process group, so that Ctrl-C does not kill kubectl during cleanup.
    const { stdout, stderr, exitCode, failed, code } = await execa('kubectl', [...global, ...args], {
      cleanup: false,
      input,
      reject: false,
      detached: true,
      maxBuffer: 100_000_000,
    });
    if (code === 'ENOENT') throw new OperationError('kubectl not found: --kubernetes requires kubectl in PATH');
    if (failed) throw new OperationError(`kubectl ${args[0]!}: ${lastLine(stderr) ?? `exit code ${exitCode}`}`);
    return stdout;
  };
  const list = async <Item>(...args: readonly string[]): Promise<Item[]> =>
    (JSON.parse(await run(['get', ...args, '-o', 'json'])) as { items: Item[] }).items;
  return {
    run,
    list,
    events: (...args) =>
      list<KubernetesEvent>('events', '--sort-by=.metadata.creationTimestamp', ...args).catch(() => []),
    attach: (host, pod, clock) => {
      const args = [...global, 'attach', '--stdin', '--quiet', pod];
      const child = execa('kubectl', args, CHANNEL_OPTIONS);
      const explain = (stderr: string): string =>
        `lost the connection to the pod (${lastLine(stderr) ?? 'no error message'})`;
      return connectAgent({ host, child, clock, explain });
    },
  };
}

function lastLine(text: string): string | undefined {
  return text.trim().split('\n').at(-1)!.trim() || undefined;
}
