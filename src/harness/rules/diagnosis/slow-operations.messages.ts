/** The text for a slow compaction, database open or snapshot transfer. */
import type { SlowOperation } from './slow-operations.ts';
import { PROBLEM_LABELS } from '../../results/diagnosis/events.ts';
import { formatBytes, formatMs, pluralize } from '../../base/format/figures.ts';

export function slowOperationWords({ longest, covered }: SlowOperation): { sentences: string[]; steps: string[] } {
  const { kind, member, ms, bytes, isOver } = longest;
  const took = formatMs(ms);
  const probeStep = `etcd reads the whole file at startup, so check the read throughput of a volume like that of ${member}: etcdmark probe DIRECTORY`;
  const { sentence, name, steps } = {
    compaction: {
      name: 'compaction',
      sentence: `A compaction on ${member} took ${took}.`,
      steps: [
        `Check ${member} for memory pressure and a container memory limit. Compactions are slow if the database has left the page cache, or if the disk is slow.`,
      ],
    },
    'database-open': {
      name: 'database open',
      sentence: isOver
        ? `Opening the database on ${member} took ${took}.`
        : `etcd on ${member} was still opening its database after ${took}.`,
      steps: [`Check whether another process on ${member} has locked member/snap/db: lslocks`, probeStep],
    },
    snapshot: {
      name: 'snapshot transfer',
      sentence: isOver
        ? `Receiving a ${bytes ? `${formatBytes(bytes)} ` : ''}snapshot on ${member} took ${took}.`
        : `etcd on ${member} had not finished receiving a snapshot after ${took}.`,
      steps: [
        `Let ${member} catch up, because a restart repeats an unfinished transfer.`,
        `Check the network bandwidth from the leader to ${member}, and the disk throughput of both.`,
      ],
    },
  }[kind];
  const overlap =
    covered && `${pluralize(covered.count, PROBLEM_LABELS[covered.kind])} occurred during a slow ${name}.`;
  return { sentences: overlap ? [sentence, overlap] : [sentence], steps };
}
