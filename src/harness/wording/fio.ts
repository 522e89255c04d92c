/** What is said about a result of fio. */
import type { FioJob, FioObstacle } from '../judge/disk/fio.ts';
import { remedyText } from './disk-checks.ts';

/** Source: errno(3). */
const ERRORS: Readonly<Record<number, string>> = { 5: 'I/O error', 13: 'permission denied', 28: 'no space left' };

export function obstacleText(obstacle: FioObstacle): string {
  if (obstacle.id !== 'fio-failed') return remedyText(obstacle.id)!;
  const { name, error } = obstacle.job;
  return `Job '${name}' ended with error ${error} (${ERRORS[error] ?? 'see its output'}). Fix that, and run fio again.`;
}

/** The jobs without syncs that a warning names. */
const MOST_NAMED_JOBS = 10;

export function originText({ version, name, samples }: FioJob, jobs: readonly FioJob[]): string {
  const unjudged = jobs.filter(({ syncs }) => syncs === undefined);
  return [
    `These are results of ${version}, job '${name}'. The volume is unknown, and the samples are assumed to be independent.`,
    samples === undefined ? 'Their number is a lower bound.' : [],
    unjudged.slice(0, MOST_NAMED_JOBS).map((job) => `Job '${job.name}' has no syncs and is not judged.`),
    unjudged.length > MOST_NAMED_JOBS ? `Nor are ${unjudged.length - MOST_NAMED_JOBS} more.` : [],
  ]
    .flat()
    .join(' ');
}
