/** How many generator processes a load needs, within what this machine and its cgroup allow. */
import { hostFacts } from '../host/environment.ts';
import { sum } from '../results/stats/index.ts';
import { dryRun, levelsOf, peakLevel, type Profile } from '../workload/index.ts';

/** Source: `npm run bench -- peers`; a generator then uses a third of a CPU. */
const GENERATOR_REQUESTS_PER_S = 10_000;
/** Assumed: a watch event costs a generator as much as a request, and so do this many bytes of events. */
const BYTES_PER_REQUEST = 10_000;
/** Assumed: a client that never pauses gets an answer every 5 ms. */
const CLIENT_REQUESTS_PER_S = 200;
/** Assumed: two generators are enough for such clients, because answers in large batches cost a tenth as much. */
const MOST_UNPACED_PER_S = 2 * GENERATOR_REQUESTS_PER_S;
/** Assumed: a generator takes a quarter of this. A gate has one for each side, and the rest is for the targets. */
const BYTES_PER_GENERATOR = 512 * 2 ** 20;

export type Machine = Pick<ReturnType<typeof hostFacts>, 'cpuCount' | 'cpuLimit' | 'memoryBytes' | 'memoryLimitBytes'>;

/** For the heaviest of these profiles, as they will be sent. Half of the CPUs stay for the target. */
export function generatorsFor(profiles: readonly Profile[], machine: Machine = hostFacts()): number {
  const { cpuCount = 1, cpuLimit, memoryBytes, memoryLimitBytes } = machine;
  const cpus = Math.min(cpuCount, cpuLimit ?? Infinity);
  const most = Math.floor(Math.min(cpus / 2, (memoryLimitBytes ?? memoryBytes) / BYTES_PER_GENERATOR));
  if (most <= 1) return 1;
  const needed = profiles.map((profile) => Math.ceil(peakRequestsPerS(profile) / GENERATOR_REQUESTS_PER_S));
  return Math.min(most, Math.max(1, ...needed));
}

function peakRequestsPerS(profile: Profile): number {
  const { load, durationMs } = levelsOf(profile.warmup, profile.phases);
  const [peak, mean] = [peakLevel(profile.phases), load / durationMs];
  const { sources } = dryRun({ profile, seed: 1 });
  const unpaced = sum(sources, ({ clients = 0, requestsPerS }) => (requestsPerS === undefined ? clients : 0));
  const pacedPerS = sources.map(({ clients, requestsPerS = 0 }) => (requestsPerS * peak) / (clients ? 1 : mean) || 0);
  const events = profile.sources.map((source, i) => {
    const { writtenBytes = 0, requests = 1, clients = 0 } = sources[i]!;
    // A closed loop is not rehearsed, so all its requests count as writes.
    const writesPerS =
      writtenBytes + clients === 0 ? 0 : pacedPerS[i]! || Math.min(MOST_UNPACED_PER_S, clients * CLIENT_REQUESTS_PER_S);
    return 'object' in source
      ? writesPerS * watchesPerWrite(profile, source.object) * (1 + writtenBytes / (requests || 1) / BYTES_PER_REQUEST)
      : 0;
  });
  return sum(pacedPerS) + sum(events) + Math.min(MOST_UNPACED_PER_S, unpaced * CLIENT_REQUESTS_PER_S);
}

/** Watches that read slowly on purpose leave their events in etcd. */
function watchesPerWrite({ watches, objects }: Profile, object: string): number {
  const reading = watches.filter((watch) => watch.object === object && watch.readEvery === undefined);
  return sum(reading, ({ count, scope }) => (scope === 'all' ? count : count / Math.max(1, objects[object]!.count)));
}
