/** The GitHub action and the GitLab component: their form, and their steps run as scripts. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { type MockGitHub, startMockGitHub, TOKENS } from './mock-github.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-ci-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Source: GitHub's "Metadata syntax", for composite actions. */
const ActionSchema = z.strictObject({
  name: z.string(),
  description: z.string(),
  inputs: z.record(
    z.string(),
    z.strictObject({ description: z.string(), required: z.boolean().optional(), default: z.string().optional() }),
  ),
  outputs: z.record(z.string(), z.strictObject({ description: z.string(), value: z.string() })),
  runs: z.strictObject({
    using: z.literal('composite'),
    steps: z.array(
      z.union([
        z.strictObject({
          uses: z.string().regex(/^[\w-]+\/[\w-]+@[0-9a-f]{40}$/),
          with: z.record(z.string(), z.unknown()),
        }),
        z.strictObject({
          name: z.string(),
          id: z.string().optional(),
          if: z.string().optional(),
          shell: z.literal('bash'),
          run: z.string(),
          env: z.record(z.string(), z.string()),
        }),
      ]),
    ),
  }),
});

/** Source: GitLab's "CI/CD YAML syntax reference" and "CI/CD components". */
const ComponentSchema = z.tuple([
  z.strictObject({
    spec: z.strictObject({
      inputs: z.record(
        z.string(),
        z.strictObject({
          description: z.string().optional(),
          type: z.literal('boolean').optional(),
          default: z.string().or(z.boolean()).optional(),
        }),
      ),
    }),
  }),
  z.strictObject({
    '$[[ inputs.job-name ]]': z.strictObject({
      stage: z.string(),
      image: z.string(),
      variables: z.record(z.string(), z.string()),
      before_script: z.array(z.string()),
      script: z.array(z.string()),
      allow_failure: z.strictObject({ exit_codes: z.int() }),
      artifacts: z.strictObject({
        when: z.literal('always'),
        paths: z.array(z.string()),
        reports: z.strictObject({ junit: z.string() }),
      }),
    }),
  }),
]);

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const action = ActionSchema.parse(parse(read('action.yml')));
const [{ spec }, { '$[[ inputs.job-name ]]': job }] = ComponentSchema.parse(
  parseAllDocuments(read('templates/gate.yml')).map((document) => document.toJS() as unknown),
);

/** A stand-in for a built etcdmark. Its gate writes its arguments as the summary, unless `code` is an error, and exits with `code`. */
function etcdmarkThatExits(code: number): string {
  const etcdmark = join(folder, `exits-${code}`);
  if (existsSync(etcdmark)) return etcdmark;
  mkdirSync(join(etcdmark, 'dist'), { recursive: true });
  const program = `
    const { writeFileSync } = require('node:fs');
    const after = (flag) => process.argv[process.argv.indexOf(flag) + 1];
    if (${code !== 2}) writeFileSync(after('--markdown'), process.argv.slice(2).join(' ') + '\\n');
    writeFileSync('environment', JSON.stringify(process.env));
    process.exit(${code});`;
  writeFileSync(join(etcdmark, 'dist', 'main.js'), program);
  writeFileSync(join(etcdmark, 'package.json'), '{}');
  symlinkSync(join(ROOT, 'deploy'), join(etcdmark, 'deploy'));
  return etcdmark;
}

type Strings = Readonly<Record<string, string>>;

