/** Improves the error of a wrong call with what the profiles know. Only a wrong call loads this module. */
import { existsSync } from 'node:fs';
import { nearest, UsageError } from '../../common/base/errors.ts';
import { parameterNames, profileNames, profileText } from '../workload/profiles/load.ts';
import { isPositional, type Option } from '../measure/setup/options/options.ts';
import {
  BENCHMARK_FLAG_HINTS,
  benchmarkCommandHint,
  benchmarkProfile,
  benchmarkSetting,
  isBenchmarkCommand,
  setFlag,
  type Setting,
} from './benchmark-tool.ts';
import { ADDRESS, StrayArgumentError, UnknownFlagError } from './command-line.ts';
import { splitFlag } from './flag-word.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { resolveSubcommand } from './group.ts';
import type { Usage } from './usage.ts';

interface TypedFlag {
  readonly flag: string;
  readonly value: string | undefined;
}

/** What can be read from a command line that does not parse. */
interface Call {
  /** The flags that the command has. */
  readonly known: readonly string[];
  readonly unknown: readonly TypedFlag[];
  readonly profiles: readonly string[];
}

/** Returns an error with better advice, or else `error`. `presets` are the arguments from etcdmark.yaml and the environment. */
export function withHint(
  error: UsageError,
  command: Usage,
  argv: readonly string[],
  presets: readonly string[],
): UsageError {
  const options = Object.values({ ...resolveSubcommand(command, argv).options, ...GLOBAL_OPTIONS });
  const typed = scanCall(options, argv);
  const call = typed.profiles.length > 0 ? typed : { ...typed, profiles: scanCall(options, presets).profiles };
  const text = explainBenchmarkCommand(typed) ?? explainFlag(error, call) ?? explainArgument(error, call);
  return text === undefined ? error : new UsageError(text);
}

function scanCall(options: readonly Option[], argv: readonly string[]): Call {
  const known = options.filter((option) => !isPositional(option)).map(({ flag }) => flag);
  const flags: TypedFlag[] = [];
  const positionals: string[] = [];
  const words = [...argv];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!word.startsWith('-')) {
      positionals.push(word);
      continue;
    }
    const { flag, isNegated, value } = splitFlag(word);
    const option = options.find((each) => each.flag === flag);
    const next = words[0] ?? '-';
    const isValueNext = option
      ? option.placeholder !== undefined
      : !next.startsWith('-') && !isBenchmarkCommand(next) && !profileNames().includes(next);
    if (!isNegated) flags.push({ flag, value: value ?? (isValueNext ? words.shift() : undefined) });
  }
  const profiles = [
    ...(options.some(({ flag }) => flag === 'profile') ? positionals.slice(0, 1) : []),
    ...flags.flatMap(({ flag, value }) => (flag === '--profile' ? (value ?? []) : [])),
  ];
  return {
    known,
    unknown: flags.filter(({ flag }) => !known.includes(flag)),
    profiles: known.includes('--set') ? profiles : [],
  };
}

function explainBenchmarkCommand({ known, unknown, profiles }: Call): string | undefined {
  const name = profiles.find((profile) => isBenchmarkCommand(profile) && !existsSync(profile));
  if (name === undefined) return undefined;
  const profile = benchmarkProfile(name);
  const settings = profile === undefined ? [] : unknown.flatMap((typed) => findSettings(typed, [profile]));
  const prefix = known.includes('--profile') ? '--profile' : 'etcdmark run';
  return `unknown profile "${name}": ${benchmarkCommandHint(name, prefix, settings)}`;
}

function explainFlag(error: UsageError, call: Call): string | undefined {
  if (!(error instanceof UnknownFlagError) || !call.known.includes('--set')) return undefined;
  const typed = call.unknown.find(({ flag }) => flag === splitFlag(error.flag).flag);
  const hint = typed && flagHint(typed, call);
  return hint && `unknown flag ${error.flag}: ${hint}`;
}

