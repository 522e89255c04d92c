import { expect, it } from 'vitest';
import { judgeBackup, type BackupEvidence } from '../../../src/harness/rules/backup.ts';

const restored = { restoreS: 1, difference: undefined, isLocked: false };
const figures = {
  revision: 1,
  keys: 50,
  bytes: 1,
  hash: '0',
  kinds: [],
  isChecksumVerified: true,
  hasNoSpaceAlarm: false,
};
const good: BackupEvidence = { file: 'a', figures, restored };
const unrestored: BackupEvidence = { file: 'a', figures, error: { why: 'no space', isDamaged: false } };
const withKeys = (keys: number): BackupEvidence => ({ ...good, figures: { ...figures, keys } });
const unread = (isDamaged: boolean): BackupEvidence => ({ file: 'b', error: { why: 'why', isDamaged } });

it.each<[string, string, BackupEvidence, BackupEvidence[]]>([
  ['with half the keys of the previous backup', 'pass', good, [withKeys(100)]],
  ['with less than half the keys of an earlier backup', 'fail', good, [unread(false), withKeys(101)]],
  ['whose predecessor is damaged', 'inconclusive', good, [unread(true)]],
  ['that is damaged', 'fail', unread(true), []],
  ['that is encrypted', 'inconclusive', unread(false), []],
  ['whose restore failed', 'inconclusive', unrestored, []],
  ['with too few keys, whose restore failed', 'fail', unrestored, [withKeys(101)]],
  ['that is empty', 'fail', { ...withKeys(0), restored: undefined }, []],
  ['whose keys differ after a restore', 'fail', { ...good, restored: { ...restored, difference: 'a key' } }, []],
  ['that requires authentication', 'inconclusive', { ...good, restored: { ...restored, isLocked: true } }, []],
])('gives a backup %s the verdict %s', (_, verdict, backup, previous) => {
  expect(judgeBackup(backup, { previous, beside: [] }, 0.5).verdict).toBe(verdict);
});
