import { expect, it } from 'vitest';
import { UsageError } from '../../../src/common/base/errors.ts';
import { GLOBAL_OPTIONS } from '../../../src/harness/cli/global-options.ts';
import { resolveConflicts } from '../../../src/harness/measure/setup/options/conflicts.ts';
import { toggle, withRules, type Option, type Rule } from '../../../src/harness/measure/setup/options/options.ts';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

function outcome(rule: Rule, presetFlags: string[]): string {
  const table = { a: withRules(toggle('--a', ''), rule), b: toggle('--b', ''), c: toggle('--c', '') };
  try {
    return resolveConflicts(table, { a: true, b: true, c: false }, { presetFlags }).b ? 'kept' : 'dropped';
  } catch (error) {
    if (error instanceof UsageError) return 'rejected';
    throw error;
  }
}

it.each<[Rule, string, string]>([
  [{ ignores: ['--b'] }, 'kept', 'kept'],
  [{ usedWith: ['--c'] }, 'kept', 'kept'],
  [{ overrides: ['--b'] }, 'rejected', 'dropped'],
  [{ overrides: ['--b'], with: '--c' }, 'kept', 'kept'],
  [{ excludes: ['--b'] }, 'rejected', 'rejected'],
  [{ excludes: ['--b'], without: ['--b true'] }, 'kept', 'kept'],
  [{ excludes: ['--c'] }, 'kept', 'kept'],
  [{ requires: ['--c'] }, 'rejected', 'rejected'],
  [{ requires: ['--c', '--b'] }, 'kept', 'kept'],
])(
  'if --a has the conflict rule %j, --b is %s as a command-line flag and %s as a configured setting',
  (rule, asFlag, asSetting) => {
    expect([outcome(rule, []), outcome(rule, ['--b'])]).toEqual([asFlag, asSetting]);
  },
);

it('has no option conflict rule that names an unknown flag', () => {
  const options = COMMANDS.flatMap((command) => Object.values<Option>({ ...command.options, ...GLOBAL_OPTIONS }));
  const flags = options.map(({ flag }) => flag);
  const named = options.flatMap(({ rules = [] }) =>
    rules.flatMap((rule) => Object.values<unknown>({ ...rule }).flat()),
  );
  expect(named).toContain('--endpoints');
  expect(named.filter((name) => typeof name === 'string' && !flags.includes(name.split(' ')[0]!))).toEqual([]);
});

it.each([
  ['gp3', []],
  [
    'gp3,io2',
    ['--require-mount, --probe-duration, --endurance, --strict-host are not used with more than one --disk-model'],
  ],
])('assess --disk-model %s warns about probe options only if it skips the probe', async (models, warnings) => {
  const flags = ['--require-mount', '--probe-duration=1s', '--endurance=600TB', '--strict-host'];
  const { stderr } = await runCli(['assess', '--disk-model', models, ...flags], { signal: AbortSignal.abort() });
  expect(stderr.match(/--.* not used .*--disk-model/g) ?? []).toEqual(warnings);
});
