// Classifies a real etcd by its own latencies, independently of etcdmark's rules.

/** For the p99 of WAL syncs, commits and responses. */
export const LIMITS_MS = [10, 100, 150];
/** For its longest response. One member cannot lose an election, but a leader that is silent for this long can. */
const STALL_LIMIT_MS = 900;

export function etcdHealth(latencies, errors) {
  const worst = Math.max(...latencies.map(({ p99 }, i) => p99 / LIMITS_MS[i]), latencies[2].max / STALL_LIMIT_MS);
  return worst >= 1.5 || errors > 0 ? 'misses' : worst < 2 / 3 ? 'healthy' : 'near a limit';
}
