/** Checks etcd backups: integrity, restorability, restore time and contents. */
import { tmpdir } from 'node:os';
import { basename } from 'node:path';
import { errorMessage } from '../../../common/base/errors.ts';
import { BoltDamage } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import type { BackupEvidence } from '../../rules/backup.ts';
import type { ProgressReporter, Step } from '../../base/progress/progress.ts';
import { SpaceBudget } from '../host/space-budget.ts';
import { inspectBackup } from './inspect.ts';
import { estimateFilePassS } from './time-estimate.ts';
import { restoreBackup, type RestoreOptions, type RestorePhase } from './restore.ts';
import { unpackBackup } from './unpack.ts';

export interface CheckOptions extends Omit<RestoreOptions, 'onPhase' | 'budget'> {
  readonly progress: ProgressReporter;
  /** Accept a database that was copied from a data directory. */
  readonly skipHashCheck: boolean;
  /** Earlier backups of the same cluster. They are read for comparison but not restored. */
  readonly previous: readonly string[];
}

/** Returns evidence for every file, whatever happens to the others. Rejects only if interrupted. */
export async function checkBackups(
  files: readonly string[],
  options: CheckOptions,
): Promise<Record<'previous' | 'beside', BackupEvidence[]>> {
  const previousSteps = options.previous.map(planFileSteps);
  const fileSteps = files.map(planFileSteps);
  options.progress.plan([
    ...previousSteps.map(({ reading }) => reading),
    ...fileSteps.flatMap(({ reading, restoring, comparing }) => [reading, restoring, comparing]),
  ]);
  const previous: BackupEvidence[] = [];
  for (const steps of previousSteps) previous.push(await checkFile(steps, false, options));
  const beside: BackupEvidence[] = [];
  for (const steps of fileSteps) beside.push(await checkFile(steps, true, options));
  return { previous, beside };
}

interface FileSteps extends Readonly<Record<'reading' | RestorePhase, Step>> {
  readonly file: string;
}

function planFileSteps(file: string): FileSteps {
  const makeStep = (verb: string): Step => ({ phase: `${verb} ${basename(file)}`, aboutS: estimateFilePassS(file) });
  return {
    file,
    reading: makeStep('reading'),
    restoring: makeStep('restoring'),
    comparing: makeStep('comparing the keys of'),
  };
}

async function checkFile(steps: FileSteps, restores: boolean, given: CheckOptions): Promise<BackupEvidence> {
  const { file } = steps;
  given.progress.begin(steps.reading);
  let figures: BackupEvidence['figures'];
  try {
    using budget = new SpaceBudget(given.dataRoot ?? tmpdir());
    const options = { ...given, budget, onPhase: (phase: RestorePhase) => given.progress.begin(steps[phase]) };
    await using unpacked = await unpackBackup(file, options);
    const opened = nodeDisk().open(unpacked.path, 'read');
    const found = await inspectBackup(opened, !options.skipHashCheck, options.signal).finally(() => opened.close());
    const { revision, keys, bytes, hash, kinds, isChecksumVerified, alarms } = found;
    const hasNoSpaceAlarm = alarms.includes('NOSPACE');
    figures = { revision, keys: keys.size, bytes, hash: hash.toString(16), kinds, isChecksumVerified, hasNoSpaceAlarm };
    const restored = restores && keys.size > 0 ? await restoreBackup(unpacked.path, found, options) : undefined;
    return { file, figures, restored };
  } catch (error) {
    given.signal.throwIfAborted();
    // Only damage that was found in the file counts against the backup. Any other error may be the host's.
    return { file, figures, error: { why: errorMessage(error), isDamaged: error instanceof BoltDamage } };
  }
}
