/**
 * Turns a parsed profile into a runnable one: resolves includes, applies the cluster size, stretches, scales and
 * validates it.
 */
import { MistakeError, UsageError } from '../../common/base/errors.ts';
import { INPUT_LIMITS } from '../../common/base/input-limits.ts';
import { PODS_PER_NODE } from './defaults.ts';
import { getShareOf, hasRounds, isCompactor, type Source, modelDefinitionOf } from './models.ts';
import { resolvePhaseRates } from './phase-rates.ts';
import { withPipelines } from './pipelines.ts';
import type { Profile, WatchGroup } from './profile.ts';
import { type Arrivals, phaseLevelRange, type ObjectKind, type Phase } from './schema.ts';
import { shortenJobs } from './shorten-jobs.ts';
import { mapDefined } from '../../common/base/defined.ts';

const MAX_INCLUDE_DEPTH = 8;

type ProfileLookup = (name: string) => Profile | undefined;

/** Overrides the size of the simulated cluster. */
export interface ClusterSize {
  readonly nodes?: number | undefined;
  readonly pods?: number | undefined;
}

/** Resolves a profile's includes and applies the cluster size. Throws UsageError if the result is inconsistent. */
export function composeProfile(profile: Profile, lookup: ProfileLookup, size: ClusterSize = {}): Profile {
  const composed = compose(profile, lookup, [profile.name], size);
  checkProfile(composed);
  return resolvePhaseRates({ ...composed, watches: composed.watches.filter(({ count }) => count > 0) });
}

function compose(written: Profile, lookup: ProfileLookup, includeChain: readonly string[], size: ClusterSize): Profile {
  if (includeChain.length > MAX_INCLUDE_DEPTH) {
    throw new MistakeError(
      ['include'],
      `${includeChain[0]}: includes are nested more than ${MAX_INCLUDE_DEPTH} levels deep: ${includeChain.join(' > ')}`,
    );
  }
  const profile = withRounds(expandPipelines(applyClusterSize(written, size)));
  let result = profile;
  for (const { profile: name, scale } of profile.include) {
    if (includeChain.includes(name))
      throw new MistakeError(['include'], `${includeChain[0]} includes itself: ${[...includeChain, name].join(' > ')}`);
    const found = lookup(name);
    if (found === undefined)
      throw new MistakeError(['include'], `${profile.name} includes the unknown profile "${name}"`);
    const part = scaleProfile(compose(found, lookup, [...includeChain, name], size), scale);
    result = merge(result, part);
  }
  return { ...result, include: [] };
}

/** Whether the profile, or a profile that it includes, scales with the number of nodes or pods. */
export function scalesBy(profile: Profile, lookup: ProfileLookup): ReadonlySet<'node' | 'pod'> {
  const found = new Set<'node' | 'pod'>();
  const seen = new Set<string>();
  const visit = (part: Profile | undefined): void => {
    if (part === undefined || seen.has(part.name)) return;
    seen.add(part.name);
    for (const { per } of [...Object.values(part.objects), ...part.sources]) if (per !== undefined) found.add(per);
    for (const { profile: name } of part.include) visit(lookup(name));
  };
  visit(profile);
  return found;
}

/** Multiplies every rate and count marked `per` node or pod by the number of nodes or pods. */
function applyClusterSize(profile: Profile, size: ClusterSize): Profile {
  const { nodes, pods } = profile.cluster;
  // A profile without a node count has no pods-per-node ratio of its own.
  const podsPerNode = nodes > 1 ? pods / nodes : PODS_PER_NODE;
  const podsForNodes = size.nodes === undefined ? pods : scaleCount(size.nodes, podsPerNode);
  const cluster = { nodes: size.nodes ?? nodes, pods: size.pods ?? podsForNodes };
  const multiplierFor = (per: 'node' | 'pod'): number => (per === 'node' ? cluster.nodes : cluster.pods);
  return {
    ...profile,
    cluster,
    objects: mapDefined(profile.objects, ({ per, ...object }) =>
      per === undefined ? object : scaleObject(object, multiplierFor(per)),
    ),
    sources: profile.sources.map(({ per, ...source }) =>
      per === undefined ? (source as Source) : scaleSource(source, multiplierFor(per)),
    ),
  };
}

