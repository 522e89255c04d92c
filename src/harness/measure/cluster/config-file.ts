/** Turns a configuration file into flags for started members. No member ever reads the file itself. */
import { parseGoDurationMs } from '../../../common/base/duration.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { parseFlags } from '../host/config/command.ts';
import { type Detail, type Entry, isComputed } from '../host/config/config.ts';
import { explicitSettings, settingDetails } from '../host/config/settings.ts';
import { type ConfigFile, parseImage, readConfigFile } from '../host/config/read-file.ts';
import {
  hasOlderDefault,
  isDeployment,
  isDuration,
  isLocation,
  isRuntimeVariable,
  isSetting,
  isTuning,
  listDefaults,
  stableName,
  variableSetting,
} from '../host/config/setting-names.ts';
import { normalizeArguments } from './admission.ts';
import { findRejectedFlag } from './member-process.ts';
import type { StartedSpec } from './target.ts';

export interface LoadedSpec {
  readonly spec: StartedSpec;
  readonly file: ConfigFile | undefined;
}

export interface ConfiguredSpec {
  readonly spec: StartedSpec;
  /** Every value of the file. */
  readonly details: readonly Detail[];
  /** The file's keys and variables that this etcd ignores. */
  readonly ignored?: readonly string[];
}

export const IMAGE_TAG = 'image tag';

const TLS_TUNING = /^(cipher-suites|tls-m(in|ax)-version)$/;
/** A default of Talos that the bundled server would refuse. */
const ETCD_ONLY_GATE = 'CompactHashCheck=true,';

/** Reads the file that `--config-file` or `ETCD_CONFIG_FILE` names, and removes that setting. */
export function loadConfigFile(given: StartedSpec, isBaseline = false): LoadedSpec {
  const { spec, path } = splitConfigPath(given);
  const advertised = spec.flags?.filter((flag) => flag.startsWith('--advertise-client-urls='));
  return { spec, file: path ? readConfigFile(path, isBaseline, advertised) : undefined };
}

export function splitConfigPath(given: StartedSpec): { spec: StartedSpec; path: string | undefined } {
  const { flags, env } = normalizeArguments(given);
  if (flags.includes('--config-file')) throw new UsageError('--config-file needs a path: write --config-file=FILE');
  const path = new Map(parseFlags(flags)).get('config-file');
  const spec = { ...given, env, flags: flags.filter((flag) => !flag.startsWith('--config-file=')) };
  return { spec, path };
}

/** Like `applyConfigFile`, but asks the binary which settings it has. Throws UsageError if the file would keep it from starting. */
export async function configure({ spec, file }: LoadedSpec): Promise<ConfiguredSpec> {
  if (file === undefined) return applyConfigFile({ spec, file });
  const isSince36 = await hasFlag(spec, 'feature-gates');
  const unsupported = await findIgnoredKeys(spec, file, isSince36);
  while (spec.kind === 'etcd') {
    const settings = selectSettings(spec, file, unsupported);
    const rejected = await findRejectedFlag(spec.binary, formatFlags(settings));
    if (rejected === undefined || !settings.has(rejected.name)) break;
    const { name, isDefined } = rejected;
    if (isDefined) throw new UsageError(`${file.path}: ${name} has an invalid value: see ${spec.binary} --help`);
    if (parseFlags(file.args ?? []).some(([flag]) => flag === name))
      throw new UsageError(
        `${file.path}: ${spec.binary} has no flag --${name}: remove it, or use another etcd version`,
      );
    unsupported.push(name);
  }
  return applyConfigFile({ spec, file }, unsupported, isSince36);
}

/** Finds the keys and variables that are not applied, and that this etcd ignores too. */
async function findIgnoredKeys(spec: StartedSpec, file: ConfigFile, isSince36: boolean): Promise<string[]> {
  const keys = new Map(file.keys);
  // Before 3.6, etcd's YAML has no default compaction mode. Source: etcd#14894.
  const lacksMode = keys.has('auto-compaction-retention') && !keys.get('auto-compaction-mode');
  const ignored = lacksMode && !isSince36 ? ['auto-compaction-retention'] : [];
  for (const [name, value] of explicitSettings({ ...file, args: [] })) {
    if (isTuning(name) || isLocation(name) || listDefaults(name, isSince36).includes(value)) continue;
    if (!(await hasFlag(spec, name))) ignored.push(name);
  }
  return ignored;
}

