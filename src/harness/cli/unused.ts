/** Warns about command-line options that have no effect. They are not errors, because earlier releases accepted them. */
import { isPositional, type Option } from '../tasks/options.ts';
import { CONNECTION_OPTIONS } from '../tasks/target-options.ts';

/** Says when options are unused. A condition is a flag, a flag with its value, or the `action` argument with its value. */
interface Rule {
  readonly with?: string;
  /** The rule applies only if none of these conditions is met. */
  readonly without?: readonly string[];
  readonly unused?: readonly string[];
  readonly allBut?: readonly string[];
}

const OUTPUT_FLAGS = ['--quiet', '--verbose', '--color', '--debug', '--force'];
const CONNECTION_FLAGS = Object.values(CONNECTION_OPTIONS).map(({ flag }) => flag);
const WORKLOAD_FLAGS = ['profile', '--set', '--nodes', '--pods', '--duration', '--rate-scale', '--seed'];

const COMMON_RULES: readonly Rule[] = [
  { with: '--json', unused: ['--details', '--format'] },
  { without: ['--kubernetes'], unused: ['--image'] },
  { without: ['--hosts'], unused: ['--executable'] },
  { without: ['--etcd', '--baseline'], unused: ['--releases'] },
];

const RULES: Readonly<Record<string, readonly Rule[]>> = {
  assess: [{ with: '--endpoints', without: ['path'], unused: ['--probe-duration', '--endurance'] }],
  probe: [
    { with: '--record-facts', allBut: ['path'] },
    { with: '--from-fio', unused: ['--recipe', '--seed', '--metrics-listen'] },
  ],
  'fleet probe': [
    { without: ['--kubernetes'], unused: ['--node-selector', '--distribution'] },
    { with: '--print-yaml', unused: ['--context', '--kubeconfig', '--all-at-once', '--peer-port'] },
    {
      with: '--print-yaml',
      unused: ['--warn-above-ms', '--accept', '--report', '--junit', '--markdown', '--details', '--json'],
    },
  ],
  'fleet watch': [{ unused: ['--json'] }],
  'fleet clean': [{ unused: ['--json'] }],
  'fleet agent': [{ unused: ['--json'] }],
  run: [{ with: '--dry-run', allBut: [...WORKLOAD_FLAGS, '--database-size', '--snapshot', '--json'] }],
  plan: [
    { without: ['--endpoints'], unused: CONNECTION_FLAGS.filter((flag) => flag !== '--etcd-prefix') },
    { without: ['--endpoints', '--snapshot'], unused: ['--etcd-prefix'] },
    { without: ['--apiserver'], unused: ['--context'] },
    { with: '--format', unused: ['--details'] },
    ...['eks', 'gke', 'aks'].map((name) => ({
      with: `--provider ${name}`,
      unused: ['--disk', '--prices', '--strict-commits'],
    })),
  ],
  gate: [{ with: '--self-test', unused: ['--details', '--explain', '--output'] }],
  diagnose: [
    { with: '--offline', unused: [...CONNECTION_FLAGS, '--for'] },
    { with: '--watch', unused: ['--details', '--junit', '--markdown'] },
  ],
  alerts: [
    { with: '--json', unused: ['--rule-label'] },
    { without: ['--format prometheus-rule'], unused: ['--rule-label'] },
  ],
  profiles: [{ without: ['action show', 'action check'], unused: ['profile'] }],
  report: [
    { with: '--schema', unused: ['--format', '--details', '--report', '--junit', '--markdown'] },
    { with: '--json', without: ['--schema'], unused: ['--output'] },
  ],
  advise: [
    { with: '--verify', unused: ['--format'] },
    { without: ['--verify'], unused: ['--etcd'] },
  ],
  completion: [{ with: 'shell', unused: ['--json'] }],
};

type RawValues = ReadonlyMap<Option, readonly string[]>;

function enabledOptions(texts: RawValues): [Option, readonly string[]][] {
  const isOff = (one: Option, typed: readonly string[]): boolean =>
    one.placeholder === undefined && one.read(typed) === false;
  return [...texts].filter(([one, typed]) => typed.length > 0 && !isOff(one, typed));
}

/** The options given on the command line. Settings are excluded, because they are shared by many invocations. */
function explicitOptions(texts: RawValues, presetFlags: readonly string[]): [Option, readonly string[]][] {
  return enabledOptions(texts).filter(([{ flag }]) => !presetFlags.includes(flag) && !OUTPUT_FLAGS.includes(flag));
}

function formatUnused(found: readonly [Option, readonly string[]][], when: string): string {
  const names = found.map(([one, typed]) => (isPositional(one) ? typed.join(' ') : one.flag));
  return `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} not used ${when}`;
}

/** A warning for options that belong to a sibling subcommand. */
export function siblingOptionWarnings(
  command: string,
  texts: RawValues,
  presetFlags: readonly string[] = [],
): string[] {
  const found = explicitOptions(texts, presetFlags);
  return found.length === 0
    ? []
    : [formatUnused(found, command.includes(' ') ? `by ${command}` : 'without a subcommand')];
}

/** Warnings for unused options, one per matching rule. */
export function unusedOptionWarnings(command: string, texts: RawValues, presetFlags: readonly string[] = []): string[] {
  const conditions = enabledOptions(texts).flatMap(([{ flag }, typed]) => [flag, `${flag} ${typed[0]!.toLowerCase()}`]);
  let remaining = explicitOptions(texts, presetFlags);
  return [...(RULES[command] ?? []), ...COMMON_RULES].flatMap(
    ({ with: present, without = [], unused = [], allBut }) => {
      if (present !== undefined && !conditions.includes(present)) return [];
      if (without.some((one) => conditions.includes(one))) return [];
      const found = remaining.filter(([{ flag }]) =>
        allBut ? ![present, ...allBut].includes(flag) : unused.includes(flag),
      );
      if (found.length === 0) return [];
      remaining = remaining.filter((one) => !found.includes(one));
      const when = [
        present && `with ${formatCondition(present)}`,
        without[0] && `without ${without.map(formatCondition).join(' or ')}`,
      ];
      return formatUnused(found, when.filter(Boolean).join(' and ') || `by ${command}`);
    },
  );
}

function formatCondition(condition: string): string {
  return condition.startsWith('--') ? condition : (condition.split(' ')[1] ?? `a ${condition}`);
}
