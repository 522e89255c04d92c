/** Builds the commands that etcdmark suggests for a cluster, so that pasting one cannot reach a different etcd. */
import { type OptionChanges, shellWord, withOptions } from '../../common/base/shell.ts';

/** How to reach a cluster. It has no password, so it is safe to print and to store. */
export interface CommandTarget {
  readonly endpoints: readonly string[];
  /** Absolute paths to PEM files. */
  readonly caCert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly insecureSkipTlsVerify?: boolean | undefined;
  readonly userName?: string | undefined;
  readonly metricsEndpoints?: readonly string[] | undefined;
  readonly keyPrefix?: string | undefined;
  /** The endpoints are a forwarded port, a load balancer or a proxy, and this host cannot reach every member itself. */
  readonly hidesMembers?: boolean | undefined;
  /** The names of the ETCDCTL_* variables that are set in the user's shell. */
  readonly variables?: readonly string[] | undefined;
}

/** Not a valid address, so a command fails until the user fills it in. */
const UNKNOWN_TARGET: CommandTarget = { endpoints: ['HOST:PORT'] };

/** An etcdmark command such as `runbook defragment`. The target is undefined if unknown, as with a backup or a log. */
export function etcdmarkCommand(
  command: string,
  target: CommandTarget | undefined,
  options: OptionChanges = {},
): string {
  return withOptions(`etcdmark ${command}`, {
    ...options,
    ...connectionFlags(target),
    // A runbook acts on each member in turn.
    ...(target?.hidesMembers && command.startsWith('runbook') && { '--endpoints': 'ADDRESS_OF_EACH_MEMBER' }),
    '--metrics-endpoints': target?.metricsEndpoints?.join(',') ?? false,
    '--etcd-prefix': target?.keyPrefix ?? false,
  });
}

/** An etcdctl command such as `alarm disarm`. */
export function etcdctlCommand(command: string, target: CommandTarget | undefined): string {
  const flags = Object.entries(connectionFlags(target)).filter(([, value]) => value !== false);
  // etcdctl exits if both a flag and its variable are set. Source: etcd v3.6 pkg/flags/flag.go.
  const unset = flags
    .map(([flag]) => `ETCDCTL_${flag.slice(2).toUpperCase().replaceAll('-', '_')}`)
    .filter((name) => target?.variables?.includes(name))
    .map((name) => `-u ${name}`);
  const words = flags.map(([flag, value]) => (typeof value === 'string' ? `${flag}=${shellWord(value)}` : flag));
  return [...(unset.length > 0 ? ['env', ...unset] : []), 'etcdctl', command, ...words].join(' ');
}

function connectionFlags(target: CommandTarget = UNKNOWN_TARGET): OptionChanges {
  return {
    '--endpoints': target.endpoints.join(','),
    '--cacert': target.caCert ?? false,
    '--cert': target.cert ?? false,
    '--key': target.key ?? false,
    '--insecure-skip-tls-verify': target.insecureSkipTlsVerify ?? false,
    '--user': target.userName ?? false,
  };
}
