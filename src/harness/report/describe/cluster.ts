/** Describes a running local cluster. */
import { shellWord } from '../../../common/base/shell.ts';
import { answer, type Blocks, facts, line, paste } from '../blocks.ts';
import type { ResultOf } from '../../results/result.ts';
import { pluralize } from '../../results/run/index.ts';

export function describeCluster({ members, endpoints, dataDir }: ResultOf<'cluster'>): Blocks {
  return [
    answer({ subject: 'Local cluster', text: `The cluster is ready (${pluralize(members.length, 'member')})` }),
    facts(members.map(({ name, clientUrl, pid }) => [name, `${clientUrl}  pid ${pid ?? '-'}`])),
    paste(`export ETCDCTL_ENDPOINTS=${shellWord(endpoints.join(','))}`),
    line(
      dataDir === undefined
        ? 'Press Ctrl-C to stop the cluster and delete its data.'
        : `Press Ctrl-C to stop the cluster. Its data stays in ${dataDir}.`,
    ),
  ];
}
