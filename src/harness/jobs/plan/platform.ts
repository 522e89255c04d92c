/** Selects where a plan's etcd runs: a managed service, or disks and their prices. The readers of files load on first use. */
import { UsageError } from '../../../common/base/errors.ts';
import { splitList } from '../../../common/base/units.ts';
import {
  canAttach,
  DISK_MODELS,
  findProvider,
  PROVIDERS,
  type ProviderName,
} from '../../../common/disk-models/index.ts';
import type { Candidate } from './solve/disks/disks.ts';
import { isManagedProvider } from './rules/managed.ts';
import type { ManagedProvider } from '../../results/plan.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import type { PlanArguments } from './options.ts';
import type { PriceFile } from './price-file.ts';

/** A managed service has no disks or prices to choose from. */
export interface Platform {
  readonly managed?: ManagedProvider;
  readonly provider?: ProviderName | undefined;
  /** The disks selected by --disk or --provider. Undefined if neither is set. */
  readonly named: Candidate[] | undefined;
  readonly prices?: PriceFile | undefined;
}

export async function selectPlatform(args: PlanArguments, context: TaskContext): Promise<Platform> {
  const { provider, disk, instance, prices } = args;
  if (isManagedProvider(provider)) return { managed: provider, named: [] };
  const named = await selectDisks(disk, provider, instance, context);
  if (instance) {
    assertSameProvider(instance, provider, named);
    assertAttachable(instance, named);
  }
  const pricedProvider = provider ?? instance?.provider ?? findProvider(listModelNames(named)) ?? 'aws';
  return {
    provider,
    named,
    prices:
      prices === undefined
        ? undefined
        : (await import('./price-file.ts')).readPrices(prices, PROVIDERS[pricedProvider].prices),
  };
}

/** Without --disk and --provider, a plan compares the cluster's own disk, or else the instance's disks, or else all. */
export async function defaultDisks(
  own: Candidate | undefined,
  { instance }: PlanArguments,
  context: TaskContext,
): Promise<readonly Candidate[]> {
  return own === undefined
    ? ((await selectDisks(undefined, instance?.provider, instance, context)) ?? DISK_MODELS)
    : [own];
}

/** The disks in the list `disk`, or else the provider's that the instance can attach. Undefined if neither is set. */
async function selectDisks(
  disk: string | undefined,
  provider: ProviderName | undefined,
  instance: PlanArguments['instance'],
  context: TaskContext,
): Promise<Candidate[] | undefined> {
  const names = disk === undefined ? provider && listProviderDisks(provider, instance) : splitList(disk);
  return names && (await import('./candidate-disks.ts')).readCandidateDisks(names, provider, context);
}

function listProviderDisks(provider: ProviderName, instance: PlanArguments['instance']): string[] {
  return PROVIDERS[provider].disks.filter((name) => instance === undefined || canAttach(instance.type, name));
}

/** Leaves out probed disks, whose names do not identify a product. */
function listModelNames(disks: readonly Candidate[] = []): string[] {
  return disks.filter(({ confidence }) => confidence !== 'measured').map(({ name }) => name);
}

function assertAttachable(instance: NonNullable<PlanArguments['instance']>, disks?: readonly Candidate[]): void {
  const refused = listModelNames(disks).find((name) => !canAttach(instance.type, name));
  if (refused === undefined) return;
  throw new UsageError(
    `${instance.type} cannot attach ${refused}: use --disk ${listProviderDisks(instance.provider, instance).join(' or ')}, or change --instance`,
  );
}

function assertSameProvider(
  instance: NonNullable<PlanArguments['instance']>,
  provider: ProviderName | undefined,
  disks?: readonly Candidate[],
): void {
  const providers = listModelNames(disks).map((name) => findProvider([name]));
  if ([provider, ...providers].every((each) => each === undefined || each === instance.provider)) return;
  throw new UsageError(
    `${instance.type} is only available on ${PROVIDERS[instance.provider].title}: change ${provider ? '--provider' : '--disk'}, or describe the host with --cpus and --memory`,
  );
}
