/** Chooses the number of generator processes for a workload, within the limits of this host and its cgroup. */
import { MIB } from '../../../common/base/byte-units.ts';
import { hostFacts } from '../host/environment.ts';
import { sum } from '../../base/stats/index.ts';
import { dryRun, buildLevels, peakLevel, type Profile } from '../../workload/index.ts';

/** Request rate per generator, which uses about a third of a CPU. Source: `npm run bench -- peers`. */
const GENERATOR_REQUESTS_PER_S = 10_000;
/** Assumed: a watch event costs a generator as much as a request, and so does this much event payload. */
const BYTES_PER_REQUEST = 10_000;
/** Assumed: a client without a rate limit gets a response every 5 ms. */
const CLIENT_REQUESTS_PER_S = 200;
/** Assumed: two generators are enough for clients without a rate limit, because batched responses cost a tenth as much. */
const MAX_UNPACED_PER_S = 2 * GENERATOR_REQUESTS_PER_S;
/**
 * Memory budget per generator. Assumed: a generator uses a quarter of this. A gate runs one per side, and the targets
 * need the rest.
 */
const BYTES_PER_GENERATOR = 512 * MIB;

export type HostResources = Pick<
  ReturnType<typeof hostFacts>,
  'cpuCount' | 'cpuLimit' | 'memoryBytes' | 'memoryLimitBytes'
>;

/**
 * Returns the number of generators for the heaviest of these scaled profiles. Half of the CPUs are reserved for the
 * target.
 */
export function chooseGeneratorCount(profiles: readonly Profile[], resources: HostResources = hostFacts()): number {
  const { cpuCount = 1, cpuLimit, memoryBytes, memoryLimitBytes } = resources;
  const cpus = Math.min(cpuCount, cpuLimit ?? Infinity);
  const maxGenerators = Math.floor(Math.min(cpus / 2, (memoryLimitBytes ?? memoryBytes) / BYTES_PER_GENERATOR));
  if (maxGenerators <= 1) return 1;
  const needed = profiles.map((profile) => Math.ceil(peakRequestsPerS(profile) / GENERATOR_REQUESTS_PER_S));
  return Math.min(maxGenerators, Math.max(1, ...needed));
}

function peakRequestsPerS(profile: Profile): number {
  const { load } = buildLevels(profile.warmup, profile.phases);
  const peak = peakLevel(profile.phases);
  const { sources } = dryRun({ profile, seed: 1 });
  const unpaced = sum(sources, ({ clients = 0, requestsPerS }) => (requestsPerS === undefined ? clients : 0));
  const pacedPerS = profile.sources.map(({ arrivals }, i) => {
    const { requests = 0, requestsPerS = 0 } = sources[i]!;
    // A dry run's rate is lower than that of the phases if operations outlast them.
    const basePerS = arrivals.kind === 'closed' ? (arrivals.rate ?? requestsPerS) : (1_000 * requests) / load;
    return basePerS * peak || 0;
  });
  const events = profile.sources.map((source, i) => {
    const { writtenBytes = 0, requests = 1, clients = 0 } = sources[i]!;
    // A dry run does not simulate closed loops, so all their requests count as writes.
    const writesPerS =
      writtenBytes + clients === 0 ? 0 : pacedPerS[i]! || Math.min(MAX_UNPACED_PER_S, clients * CLIENT_REQUESTS_PER_S);
    return 'object' in source
      ? writesPerS * watchesPerWrite(profile, source.object) * (1 + writtenBytes / (requests || 1) / BYTES_PER_REQUEST)
      : 0;
  });
  return sum(pacedPerS) + sum(events) + Math.min(MAX_UNPACED_PER_S, unpaced * CLIENT_REQUESTS_PER_S);
}

/** Returns the watch events per write. Deliberately slow watches are excluded, because their events stay queued in etcd. */
function watchesPerWrite({ watches, objects }: Profile, object: string): number {
  const reading = watches.filter((watch) => watch.object === object && watch.readEvery === undefined);
  return sum(reading, ({ count, scope }) => (scope === 'all' ? count : count / Math.max(1, objects[object]!.count)));
}
