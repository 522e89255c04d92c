/** Recognizes the output of other tools that users pass instead of fio results, logs or metrics. The patterns come from each tool's output. */

const PROBE = 'run etcdmark probe DIRECTORY on that disk';

export const FIO_MARK = /^fio-\d|\(groupid=\d|"fio version"|sync percentiles \(|percentile of (?:the )?fsync/m;

const TOOLS: readonly (readonly [mark: RegExp, name: string, instead: string])[] = [
  [
    /\b(?:PASS|FAIL): (?:Throughput|Slowest request|Stddev)/,
    'etcdctl check perf',
    `it does not measure the disk, so ${PROBE}, or etcdmark diagnose on the cluster`,
  ],
  [
    /ENDPOINT.{0,300}DB SIZE|"Status": ?\{\s*"header"|, [\da-f]{12,16}, 3\.\d+\.\d+, /,
    'etcdctl endpoint status',
    'it has no latencies, so run etcdmark diagnose on the cluster. Pass its DB SIZE to etcdmark plan --database-size',
  ],
  [/\d\+\d+ records out|\bbytes .{0,40}copied, /, 'dd', `it has no fsync p99, so ${PROBE}`],
  [/ioping statistics|: request=\d+ time=/, 'ioping', `it has no fsync p99, so ${PROBE}`],
  [
    /Write latency is (?:ok|high)|Filesystem (?:Performance|(?:Write )?Latency)/i,
    'Troubleshoot',
    `it has no fsync count, so ${PROBE}`,
  ],
  [
    /Compare file sync methods using|\b(?:open_(?:data)?sync|fdatasync|fsync) +[\d.]+ ops\/sec/i,
    'pg_test_fsync',
    `it has averages but no fsync p99, so ${PROBE}`,
  ],
  [
    // kbench spells it "Comparsion".
    /\bFIO Benchmark (?:Compar\w+ )?Summary\s+For:|\b(?:IOPS|Latency in ns) \(Read\/Write\)/i,
    'kbench',
    `it has no fsync p99, so ${PROBE}`,
  ],
  [FIO_MARK, 'fio', 'use etcdmark probe --from-fio'],
];

/** Returns an error text such as `is the output of dd: …`, which says what to run instead. */
export function otherToolText(text: string, except?: string): string | undefined {
  const found = TOOLS.find(([mark, name]) => name !== except && mark.test(text));
  return found && `is the output of ${found[1]}: ${found[2]}`;
}
