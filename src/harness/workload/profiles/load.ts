/** Loads profiles by name or from a file. */
import { existsSync, statSync } from 'node:fs';
import { basename, extname } from 'node:path';
import { newCache } from '../../../common/base/cache.ts';
import { MistakeError, UsageError, errorMessage, nearest } from '../../../common/base/errors.ts';
import { INPUT_LIMITS, assertWithin, type InputLimit } from '../../../common/base/input-limits.ts';
import { parseYaml } from '../../../common/platform/user-yaml.ts';
import { decodeText, readUserBytes } from '../../../common/platform/user-file.ts';
import { lineOf, withLines } from '../../../common/platform/yaml-lines.ts';
import {
  type ClusterSize,
  composeProfile,
  modelDefinitionOf,
  parseProfile,
  resolveWhenSetPath,
  type Profile,
  validateProfile,
  scalesBy,
  withSteadyLoad,
} from '../index.ts';
import { projectFiles, projectText } from '../../../common/platform/process.ts';
import { STEADY_PROFILE } from './names.ts';

const EXTENSION = '.yaml';

/** The names of the shipped profiles. */
export function profileNames(): string[] {
  return projectFiles('profiles')
    .filter((file) => file.endsWith(EXTENSION))
    .map((file) => basename(file, EXTENSION))
    .sort();
}

/** The names of the gate scenarios, in the form that `--profile` accepts. */
export function gateProfileNames(): string[] {
  return projectFiles('profiles/gate')
    .map((file) => `gate/${basename(file, EXTENSION)}`)
    .sort();
}

