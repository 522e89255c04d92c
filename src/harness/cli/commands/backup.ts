/** `etcdmark backup check`: verifies a backup with a timed test restore. */
import { isSea } from 'node:sea';
import { definedOf } from '../../../common/base/defined.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { buildBackupResult } from '../../assemble/backup.ts';
import { checkBackups } from '../../backup/index.ts';
import { controlOptions } from '../../cluster/control/index.ts';
import { findAffectedEtcds } from '../../tasks/targets/live-etcd.ts';
import { listOption, option, required, secret, toggle } from '../../tasks/options/options.ts';
import { existingDirectory, oneOf, percent, text, inputFile, etcdBinary } from '../../tasks/options/value-kinds.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { DETAILS_OPTION, UNSHARED_REPORT_OPTION, print, UNSHARED_CI_OPTIONS, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';

export const backupCommand = defineCommand({
  name: 'backup',
  summary: SUMMARIES.backup,
  examples: [
    ['backup check etcd.db', 'Restore into a temporary bundled member and verify every key'],
    ['backup check etcd.db --etcd /usr/local/bin/etcd', 'Restore into a real etcd (requires etcdutl)'],
    ['backup check new.db --previous old.db', 'Also fail if the key count dropped by more than half'],
  ],
  options: {
    action: required(option('action', oneOf(['check'], 'ACTION'), 'check')),
    snapshots: listOption('snapshot', inputFile, 'Backup files from etcdctl snapshot save (plain, gzip or zip)'),
    previous: listOption('--previous', inputFile, 'Earlier backup of the same cluster, for comparing key counts'),
    minShare: option('--min-share', percent, 'Minimum key count, as a percentage of the largest other backup', '50%'),
    etcd: option('--etcd', etcdBinary, 'Restore into this etcd binary instead of the bundled server'),
    dataRoot: option(
      '--data-root',
      existingDirectory,
      'Directory for the temporary restore (default: the system temporary directory)',
    ),
    user: secret(
      option('--user', text('NAME:PASSWORD'), 'User with the root role, if the backup has authentication enabled'),
    ),
    skipHashCheck: toggle(
      '--skip-hash-check',
      'Accept a database file that was copied from a data directory and has no checksum',
    ),
    details: { ...DETAILS_OPTION, help: 'List all resource types instead of the top 10' },
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
  },
  run: async (args, context) => {
    const { clock, signal, env, progress } = context;
    if (args.snapshots.length === 0) throw new UsageError('no backup file given: run etcdmark backup check FILE');
    if (isSea() && args.etcd === undefined) {
      throw new UsageError(
        'this executable does not include the bundled server: add --etcd BINARY to restore into a real etcd',
      );
    }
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
    const document = await conclude(buildBackupResult(found, args.minShare), context);
    await print(document, args, context, { details: args.details });
    await saveReports(document, args, context);
    return verdictExitCode(document.verdict);
  },
});
