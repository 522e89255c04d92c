/** The text for the step in which slow traces spent their time. */
import type { SlowStep } from './slow-steps.ts';
import { pluralize } from '../../base/format/figures.ts';
import { namesText } from './phrases.messages.ts';

export function slowStepWords({ step, work, count, total, on }: SlowStep): { sentences: string[]; steps: string[] } {
  const members = namesText(on);
  const { meaning, steps } = {
    raft: {
      meaning: 'waits for a quorum',
      steps: ['Check the WAL fsync latency of all members, and the network between them.'],
    },
    apply: {
      meaning: 'waits for earlier writes to be applied',
      steps: [`Check the backend commit latency of ${members}, and look for large writes or deletions.`],
    },
    memory: {
      meaning: 'works in memory',
      steps: [
        `Check ${members} for a CPU shortage: a container CPU limit, steal time or other processes.`,
        'If the CPU is idle, look for slow backend commits or a defragmentation, which hold a lock that requests need.',
      ],
    },
    database: {
      meaning: 'uses the database file',
      steps: [`Check ${members} for large range requests, memory pressure and slow backend commits.`],
    },
  }[work];
  const traces = count === total ? pluralize(total, 'slow trace') : `${count} of ${pluralize(total, 'slow trace')}`;
  return { sentences: [`In ${traces}, the longest step was "${step}", which ${meaning}.`], steps };
}
