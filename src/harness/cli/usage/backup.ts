/** The options and examples of `etcdmark backup`. */
import { listOption, option, required, secret, toggle } from '../../measure/setup/options/options.ts';
import {
  existingDirectory,
  oneOf,
  percent,
  text,
  inputFile,
  etcdBinary,
} from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const BACKUP_USAGE = defineUsage({
  name: 'backup',
  summary: SUMMARIES.backup,
  examples: [
    ['backup check etcd.db', 'Restore into a temporary bundled member and verify every key'],
    ['backup check etcd.db --etcd /usr/local/bin/etcd', 'Restore into a real etcd (requires etcdutl)'],
    ['backup check new.db --previous old.db', 'Also fail if the key count dropped by more than half'],
  ],
  options: {
    action: required(option('action', oneOf(['check'], 'ACTION'), 'check')),
    snapshots: listOption('snapshot', inputFile, 'Backup files from etcdctl snapshot save (plain, gzip, zstd or zip)'),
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
});
