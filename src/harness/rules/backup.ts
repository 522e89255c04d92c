/** Decides whether a backup is usable. */
import type { Verdict } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';

/** The outcome of reading and restoring one file. */
export interface BackupEvidence {
  readonly file: string;
  /** Why the file could not be read. */
  readonly unread?: { readonly why: string; readonly isDamaged: boolean };
  readonly figures?: { readonly keys: number; readonly bytes: number };
  readonly restored?: Restored | undefined;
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
  | Ruling<'damaged' | 'unread' | 'differs', { why: string }>
  | Ruling<'empty'>
  | Ruling<'few-keys', { keys: number; maxKeys: number; minShare: number }>
  | Ruling<'locked' | 'restores', { restoreS: number; keys: number; bytes: number }>
  | Ruling<'previous-unread', { restoreS: number; file: string; why: string }>
);

/** Compares the key count with the `previous` backups and with those checked in the same call (`beside`). */
export function judgeBackup(
  { unread, figures: { keys, bytes } = { keys: 0, bytes: 0 }, restored }: BackupEvidence,
  { previous, beside }: Readonly<Record<'previous' | 'beside', readonly BackupEvidence[]>>,
  minShare: number,
): BackupRuling {
  if (unread?.isDamaged) return { id: 'damaged', verdict: 'fail', why: unread.why };
  if (unread) return { id: 'unread', verdict: 'inconclusive', why: unread.why };
  // Only an empty backup is skipped by the restore.
  if (restored === undefined) return { id: 'empty', verdict: 'fail' };
  const { restoreS, difference, isLocked } = restored;
  if (difference) return { id: 'differs', verdict: 'fail', why: difference };
  const maxKeys = Math.max(0, ...[...previous, ...beside].map(({ figures }) => figures?.keys ?? 0));
  if (keys < minShare * maxKeys) return { id: 'few-keys', verdict: 'fail', keys, maxKeys, minShare };
  if (isLocked) return { id: 'locked', verdict: 'inconclusive', restoreS, keys, bytes };
  const [other] = previous.flatMap((backup) => (backup.unread ? { file: backup.file, why: backup.unread.why } : []));
  if (other) return { id: 'previous-unread', verdict: 'inconclusive', restoreS, ...other };
  return { id: 'restores', verdict: 'pass', restoreS, keys, bytes };
}
