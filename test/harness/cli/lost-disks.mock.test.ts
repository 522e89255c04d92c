/** Faults during the second disk of a grid. Each is triggered by a step of the measurement. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildGrid } from '../../../src/harness/rules/disk-grid.ts';
import { runCli } from '../../support/cli.ts';

const hooks = vi.hoisted(() => ({ onWarmUp: vi.fn(), onLoad: vi.fn(), afterLoad: vi.fn(), freeBytes: vi.fn() }));
vi.mock('../../../src/harness/measure/runner/warm-up.ts', async (original) => ({
  ...(await original<object>()),
  warmUp: (target) => Promise.resolve(void hooks.onWarmUp(target)),
}));
vi.mock('../../../src/harness/measure/runner/run-profile.ts', async (original) => {
  const real = await original();
  const runProfile = (options, ...rest) => {
    hooks.onLoad(options.target);
    return real.runProfile(options, ...rest).finally(() => hooks.afterLoad(options.target));
  };
  return { ...real, runProfile };
});
vi.mock('../../../src/common/platform/volume-space.ts', async (original) => {
  const real = await original();
  const readVolumeSpace = (...args) => {
    const space = real.readVolumeSpace(...args);
    return { ...space, availableBytes: hooks.freeBytes() ?? space.availableBytes };
  };
  return { ...real, readVolumeSpace };
});

const LIGHT = '--members 1 --duration 1s --rate-scale 0.05 --output out --json';
const PATHS = `assess a b --probe-duration 1s --profile event-flood ${LIGHT}`;
const MODELS = `--disk-model nvme,gp3 --data-root a ${LIGHT}`;

const home = process.cwd();
let root;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdmark-lost-'));
  process.chdir(root);
  for (const name of ['a', 'b']) mkdirSync(name);
  vi.resetAllMocks();
});
afterEach(() => {
  process.chdir(home);
  rmSync(root, { recursive: true });
});

const call = (line) => runCli(line.split(' '));
const stored = async (output) => JSON.parse((await call(`report ${output}/${readdirSync(output)[0]} --json`)).stdout);
const remove = (path) => rmSync(path, { recursive: true, maxRetries: 5 });
const removeData = ({ members }) => remove(dirname(members[0].dataDir));

/** Copies the stored files to `killed`, as a SIGKILL at this step would leave them, and then injects the fault. */
function onSecondDisk(hook, fault) {
  hook.mockReturnValueOnce(undefined).mockImplementationOnce((target) => {
    cpSync('out', 'killed', { recursive: true });
    fault(target);
  });
}

async function expectSecondDiskLost(line) {
  const { exitCode, stdout, stderr } = await call(line);
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/^etcdmark: .* was removed/m)]);
  const result = JSON.parse(stdout);
  const [first, second] = buildGrid(result).rows;
  expect([first.isComplete, first.error]).toEqual([true, undefined]);
  expect(second.error).toContain('was removed');
  expect([result.verdict, second.verdict]).not.toContain('pass');
  return result;
}

it.each([
  ['a model’s directory is removed under load', `assess --profile event-flood ${MODELS}`, 'onLoad', removeData, 'gp3'],
  ['a path is removed after its member starts', PATHS, 'onWarmUp', () => remove('b'), 'b'],
])('stores the first disk at once, and keeps it if %s', async (_, line, hook, fault, second) => {
  onSecondDisk(hooks[hook], fault);
  const result = await expectSecondDiskLost(line);
  expect(await stored('out')).toEqual(result);
  expect(hooks[hook].mock.lastCall[0].members[0].pid).toBeUndefined();

  const killed = await stored('killed');
  expect(killed).toMatchObject({ disks: [result.disks[0]], notMeasured: [second], recommended: [] });
  expect(killed.verdict).not.toBe('pass');
  expect((await call('report killed --format csv')).stdout).toContain(`\n${second},inconclusive,false,`);
  expect(JSON.parse((await call('advise killed --json')).stdout).disks).toEqual([result.disks[0].model]);
});

it('does not probe the parent of a path that was removed before its turn', async () => {
  hooks.onWarmUp.mockImplementationOnce(() => remove('b'));
  expect((await expectSecondDiskLost(PATHS)).notMeasured).toEqual(['b']);
  // A probe without a run would be saved here.
  expect(existsSync('reports')).toBe(false);
});

it('keeps the first model of a run on several models', async () => {
  onSecondDisk(hooks.onWarmUp, removeData);
  await expectSecondDiskLost(`run event-flood ${MODELS}`);
  expect((await stored('killed')).target.diskModel).toContain('nvme');
  expect(readdirSync('out')).toHaveLength(1);
});

it('does not pass a run whose directory was replaced, even if its member keeps running', async () => {
  // Any earlier, a member that is still creating its files could exit.
  hooks.afterLoad.mockImplementationOnce(({ members }) => {
    renameSync('a', 'moved');
    mkdirSync(members[0].dataDir, { recursive: true });
  });
  const { exitCode, stdout } = await call(`run event-flood --data-root a ${LIGHT}`);
  const { verdict, warnings } = JSON.parse(stdout);
  expect([exitCode, warnings[0].code]).toEqual([1, 'directory-removed']);
  expect(verdict).not.toBe('pass');
});

it('suggests no flag that several paths reject if a volume is full', async () => {
  hooks.freeBytes.mockReturnValue(1024);
  const { exitCode, stderr } = await call(PATHS);
  expect([exitCode, stderr.match(/--[\w-]+/g)]).toEqual([1, ['--duration']]);
});
