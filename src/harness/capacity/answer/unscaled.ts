/** What --what-if leaves unchanged. It scales only what belongs to the nodes, and to the pods if their number is assumed. */
import { splitFile } from '../estimate/file-parts.ts';
import type { PlanParts } from '../parts.ts';

/** Assumed: a part below this share of the database does not change a plan. */
const MIN_SHARE = 0.05;

/** The large parts of today's database that more nodes or pods do not add to, with their shares of it. */
export function listUnscaled({
  options,
  cluster,
  hardwareNow,
  hardware,
}: PlanParts): { name: string; share: number }[] {
  if ((options.target?.nodes ?? options.target?.pods) === undefined) return [];
  const { kinds, databaseBytes } = hardwareNow.needs;
  const unscaled = kinds
    .filter(({ name, count }) => hardware.needs.kinds.some((kind) => kind.name === name && kind.count === count))
    .map(({ name, liveBytes, historyBytes }) => ({ name, bytes: liveBytes + historyBytes }));
  const unexplained = { name: 'unexplained data', bytes: splitFile(cluster, hardwareNow.needs).unexplainedBytes };
  return [...unscaled, unexplained]
    .map(({ name, bytes }) => ({ name, share: bytes / databaseBytes.value }))
    .filter(({ share }) => share >= MIN_SHARE);
}
