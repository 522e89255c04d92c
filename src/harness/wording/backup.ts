/** The verdict on a backup in words. */
import type { BackupRuling } from '../judge/backup.ts';
import { countOf, formatBytes, formatCount, formatSeconds, formatShare, type Verdict } from '../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

const restores = ({ restoreS }: { restoreS: number }): string => `This backup restores in ${formatSeconds(restoreS)}`;

const BACKUP: Wording<BackupRuling, string> = {
  damaged: ({ why }) => `This backup cannot be restored: ${why}.`,
  unread: ({ why }) => `This backup could not be checked: ${why}.`,
  empty: () => 'This backup is empty: it has no keys.',
  differs: ({ why }) => `The restored etcd differs from this backup: ${why}.`,
  'few-keys': ({ keys, mostKeys, minShare }) =>
    `This backup has only ${countOf(keys, 'key')}, and another one has ${formatCount(mostKeys)}. If that is right, lower --min-share (${formatShare(minShare)}).`,
  locked: (one) => `${restores(one)}, but its keys were not compared: add --user root:PASSWORD.`,
  'previous-unread': (one) => `${restores(one)}, but --previous ${one.file} could not be read: ${one.why}.`,
  restores: (one) => `${restores(one)}: ${countOf(one.keys, 'key')}, ${formatBytes(one.bytes)}.`,
};

export function wordedBackup(ruling: BackupRuling): { verdict: Verdict; text: string } {
  return { verdict: ruling.verdict, text: worded(BACKUP, ruling, undefined) };
}
