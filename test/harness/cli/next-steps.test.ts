/** Every next step that a report can print works when it is pasted, for each command that can print it. */
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { withOptions } from '../../../src/common/base/shell.ts';
import { nextStep, STEPS } from '../../../src/harness/rules/run/next-steps.messages.ts';
import { renderText } from '../../../src/harness/jobs/reports.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { formatCommandLine, type TaskContext } from '../../../src/harness/measure/setup/context.ts';
import { resolveWorkload, type RunArguments } from '../../../src/harness/jobs/benchmark/task.ts';
import { runCli } from '../../support/cli.ts';
import { optionsOf, parseOptions, wordsOf } from '../../support/command-lines.ts';
import { COMMANDS } from '../../support/commands.ts';
import { buildRun } from '../../support/run-builder.ts';

const SOURCE = join(import.meta.dirname, '../../../src');

function parsed(line: string): unknown {
  const [, name, ...words] = wordsOf(line);
  return parseOptions(optionsOf(name!), words, name!);
}

describe('a suggested command that reruns the workload', () => {
  const typed = [
    'run event-flood',
    'run event-flood --disk-model gp3 --duration=5s --slo p99<50ms',
    'run event-flood --endpoints a:2379 --generators 2 --json',
    'run event-flood --endpoints a:2379 --kubernetes',
    'run event-flood --endpoints a:2379 --hosts=a,b',
    'assess --details --disk-model=gp3 --duration 5s',
    'assess --endpoints a:2379',
  ];

  it.each(typed)('is a valid command line when derived from %s', (line) => {
    const kind = line.includes('--endpoints') ? 'endpoints' : 'bundled';
    const run = { ...buildRun({ durationS: 2, kind }), command: formatCommandLine(line.split(' ')) };
    for (const name of Object.keys(STEPS) as (keyof typeof STEPS)[]) {
      if (name === 'realEtcd' && kind === 'endpoints') continue;
      const args = parsed(nextStep(name, run).replace(/^.*?: /, '')) as RunArguments;
      if (line.startsWith('run')) resolveWorkload(args, { env: {} } as TaskContext);
    }
  });

  it('stays on one line of a narrow terminal', () => {
    const command = `etcdmark run event-flood --endpoints ${'member:2379,'.repeat(9)}last:2379 --cacert ca.pem`;
    const run = buildRun({ durationS: 2, kind: 'endpoints' });
    const steadyState = { reached: false, fromS: null, text: 'It kept changing.' };
    expect(renderText(runResult({ ...run, command, steadyState }), { width: 60 })).toContain(
      `${command} --duration 60s\n`,
    );
  });
});

it.each([
  ['--details=true --json=false --nodes 3', '--nodes 3 --json'],
  [`'--output=a b.html' --details --nodes 3`, '--nodes 3 --json'],
  [
    `--output 'it'\\''s --details.html' --no-details --profile 'a --output b.yaml'`,
    `--profile 'a --output b.yaml' --json`,
  ],
  ['--details . -- --output', '. --json -- --output'],
])('replaces --output and --details with --json in %s', (before, after) => {
  const changes = { '--output': false, '--details': false, '--json': true };
  expect(withOptions(`etcdmark plan ${before}`, changes)).toBe(`etcdmark plan ${after}`);
});

it('prints valid commands for verifying the volume of a plan', async () => {
  const { stdout } = await runCli(['plan', '--nodes', '3', '--details=true', '--json=false']);
  const [, command] = /Add --json > plan.json, and run (etcdmark .*)/.exec(stdout)!;
  parsed(command!);
});

/** The commands that print the sentences of a file. The first match counts, and without one they are `run` and `assess`. */
const PRINTERS: readonly (readonly [RegExp, ...string[]])[] = [
  [/(run|benchmark\/report)\/sweep(-answer)?\.ts$/, 'run'],
  [/gate\/rules\/compare|regression\/conditions/, 'compare'],
  // These steps are for the next night's run.
  [/gate\/rules\/newest/, 'run'],
  [/gate/, 'gate'],
  [/diagnosis\/causes/, 'diagnose', 'run', 'assess'],
  [/diagnosis\/run/, 'run', 'assess'],
  [/diagnosis|operations\/rules/, 'diagnose'],
  [/(disk|disk\/report|parts)\/(probe|warnings)/, 'probe', 'assess'],
  [/plan|rules\/estimate/, 'plan'],
  [/disk-comparison/, 'run'],
  [/backup/, 'backup'],
  [/fleet/, 'fleet'],
  [/runbook/, 'runbook'],
];

/** The texts in the code, with `1` for each value that is filled in. */
function sentencesIn(file: string): string[] {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node)) found.push(node.text);
    if (ts.isTemplateExpression(node))
      found.push([node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join('1'));
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, readFileSync(join(SOURCE, file), 'utf8'), ts.ScriptTarget.Latest));
  return found.flatMap((text) => text.split('\n')).filter((text) => text.includes(' '));
}