function expandPipelines(profile: Profile): Profile {
  return profile.sources.reduce((whole, source) => {
    if (source.model !== 'jobs' || source.system === undefined || source.system === 'pods') return whole;
    checkSource(profile, source, kindLookup(profile));
    if (whole.pipelines === undefined) return withPipelines(whole, source, source.system);
    throw new MistakeError(
      ['sources', profile.sources.indexOf(source), 'system'],
      `${profile.name}: only one source can use system tekton or argo: merge the jobs of "${source.name}" into the first one`,
    );
  }, profile);
}

/** Derives rates and object counts for round-based sources. A profile without phases runs for one round. */
function withRounds(profile: Profile): Profile {
  const objects = { ...profile.objects };
  let roundMs = profile.pipelines?.jobMs ?? 0;
  const sources = profile.sources.map((source): Source => {
    if (!hasRounds(source)) return source;
    checkSource(profile, source, kindLookup(profile));
    const round = modelDefinitionOf(source).round!(source);
    for (const [name, numbers] of Object.entries(round.objects)) {
      const kind = objects[name]!;
      if (kind.count > 0 || kind.preload > 0) {
        throw new MistakeError(
          ['objects', name],
          `${profile.name}: source "${source.name}" computes count and preload for object "${name}": remove both keys, or give the source its own object`,
        );
      }
      objects[name] = { ...kind, ...numbers };
    }
    roundMs = Math.max(roundMs, round.durationMs);
    return { ...source, arrivals: { kind: 'constant', rate: round.ratePerS } };
  });
  if (profile.phases.length > 0) return { ...profile, objects, sources };
  if (roundMs === 0) {
    throw new MistakeError(
      ['phases'],
      `${profile.name} has no phases: add one, or add a source with model rollout or jobs`,
    );
  }
  return { ...profile, objects, sources, phases: [{ kind: 'hold', name: 'load', duration: roundMs, level: 1 }] };
}

/** Adds the objects, sources, watches and actions of an included profile. Its phases, warm-up and thresholds are ignored. */
function merge(including: Profile, part: Profile): Profile {
  const objects = { ...part.objects };
  for (const [name, object] of Object.entries(including.objects)) {
    const other = objects[name];
    if (other !== undefined && JSON.stringify(other) !== JSON.stringify(object)) {
      throw new MistakeError(
        ['objects', name],
        `${including.name}: object "${name}" is defined differently in the included profile "${part.name}"`,
      );
    }
    objects[name] = object;
  }
  // Several profiles include the kube-apiserver health check, but a cluster runs it only once.
  const isNew = (source: Source): boolean =>
    'object' in source || !including.sources.some(({ name, model }) => name === source.name && model === source.model);
  return {
    ...including,
    objects,
    sources: concatUnique(including, { ...part, sources: part.sources.filter(isNew) }, 'sources'),
    watches: concatUnique(including, part, 'watches'),
    actions: [...including.actions, ...part.actions],
  };
}

function concatUnique<Key extends 'sources' | 'watches'>(including: Profile, part: Profile, key: Key): Profile[Key] {
  const clash = including[key].find((mine) => part[key].some((other) => other.name === mine.name));
  if (clash !== undefined) {
    throw new MistakeError(
      [key],
      `${including.name}: the included profile "${part.name}" also has "${clash.name}" under ${key}`,
    );
  }
  return [...including[key], ...part[key]] as Profile[Key];
}

/** Multiplies all rates and counts. Counts above 0 stay at least 1. */
function scaleProfile(profile: Profile, factor: number): Profile {
  return {
    ...scaleRates(profile, factor),
    objects: mapDefined(profile.objects, (object) => scaleObject(object, factor)),
    watches: profile.watches.map((watch): WatchGroup => ({
      ...watch,
      count: scaleCount(watch.count, factor),
      ...(watch.behind !== undefined && { behind: scaleCount(watch.behind, factor) }),
    })),
  };
}

/** Multiplies all rates, and the clients of closed loops. Objects stay as they are. */
export function scaleRates(profile: Profile, factor: number): Profile {
  return {
    ...profile,
    sources: profile.sources.map((source) => scaleSource(source, factor)),
  };
}

/** Stretches or shortens warm-up and phases to this measured time. The warm-up never gets longer. */
export function stretchProfile(profile: Profile, durationMs: number): Profile {
  const factor = durationMs / measuredMs(profile);
  const isRound = profile.pipelines !== undefined || profile.sources.some(hasRounds);
  return {
    ...profile,
    // A round can take hours, so a proportional warm-up would shrink to nothing.
    warmup: Math.min(profile.warmup, isRound ? durationMs : profile.warmup * factor),
    phases: profile.phases.map((phase) => ({ ...phase, duration: phase.duration * factor })),
    ...shortenJobs(profile, factor),
    actions: profile.actions.map((action) => ({
      ...action,
      at: action.at * factor,
      for: action.for * factor,
    })),
  };
}

