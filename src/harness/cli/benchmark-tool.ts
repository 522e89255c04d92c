/** The equivalents of the commands and flags of etcd's `benchmark` tool. docs/benchmark-a-cluster.md has the main ones. */

/** A profile parameter. The value is undefined if the user's cannot be repeated. */
export type Setting = readonly [name: string, value: string | undefined];

const MIXED = 'mixed-read-write';
const PUTS: Setting = ['reads', '0'];

/** The closest profile and its settings for each command, or null if there is none. */
const COMMANDS = new Map<string, readonly [profile: string, ...Setting[]] | null>([
  ['put', [MIXED, PUTS]],
  ['txn-put', [MIXED, PUTS]],
  ['range', [MIXED, ['reads', '100%'], ['keys', '1']]],
  ['txn-mixed', [MIXED, ['reads', '50%']]],
  ['watch-latency', [MIXED, PUTS, ['watchers', '100'], ['clients', '1'], ['rate', '100']]],
  ['watch', ['watch-fanout']],
  ['watch-get', null],
  ['lease-keepalive', ['lease-churn']],
  ['stm', null],
  ['mvcc', null],
]);

/** The flags that are a parameter under another name. */
const RENAMED = new Map([
  ['--val-size', 'value-size'],
  ['--key-space-size', 'keys'],
  ['--put-rate', 'rate'],
]);

const USE_DURATION =
  'a run ends after a time instead of a number of requests, so use --duration, such as --duration 30s';
const USE_WATCHERS = `give the total number of watchers, as in ${MIXED} --set watchers=100`;
const ALWAYS_PRECISE = 'remove it, and add --json for the exact figures';

/** The advice for flags that are no parameter. */
export const BENCHMARK_FLAG_HINTS: ReadonlyMap<string, string> = new Map([
  ['--total', USE_DURATION],
  ['--put-total', USE_DURATION],
  [
    '--conns',
    `remove it, because each load generator opens its own connections. For concurrency, use ${MIXED} --set clients=N`,
  ],
  ['--streams', USE_WATCHERS],
  ['--watch-per-stream', USE_WATCHERS],
  ['--watchers-per-stream', USE_WATCHERS],
  ['--precise', ALWAYS_PRECISE],
  ['--sample', 'remove it, because the HTML report charts the results over time'],
  ['--check-hashkv', 'remove it, because a run verifies every acknowledged write'],
  ['--prevkv', `remove it, because the watchers of ${MIXED} always ask for previous values`],
]);

export function isBenchmarkCommand(name: string): boolean {
  return COMMANDS.has(name);
}

/** The profile that is closest to a command. */
export function benchmarkProfile(command: string): string | undefined {
  return COMMANDS.get(command)?.[0];
}

/** The advice for a command. `settings` come from the user's flags, and override those of the command. */
export function benchmarkCommandHint(command: string, prefix: string, settings: readonly Setting[] = []): string {
  const [profile, ...own] = COMMANDS.get(command) ?? [];
  if (profile === undefined) return `etcd’s benchmark ${command} has no equivalent: see etcdmark profiles`;
  const flags = [...new Map([...own, ...settings])].map((setting) => setFlag(setting));
  return `apart from your connection flags, the closest to etcd’s benchmark ${command} is ${[prefix, profile, ...flags].join(' ')}`;
}

export function setFlag([name, value = 'VALUE']: Setting, flag = '--set'): string {
  return `${flag} ${name}=${value}`;
}

/** The parameter that a flag stands for, if the flag has another name or meaning in `benchmark`. */
export function benchmarkSetting(flag: string, value = ''): Setting | undefined {
  if (flag === '--consistency') return ['serializable', String(value !== 'l')];
  if (flag === '--rw-ratio') {
    const ratio = Number.parseFloat(value);
    return ['reads', ratio >= 0 ? `${Math.round(100 - 100 / (1 + ratio))}%` : undefined];
  }
  const name = RENAMED.get(flag);
  return name === undefined ? undefined : [name, value];
}