/** The text of a shipped profile or of a file. Throws UsageError if there is none. */
export function profileText(nameOrFile: string): string {
  const isGateProfile = gateProfileNames().includes(nameOrFile);
  if (isGateProfile || profileNames().includes(nameOrFile)) return projectText(`profiles/${nameOrFile}${EXTENSION}`);
  const looksLikeFile = nameOrFile.includes('/') || ['.yaml', '.yml', '.json'].includes(extname(nameOrFile));
  if (!looksLikeFile && !existsSync(nameOrFile)) {
    const suggestion = nearest(nameOrFile, profileNames());
    const hint =
      suggestion === undefined
        ? `use a file name or one of ${profileNames().join(', ')}`
        : `did you mean ${suggestion}?`;
    throw new UsageError(`unknown profile "${nameOrFile}": ${hint}`);
  }
  try {
    if (!statSync(nameOrFile).isFile())
      throw new UsageError(`${nameOrFile} is not a file: pass a YAML file or a profile name`);
    return decodeText(readUserBytes(nameOrFile, INPUT_LIMITS.yamlFile));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot read profile ${nameOrFile}: ${errorMessage(error)}`);
  }
}

/** The cluster size and `--set` values that the user specified. */
export interface ProfileSettings extends ClusterSize {
  readonly parameters?: Readonly<Record<string, string>>;
}

/** Loads a profile and resolves its includes. Throws a one-line UsageError if it is invalid. */
export function loadProfile(nameOrFile: string, size: ClusterSize = {}): Profile {
  return load(nameOrFile, size, undefined);
}

/**
 * Loads profiles, and passes each one the parameters that it declares. Throws UsageError for a parameter that none
 * declares.
 */
export function loadProfiles(names: readonly string[], { parameters = {}, ...size }: ProfileSettings): Profile[] {
  const given = Object.entries(parameters);
  if (given.length === 0) return names.map((name) => loadProfile(name, size));
  assertKnownParameters(Object.keys(parameters), names);
  return names.map((name) => {
    const known = parameterNames(name);
    const own = given.filter(([parameter]) => known.includes(parameter));
    return load(name, size, own.length === 0 ? undefined : Object.fromEntries(own));
  });
}

/** Loads the `whenSet` variant of a profile, with every parameter at its default. */
export function loadWhenSet(nameOrFile: string): Profile {
  return load(nameOrFile, {}, {});
}

export function parameterNames(nameOrFile: string): string[] {
  const text = profileText(nameOrFile);
  // Avoids parsing every shipped profile to find the few that have parameters.
  if (profileNames().includes(nameOrFile) && !text.includes('\nparameters:')) return [];
  const profile = findShippedProfile(nameOrFile) ?? withLines(nameOrFile, text, () => readProfile(nameOrFile));
  return Object.keys(profile.parameters ?? {});
}

/**
 * Finds the shipped profiles that declare these parameters. A shared parameter, such as `controller-qps`, is attributed
 * to the profiles that the other parameters select. Throws UsageError for an unknown parameter.
 */
export function findProfilesForParameters(parameters: readonly string[]): string[] {
  const all = profileNames().map((name) => ({ name, known: parameterNames(name) }));
  const owners = parameters.map((parameter) =>
    all.flatMap(({ name, known }) => (known.includes(parameter) ? name : [])),
  );
  if (owners.some((names) => names.length === 0)) assertKnownParameters(parameters, profileNames());
  const unambiguous = owners.filter((names) => names.length === 1).flat();
  const open = owners.filter((names) => !names.some((name) => unambiguous.includes(name))).flat();
  return [...new Set([...unambiguous, ...open])];
}

function assertKnownParameters(parameters: readonly string[], names: readonly string[]): void {
  const declared = names.map((name) => ({ name, known: parameterNames(name) })).filter(({ known }) => known.length > 0);
  const all = declared.flatMap(({ known }) => known);
  const unknown = parameters.find((parameter) => !all.includes(parameter));
  if (unknown === undefined) return;
  const suggestion = nearest(unknown, all);
  const others = profileNames().filter((name) => parameterNames(name).includes(unknown));
  const parts = [
    ...(suggestion === undefined ? [] : [`did you mean ${suggestion}?`]),
    ...declared.map(({ name, known }) => `${name} accepts ${known.join(', ')}.`),
    ...(declared.length === 0 ? [`no parameters are defined in ${names.join(', ')}.`] : []),
    ...(others.length === 0 ? [] : [`"${unknown}" is a parameter of ${others.join(' and ')}.`]),
  ];
  throw new UsageError(`--set ${unknown}: unknown parameter; ${parts.join(' ')}`);
}

/** Caches parsed YAML, because one command reads the same few profiles many times. */
const cachedYaml = newCache<unknown>({ maxEntries: 50 });

function profileYaml(text: string, name: string): unknown {
  return structuredClone(cachedYaml(text, () => parseProfileYaml(text, name)));
}

/** Parses a profile, and adds a hint for an unquoted >, which YAML reads as the start of a folded scalar. */
function parseProfileYaml(text: string, name: string): unknown {
  try {
    return parseYaml(text, name, INPUT_LIMITS.profileParts);
  } catch (error) {
    const sign = /\bcomparison:\s*(>=?)/.exec(text)?.[1];
    if (sign === undefined) throw error;
    throw new UsageError(`${errorMessage(error)} (write comparison: '${sign}' with quotes)`);
  }
}

function load(nameOrFile: string, size: ClusterSize, set: ProfileSettings['parameters']): Profile {
  const text = profileText(nameOrFile);
  return withLines(nameOrFile, text, () => {
    const data = profileYaml(text, nameOrFile);
    const profile = parseProfile(data, nameOrFile, set);
    assertProfileLimits(profile, nameOrFile);
    try {
      const composed = composeForClusterSize(profile, size);
      assertProfileLimits(composed, nameOrFile);
      return nameOrFile === STEADY_PROFILE ? markAsBaseCluster(composed) : composed;
    } catch (error) {
      if (set === undefined || !(error instanceof MistakeError)) throw error;
      // Omit the line number, because users cannot edit a shipped profile.
      if (profileNames().includes(nameOrFile)) throw new UsageError(error.message);
      throw new MistakeError(resolveWhenSetPath(data, error.path), error.message);
    }
  });
}

/**
 * Scales the profile to the cluster size. If it does not scale with nodes or pods itself, the matching steady-state
 * traffic is added.
 */
function composeForClusterSize(profile: Profile, size: ClusterSize): Profile {
  const composed = composeProfile(profile, findShippedProfile, size);
  const own = scalesBy(profile, findShippedProfile);
  if ((size.nodes === undefined || own.has('node')) && (size.pods === undefined || own.has('pod'))) return composed;
  const steady = readProfile(STEADY_PROFILE);
  const isNeeded = (user: object): boolean => {
    const per = 'object' in user ? steady.objects[String(user.object)]?.per : undefined;
    return per === undefined || !own.has(per);
  };
  const rest = {
    ...steady,
    objects: Object.fromEntries(Object.entries(steady.objects).filter(([object]) => isNeeded({ object }))),
    sources: steady.sources.filter(isNeeded),
    watches: steady.watches.filter(isNeeded),
  };
  const background = composeProfile(rest, findShippedProfile, size);
  return withSteadyLoad(composed, own.size === 0 ? markAsBaseCluster(background) : background);
}

function markAsBaseCluster(steady: Profile): Profile {
  return { ...steady, baseObjects: Object.keys(steady.objects) };
}

/** Lists a profile's validation errors with their line numbers. Errors that only `loadProfile` detects are not included. */
export function listProfileErrors(nameOrFile: string): readonly { readonly line: number; readonly text: string }[] {
  const written = profileText(nameOrFile);
  const data = profileYaml(written, nameOrFile);
  if (typeof data !== 'object' || data === null || Array.isArray(data)) return [];
  return validateProfile(data)
    .map(({ path, text }) => ({ line: lineOf(written, path), text }))
    .toSorted((a, b) => a.line - b.line);
}

const shippedProfiles = new Map<string, Profile>();

function findShippedProfile(name: string): Profile | undefined {
  if (!shippedProfiles.has(name) && profileNames().includes(name)) shippedProfiles.set(name, readProfile(name));
  return shippedProfiles.get(name);
}

function readProfile(nameOrFile: string): Profile {
  return parseProfile(profileYaml(profileText(nameOrFile), nameOrFile), nameOrFile);
}

/** Throws UsageError if the profile exceeds an input limit after includes, cluster size and scaling have multiplied its numbers. */
function assertProfileLimits(profile: Profile, name: string): void {
  const check = (limit: InputLimit, field: string, ...parts: number[]): void =>
    assertWithin(limit, Math.round(parts.reduce((sum, part) => sum + part, 0)), `${name}: ${field}`);
  for (const list of ['include', 'phases', 'objects', 'sources', 'watches', 'actions'] as const) {
    check(INPUT_LIMITS.profileParts, list, Object.keys(profile[list]).length);
  }
  const objects = Object.values(profile.objects);
  check(INPUT_LIMITS.duration, 'duration', ...profile.phases.map(({ duration }) => duration / 1_000));
  check(INPUT_LIMITS.duration, 'warmup', profile.warmup / 1_000);
  check(INPUT_LIMITS.objects, 'count', ...objects.map(({ count }) => count));
  check(INPUT_LIMITS.preload, 'preload', ...objects.map(({ preload }) => preload));
  check(INPUT_LIMITS.watches, 'count', ...profile.watches.map(({ count }) => count));
  for (const source of profile.sources) {
    const { arrivals } = source;
    const field = `source "${source.name}"`;
    if (arrivals.kind === 'closed') check(INPUT_LIMITS.clients, field, arrivals.clients);
    if (arrivals.kind === 'bursts') check(INPUT_LIMITS.clients, field, arrivals.burst);
    if (arrivals.kind === 'recorded')
      check(INPUT_LIMITS.rate, field, (1_000 * arrivals.offsets.length) / (arrivals.every ?? Infinity));
    check(INPUT_LIMITS.steps, field, ...(modelDefinitionOf(source).stepCounts?.(source) ?? []));
  }
}
