/** What an etcd needs for a cluster of a given size, and which disks carry it. */
import { definedOf } from '../../common/base/defined.ts';
import { UsageError } from '../../common/base/errors.ts';
import { splitList } from '../../common/base/units.ts';
import { DISK_MODELS, productOf, providerOf, PROVIDERS } from '../../common/disk-models/index.ts';
import { isModelFile } from '../../common/disk-models/model-file.ts';
import {
  chosenIn,
  logEntriesOf,
  makePlan,
  PODS_PER_NODE,
  USUAL_HORIZON,
  usualDatabaseBytes,
  type Candidate,
  type Cluster,
  type Input,
  type Plan,
  plannedSize,
} from '../capacity/index.ts';
import { readModel } from '../cluster/index.ts';
import { modelFromProbe } from '../probe/index.ts';
import type { ResultOf } from '../report/index.ts';
import { clusterField, formatBytes, formatSeconds, formatShare } from '../results/run/index.ts';
import { paceOf } from '../workload/index.ts';
import { commandText, type TaskContext } from './context.ts';
import { describedCluster, plannedLoad, withGivenSize, withOneSource } from './plan-cluster.ts';
import type { PlanArguments } from './plan-options.ts';
import { readPrices, unusedPrices } from './price-file.ts';
import { statedCluster } from './your-cluster.ts';

export async function planTask(given: PlanArguments, context: TaskContext): Promise<ResultOf<'plan'>> {
  const args = withOneSource(given, context);
  const named = namedDisks(args, context);
  const prices = args.prices === undefined ? undefined : readPrices(args.prices);
  const load = plannedLoad(args, context);
  const { cluster, disk, ...known } = await describedCluster(args, load?.profile, context);
  const stated = { ...known.stated, ...definedOf(statedCluster(args, load ? [load.profile] : [])) };
  const growthPerMonth = args.growth ?? known.growthPerMonth ?? USUAL_HORIZON.growthPerMonth;
  const version = args.etcdVersion ?? known.version ?? '3.6 (the recommended memory also covers 3.5)';
  const inputs: Input[] = [
    ...(cluster.inputs ?? []),
    { name: `${formatShare(growthPerMonth)} growth a month`, origin: originOf(args.growth, known.growthPerMonth) },
    { name: `etcd ${version}`, origin: originOf(args.etcdVersion, known.version) },
    {
      name: `a compaction every ${formatSeconds(cluster.compactEveryS)}`,
      origin: args.compactionInterval === undefined ? 'assumed' : 'given',
    },
  ];
  const plan = makePlan({
    ...known,
    cluster: {
      ...withGivenSize(cluster, args.databaseBytes),
      inputs,
      members: args.members ?? cluster.members,
      ...(args.etcdVersion !== undefined && { logEntries: logEntriesOf(args.etcdVersion) }),
    },
    objects: args.object,
    disks: named ?? (disk === undefined ? DISK_MODELS : [disk]),
    provider: args.provider,
    prices,
    growthPerMonth,
    months: args.months,
    isStrict: args.strictCommits,
    peerRttMs: args.peerRttMs ?? known.peerRttMs,
    nowMs: context.clock.wallMs(),
    target: targetOf(cluster, args),
  });
  const planned = plannedSize(plan).disks.map(({ name }) => name);
  return {
    ...plan,
    warnings: [
      ...plan.warnings,
      ...(prices ? unusedPrices(prices, planned) : []),
      ...((args.run ?? (load && (stated.nodes ?? args.whatIf))) && !args.databaseBytes
        ? smallerThanUsual(plan, cluster)
        : []),
    ],
    ...clusterField(stated, chosenIn(plan)?.syncP50Ms),
    ...(load && args.whatIf === undefined && { profile: load.name }),
    ...(load && paceOf(load.profile)),
    command: commandText(context.argv),
  };
}

/** Undefined if neither --disk nor --provider limits the choice. */
function namedDisks({ disk, provider }: PlanArguments, { results }: TaskContext): Candidate[] | undefined {
  const names = disk === undefined ? provider && PROVIDERS[provider].disks : splitList(disk);
  return names?.map((name) => {
    const result = results?.get(name);
    if (result?.kind === 'probe') return modelFromProbe(result, name);
    if (result !== undefined) throw new UsageError(`--disk takes the result of probe, not of ${result.kind}`);
    const candidate = candidateOf(name);
    const own = candidate.confidence === 'measured' ? undefined : providerOf([candidate.name]);
    if (provider !== undefined && own !== undefined && own !== provider) {
      throw new UsageError(
        `${name} is a disk of ${PROVIDERS[own].title}: remove it from --disk, or remove --provider ${provider}`,
      );
    }
    return candidate;
  });
}

/** Assumed: a smaller difference is within the range of either plan. */
const MOST_UNEXPLAINED_SHARE = 0.1;

/** A profile holds only the objects that its load touches. */
function smallerThanUsual(plan: Plan, cluster: Cluster): string[] {
  const { databaseBytes, nodes, pods, kinds } = plannedSize(plan);
  // A learned profile and a backup have all objects of their cluster.
  if (nodes === 0 || pods === 0 || cluster.otherBytes || kinds.some(({ name }) => name === 'configmaps')) return [];
  const usualBytes = usualDatabaseBytes({ ...cluster, nodes, pods });
  if (databaseBytes.value >= (1 - MOST_UNEXPLAINED_SHARE) * usualBytes) return [];
  return [
    `This load has a database of ${formatBytes(databaseBytes.value)}. With the usual Secrets, ConfigMaps, ReplicaSets and events, which it leaves out, a cluster of this size has ${formatBytes(usualBytes)}: plan with only --nodes ${nodes} --pods ${pods} for that.`,
  ];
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
  const arePodsAssumed = args.nodes !== undefined && args.pods === undefined;
  return { nodes, pods: whatIf.pods ?? (arePodsAssumed ? PODS_PER_NODE * nodes : cluster.pods) };
}

export function candidateOf(name: string): Candidate {
  const model = readModel(name);
  return isModelFile(name) ? model : { ...model, given: productOf(name).given };
}
