/** `etcdmark backup check`: restores a backup, to find out whether it can be used and how long that takes. */
import { isSea } from 'node:sea';
import { definedOf } from '../../../common/base/defined.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { backupResult } from '../../assemble/backup.ts';
import { tryBackups } from '../../backup/index.ts';
import { controlOptions } from '../../cluster/control/index.ts';
import { endangeredEtcds } from '../../tasks/live-etcd.ts';
import {
  existingDirectory,
  listOption,
  oneOf,
  option,
  percent,
  required,
  secret,
  text,
  toggle,
} from '../../tasks/options.ts';
import { defineCommand, exitCodeOf } from '../command.ts';
import { DETAILS_OPTION, OWN_REPORT_OPTION, print, OWN_CI_OPTIONS, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const backupCommand = defineCommand({
  name: 'backup',
  summary: SUMMARIES.backup,
  examples: [
    ['backup check etcd.db', 'Restore it into a temporary member of the bundled server and compare every key'],
    ['backup check etcd.db --etcd /usr/local/bin/etcd', 'The same with a real etcd, which needs etcdutl beside it'],
    ['backup check new.db --previous old.db', 'Also fail if most keys of the previous backup are missing'],
  ],
  options: {
    action: required(option('action', oneOf(['check']), 'check')),
    snapshots: listOption(
      'snapshot',
      text('FILE'),
      'Files that etcdctl snapshot save has written, also as gzip or zip',
    ),
    previous: listOption('--previous', text('FILE'), 'An older backup of the same etcd, to compare the number of keys'),
    minShare: option('--min-share', percent, 'Fail with fewer keys than this share of the largest other backup', '50%'),
    etcd: option('--etcd', text('BINARY'), 'Restore into this etcd instead of the bundled server'),
    dataRoot: option(
      '--data-root',
      existingDirectory,
      'Unpack and restore in this directory (default: the temporary directory)',
    ),
    user: secret(option('--user', text('NAME:PASSWORD'), 'A user of the backup with the role root, if it has users')),
    skipHashCheck: toggle('--skip-hash-check', 'Accept a database without a checksum, copied from a data directory'),
    details: { ...DETAILS_OPTION, help: 'List every kind of object, not only the ten most numerous' },
    report: OWN_REPORT_OPTION,
    ...OWN_CI_OPTIONS,
  },
  run: async (args, context) => {
    const { clock, signal, env, progress } = context;
    if (args.snapshots.length === 0) throw new UsageError('the backup is missing: etcdmark backup check FILE');
    if (isSea() && args.etcd === undefined) {
      throw new UsageError('this executable contains no server: add --etcd BINARY to restore into a real etcd');
    }
    // Only a note: a nightly check on a control-plane node must not begin to fail, and it writes little more than saving the backup did.
    const [live] = endangeredEtcds([{ kind: 'bundled', ...definedOf({ dataRoot: args.dataRoot }) }]);
    if (live)
      progress.note(`${live.directory}: ${live.evidence}. To spare it the restore, use --data-root on another disk.`);
    const user = args.user ?? env['ETCDCTL_USER'];
    const found = await tryBackups(args.snapshots, {
      previous: args.previous,
      skipHashCheck: args.skipHashCheck,
      etcd: args.etcd,
      dataRoot: args.dataRoot,
      user: user === undefined ? undefined : controlOptions({ user, password: env['ETCDCTL_PASSWORD'] }).user,
      clock,
      signal,
      progress,
    });
    const document = backupResult(found, args.minShare);
    await print(document, args, context, { details: args.details });
    await saveReports(document, args, context);
    return exitCodeOf(document.verdict, signal.aborted);
  },
});
