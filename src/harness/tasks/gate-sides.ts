/** Turns the sides of a gate into targets: reads their configuration files, downloads their binaries, and compares them. */
import { isDeepStrictEqual } from 'node:util';
import { OperationError, UsageError } from '../../common/base/errors.ts';
import { applyConfigFile, configure, type ConfiguredSpec, type LoadedSpec } from '../cluster/config-file.ts';
import { checkTarget, type StartedSpec, type TargetSpec } from '../cluster/index.ts';
import { listDifferences } from '../gate/differences.ts';
import { FROM_IMAGE } from '../gate/side.ts';
import { parseImage } from '../host/config/read-file.ts';
import type { Difference, Side } from '../results/gate.ts';
import { CandidateError } from './candidate-error.ts';
import type { TaskContext } from './context.ts';
import { releaseVersion, resolveEtcd } from './released-etcd.ts';
import { configureMembers, loadMemberSettings } from './started-members.ts';

export type LoadedSide = LoadedSpec | { readonly spec: Exclude<TargetSpec, StartedSpec>; readonly file?: undefined };
type Downloads = Parameters<typeof resolveEtcd>[1];

export function loadSide(given: TargetSpec, context: TaskContext): LoadedSide {
  if (given.kind === 'endpoints') return { spec: given };
  const { spec, file } = loadMemberSettings(given, context);
  if (spec.kind !== 'etcd' || spec.binary !== FROM_IMAGE) return { spec, file };
  const { path, image } = file!;
  const { version } = parseImage(image);
  if (version !== undefined) return { spec: { ...spec, binary: version }, file };
  throw new UsageError(
    `${path} has no image tag with an etcd version: name a version or a binary, as in '3.6.16 config=${path}'`,
  );
}

/** Returns undefined unless the gate starts both sides, and one of them has a configuration file. */
export async function compareSides(
  { baseline, candidate }: Readonly<Record<Side, LoadedSide>>,
  downloads: Downloads,
  context: TaskContext,
): Promise<Difference[] | undefined> {
  if (!isStarted(baseline) || !isStarted(candidate) || (baseline.file ?? candidate.file) === undefined)
    return undefined;
  const [before, after] = [applyConfigFile(baseline), applyConfigFile(candidate)];
  // The same release with the same flags needs no download.
  const isRelease = before.spec.kind === 'etcd' && releaseVersion(before.spec.binary) !== undefined;
  if (isRelease && isDeepStrictEqual(before.spec, after.spec)) return listDifferences(before, after);
  const configured = async (side: LoadedSpec): Promise<ConfiguredSpec> => {
    const { spec, unapplied } = await configure(await withBinary(side, downloads, context));
    // A release is listed by its version, and not by its path in the cache.
    return { spec: side.spec.kind === 'etcd' ? { ...spec, kind: 'etcd', binary: side.spec.binary } : spec, unapplied };
  };
  return listDifferences(await configured(baseline), await configured(candidate).catch(blameCandidate));
}

/** Returns a target that is known to be usable. */
export async function resolveSide(side: LoadedSide, downloads: Downloads, context: TaskContext): Promise<TargetSpec> {
  if (isStarted(side)) return configureMembers(await withBinary(side, downloads, context), context);
  await checkTarget(side.spec);
  return side.spec;
}

export function blameCandidate(error: unknown): never {
  throw error instanceof OperationError ? new CandidateError(error.message, { cause: error.cause }) : error;
}

function isStarted(side: LoadedSide): side is LoadedSpec {
  return side.spec.kind !== 'endpoints';
}

/** Downloads etcd if the side names a version. */
async function withBinary(
  { spec: given, file }: LoadedSpec,
  downloads: Downloads,
  context: TaskContext,
): Promise<LoadedSpec> {
  const spec =
    given.kind === 'etcd' ? { ...given, binary: await resolveEtcd(given.binary, downloads, context) } : given;
  await checkTarget(spec);
  return { spec, file };
}
