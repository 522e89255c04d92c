/** Describes each backup: verdict, figures and object counts. */
import { formatCount } from '../../../base/format/figures.ts';
import { answer, type Blocks, reportOnly, table } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { ifKnown } from '../../../report/parts/phrases.ts';
import { sum } from '../../../base/stats/index.ts';

/** Number of resource types to list. The rest are summed in one row. */
const MAX_LISTED_TYPES = 10;

export function describeBackup(backup: ResultOf<'backup'>, { details }: ReportOptions = {}): Blocks {
  const { files } = backup;
  const listed = details ? Infinity : MAX_LISTED_TYPES;
  const each = files.map(({ file, verdict, text, revision, hash = '', kinds = [] }) => {
    const others = kinds.slice(listed);
    const rows = kinds.slice(0, listed).map(({ name, count }) => [name, formatCount(count)]);
    if (others.length > 0) {
      rows.push([`${others.length} other types`, formatCount(sum(others, ({ count }) => count))]);
    }
    const about =
      ifKnown(revision, () => `Revision ${revision}, hash ${hash} (as reported by etcdutl snapshot status)`) ??
      (files.length === 1 ? file : undefined);
    return [
      answer({ subject: `Backup ${file}`, verdict, text: files.length === 1 ? text : `${file}: ${text}`, about }),
      table({ columns: ['Resource type', 'Objects'], rows }),
    ];
  });
  const text = `${files.filter(({ verdict }) => verdict === 'pass').length} of ${files.length} backups passed.`;
  return [files.length > 1 && reportOnly(answer({ subject: 'Backups', verdict: backup.verdict, text })), each];
}
