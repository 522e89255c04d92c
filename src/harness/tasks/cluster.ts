/** Starts a local cluster of bundled members. */
import { UsageError } from '../../common/base/errors.ts';
import { startTarget } from '../cluster/index.ts';
import type { ResultOf } from '../report/index.ts';
import { pluralize } from '../results/run/index.ts';
import type { TaskContext } from './context.ts';
import { listOption, option, type Values } from './options.ts';
import { existingDirectory, text, wholeNumber } from './value-kinds.ts';
import { DEFAULT_MEMBERS, memberCount } from './target-options.ts';
import { definedOf } from '../../common/base/defined.ts';
import { configureMembers, loadMemberSettings } from './started-members.ts';

export const LOCAL_CLUSTER_OPTIONS = {
  members: option('--members', memberCount, 'Number of members', String(DEFAULT_MEMBERS)),
  port: option(
    '--port',
    wholeNumber(1, 65_535),
    'Client port of the first member; each member uses two consecutive ports (default: free ports)',
  ),
  dataDir: option(
    '--data-dir',
    existingDirectory,
    'Parent directory for member data (default: the system temporary directory)',
  ),
  etcdFlag: listOption('--etcd-flag', text('FLAG'), 'Pass an etcd flag to every member'),
};

export interface LocalCluster extends ResultOf<'cluster'> {
  /** Stops the members and removes their data. A second call does nothing. */
  readonly stop: () => Promise<void>;
}

export async function clusterTask(
  { members, port, dataDir, etcdFlag }: Values<typeof LOCAL_CLUSTER_OPTIONS>,
  context: TaskContext,
): Promise<LocalCluster> {
  const { clock, signal, progress } = context;
  const lastPort = (port ?? 0) + 2 * members - 1;
  if (lastPort > 65_535) throw new UsageError(`--port ${port} is too high: the last member would use port ${lastPort}`);
  progress.update({ phase: `starting ${pluralize(members, 'member')}`, elapsedS: 0 });
  const loaded = loadMemberSettings(
    { kind: 'bundled', members, flags: etcdFlag, ...definedOf({ dataRoot: dataDir, firstPort: port }) },
    context,
  );
  const target = await startTarget(await configureMembers(loaded, context), { clock, signal });
  const started = target.members.map(({ name, clientUrl, pid }) => ({ name, clientUrl, pid }));
  return {
    schemaVersion: 1,
    kind: 'cluster',
    endpoints: target.endpoints,
    members: started,
    stop: () => target.stop(),
  };
}
