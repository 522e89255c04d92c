/** Messages for backup verdicts. */
import type { BackupFigures, BackupRuling } from '../../../rules/backup.ts';
import { pluralize, formatBytes, formatCount, formatSeconds, formatPercent } from '../../../base/format/figures.ts';
import type { Verdict } from '../../../results/run/index.ts';
import { lookUpWording, type Wording } from '../../../rules/look-up.messages.ts';

const BACKUP: Wording<BackupRuling, string> = {
  damaged: ({ why }) => `The backup cannot be restored: ${why}.`,
  unchecked: ({ why }) => `The backup could not be checked: ${why}.`,
  empty: () => 'The backup is empty: it contains no keys.',
  differs: ({ why }) => `The restored data does not match the backup: ${why}.`,
  'few-keys': ({ keys, maxKeys, minShare }) =>
    `The backup has only ${pluralize(keys, 'key')}, but another backup has ${formatCount(maxKeys)}. If this is expected, lower --min-share (currently ${formatPercent(minShare)}).`,
  locked: ({ restoreS }) =>
    `Backup restored in ${formatSeconds(restoreS)}, but the keys were not verified because authentication is enabled. Add --user root:PASSWORD.`,
  'previous-unread': ({ restoreS, file, why }) =>
    `Backup restored in ${formatSeconds(restoreS)}, but --previous ${file} could not be read: ${why}.`,
  restores: ({ restoreS, keys, bytes }) =>
    `Backup restored in ${formatSeconds(restoreS)}: ${pluralize(keys, 'key')}, ${formatBytes(bytes)}.`,
};

const NOT_VERIFIED = 'The checksum was not verified (--skip-hash-check), so changed values would go unnoticed.';
const NO_SPACE = 'The backup has a NOSPACE alarm, so a restored cluster rejects writes until you disarm it.';

export function describeBackupRuling(
  ruling: BackupRuling,
  figures: BackupFigures | undefined,
): { verdict: Verdict; text: string } {
  const sentences = [lookUpWording(BACKUP, ruling, undefined)];
  if (figures?.isChecksumVerified === false) sentences.push(NOT_VERIFIED);
  if (figures?.hasNoSpaceAlarm) sentences.push(NO_SPACE);
  return { verdict: ruling.verdict, text: sentences.join(' ') };
}
