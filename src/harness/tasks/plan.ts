/** What an etcd needs for a cluster of a given size, and which disks carry it. */
import { UsageError } from '../../common/base/errors.ts';
import { splitList } from '../../common/base/units.ts';
import { DISK_MODELS, productOf } from '../../common/disk-models/index.ts';
import { isModelFile } from '../../common/disk-models/model-file.ts';
import {
  COMPACT_EVERY_S,
  logEntriesOf,
  makePlan,
  PODS_PER_NODE,
  USUAL_HORIZON,
  type Candidate,
  type Cluster,
  type Input,
} from '../capacity/index.ts';
import { readModel } from '../cluster/index.ts';
import type { ResultOf } from '../report/index.ts';
import { formatSeconds, formatShare } from '../results/run/index.ts';
import { commandText, type TaskContext } from './context.ts';
import { describedCluster } from './plan-cluster.ts';
import type { PlanArguments } from './plan-options.ts';
import { readPrices } from './price-file.ts';

export async function planTask(args: PlanArguments, context: TaskContext): Promise<ResultOf<'plan'>> {
  const named = args.disk === undefined ? undefined : splitList(args.disk).map(candidateOf);
  const prices = args.prices === undefined ? undefined : readPrices(args.prices);
  const { cluster, disk, ...known } = await describedCluster(args, context);
  const growthPerMonth = args.growth ?? known.growthPerMonth ?? USUAL_HORIZON.growthPerMonth;
  const version = args.etcdVersion ?? known.version ?? '3.6 (the ordered memory also covers 3.5)';
  const inputs: Input[] = [
    ...(cluster.inputs ?? []),
    { name: `${formatShare(growthPerMonth)} growth a month`, origin: originOf(args.growth, known.growthPerMonth) },
    { name: `etcd ${version}`, origin: originOf(args.etcdVersion, known.version) },
    {
      name: `a compaction every ${formatSeconds(cluster.compactEveryS)}`,
      origin: cluster.compactEveryS === COMPACT_EVERY_S ? 'assumed' : 'given',
    },
  ];
  const plan = makePlan({
    ...known,
    cluster: {
      ...cluster,
      inputs,
      members: args.members ?? cluster.members,
      ...(args.etcdVersion !== undefined && { logEntries: logEntriesOf(args.etcdVersion) }),
    },
    objects: args.object,
    disks: named ?? (disk === undefined ? DISK_MODELS : [disk]),
    prices,
    growthPerMonth,
    months: args.months,
    peerRttMs: args.peerRttMs ?? known.peerRttMs,
    nowMs: context.clock.wallMs(),
    target: targetOf(cluster, args),
  });
  const isResized = [args.nodes, args.pods, args.whatIf].some((size) => size !== undefined);
  return {
    ...plan,
    ...(!isResized && args.profile !== undefined && { profile: args.profile }),
    command: commandText(context.argv),
  };
}

function originOf(given: unknown, measured: unknown): Input['origin'] {
  return given !== undefined ? 'given' : measured !== undefined ? 'measured' : 'assumed';
}

/** Everything grows in proportion, so there must be something to begin with. */
function targetOf(cluster: Cluster, { whatIf, ...args }: PlanArguments): Pick<Cluster, 'nodes' | 'pods'> | undefined {
  if (whatIf === undefined) return undefined;
  for (const name of ['nodes', 'pods'] as const) {
    if (whatIf[name] !== undefined && cluster[name] === 0) {
      throw new UsageError(`--what-if: this cluster has no ${name}, so nobody can tell what more ${name} would need`);
    }
  }
  const { nodes = cluster.nodes } = whatIf;
  const arePodsAssumed = args.nodes !== undefined && args.pods === undefined && args.profile === undefined;
  return { nodes, pods: whatIf.pods ?? (arePodsAssumed ? PODS_PER_NODE * nodes : cluster.pods) };
}

export function candidateOf(name: string): Candidate {
  const model = readModel(name);
  return isModelFile(name) ? model : { ...model, given: productOf(name).given };
}