export async function hasFlag(spec: StartedSpec, name: string): Promise<boolean> {
  return spec.kind !== 'etcd' || (await findRejectedFlag(spec.binary, [`--${name}=`]))?.isDefined !== false;
}

/** The spec's own flags and variables override the file, which overrides its distribution's defaults. */
export function applyConfigFile(
  { spec, file }: LoadedSpec,
  unsupported: readonly string[] = [],
  isSince36 = false,
): ConfiguredSpec {
  if (file === undefined) return { spec, details: settingDetails({}) };
  const applied = selectSettings(spec, file, unsupported);
  const variables = (file.variables ?? []).filter(([name]) => !isSetting(variableSetting(name)));
  const runtime = [...new Map(variables.map((variable) => [variable[0], variable])).values()].filter(
    ([name, value]) => isRuntimeVariable(name) && !isComputed(value) && spec.kind === 'etcd' && !spec.env?.[name],
  );
  const { repository, tag } = parseImage(file.image);
  // Without a version in the image, the file is taken to be for the tested etcd.
  const minor = Number(/^v?3\.(\d+)/.exec(tag)?.[1]);
  const isOtherVersion = isSince36 ? minor < 6 : minor >= 6;
  // A distribution has its own defaults for certificates and addresses.
  const isDefault = ([name, value]: Entry): boolean =>
    (unsupported.includes(name) && !isOtherVersion) ||
    (!(file.listeners && isDeployment(name)) &&
      listDefaults(name, isSince36).some((each) => formatFlag([name, each]) === formatFlag([name, value])));
  const distributed = new Map(file.defaults?.flat());
  const markVersion = (detail: Detail): Detail =>
    isOtherVersion &&
    detail.isDefault &&
    hasOlderDefault(detail.name, minor) &&
    distributed.get(detail.name) !== detail.value
      ? { ...detail, isDefault: false, isTestedDefault: true }
      : detail;
  const [, registry = '', image = ''] = /^([^/]*[.:][^/]*\/)?(.*)$/s.exec(repository)!;
  return {
    spec: {
      ...spec,
      flags: [...formatFlags(applied), ...(spec.flags ?? [])],
      env: { ...Object.fromEntries(runtime), ...spec.env },
    },
    ignored: unsupported.filter((name) => explicitSettings(file).has(name)),
    details: [
      ...settingDetails(file, applied, isDefault).map(markVersion),
      ...variables.map((variable) => ({
        name: variable[0],
        value: variable[1] || '""',
        isApplied: runtime.includes(variable),
      })),
      { name: 'image.registry', value: registry },
      { name: 'image repository', value: image },
      { name: IMAGE_TAG, value: tag, isPublic: true },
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
    .filter(([name, value]) => isTuning(name) && !isComputed(value) && (spec.tls === true || !TLS_TUNING.test(name)))
    .filter(([name]) => !typed.map(stableName).includes(stableName(name)));
  const taken = [...typed, ...own.map(([name]) => name)];
  const defaults = (file.defaults ?? [])
    .filter((spellings) => !spellings.some(([name]) => taken.includes(name)))
    .flatMap((spellings) => spellings.filter(isSupported).slice(0, 1))
    .map(([name, value]): Entry => [name, spec.kind === 'bundled' ? value.replace(ETCD_ONLY_GATE, '') : value]);
  return new Map([...defaults, ...own]);
}

/** Gives equal settings the same spelling and order. */
function formatFlags(settings: ReadonlyMap<string, string>): string[] {
  return [...settings].map(formatFlag).sort();
}

function formatFlag([name, value]: Entry): string {
  const ms = isDuration(name) ? parseGoDurationMs(value) : undefined;
  if (ms === undefined) return `--${name}=${/^(true|false)$/i.test(value) ? value.toLowerCase() : value}`;
  const roundedMs = Number(ms.toFixed(6));
  return `--${name}=${roundedMs % 1_000 === 0 ? `${roundedMs / 1_000}s` : `${roundedMs}ms`}`;
}