/** The total duration of the phases, excluding the warm-up. */
export function measuredMs(profile: Profile): number {
  return profile.phases.reduce((sum, phase) => sum + phase.duration, 0);
}

/** Returns the phases with their start and end times, relative to the start of the warm-up. */
export function timedPhases({ warmup, phases }: Profile): (Phase & { startMs: number; endMs: number })[] {
  let atMs = warmup;
  return phases.map((phase) => ({ ...phase, startMs: atMs, endMs: (atMs += phase.duration) }));
}

export function preloadedObjects({ objects }: Profile): number {
  return Object.values(objects).reduce((total, { preload }) => total + preload, 0);
}

function scaleSource(source: Source, factor: number): Source {
  return { ...source, arrivals: scaleArrivals(source.arrivals, factor) } as Source;
}

function scaleArrivals(arrivals: Arrivals, factor: number): Arrivals {
  switch (arrivals.kind) {
    case 'constant':
    case 'poisson':
    case 'bursts':
      return { ...arrivals, rate: arrivals.rate * factor };
    case 'recorded':
      return {
        ...arrivals,
        offsets: arrivals.offsets.map((offset) => offset / factor),
        ...(arrivals.every === undefined ? {} : { every: arrivals.every / factor }),
      };
    case 'closed':
      return {
        ...arrivals,
        clients: scaleCount(arrivals.clients, factor),
        ...(arrivals.rate === undefined ? {} : { rate: arrivals.rate * factor }),
      };
  }
}

function scaleObject(object: ObjectKind, factor: number): ObjectKind {
  const count = scaleCount(object.count, factor);
  return { ...object, count, preload: Math.min(count, scaleCount(object.preload, factor)) };
}

function scaleCount(count: number, factor: number): number {
  return count === 0 ? 0 : Math.max(1, Math.round(count * factor));
}

/** Applies the duration and rate scale to a profile. Throws UsageError if a rate is too high for any generator. */
export function fitProfile(
  profile: Profile,
  { durationS, rateScale }: { readonly durationS?: number | undefined; readonly rateScale?: number | undefined },
): Profile {
  const stretched = durationS === undefined ? profile : stretchProfile(profile, durationS * 1_000);
  const fitted = rateScale === undefined ? stretched : scaleRates(stretched, rateScale);
  checkRates(fitted);
  return (durationS ?? 0) * 1_000 > Math.max(measuredMs(profile), 3 * COMPACT_EVERY_MS)
    ? withCompactor(fitted)
    : fitted;
}

/** Source: kube-apiserver, --etcd-compaction-interval. */
const COMPACT_EVERY_MS = 300_000;

/**
 * Adds periodic compaction, without which hours of history would fill the quota. Profiles with actions are left alone,
 * because they may fill it on purpose.
 */
function withCompactor(profile: Profile): Profile {
  if (profile.actions.length > 0 || profile.sources.some(isCompactor)) return profile;
  const arrivals = { kind: 'constant', rate: 1_000 / COMPACT_EVERY_MS } as const;
  return {
    ...profile,
    sources: [...profile.sources, { name: 'compactor', model: 'compact', pace: 'steady', arrivals }],
  };
}

/** Looks up an object definition, or throws. `user` describes the referring source or watch at `path`, for the error. */
type KindLookup = (user: string, object: string, path: readonly PropertyKey[]) => ObjectKind;

function kindLookup(profile: Profile): KindLookup {
  const known = Object.keys(profile.objects);
  return (user, object, path) => {
    const found = profile.objects[object];
    if (found === undefined) {
      throw new MistakeError(
        path,
        `${profile.name}: ${user} uses the unknown object "${object}": add it to objects` +
          (known.length === 0 ? '' : `, or use ${known.join(', ')}`),
      );
    }
    return found;
  };
}