function flagHint(typed: TypedFlag, { known, profiles }: Call): string | undefined {
  const [own] = findSettings(typed, profiles);
  if (own !== undefined) return `use ${settingFlag(own, known)}`;
  const owners = profileNames().filter((profile) => findSettings(typed, [profile]).length > 0);
  const [shipped] = findSettings(typed, owners);
  if (shipped !== undefined) return `use ${settingFlag(shipped, known)} with the profile ${owners.join(' or ')}`;
  // Only the commands that send requests have --client.
  if (known.includes('--client') && BENCHMARK_FLAG_HINTS.has(typed.flag)) return BENCHMARK_FLAG_HINTS.get(typed.flag);
  const parameters = (profiles.length > 0 ? profiles : profileNames()).flatMap(readableParameters);
  const meant = nearest(typed.flag, [...known, ...parameters.map((name) => `--${name}`)]);
  return meant === undefined || known.includes(meant)
    ? undefined
    : `did you mean ${setFlag([meant.slice(2), undefined])}?`;
}

/** Several values are a sweep, but `1,000` is one number. */
function settingFlag(setting: Setting, known: readonly string[]): string {
  const isList = /,(?!000\b)/.test(setting[1] ?? '');
  return setFlag(setting, isList && known.includes('--sweep') ? '--sweep' : '--set');
}

/** The setting that the flag stands for in each profile that has it. */
function findSettings({ flag, value }: TypedFlag, profiles: readonly string[]): Setting[] {
  const candidates = [[flag.slice(2), value] as const, benchmarkSetting(flag, value)];
  return profiles.flatMap((profile): Setting[] => {
    const names = readableParameters(profile);
    const [name, given = ''] = candidates.find((candidate) => candidate && names.includes(candidate[0])) ?? [];
    if (name === undefined) return [];
    // `benchmark` takes sizes in bytes, without a unit.
    if (name.endsWith('-size') && /^\d+$/.test(given)) return [[name, `${given}B`]];
    return [[name, isSafeToEcho(given, profile) ? given : undefined]];
  });
}

const QUANTITIES = /^(\d[\d.]*([kKMG]i?B?|B|ms|[smhd%])?(\/(s|min|h))?(,|$))+$/;

/** Any other value may be a password. A word of a shipped profile, such as `tekton`, is public. */
function isSafeToEcho(value: string, profile: string): boolean {
  if (QUANTITIES.test(value) || value === 'true' || value === 'false') return true;
  return value !== '' && profileNames().includes(profile) && profileText(profile).split(/\W+/).includes(value);
}

/** A missing or invalid profile has its own error, once the flags are right. */
function readableParameters(profile: string): string[] {
  try {
    return parameterNames(profile);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

/** The flag that an argument of each form belongs to. The first one that the command has is suggested. */
const ARGUMENT_FORMS: readonly (readonly [flag: string, form: RegExp])[] = [
  ['--snapshot', /(\.(db|snap|snapshot)|\/db)(\.gz|\.zst|\.zip)?$/i],
  ['--prometheus', /:9090\/?$/],
  ['--apiserver', /:6443\/?$|kubeconfig|\.kube\/|admin\.conf$/],
  ['--endpoints', ADDRESS],
  ['--set', /^[a-z-]+=./],
  ['--profile', /\.ya?ml$/i],
  ['--nodes', /^\d+$/],
];

function explainArgument(error: UsageError, { known }: Call): string | undefined {
  if (!(error instanceof StrayArgumentError)) return undefined;
  const { argument } = error;
  const flags = ARGUMENT_FORMS.flatMap(([flag, form]) => (form.test(argument) ? flag : []));
  const meant = (profileNames().includes(argument) ? ['--profile'] : flags).find((flag) => known.includes(flag));
  return meant && `unexpected argument '${argument}': did you mean ${meant} ${argument}?`;
}
