/** Turns a configuration file into flags for started members. No member ever reads the file itself. */
import { parseGoDurationMs } from '../../common/base/duration.ts';
import { UsageError } from '../../common/base/errors.ts';
import { parseFlags } from '../host/config/command.ts';
import type { Detail, Entry } from '../host/config/config.ts';
import { explicitSettings } from '../host/config/parse.ts';
import { type ConfigFile, parseImage, readConfigFile } from '../host/config/read-file.ts';
import { isDuration, isSetting, isTuning, stableName, variableSetting } from '../host/config/setting-names.ts';
import { normalizeArguments } from './admission.ts';
import { findRejectedFlag } from './member-process.ts';
import type { StartedSpec } from './target.ts';

export interface LoadedSpec {
  readonly spec: StartedSpec;
  readonly file: ConfigFile | undefined;
}

export interface ConfiguredSpec {
  readonly spec: StartedSpec;
  /** The parts of the file that the members do not get. */
  readonly unapplied: readonly Detail[];
}

export const IMAGE_TAG = 'image tag';

/** The only variables that a file may pass on. Others, such as LD_PRELOAD, could run code. Source: Go's package runtime. */
const RUNTIME_VARIABLE = /^GO(MAXPROCS|GC|MEMLIMIT|DEBUG)$/;
const TLS_TUNING = /^(cipher-suites|tls-m(in|ax)-version)$/;
/** A path can be on another disk, and tokens and traces cost CPU time. */
const RELEVANT_SETTING = /^((data|wal)-dir|auth-token|enable-distributed-tracing|distributed-tracing-sampling-rate)$/;
/** Matches `NAME=value`. A script or a unit can turn an unknown variable into flags. */
const RELEVANT_VARIABLE = /^(LD_|GO[A-Z]+=|ETCD_(?!\w*(PASSWORD|SECRET|TOKEN|KEY|ARCH))|\w+=\s*--?[a-z])/;

/** Reads the file that `--config-file` or `ETCD_CONFIG_FILE` names, and removes that setting. */
export function loadConfigFile(given: StartedSpec): LoadedSpec {
  const { flags, env } = normalizeArguments(given);
  if (flags.includes('--config-file')) throw new UsageError('--config-file needs a path: write --config-file=FILE');
  const path = new Map(parseFlags(flags)).get('config-file');
  const spec = { ...given, env, flags: flags.filter((flag) => !flag.startsWith('--config-file=')) };
  return { spec, file: path ? readConfigFile(path) : undefined };
}

/** Like `applyConfigFile`, but asks the binary which settings it has. Throws UsageError if the file would keep it from starting. */
export async function configure({ spec, file }: LoadedSpec): Promise<ConfiguredSpec> {
  const unsupported: string[] = [];
  while (file !== undefined && spec.kind === 'etcd') {
    const settings = selectSettings(spec, file, unsupported);
    const rejected = await findRejectedFlag(spec.binary, formatFlags(settings));
    if (rejected === undefined || !settings.has(rejected.name)) break;
    const { name, isDefined } = rejected;
    if (isDefined) throw new UsageError(`${file.path}: ${name} has an invalid value: see ${spec.binary} --help`);
    if (file.flags?.some(([flag]) => flag === name))
      throw new UsageError(
        `${file.path}: ${spec.binary} has no flag --${name}: remove it, or use another etcd version`,
      );
    unsupported.push(name);
  }
  return applyConfigFile({ spec, file }, unsupported);
}

/** The spec's own flags and variables override the file, which overrides its distribution's defaults. */
export function applyConfigFile({ spec, file }: LoadedSpec, unsupported: readonly string[] = []): ConfiguredSpec {
  if (file === undefined) return { spec, unapplied: [] };
  const applied = selectSettings(spec, file, unsupported);
  const variables = (file.variables ?? []).filter(([name]) => !isSetting(variableSetting(name)));
  const runtime = variables.filter(
    ([name]) => RUNTIME_VARIABLE.test(name) && spec.kind === 'etcd' && !spec.env?.[name],
  );
  const settings = explicitSettings(file);
  const { repository, tag } = parseImage(file.image);
  return {
    spec: {
      ...spec,
      flags: [...formatFlags(applied), ...(spec.flags ?? [])],
      env: { ...Object.fromEntries(runtime), ...spec.env },
    },
    unapplied: [
      ...[...settings].filter(([name]) => !applied.has(name)).map(settingDetail),
      ...variables
        .filter((variable) => !runtime.includes(variable))
        .map(([name, value]) => ({ name, value, affectsPerformance: RELEVANT_VARIABLE.test(`${name}=${value}`) })),
      ...topologyDetails(settings),
      { name: 'image repository', value: repository, affectsPerformance: false },
      { name: IMAGE_TAG, value: tag, isPublic: true, affectsPerformance: true },
      ...(file.details ?? []),
    ],
  };
}

function selectSettings(spec: StartedSpec, file: ConfigFile, unsupported: readonly string[]): Map<string, string> {
  const isSupported = ([name]: Entry): boolean => !unsupported.includes(name);
  const typed = [
    ...parseFlags(spec.flags ?? []).map(([name]) => name),
    ...Object.keys(spec.env ?? {}).map(variableSetting),
  ];
  const own = [...explicitSettings(file)]
    .filter(isSupported)
    .filter(([name]) => isTuning(name) && (spec.tls === true || !TLS_TUNING.test(name)))
    .filter(([name]) => !typed.map(stableName).includes(stableName(name)));
  const taken = [...typed, ...own.map(([name]) => name)];
  const defaults = (file.defaults ?? [])
    .filter((spellings) => !spellings.some(([name]) => taken.includes(name)))
    .flatMap((spellings) => spellings.filter(isSupported).slice(0, 1));
  return new Map([...defaults, ...own]);
}

/** Gives equal settings the same spelling and order. */
function formatFlags(settings: ReadonlyMap<string, string>): string[] {
  const format = ([name, value]: Entry): string => {
    const ms = isDuration(name) ? parseGoDurationMs(value) : undefined;
    if (ms === undefined) return `--${name}=${/^(true|false)$/i.test(value) ? value.toLowerCase() : value}`;
    const roundedMs = Number(ms.toFixed(6));
    return `--${name}=${roundedMs % 1_000 === 0 ? `${roundedMs / 1_000}s` : `${roundedMs}ms`}`;
  };
  return [...settings].map(format).sort();
}

function settingDetail([name, value]: Entry): Detail {
  return {
    name,
    value,
    isPublic: isTuning(name),
    affectsPerformance: isTuning(name) || RELEVANT_SETTING.test(stableName(name)),
  };
}

/** An address does not affect performance, but the number of peers and the use of TLS do. */
function topologyDetails(settings: ReadonlyMap<string, string>): Detail[] {
  const members = new Set((settings.get('initial-cluster') ?? '').split(',').map((peer) => peer.split('=')[0]));
  const tls = (name: string): string => (settings.get(name)?.includes('https:') ? 'on' : '');
  const values = {
    'member count': String(members.size),
    'client TLS': tls('listen-client-urls'),
    'peer TLS': tls('listen-peer-urls'),
  };
  return Object.entries(values).map(([name, value]) => ({ name, value, isPublic: true, affectsPerformance: true }));
}
