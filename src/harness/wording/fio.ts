/** What is said about a result of fio. */
import type { FioJob, FioObstacle } from '../judge/disk/fio.ts';
import type { WalDifference } from '../judge/disk/fio-workload.ts';
import { formatBytes } from '../results/run/index.ts';
import { remedyText } from './disk-checks.ts';

/** Source: errno(3). */
const ERRORS: Readonly<Record<number, string>> = { 5: 'I/O error', 13: 'permission denied', 28: 'no space left' };

export function obstacleText(obstacle: FioObstacle): string {
  if (obstacle.id !== 'fio-failed') return remedyText(obstacle.id)!;
  const { name, error } = obstacle.job;
  return `Job '${name}' ended with error ${error} (${ERRORS[error] ?? 'see its output'}). Fix that, and run fio again.`;
}

export function walDifferenceText(name: string, difference: WalDifference): string {
  switch (difference.id) {
    case 'large-syncs':
      return `Job '${name}' is not judged: it writes ${formatBytes(difference.bytesPerSync)} per sync, and etcd’s WAL typically writes a few kB.`;
    case 'pattern':
      return `Job '${name}' is not judged: it uses rw=${difference.pattern}, and etcd’s WAL only appends.`;
    case 'queued':
      return `Job '${name}' is not judged: its I/O depth is above 1, and etcd’s WAL waits for each sync.`;
    case 'writers':
      return `Job '${name}' is not judged: it has ${difference.writers} parallel writers, and etcd’s WAL has one.`;
  }
}

/** How many unjudged jobs the warnings name. */
export const MAX_NAMED_JOBS = 10;

export function originText({ version, name, samples }: FioJob, jobs: readonly FioJob[]): string {
  const unjudged = jobs.filter(({ syncs }) => syncs === undefined);
  return [
    `These are results of ${version}, job '${name}'. The volume is unknown, and the samples are assumed to be independent.`,
    samples === undefined ? 'Their number is a lower bound.' : [],
    unjudged.slice(0, MAX_NAMED_JOBS).map((job) => `Job '${job.name}' has no syncs and is not judged.`),
    unjudged.length > MAX_NAMED_JOBS ? `Nor are ${unjudged.length - MAX_NAMED_JOBS} more.` : [],
  ]
    .flat()
    .join(' ');
}