/** Runs the steps after the installation as GitHub does. `overrides` replaces values of expressions, and GITHUB_ and proxy variables. */
async function runAction(
  etcdmark: string,
  inputs: Strings,
  overrides: Strings = {},
  place = mkdtempSync(join(folder, 'job-')),
) {
  const content = (file: string): string =>
    existsSync(join(place, file)) ? readFileSync(join(place, file), 'utf8') : '';
  const output = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(content('output'))?.[1] ?? '';
  const context: Record<string, string> = {
    'github.action_path': etcdmark,
    'github.token': TOKENS.default,
    'github.event.pull_request.number': '7',
    'github.event.pull_request.head.sha': 'c0ffee1',
    'strategy.job-index': '0',
    GITHUB_STEP_SUMMARY: join(place, 'summary.md'),
    GITHUB_OUTPUT: join(place, 'output'),
    GITHUB_SERVER_URL: 'https://github.example',
    GITHUB_REPOSITORY: 'acme/etcd',
    GITHUB_WORKFLOW: 'CI',
    GITHUB_JOB: 'gate',
    GITHUB_ACTION: '__acme_etcdmark.__run_2',
    GITHUB_RUN_ID: '4711',
    GITHUB_RUN_NUMBER: '9',
    ...overrides,
  };
  const valueOf = (name: string): string => {
    if (name.startsWith('steps.gate.outputs.')) return output(name.slice('steps.gate.outputs.'.length));
    if (!(name in context)) throw new Error(`unknown expression ${name}`);
    return context[name]!;
  };
  const expand = (text: string): string => text.replace(/\$\{\{ (.+?) \}\}/g, (_, name: string) => valueOf(name));
  for (const [name, input] of Object.entries(action.inputs)) {
    context[`inputs.${name}`] = inputs[name] ?? expand(input.default ?? '');
  }

  let status = 0;
  let log = '';
  /** The action's conditions are also valid JavaScript. Without a status function, GitHub skips a step after a failure. */
  const shouldRun = (condition = '${{ true }}'): boolean => {
    const code = condition.slice(3, -2).replace(/\w+\.[\w.-]+/g, (name) => JSON.stringify(valueOf(name)));
    return (status === 0 || code.includes('cancelled()')) && runInNewContext(code, { cancelled: () => false }) === true;
  };
  // NODE_OPTIONS hides the etcds of other tests.
  const { PATH, NODE_OPTIONS } = process.env;
  const variables = Object.entries(context).filter(([name]) => /^GITHUB_|_proxy$/i.test(name));
  for (const step of action.runs.steps.slice(3)) {
    if (!('run' in step) || !shouldRun(step.if)) continue;
    const stepEnv = Object.entries(step.env).map(([name, text]) => [name, expand(text)] as const);
    const { exitCode = 1, all } = await execa('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', step.run], {
      cwd: place,
      env: { PATH, NODE_OPTIONS, ...Object.fromEntries([...variables, ...stepEnv]) },
      extendEnv: false,
      stdin: 'ignore',
      all: true,
      reject: false,
    });
    status ||= exitCode;
    log += all;
  }
  const verdict = expand(action.outputs['verdict']!.value);
  return {
    status,
    log,
    verdict,
    summary: content('summary.md'),
    output: content('output'),
    gateEnvironment: content('environment'),
  };
}

const CONFIG = 'my cluster/etcd.yaml';
const NEW_CONFIG = 'added.yaml';
const NEW_FILE_SUMMARY = /^> `added.yaml` is new .* whether etcd starts with it\.\n\ngate --baseline config=/;

/** A shallow clone of a change that lowers etcd's CPU limit from 2 to 1. Since then, the base branch has raised it to 4. */
function checkOutChange(): { place: string; base: string; head: string } {
  const [origin, place] = [mkdtempSync(join(folder, 'origin-')), mkdtempSync(join(folder, 'job-'))];
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: origin,
      encoding: 'utf8',
    }).trim();
  const commit = (cpu: number): string => {
    const container = { image: 'registry.k8s.io/etcd:3.6.16-0', resources: { limits: { cpu } } };
    writeFileSync(join(origin, CONFIG), JSON.stringify({ kind: 'Pod', spec: { containers: [container] } }));
    git('add', '.');
    git('commit', '-q', '-m', 'change');
    return git('rev-parse', 'HEAD');
  };
  git('init', '-q', '-b', 'main');
  mkdirSync(join(origin, 'my cluster'));
  const base = commit(2);
  commit(4);
  git('checkout', '-q', '-b', 'change', base);
  writeFileSync(join(origin, NEW_CONFIG), 'snapshot-count: 5000');
  const head = commit(1);
  git('clone', '-q', '--depth', '1', `file://${origin}`, place);
  return { place, base, head };
}

