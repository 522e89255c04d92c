/** Describes a running local cluster. */
import { shellWord } from '../../../../common/base/shell.ts';
import { answer, type Blocks, facts, line, paste } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { pluralize } from '../../../base/format/figures.ts';

export function describeCluster(cluster: ResultOf<'cluster'>): Blocks {
  const { members, endpoints } = cluster;
  return [
    answer({ subject: 'Local cluster', text: `The cluster is ready (${pluralize(members.length, 'member')})` }),
    facts(members.map(({ name, clientUrl, pid }) => [name, `${clientUrl}  pid ${pid ?? '-'}`])),
    paste(`export ETCDCTL_ENDPOINTS=${shellWord(endpoints.join(','))}`),
    line(stopText(cluster)),
  ];
}

function stopText({ dataDir, walDir, copyOf }: ResultOf<'cluster'>): string {
  if (copyOf !== undefined)
    return `Press Ctrl-C to stop the cluster. Its data stays in ${dataDir}, a copy of ${copyOf}.`;
  if (dataDir !== undefined) return `Press Ctrl-C to stop the cluster. Its data stays in ${dataDir}.`;
  return walDir === undefined
    ? 'Press Ctrl-C to stop the cluster and delete its data.'
    : `Press Ctrl-C to stop the cluster. Its WAL stays in ${walDir}, and the next start replays it. To keep the database too, add --etcd-flag=--data-dir=DIRECTORY.`;
}
