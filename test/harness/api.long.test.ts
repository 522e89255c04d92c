import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import * as api from '../../src/harness/index.ts';
import { runCli } from '../support/cli.ts';
import { typeErrors } from '../support/type-errors.ts';

const ROOT = join(import.meta.dirname, '../..');
const project = mkdtempSync(join(tmpdir(), 'etcdmark-api-'));
mkdirSync(join(project, 'node_modules'));
symlinkSync(ROOT, join(project, 'node_modules/etcdmark'));
afterAll(() => rmSync(project, { recursive: true }));

const newFolder = (): string => mkdtempSync(join(project, 'folder-'));
const node = (args: string[], cwd = newFolder()) => execa(process.execPath, args, { cwd });
const evaluate = (code: string, cwd?: string) => node(['--input-type=module', '-e', code], cwd);
const SHORT = { profile: 'event-flood', members: 1, duration: '1s', rateScale: 0.05 };
const TASKS = {
  probe: 'ProbeOptions',
  run: 'RunOptions',
  assess: 'AssessOptions',
  gate: 'GateOptions',
  plan: 'PlanOptions',
  diagnose: 'DiagnoseOptions',
  startCluster: 'ClusterOptions',
};
const call = (name: string, options: unknown): Promise<unknown> => api[name as keyof typeof TASKS](options as never);

describe('docs/reference/api.md', () => {
  const outputs = [
    /^(pass|fail|inconclusive)\n[^]*p99/,
    /^[\w-]+ For 200 nodes, [^]*quota-backend-bytes/,
    /snapshot-count=1000/,
    /pass 1\n/,
    /^starting: 0 s\n[^]*TimeoutError$/,
    /^assessment$/,
  ];
  const examples = [...readFileSync(join(ROOT, 'docs/reference/api.md'), 'utf8').matchAll(/```js\n([^]*?)```/g)].map(
    ([, code], i) => {
      const file = join(project, `example-${i}.mjs`);
      writeFileSync(file, code!);
      return { code: code!, file, output: outputs[i]! };
    },
  );

  it.each(examples)('has an example that prints $output', async ({ code, file, output }) => {
    const { stdout, stderr } = await (code.includes('node:test') ? node(['--test', file]) : evaluate(code));
    expect(stdout).toMatch(output);
    expect(stderr).toBe('');
  });

  it('type-checks its examples, and the option types list exactly the accepted options', async () => {
    expect(examples).toHaveLength(outputs.length);
    const lines = Object.entries(TASKS).map(async ([name, type]) => {
      const message = String(await call(name, { somethingElse: 1 }).catch(String));
      const fields = message
        .split(': use ')[1]!
        .split(/, | or /)
        .map((option) => `${option}: 1`);
      return `export const ${name}: Record<keyof import('etcdmark').${type}, 1> = { ${fields.join(', ')} };\n`;
    });
    const names = join(project, 'names.mts');
    const runs = `export const runs: import('etcdmark').RunOptions[] = [{ nodes: 9, slo: 'p99<9ms' }, { slo: ['p99<9ms'] }];`;
    writeFileSync(names, [...(await Promise.all(lines)), runs].join(''));
    expect(await typeErrors([names, ...examples.map(({ file }) => file)])).toBe('');
  });
});

it('the library prints nothing, stores nothing, sets no exit code, and listens only for SIGCONT while it measures', async () => {
  const folder = newFolder();
  const etcd = join(project, 'etcd');
  writeFileSync(etcd, `#!/bin/sh\nexec '${process.execPath}' '${ROOT}/dist/main.js' serve "$@"\n`, { mode: 0o755 });
  const code = `
    const signals = [];
    process.on('newListener', (name) => String(name).startsWith('SIG') && signals.push(name));
    const { assess } = await import('etcdmark');
    const { runs } = await assess(${JSON.stringify({ ...SHORT, etcd, probeDuration: '1s' })});
    console.log(runs.length, [...new Set(signals)], process.listenerCount('SIGCONT'), process.exitCode);`;
  expect(await evaluate(code, folder)).toMatchObject({ stdout: "1 [ 'SIGCONT' ] 0 undefined", stderr: '' });
  expect(readdirSync(folder)).toEqual([]);
});