const PROFILES = 'event-flood, my $(load).yaml\n*\n';
const PROFILE_FLAGS = '--profile event-flood --profile my $(load).yaml --profile *';

describe('the GitHub action', () => {
  const inputs = { baseline: 'etcd', candidate: 'etcd --snapshot-count=1000', rules: 'gate.yaml', profiles: PROFILES };

  it.each([
    [0, 0, 'pass', ''],
    [3, 0, 'inconclusive', '::warning'],
    [99, 99, 'fail', '::error'],
    [1, 1, '', ''],
  ])('turns exit code %i of the gate into %i', async (code, expected, verdict, annotation) => {
    const result = await runAction(etcdmarkThatExits(code), inputs);
    expect(result.status).toBe(expected);
    expect(result.verdict).toBe(verdict);
    expect(/^::\w+/.exec(result.log)?.[0] ?? '').toBe(annotation);
    expect(result.summary).toContain('--baseline etcd --candidate etcd --snapshot-count=1000 --markdown');
    expect(result.summary).not.toContain('--time-budget');
    expect(result.summary).toContain('--rules gate.yaml');
    expect(result.summary).toContain(`${PROFILE_FLAGS}\n`);
  });

  it.each([
    [
      'node: error while loading shared libraries: libatomic.so.1: cannot open shared object file',
      127,
      1,
      /^::error .*apt-get install libatomic1.*\n$/,
    ],
    ['v26.10.0', 0, 0, /^built\n$/],
  ])('checks for libatomic before the build, if Node.js prints %s', (output, code, expected, log) => {
    const programs = mkdtempSync(join(folder, 'programs-'));
    writeFileSync(join(programs, 'node'), `#!/bin/sh\necho '${output}' >&2; exit ${code}`, { mode: 0o755 });
    writeFileSync(join(programs, 'npm'), '#!/bin/sh\necho built', { mode: 0o755 });
    const { run } = action.runs.steps[1] as { run: string };
    const env = { PATH: `${programs}:${process.env['PATH']}` };
    const { status, stdout } = spawnSync('bash', ['-eo', 'pipefail', '-c', run], { env, encoding: 'utf8' });
    expect([status, stdout]).toEqual([expected, expect.stringMatching(log)]);
  });

  it.each(['true', 'false'])('forwards live-etcd-at-risk: %s to the gate', async (value) => {
    const { summary } = await runAction(etcdmarkThatExits(0), { ...inputs, 'live-etcd-at-risk': value });
    expect(String(summary.includes('--live-etcd-at-risk'))).toBe(value);
  });

  it.each([
    ['true', 3, 3],
    ['true', 0, 0],
    ['yes', 3, 2],
  ])('with fail-on-inconclusive: %s turns exit code %i into %i', async (value, code, expected) => {
    const { status, log } = await runAction(etcdmarkThatExits(code), { ...inputs, 'fail-on-inconclusive': value });
    expect([status, log.startsWith('::error')]).toEqual([expected, expected !== 0]);
  });

  it.each([
    ['', 'resources.limits.cpu 2 → 1'],
    ['origin/main', 'resources.limits.cpu 2 → 1'],
  ])(
    'compares the etcd config file with its version in the base revision (base input: %j)',
    async (base, difference) => {
      const { place, head } = checkOutChange();
      const event = { GITHUB_EVENT_NAME: 'pull_request', GITHUB_SHA: head, GITHUB_BASE_REF: 'main' };
      const result = await runAction(ROOT, { config: CONFIG, base, baseline: 'bundled' }, event, place);
      expect(result).toMatchObject({
        status: 0,
        verdict: 'inconclusive',
        summary: expect.stringContaining(difference),
      });
    },
  );

  it.each([
    [{}, 'push', 'Set config'],
    [{ config: 'typo.yaml' }, 'pull_request', 'was not found'],
    [{ config: 'new.yaml' }, 'pull_request', 'there is no baseline'],
    [{ config: CONFIG }, 'push', 'set base'],
    [{ config: CONFIG, base: 'typo' }, 'push', 'cannot fetch typo'],
    [{ config: CONFIG, base: 'main' }, 'pull_request_target', 'checked out the base branch'],
  ])('rejects the inputs %j on a %s event', async (given, GITHUB_EVENT_NAME, message) => {
    const { place, head } = checkOutChange();
    writeFileSync(join(place, 'new.yaml'), 'snapshot-count: 5');
    const result = await runAction(etcdmarkThatExits(0), given, { GITHUB_EVENT_NAME, GITHUB_SHA: head }, place);
    expect(result).toMatchObject({ status: 2, verdict: '', log: expect.stringContaining(message) });
  });

  it.each([0, 99])('says in the log and the summary that a file is new, and keeps exit code %i', async (code) => {
    const { place, base } = checkOutChange();
    const result = await runAction(etcdmarkThatExits(code), { config: NEW_CONFIG, base }, {}, place);
    expect(result.status).toBe(code);
    expect(result.log).toContain(`${NEW_CONFIG} is new`);
    expect(result.summary).toMatch(NEW_FILE_SUMMARY);
    expect(result.summary).toContain(`--baseline config=${NEW_CONFIG} `);
  });

  it('passes the name of a preset to --rules', async () => {
    const { summary } = await runAction(etcdmarkThatExits(0), { ...inputs, rules: 'upgrade' });
    expect(summary).toContain(' --rules upgrade ');
  });

  it('runs a real gate, and only warns if there are too few measurements for a verdict', async () => {
    const github = await startMockGitHub();
    const result = await runAction(
      ROOT,
      {
        baseline: 'bundled',
        candidate: 'bundled',
        'time-budget': '3s',
        profiles: 'gate/one-writer',
        comment: 'always',
      },
      { GITHUB_API_URL: github.url },
    );
    expect(github.bodies()).toEqual([expect.stringContaining(result.summary)]);
    expect(result.log).toContain('::warning');
    expect(result.status).toBe(0);
    // The reason depends on the host: a stalled disk comes before the lack of pairs.
    expect(result.verdict).toBe('inconclusive');
    expect(result.summary).toMatch(/^## \? Inconclusive: /);
    expect(result.summary).toContain('--time-budget 3s --profile gate/one-writer');
  });
});

describe('the pull request comment', () => {
  const [PASS, USAGE_ERROR, INCONCLUSIVE, FAIL] = [0, 2, 3, 99];

  function runGate(github: MockGitHub, code: number, inputs: Strings, overrides: Strings = {}) {
    const sides = { baseline: 'etcd', candidate: './first' };
    return runAction(etcdmarkThatExits(code), { ...sides, ...inputs }, { GITHUB_API_URL: github.url, ...overrides });
  }

  it.each([
    ['by default', {}, {}, FAIL],
    ['for an invalid mode', { comment: 'yes' }, {}, USAGE_ERROR],
    ['outside a pull request', { comment: 'always' }, { 'github.event.pull_request.number': '' }, FAIL],
  ])('makes no GitHub API request %s', async (_, inputs, overrides, expected) => {
    const github = await startMockGitHub();
    const { status } = await runGate(github, FAIL, inputs, overrides);
    expect([status, github.requests]).toEqual([expected, []]);
  });

  it('is posted through a proxy without a scheme', async () => {
    // The mock also accepts the absolute URLs that a proxy receives.
    const github = await startMockGitHub();
    const { host } = new URL(github.url);
    await runGate(github, FAIL, { comment: 'always' }, { http_proxy: host, HTTPS_PROXY: host });
    expect(github.requests).toContain(`POST ${github.url}/repos/acme/etcd/issues/7/comments`);
    expect(github.comments).toHaveLength(1);
  });

  it('is posted for a regression, and updated when a later push fixes it', async () => {
    const github = await startMockGitHub();
    const comment = 'on-regression';
    for (const code of [PASS, INCONCLUSIVE]) await runGate(github, code, { comment });
    expect(github.comments).toEqual([]);

    expect((await runGate(github, FAIL, { comment })).status).toBe(FAIL);
    expect(github.bodies()).toEqual([expect.stringContaining('--candidate ./first')]);
    expect(github.bodies()[0]).toContain(
      'c0ffee1 ([workflow run](https://github.example/acme/etcd/actions/runs/4711))',
    );

    const laterPush = { GITHUB_RUN_NUMBER: '10', 'github.event.pull_request.head.sha': 'f1xed00' };
    expect((await runGate(github, PASS, { comment, candidate: './fixed' }, laterPush)).status).toBe(0);
    expect(github.bodies()).toEqual([expect.stringMatching(/--candidate \.\/fixed[^]*f1xed00/)]);

    const { log } = await runGate(github, FAIL, { comment }, { GITHUB_RUN_NUMBER: '9' });
    expect(log).toContain('result of a newer run');
    expect(github.bodies()).toEqual([expect.stringContaining('./fixed')]);
  });

  it('replaces a pass with "did not complete" if a later gate ends with an error', async () => {
    const github = await startMockGitHub();
    await runGate(github, PASS, { comment: 'always' });
    expect(github.bodies()).toEqual([expect.stringContaining('./first')]);
    expect((await runGate(github, USAGE_ERROR, { comment: 'always' })).status).toBe(USAGE_ERROR);
    expect(github.bodies()).toEqual([expect.stringContaining('The gate did not complete')]);
  });

  it('is separate for each gate of a pull request', async () => {
    const github = await startMockGitHub();
    const gates: [Strings, Strings][] = [
      [{}, {}],
      [{}, { GITHUB_ACTION: '__acme_etcdmark_2.__run_2' }],
      [{}, { 'strategy.job-index': '1' }],
      [{}, { GITHUB_JOB: 'upgrade' }],
      [{}, { GITHUB_WORKFLOW: 'Nightly' }],
      [{ 'comment-id': 'arm --> 64' }, {}],
    ];
    for (const [inputs, overrides] of gates) await runGate(github, FAIL, { comment: 'always', ...inputs }, overrides);
    const moved = { comment: 'always', 'comment-id': 'arm --> 64', candidate: './fixed' };
    await runGate(github, PASS, moved, { GITHUB_JOB: 'renamed' });
    expect(github.bodies().map((body) => body.includes('./fixed'))).toEqual([false, false, false, false, false, true]);
  });

  it.each(['default', 'personal'] as const)(
    'is found on a later page, ignoring copies by other users (%s token)',
    async (kind) => {
      const github = await startMockGitHub();
      const inputs = { comment: 'always', token: TOKENS[kind] };
      await runGate(github, FAIL, inputs);
      const own = github.comments[0]!;
      const copy = own.body;
      const others = Array.from({ length: 205 }, (_, i) => ({
        id: 1000 + i,
        body: copy,
        user: { login: 'kim', type: 'User' },
      }));
      github.comments.unshift(...others);
      await runGate(github, PASS, { ...inputs, candidate: './fixed' });
      expect(github.comments).toHaveLength(206);
      expect(github.comments.filter(({ body }) => body !== copy)).toEqual([own]);
    },
  );

  it.each([
    [TOKENS.readOnly, PASS, /403 \(Resource not accessible by integration\)\. The token needs 'pull-requests: write'/],
    [TOKENS.readOnly, FAIL, /403/],
    ['expired-secret', PASS, /401 \(Bad credentials\)\.$/],
    ['broken\nsecret', PASS, /\*\*\*/],
    ['', PASS, /the input 'token' is empty/],
  ])('only warns if posting fails with the token %j, and keeps exit code %i', async (token, code, warning) => {
    const github = await startMockGitHub();
    const { status, log, summary } = await runGate(github, code, { comment: 'always', token });
    expect(/::warning title=etcdmark gate::Could not post.*$/.exec(log)?.[0]).toMatch(warning);
    expect(log).not.toContain('secret');
    expect([status, github.comments]).toEqual([code, []]);
    expect(summary).toContain('./first');
  });

  it.each([
    ['POST', 502, {}],
    ['GET', 403, { 'retry-after': '1' }],
    ['GET', 429, { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1' }],
  ])(
    'is posted exactly once even if a GitHub API %s request first returns HTTP %i',
    async (method, status, headers) => {
      const github = await startMockGitHub();
      github.nextReplies.set(method, [status, {}, headers]);
      const { log } = await runGate(github, PASS, { comment: 'always' });
      expect([github.comments.length, log.includes('::warning')]).toEqual([1, false]);
    },
  );

  it('neither waits for a long rate limit, nor blames the token for it', async () => {
    const github = await startMockGitHub();
    github.nextReplies.set('GET', [403, { message: 'API rate limit exceeded' }, { 'retry-after': '3600' }]);
    const { log } = await runGate(github, PASS, { comment: 'always' });
    expect([github.requests.length, log]).toEqual([1, expect.stringMatching(/\(API rate limit exceeded\)\.$/)]);
  });

  it.each([
    ['7', 1],
    ['7/../7', 0],
  ])('is posted only for a valid pull-request input: "%s" gives %i comments', async (number, count) => {
    const github = await startMockGitHub();
    const otherEvent = { 'github.event.pull_request.number': '', 'github.event.pull_request.head.sha': '' };
    await runGate(github, FAIL, { comment: 'always', 'pull-request': number }, otherEvent);
    expect(github.comments).toHaveLength(count);
  });

  it('logs a different reason for not commenting after a pass, an inconclusive result and an error', async () => {
    const github = await startMockGitHub();
    const runs = await Promise.all(
      [PASS, INCONCLUSIVE, USAGE_ERROR].map((code) => runGate(github, code, { comment: 'on-regression' })),
    );
    expect(new Set(runs.map(({ log }) => /No comment.*/.exec(log)![0])).size).toBe(3);
  });

  it('only warns if the API is down', async () => {
    const github = await startMockGitHub();
    github.isDown = true;
    const { status, log } = await runGate(github, PASS, { comment: 'always' });
    expect([status, log]).toEqual([0, expect.stringMatching(/^::warning .*GitHub returned 502\.$/)]);
  });

  it('keeps the token out of the outputs and the environment of the gate', async () => {
    const github = await startMockGitHub();
    const result = await runGate(github, FAIL, { comment: 'always' });
    expect(result.gateEnvironment).toContain('./first');
    expect(JSON.stringify([result, github.comments, github.requests])).not.toContain(TOKENS.default);
    await runGate(github, FAIL, { comment: 'always', candidate: `./etcd --name=${TOKENS.default}` });
    expect(github.bodies()).toEqual([expect.stringContaining('./etcd --name=*** ')]);
  });

  it('is truncated to the length that GitHub accepts', async () => {
    const github = await startMockGitHub();
    await runGate(github, FAIL, { comment: 'always', candidate: 'a line\n'.repeat(10_000) });
    expect(github.bodies()).toEqual([expect.stringMatching(/This comment is truncated[^]*\na line\n$/)]);
  });
});

describe('the GitLab component', () => {
  function jobEnvironment(inputs: Strings): NodeJS.ProcessEnv {
    const variables = Object.entries(job.variables).map(([name, text]) => {
      const value = text.replace(
        /\$\[\[ inputs\.(.+?) \]\]/g,
        (_, input: string) => inputs[input] ?? String(spec.inputs[input]!.default),
      );
      return [name, value] as const;
    });
    return { PATH: process.env['PATH'], ...Object.fromEntries(variables) };
  }

  it('prefixes its variables with GATE_ to avoid collisions with project variables', () => {
    expect(Object.keys(job.variables).filter((name) => !name.startsWith('GATE_'))).toEqual([]);
  });

  it('compares the etcd config file with its version in the base of the merge request', () => {
    const { place, base } = checkOutChange();
    const etcdmark = etcdmarkThatExits(0);
    const env = { ...jobEnvironment({ config: CONFIG, baseline: '3.6.16' }), CI_MERGE_REQUEST_DIFF_BASE_SHA: base };
    execFileSync('sh', ['-ec', [`gate_checkout=${etcdmark}`, ...job.script].join('\n')], { cwd: place, env });
    const copy = join(etcdmark, 'base-etcd.yaml');
    expect(readFileSync(join(place, 'gate.md'), 'utf8')).toContain(
      `--baseline 3.6.16 config=${copy} --candidate 3.6.16 config=${CONFIG} `,
    );
    expect(readFileSync(copy, 'utf8')).toContain('"cpu":2');
  });

  it('says in the log and the summary that a file is new', () => {
    const { place, base } = checkOutChange();
    const env = { ...jobEnvironment({ config: NEW_CONFIG }), CI_MERGE_REQUEST_DIFF_BASE_SHA: base };
    const script = [`gate_checkout=${etcdmarkThatExits(99)}`, ...job.script].join('\n');
    const { status, stderr } = spawnSync('sh', ['-ec', script], { cwd: place, env, encoding: 'utf8' });
    expect([status, stderr]).toEqual([99, expect.stringContaining(`${NEW_CONFIG} is new`)]);
    expect(readFileSync(join(place, 'gate.md'), 'utf8')).toMatch(NEW_FILE_SUMMARY);
  });

  it('keeps etcdmark-gate as the default job name', () => {
    expect(spec.inputs['job-name']?.default).toBe('etcdmark-gate');
  });

  it('builds the branch, tag or commit in ref, and the default branch without one', () => {
    const origin = mkdtempSync(join(folder, 'origin-'));
    const git = (...args: string[]): string =>
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
        cwd: origin,
        encoding: 'utf8',
      }).trim();
    git('init', '-q');
    const [commit, tagged, branched, newest] = ['1', '2', '3', '4'].map((message) => {
      git('commit', '-q', '--allow-empty', '-m', message);
      return git('rev-parse', 'HEAD');
    });
    git('tag', '-a', '-m', 'release', 'v1.3.0', tagged!);
    git('branch', 'stable', branched!);
    const TMPDIR = mkdtempSync(join(folder, 'runner-'));
    const builtCommit = (ref: string): string => {
      const script = ['npm() { git -C "$2" rev-parse HEAD; }', 'strace() { :; }', ...job.before_script].join('\n');
      const env = jobEnvironment({ etcdmark: `file://${origin}`, ref });
      const { status, stdout } = spawnSync('sh', ['-ec', script], {
        env: { ...env, TMPDIR },
        encoding: 'utf8',
      });
      return status === 0 ? stdout.trim() : 'failed';
    };
    expect([commit!, 'v1.3.0', 'stable', '', 'typo'].map(builtCommit)).toEqual([
      commit,
      tagged,
      branched,
      newest,
      'failed',
    ]);
    expect(readdirSync(TMPDIR)).toEqual([]);
  });

  it.each([
    [0, 'true', 0],
    [3, 'false', 3],
    [3, 'true', 1],
    [99, 'false', 99],
  ])(
    'turns exit code %i with fail-on-inconclusive: %s into %i, and treats exit code 3 as an allowed failure',
    (code, isStrict, expected) => {
      const place = mkdtempSync(join(folder, 'job-'));
      const inputs: Record<string, string> = {
        baseline: 'etcd',
        candidate: './etcd',
        etcdmark: 'unused',
        'fail-on-inconclusive': isStrict,
        profiles: PROFILES,
        rules: 'upgrade',
        ...(code === 3 && { 'live-etcd-at-risk': 'true' }),
      };
      const script = [`gate_checkout=${etcdmarkThatExits(code)}`, ...job.script].join('\n');
      const { status } = spawnSync('sh', ['-ec', script], { cwd: place, env: jobEnvironment(inputs) });
      expect(status).toBe(expected);
      expect(readFileSync(join(place, 'gate.md'), 'utf8')).toContain(`${PROFILE_FLAGS} --junit`);
      expect(readFileSync(join(place, 'gate.md'), 'utf8').includes('--live-etcd-at-risk')).toBe(code === 3);
      expect(readFileSync(join(place, 'gate.md'), 'utf8')).toContain(' --rules upgrade ');
      expect(job.allow_failure.exit_codes).toBe(3);
      expect(readFileSync(join(place, job.artifacts.paths[0]!), 'utf8')).toContain(
        '--baseline etcd --candidate ./etcd',
      );
    },
  );
});
