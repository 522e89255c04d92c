/** `etcdmark backup check`: verifies a backup with a timed test restore. */
import { definedOf } from '../../../common/base/defined.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { buildBackupResult } from '../../jobs/operations/rules/backup.result.ts';
import { checkBackups } from '../../measure/backup/index.ts';
import { controlOptions } from '../../measure/cluster/control/index.ts';
import { findAffectedEtcds } from '../../measure/setup/targets/live-etcd.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { print, saveReports } from '../print.ts';
import { wholeOrNothing } from '../../../common/platform/interrupt.ts';
import { BACKUP_USAGE } from '../usage/backup.ts';

export const backupCommand = defineCommand({
  ...BACKUP_USAGE,
  run: async (args, context) => {
    const { clock, signal, env, progress } = context;
    if (args.snapshots.length === 0) throw new UsageError('no backup file given: run etcdmark backup check FILE');
    // Warn instead of failing, so that nightly checks on control-plane nodes keep working. The restore writes little
    // more than saving the backup did.
    const [live] = findAffectedEtcds([{ kind: 'bundled', ...definedOf({ dataRoot: args.dataRoot }) }]);
    if (live)
      progress.note(
        `${live.directory}: ${live.evidence}. The restore may slow etcd down; use --data-root on another disk.`,
      );
    const user = args.user ?? env['ETCDCTL_USER'];
    const found = await checkBackups(args.snapshots, {
      previous: args.previous,
      skipHashCheck: args.skipHashCheck,
      etcd: args.etcd,
      dataRoot: args.dataRoot,
      user: user === undefined ? undefined : controlOptions({ user, password: env['ETCDCTL_PASSWORD'] }, signal).user,
      clock,
      signal,
      progress,
    });
    const document = await wholeOrNothing(buildBackupResult(found, args.minShare), context.signal);
    await print(document, args, context, { details: args.details });
    await saveReports(document, args, context);
    return verdictExitCode(document.verdict);
  },
});