/** Throws UsageError for errors that only the composed profile shows. */
function checkProfile(profile: Profile): void {
  const kindOf = kindLookup(profile);
  if (profile.sources.length === 0)
    throw new MistakeError(
      ['sources'],
      `${profile.name} has no sources: add sources, or include a profile that has them`,
    );
  for (const key of ['phases', 'sources', 'watches'] as const) checkNames(profile, key);
  checkActions(profile);
  for (const [name, object] of Object.entries(profile.objects)) {
    if (object.preload > object.count) {
      throw new MistakeError(
        ['objects', name, 'preload'],
        `${profile.name}: objects.${name}: preload ${object.preload} must not exceed count ${object.count}`,
      );
    }
  }
  for (const source of profile.sources) checkSource(profile, source, kindOf);
  for (const watch of profile.watches) {
    const path = ['watches', profile.watches.indexOf(watch), 'object'];
    const object = kindOf(`watch "${watch.name}"`, watch.object, path);
    if (watch.scope === 'one' && object.count === 0) {
      throw new MistakeError(
        path,
        `${profile.name}: watch "${watch.name}" with scope one needs a count above 0 for object "${watch.object}"`,
      );
    }
    // Revisions before the preload may be compacted, or belong to another client.
    const preloaded = preloadedObjects(profile);
    if ((watch.behind ?? 0) > preloaded) {
      throw new MistakeError(
        path.with(-1, 'behind'),
        `${profile.name}: watch "${watch.name}" starts ${watch.behind} revisions behind, but the preload writes only ${preloaded}: preload more objects`,
      );
    }
  }
}

const MAX_RATE_PER_S = INPUT_LIMITS.rate.max;

/** Throws UsageError for rates that no generator can send. Even planning such a workload would take too long. */
function checkRates(profile: Profile): void {
  const highest = Math.max(...profile.phases.map(phaseLevelRange).flatMap(({ from, to }) => [from, to]));
  for (const { name, arrivals, pace } of profile.sources) {
    if (!('rate' in arrivals) || arrivals.rate === undefined) continue;
    const perS = arrivals.rate * (pace === 'steady' ? 1 : highest);
    if (perS <= MAX_RATE_PER_S) continue;
    throw new UsageError(
      `${profile.name}: source "${name}" has a rate of ${perS.toLocaleString('en', { maximumFractionDigits: 0 })}/s; the maximum is ${MAX_RATE_PER_S.toLocaleString('en')}/s`,
    );
  }
}

/** Reports identify phases, sources and watches by name. Sources with the same name would also get the same random numbers. */
function checkNames(profile: Profile, key: 'phases' | 'sources' | 'watches'): void {
  const names = profile[key].map(({ name }) => name);
  const twice = names.find((name, i) => names.indexOf(name) < i);
  if (twice !== undefined)
    throw new MistakeError(
      [key, names.lastIndexOf(twice)],
      `${profile.name}: the name "${twice}" is used twice under ${key}`,
    );
}

/** Rejects actions after the last phase, whose effect nothing would measure. */
function checkActions(profile: Profile): void {
  const endMs = measuredMs(profile);
  const late = profile.actions.find(({ at }) => at >= endMs);
  if (late === undefined) return;
  throw new MistakeError(
    ['actions', profile.actions.indexOf(late)],
    `${profile.name}: action "${late.do}" at ${late.at / 1_000} s must start before the phases end at ${endMs / 1_000} s`,
  );
}

/** Whether the source changes the first `count` keys of the object. */
function rewritesKeys(source: Source, object: string): boolean {
  if (!('object' in source) || source.object !== object) return false;
  const model = modelDefinitionOf(source);
  return model.writes && getShareOf(source) < 1 && model.picks(source).isAmongCount;
}

function checkSource(profile: Profile, source: Source, kindOf: KindLookup): void {
  const path = ['sources', profile.sources.indexOf(source), 'object'];
  const user = `source "${source.name}"`;
  const model = modelDefinitionOf(source);
  if ('object' in source && kindOf(user, source.object, path).count === 0 && model.picks(source).isAmongCount) {
    throw new MistakeError(path, `${profile.name}: ${user} needs a count above 0 for object "${source.object}"`);
  }
  // Two key spaces of the same length would share their keys, which the consistency check cannot follow.
  if ('keyBytes' in source && source.keyBytes !== undefined && profile.objects[source.object]!.keySize !== undefined) {
    throw new MistakeError(
      path,
      `${profile.name}: ${user}: remove keyBytes, because object "${source.object}" has keySize`,
    );
  }
  if (source.model === 'standing-leases') {
    const writer = profile.sources.find((other) => rewritesKeys(other, source.object));
    if (writer !== undefined) {
      throw new MistakeError(
        path,
        `${profile.name}: source "${writer.name}" would detach the keys of object "${source.object}" from their standing leases: give it another object`,
      );
    }
  }
  const wrong = model.check?.(source, (object) => void kindOf(user, object, path));
  if (wrong !== undefined) throw new MistakeError(path, `${profile.name}: ${user}: ${wrong}`);
}