it('loads the package and its subpaths with require()', async () => {
  const code = `[require('etcdmark').probe, require('etcdmark/package.json'), require('etcdmark').plan].map(({ name }) => name).join()`;
  expect((await node(['-p', code])).stdout).toBe('probe,etcdmark,plan');
});

it('exports the documented paths, and no others', () => {
  const { resolve } = createRequire(join(project, 'program.js'));
  const documented = ['dist/main.js', 'profiles/gate/one-writer.yaml'];
  for (const path of documented) expect(resolve(`etcdmark/${path}`)).toBe(realpathSync(join(ROOT, path)));
  expect(() => resolve('etcdmark/dist/harness/index.js')).toThrow('not defined by "exports"');
});

it('plan() returns the same capacity plan as the CLI command recorded in its result', async () => {
  const result = await api.plan({ nodes: 50, growth: '0%', disk: ['gp3', 'io2'], object: { secrets: '900:2kB' } });
  const { stdout } = await runCli([...result.command!.split(' ').slice(1), '--json']);
  expect({ ...(JSON.parse(stdout) as object), command: result.command, etcdmark: result.etcdmark }).toEqual(result);
  expect(result.kinds).toContainEqual(expect.objectContaining({ name: 'secrets', count: 900 }));
});

it.each<[string, unknown, RegExp]>([
  ['probe', '.', /takes an options object/],
  ['probe', { durationS: 1 }, /unknown option durationS: did you mean duration\?/],
  ['probe', { duration: 30 }, /--duration: '30'/],
  ['probe', { path: ['a', 'b'] }, /call probe once for each disk/],
  ['probe', { path: null }, /path must be a string/],
  ['probe', { liveEtcdAtRisk: 'no' }, /must be true or false/],
  ['probe', { signal: new AbortController() }, /must be an AbortSignal/],
  ['probe', { onProgress: true }, /must be a function/],
  ['run', {}, /missing argument/],
  ['run', { ...SHORT, dryRun: true }, /unknown option dryRun/],
  ['run', { ...SHORT, endpoints: [] }, /endpoints is empty/],
  ['gate', { baseline: 'bundled' }, /candidate is missing/],
  ['plan', { nodes: NaN }, /--nodes: 'NaN'/],
  ['startCluster', { members: 1.5 }, /--members: '1.5'/],
])('%s() throws a UsageError for the options %j', async (name, options, message) => {
  await expect(call(name, options)).rejects.toThrow(message);
  await expect(call(name, options)).rejects.toThrow(api.UsageError);
});

describe('aborting an API call', () => {
  const reason = new Error('enough');

  it('starts nothing if the signal is already aborted', async () => {
    const seen: unknown[] = [];
    await expect(
      api.startCluster({ signal: AbortSignal.abort(reason), onProgress: (one) => seen.push(one) }),
    ).rejects.toBe(reason);
    expect(seen).toEqual([]);
  });

  it('removes the members and stores the partial run if aborted during a workload', async () => {
    const [dataRoot, output] = [newFolder(), newFolder()];
    const controller = new AbortController();
    const onProgress = ({ ratePerS = 0 }): void => void (ratePerS > 0 && controller.abort(reason));
    await expect(
      api.run({ ...SHORT, duration: '1m', dataRoot, output, signal: controller.signal, onProgress }),
    ).rejects.toBe(reason);
    expect(readdirSync(dataRoot)).toEqual([]);
    expect(await api.readResult(output)).toMatchObject({ kind: 'run', partial: true });
  });

  it('stops a started cluster and removes its data', async () => {
    const dataDir = newFolder();
    const controller = new AbortController();
    const { members } = await api.startCluster({ members: 1, dataDir, signal: controller.signal });
    controller.abort();
    await expect.poll(() => readdirSync(dataDir)).toEqual([]);
    expect(() => process.kill(members[0]!.pid!, 0)).toThrow('ESRCH');
  });

  it('aborts the call and cleans up if onProgress throws', async () => {
    const path = newFolder();
    const onProgress = ({ phase }: api.TaskProgress): void => {
      if (phase !== 'starting') throw reason;
    };
    await expect(api.probe({ path, onProgress })).rejects.toBe(reason);
    expect(readdirSync(path)).toEqual([]);
  });
});
