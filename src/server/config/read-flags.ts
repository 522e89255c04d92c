/**
 * Reads the flags from where etcd reads them. If there is a configuration file, only the file counts. Otherwise the command
 * line wins over `ETCD_*` variables, and these win over the defaults.
 */
import { OperationError, UsageError } from '../../common/base/errors.ts';
import { ALIASES, FLAGS, findFlag, type FlagName } from './flags.ts';

/** The text of every flag, and the names of those that the user has set. */
export interface FlagValues {
  readonly text: Readonly<Record<FlagName, string>>;
  readonly given: ReadonlySet<FlagName>;
}

export interface FlagSources {
  /** Arguments after the command's name, in Go's flag syntax: `--name x`, `--name=x`, `-name x`, `--bool`. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads and parses the YAML file that --config-file names. */
  readonly readConfigFile: (path: string) => unknown;
}

/** Throws UsageError for an unparsable flag and OperationError for a rejected setting, to match etcd's exit codes. */
export function readFlags(source: FlagSources): FlagValues {
  const line = parseArguments(source.argv);
  const file = line.configFile ?? source.env['ETCD_CONFIG_FILE'];
  if (file !== undefined && file !== '') return fromFile(source.readConfigFile(file), file);
  const fromEnvironment = parseEnvironment(source.env);
  return withDefaults(new Map([...fromEnvironment, ...line.values]));
}

function parseArguments(argv: readonly string[]): { values: Map<FlagName, string>; configFile: string | undefined } {
  const values = new Map<FlagName, string>();
  const names = new Map<FlagName, string>();
  let configFile: string | undefined;
  for (let i = 0; i < argv.length; i++) {
    const match = /^--?([a-zA-Z][\w-]*)(?:=([\s\S]*))?$/.exec(argv[i]!);
    if (match === null) throw new OperationError(`unexpected argument '${argv[i]}'; write flags as --NAME=VALUE`);
    const [, name = '', inline] = match;
    const isFile = name === 'config-file';
    const known = isFile ? undefined : findFlag(name);
    if (!isFile && known === undefined) throw new UsageError(`flag provided but not defined: --${name}`);
    let value = inline;
    if (value === undefined) {
      if (known !== undefined && FLAGS[known].kind === 'flag') value = 'true';
      else if (i + 1 < argv.length) value = argv[++i]!;
      else throw new UsageError(`flag needs an argument: --${name}`);
    }
    if (isFile) configFile = value;
    else {
      refuseBothNames(names, known!, name);
      values.set(known!, value);
    }
  }
  return { values, configFile };
}

/** etcd refuses a flag that is set under its old name and its new one, because it is unclear which value counts. */
function refuseBothNames(names: Map<FlagName, string>, known: FlagName, name: string): void {
  const other = names.get(known) ?? name;
  if (other !== name) {
    throw new OperationError(`--${other} and --${name} are the same flag; use only --${known}`);
  }
  names.set(known, name);
}

function parseEnvironment(env: FlagSources['env']): Map<FlagName, string> {
  const values = new Map<FlagName, string>();
  // The current name is read last, so it wins over an alias.
  for (const name of [...Object.keys(ALIASES), ...Object.keys(FLAGS)]) {
    const value = env[`ETCD_${name.toUpperCase().replaceAll('-', '_')}`];
    if (value !== undefined && value !== '') values.set(findFlag(name)!, value);
  }
  return values;
}

/** Sections of the file, with the prefix that their flags have on the command line. */
const SECURITY_SECTIONS: ReadonlyMap<string, string> = new Map([
  ['client-transport-security', ''],
  ['peer-transport-security', 'peer-'],
]);

/** Keys in the file's TLS sections whose names differ from their flags. */
const SECTION_KEYS: Readonly<Record<string, string>> = {
  'allowed-cn': 'cert-allowed-cn',
  'allowed-hostname': 'cert-allowed-hostname',
};

function fromFile(content: unknown, path: string): FlagValues {
  if (typeof content !== 'object' || content === null || Array.isArray(content)) {
    throw new OperationError(`${path}: the configuration file must be a YAML mapping of flag names to values`);
  }
  const values = new Map<FlagName, string>();
  for (const [key, value] of Object.entries(content as Record<string, unknown>)) {
    const prefix = SECURITY_SECTIONS.get(key);
    if (prefix === undefined) setFromFile(values, key, value, path);
    else
      for (const [inner, setting] of sectionEntries(key, value, path))
        setFromFile(values, prefix + (SECTION_KEYS[inner] ?? inner), setting, path);
  }
  return withDefaults(values);
}

function setFromFile(values: Map<FlagName, string>, key: string, value: unknown, path: string): void {
  if (value === null || value === undefined) return;
  const name = findFlag(key);
  if (name === undefined) throw new OperationError(`${path}: unknown key '${key}'`);
  if (typeof value === 'object' && !Array.isArray(value))
    throw new OperationError(`${path}: '${key}' must be a value, not a mapping`);
  const written = Array.isArray(value) ? value.map(scalarText).join(',') : scalarText(value);
  // Durations in the file are nanoseconds.
  values.set(name, FLAGS[name].kind === 'duration' && /^\d+$/.test(written) ? `${written}ns` : written);
}

function sectionEntries(key: string, value: unknown, path: string): [string, unknown][] {
  if (value === null || value === undefined) return [];
  if (typeof value !== 'object' || Array.isArray(value))
    throw new OperationError(`${path}: '${key}' must be a mapping of TLS settings`);
  return Object.entries(value as Record<string, unknown>);
}

function scalarText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function withDefaults(values: ReadonlyMap<FlagName, string>): FlagValues {
  const text = Object.fromEntries(
    Object.entries(FLAGS).map(([name, spec]) => [name, values.get(name as FlagName) ?? spec.initial]),
  ) as Record<FlagName, string>;
  for (const [name, value] of values) {
    const spec = FLAGS[name];
    if ('refused' in spec && value !== spec.initial) {
      // For a flag without a default, leave the value out of the error message, because it may be a secret.
      const refused = spec.initial === '' ? name : `${name}=${value}`;
      throw new UsageError(`--${refused} is not supported: ${spec.refused}`);
    }
  }
  return { text, given: new Set(values.keys()) };
}
