/** Finds the parts of a valid profile that probably do not do what its author meant. */
import { fitProfile } from './compose.ts';
import { buildBlankKeyspace } from './keyspace.ts';
import { getShareOf, hasRounds, modelDefinitionOf, rangeScanOf, type Source } from './models.ts';
import { baseRatePerS } from './phase-rates.ts';
import { expectedOperations, peakLevel } from './plan.ts';
import type { Profile } from './profile.ts';

type ProfileWarning = Readonly<{
  code: 'missing-objects' | 'implausible-level' | 'longer-keys' | 'short-load';
  text: string;
}>;
type ObjectSource = Extract<Source, { object: string }>;

/** A profile with the options of its run. */
export interface PlannedLoad {
  readonly profile: Profile;
  readonly durationS?: number | undefined;
  readonly rateScale?: number | undefined;
  /** The backup that the members start from. Lists then read its objects. */
  readonly snapshot?: string | undefined;
}

export function profileWarnings(load: PlannedLoad): ProfileWarning[] {
  const profile = fitProfile(load.profile, load);
  const missing = profile.sources
    .filter((source) => 'object' in source)
    .flatMap((source) => {
      if (modelDefinitionOf(source).onlyDeletes) return checkDeletes(profile, source) ?? [];
      if (rangeScanOf(source)) return load.snapshot ? [] : (checkLists(profile, source) ?? []);
      return checkGets(profile, source) ?? [];
    });
  return [
    ...missing.map((text): ProfileWarning => ({ code: 'missing-objects', text })),
    ...checkLevels(load.profile).map((text): ProfileWarning => ({ code: 'implausible-level', text })),
    ...checkStandingLeases(profile).map((text): ProfileWarning => ({ code: 'short-load', text })),
  ];
}

/** A lease cannot expire in less than its TTL, however slowly etcd renews it. */
function checkStandingLeases({ sources, phases }: Profile): string[] {
  const loadMs = phases.reduce((total, { duration }) => total + duration, 0);
  return sources.flatMap((source) =>
    source.model === 'standing-leases' && source.ttl > loadMs
      ? `The load ends before the leases’ TTL of ${source.ttl / 1_000} s, so it cannot show whether they expire. Use a longer --duration.`
      : [],
  );
}

/** A key cannot be shorter than its prefix and its number. */
export function keySizeWarnings(profile: Profile, prefix: string): ProfileWarning[] {
  if (Object.values(profile.objects).every(({ keySize }) => keySize === undefined)) return [];
  return buildBlankKeyspace(profile, prefix, 1).objects.flatMap((space) => {
    const { keySize = Infinity, count } = space.kind;
    const key = space.keyOf(Math.max(0, count - 1));
    const text = `The keys have up to ${key.length} B instead of ${keySize} B, because they include the run’s prefix. Raise the key size, or use a shorter --prefix.`;
    return key.length > keySize ? { code: 'longer-keys', text } : [];
  });
}

/** The keys with which a source names the objects that it works on. */
const OBJECT_KEY = /^object$|Object$/;

/** Lists the sources that can create keys of the object. */
function findWriters({ sources }: Profile, object: string): Source[] {
  return sources.filter((source) => {
    const { arrivals } = source;
    const { writes, onlyDeletes } = modelDefinitionOf(source);
    if (!writes || onlyDeletes || getShareOf(source) === 1) return false;
    if ('rate' in arrivals && arrivals.rate === 0) return false;
    return Object.entries(source).some(([key, value]) => OBJECT_KEY.test(key) && value === object);
  });
}

/** Lists the sources that write the keys that `reader` picks from. New objects and padded keys are separate from those. */
function findKeyWriters(profile: Profile, reader: ObjectSource): Source[] {
  return findWriters(profile, reader.object).filter(
    (writer) =>
      keyBytesOf(writer) === keyBytesOf(reader) &&
      (hasRounds(writer) || modelDefinitionOf(writer).picks(writer).isAmongCount),
  );
}

function keyBytesOf(source: Source): number | undefined {
  return 'keyBytes' in source ? source.keyBytes : undefined;
}

function checkLists(profile: Profile, { name, object }: ObjectSource): string | undefined {
  const prefix = `${profile.objects[object]!.resource}/`;
  const hasKeys = Object.entries(profile.objects).some(
    ([other, { resource, preload }]) =>
      `${resource}/`.startsWith(prefix) && (preload > 0 || findWriters(profile, other).length > 0),
  );
  return hasKeys
    ? undefined
    : `Source "${name}" lists "${object}" objects that nothing creates. Set count and preload for that object.`;
}

function checkGets(profile: Profile, source: ObjectSource): string | undefined {
  const { name, object } = source;
  if (getShareOf(source) === 0) return undefined;
  if (!modelDefinitionOf(source).picks(source).isAmongCount)
    return `Source "${name}" reads keys that nothing creates, because each operation picks a new key. Use pick: uniform.`;
  if (findKeyWriters(profile, source).length > 0) return undefined;
  if (keyBytesOf(source) !== undefined)
    return `Source "${name}" reads padded keys that nothing creates. Remove keyBytes, and use preload.`;
  const { count, preload } = profile.objects[object]!;
  return preload > 0
    ? undefined
    : `Source "${name}" reads "${object}" objects that nothing creates. Add preload: ${count} to that object.`;
}

/** Assumed: if fewer deletes find a key, their median latency is that of a request that changes nothing. */
const MIN_HIT_SHARE = 0.5;

function checkDeletes(profile: Profile, source: ObjectSource): string | undefined {
  const { name, object } = source;
  const { count, preload } = profile.objects[object]!;
  const maxOperations = (each: Source): number =>
    each.arrivals.kind === 'closed' && each.arrivals.rate === undefined ? Infinity : expectedOperations(profile, each);
  const maxKeys = findKeyWriters(profile, source).reduce((total, writer) => total + maxOperations(writer), preload);
  if (maxKeys === 0)
    return `Source "${name}" deletes "${object}" objects that nothing creates. Add preload: ${count} to that object.`;
  if (maxKeys >= MIN_HIT_SHARE * maxOperations(source)) return undefined;
  return `Source "${name}" can run out of "${object}" objects to delete. Limit its rate, preload more objects, or recreate them with a put source.`;
}

/** Assumed: four times the highest level of a built-in profile. A larger number was probably meant as a rate. */
const MAX_PLAUSIBLE_LEVEL = 20;

function checkLevels(profile: Profile): string[] {
  const basePerS = baseRatePerS(profile);
  // A learned level was measured. At 1/s, a level and a rate are the same.
  if (profile.learned !== undefined || basePerS === 1) return [];
  return profile.phases.flatMap((phase) => {
    const level = peakLevel([phase]);
    if (basePerS === 0 && level > 1)
      return `Phase "${phase.name}" has level ${level}, but no source has a rate that it multiplies. Levels above 1 add no load.`;
    if (phase.peakPerS !== undefined || level <= MAX_PLAUSIBLE_LEVEL) return [];
    const peakPerS = (level * basePerS).toLocaleString('en', { maximumFractionDigits: 1 });
    return `Phase "${phase.name}" multiplies the rates by ${level}, to ${peakPerS}/s. If you meant a rate, write ${level}/s.`;
  });
}