const NAMES = COMMANDS.map(({ name }) => name).join('|');
const ETCD_FLAGS = readFileSync(join(SOURCE, 'server/config/flags.ts'), 'utf8');
const OTHER_PROGRAM = /\b(fio|k3s|kube-apiserver|etcdctl|kubeadm|kubectl)\b/;

/** A command after a colon is pasted up to the end of the line. Any other flag is added to the command that is named, or that printed it. */
function faultsOf(sentence: string, printers: readonly string[]): string[] {
  const pasted = new RegExp(`: (etcdmark (?:${NAMES})\\b.*)`).exec(sentence)?.[1];
  if (pasted !== undefined && !/ (tells|makes) /.test(pasted)) {
    if (/[();]|\.( |$)/.test(pasted)) return ['other words follow the command'];
    try {
      parsed(pasted);
      return [];
    } catch (error) {
      return [String(error)];
    }
  }
  const named = new RegExp(`etcdmark (${NAMES}) |\\b(probe) it with`).exec(sentence)?.slice(1).filter(Boolean);
  const flags = OTHER_PROGRAM.test(sentence) ? [] : (sentence.match(/(?<![\w-])--[a-z][\w-]*/g) ?? []);
  return flags
    .filter((flag) => !ETCD_FLAGS.includes(`  '${flag.slice(2)}': `))
    .flatMap((flag) =>
      (named ?? printers).flatMap((name) => {
        const option = Object.values(optionsOf(name)).find((one) => one.flag === flag);
        if (option === undefined) return `${name} has no ${flag}`;
        return option.placeholder !== undefined && sentence.endsWith(`: ${flag}`) ? `${flag} needs a value` : [];
      }),
    );
}

it.each([
  ['Run the load generator on other machines (--hosts)', 'assess has no --hosts'],
  ['Run longer: --duration', '--duration needs a value'],
  ['Measure it: etcdmark probe PATH (PATH is its directory)', 'other words follow'],
  ['Free space: etcdmark runbook recover', 'recover'],
])('detects the invalid command or flag in "%s"', (sentence, fault) => {
  expect(faultsOf(sentence, ['assess']).join()).toContain(fault);
});

/** Without endpoints, these commands use the etcd on the host where they are pasted. */
const CLUSTER_COMMAND =
  /etcdmark (runbook |learn\b|diagnose(?! --offline)|plan --endpoints)|etcdctl (alarm|compact|defrag|del|endpoint|get|member|move-leader|put)\b/;

it('hard-codes no commands that connect to a cluster in src/harness messages, except in an allowlist', () => {
  const files = readdirSync(join(SOURCE, 'harness'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .filter((name) => CLUSTER_COMMAND.test(readFileSync(join(SOURCE, 'harness', name), 'utf8')));
  const found = files.flatMap((name) =>
    sentencesIn(join('harness', name)).flatMap((text) => (CLUSTER_COMMAND.test(text) ? `${name}: ${text}` : [])),
  );
  const mentions = [
    // These describe another tool's output, or an input file.
    /^(measure\/probe\/other-tools|jobs\/plan\/options|jobs\/benchmark\/verify-timeouts)\.ts: /,
    // These are about the etcd on the host that runs the command.
    /^rules\/disk\/checks\.messages\.ts: To check whether this still happens/,
    /^measure\/probe\/scratch\.ts: free up space/,
    /^jobs\/plan\/report\/lines\.ts: The disk is modeled/,
    /^jobs\/disk\/fleet\/probe-fleet\.ts: .* cannot monitor the etcd leader/,
  ];
  expect(found.filter((text) => !mentions.some((mention) => mention.test(text)))).toEqual([]);
});

it('suggests only valid commands and flags in verdict and report messages', () => {
  const files = globSync(['harness/{rules,report/{parts,settings}}/**', 'harness/jobs/*/{rules/**,report/*}'], {
    cwd: SOURCE,
  })
    .filter((file) => !/\.(messages|result)\.ts$/.test(file))
    // These name only the flags of other programs.
    .filter((file) => file.endsWith('.ts') && !/(probe-recipes|thresholds|fio)\.ts$/.test(file));
  expect(files.length).toBeGreaterThan(80);
  const faults = files.flatMap((file) => {
    const [, ...printers] = PRINTERS.find(([pattern]) => pattern.test(file)) ?? [file, 'run', 'assess'];
    return sentencesIn(file).flatMap((one) => faultsOf(one, printers).map((fault) => `${file}: ${one}: ${fault}`));
  });
  expect(faults, faults.join('\n')).toEqual([]);
});
