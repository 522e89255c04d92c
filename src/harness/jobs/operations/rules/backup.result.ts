/** Builds the result document of `backup check`. */
import { type BackupEvidence, judgeBackup } from '../../../rules/backup.ts';
import type { BackupDocument } from '../../../results/documents.ts';
import { worstVerdict } from '../../../results/run/index.ts';
import { describeBackupRuling } from './backup.messages.ts';

/** A backup fails if its key count is below `minShare` of the largest other backup's. */
export function buildBackupResult(
  all: Record<'previous' | 'beside', BackupEvidence[]>,
  minShare: number,
): BackupDocument {
  const files = all.beside.map((backup) => ({
    file: backup.file,
    ...describeBackupRuling(judgeBackup(backup, all, minShare), backup.figures),
    ...backup.figures,
    ...(backup.restored && { restoreS: backup.restored.restoreS }),
  }));
  const { file: _file, ...last } = files.at(-1)!;
  const verdict = worstVerdict(files.map((checked) => checked.verdict));
  const { text } = files.findLast((checked) => checked.verdict === verdict)!;
  return { schemaVersion: 1, kind: 'backup', ...last, verdict, text, files };
}
