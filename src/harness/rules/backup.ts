/** Decides whether a backup is usable. */
import type { Verdict } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';

/** The outcome of reading and restoring one file. */
export interface BackupEvidence {
  readonly file: string;
  /** Why the file could not be read or restored. */
  readonly error?: { readonly why: string; readonly isDamaged: boolean };
  readonly figures?: BackupFigures | undefined;
  readonly restored?: Restored | undefined;
}

export interface BackupFigures {
  readonly revision: number;
  readonly keys: number;
  readonly bytes: number;
  readonly hash: string;
  readonly kinds: readonly { readonly name: string; readonly count: number }[];
  readonly isChecksumVerified: boolean;
  readonly hasNoSpaceAlarm: boolean;
}

export interface Restored {
  /** Time from the start of the restore until the member served requests. */
  readonly restoreS: number;
  /** How the restored keys differ; undefined if they do not. */
  readonly difference: string | undefined;
  /** The keys were not compared, because authentication is enabled and no user was given. */
  readonly isLocked: boolean;
}

export type BackupRuling = { readonly verdict: Verdict } & (
  | Ruling<'damaged' | 'unchecked' | 'differs', { why: string }>
  | Ruling<'empty'>
  | Ruling<'few-keys', { keys: number; maxKeys: number; minShare: number }>
  | Ruling<'locked' | 'restores', { restoreS: number; keys: number; bytes: number }>
  | Ruling<'previous-unread', { restoreS: number; file: string; why: string }>
);

/** Compares the key count with the `previous` backups and with those checked in the same call (`beside`). */
export function judgeBackup(
  { error, figures, restored }: BackupEvidence,
  { previous, beside }: Readonly<Record<'previous' | 'beside', readonly BackupEvidence[]>>,
  minShare: number,
): BackupRuling {
  if (error?.isDamaged) return { id: 'damaged', verdict: 'fail', why: error.why };
  if (restored?.difference) return { id: 'differs', verdict: 'fail', why: restored.difference };
  const maxKeys = Math.max(0, ...[...previous, ...beside].map((backup) => backup.figures?.keys ?? 0));
  if (figures !== undefined && figures.keys > 0 && figures.keys < minShare * maxKeys)
    return { id: 'few-keys', verdict: 'fail', keys: figures.keys, maxKeys, minShare };
  if (error) return { id: 'unchecked', verdict: 'inconclusive', why: error.why };
  // Only an empty backup is skipped by the restore.
  if (figures === undefined || restored === undefined) return { id: 'empty', verdict: 'fail' };
  const { keys, bytes } = figures;
  const { restoreS, isLocked } = restored;
  if (isLocked) return { id: 'locked', verdict: 'inconclusive', restoreS, keys, bytes };
  const [other] = previous.flatMap((backup) => (backup.error ? { file: backup.file, why: backup.error.why } : []));
  if (other) return { id: 'previous-unread', verdict: 'inconclusive', restoreS, ...other };
  return { id: 'restores', verdict: 'pass', restoreS, keys, bytes };
}
