import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Backup } from '../../../../src/harness/measure/backup/for-workload.ts';
import { coverageNotes } from '../../../../src/harness/jobs/gate/measure/coverage.ts';
import { measuresDisk, planGate, type GatePlan } from '../../../../src/harness/jobs/gate/measure/scenarios.ts';
import { groupByProcess } from '../../../../src/harness/jobs/gate/measure/schedule.ts';
import { parseSide } from '../../../../src/harness/jobs/gate/measure/side.ts';
import { condenseProfile, splitIntoTurns } from '../../../../src/harness/jobs/gate/measure/turns.ts';
import { loadProfile, withQuotaFor } from '../../../../src/harness/measure/runner/index.ts';
import { planOperations, type Operation, type Profile } from '../../../../src/harness/workload/index.ts';
import { runCli } from '../../../support/cli.ts';

const naming = (name: string) => ({ profile: [name], loads: name.startsWith('gate/') ? [] : [loadProfile(name)] });
const WISHES = { profile: [], loads: [], databaseBytes: undefined, allowFill: false, allowCompaction: false };
const sidesOf = (...texts: string[]) => texts.map((text) => parseSide(text, '--baseline', {}));
const [STARTED, RUNNING] = [sidesOf('etcd', 'etcd'), sidesOf('etcd', 'localhost:2379')];
const names = ({ scenarios }: GatePlan): string[] => scenarios.map(({ profile }) => profile.name);

describe('the benchmark scenarios that a regression gate selects', () => {
  it('neither fill nor compact a running cluster without permission', () => {
    const plan = planGate(WISHES, RUNNING);
    expect([plan.databaseBytes, names(plan)]).toEqual([
      0,
      ['watches', 'watches', 'one-writer', 'many-writers', 'many-readers'],
    ]);
    expect(names(planGate({ ...WISHES, allowFill: true }, RUNNING))).not.toContain('compaction');
    expect(names(planGate({ ...WISHES, allowFill: true, allowCompaction: true }, RUNNING))).toContain('compaction');
  });

  it.each([
    [naming('steady-state'), 'needs --allow-fill'],
    [{ ...naming('gate/compaction'), allowFill: true }, '--allow-compaction'],
    [{ ...naming('gate/lagging-watches'), allowFill: true }, 'stall writes'],
    [naming('gate/cluster'), 'must start its own members'],
    [naming('gate/replication'), 'must start its own members'],
    [naming('gate/production'), 'must start its own members'],
    [naming('leader-loss'), 'cannot run the action "kill-leader"'],
  ])('reject an unsafe or unsupported profile on a running cluster (%#)', (wishes, message) => {
    expect(() => planGate({ ...WISHES, ...wishes }, RUNNING)).toThrow(message);
  });

  it('restart etcd for each initial state, except after scenarios that only read', () => {
    const groups = (wishes: object) =>
      groupByProcess(planGate({ ...WISHES, ...wishes }, STARTED).scenarios).map((group) => [
        ...new Set(group.map(({ profile }) => profile.name)),
      ]);
    const onEmpty = [
      ['one-writer', 'many-writers', 'many-readers'],
      ['lagging-watches'],
      ['production'],
      ['replication'],
    ];
    expect(groups({})).toEqual([['reads', 'watches', 'compaction'], ...onEmpty]);
    expect(groups({ loads: [loadProfile('event-flood')] })).toEqual([
      ['event-flood', 'reads'],
      ['watches', 'compaction'],
      ...onEmpty,
    ]);
  });

  it('judge no disk by gate/replication, and do not claim that it ran on a backup', () => {
    const plan = planGate(
      { ...WISHES, ...naming('gate/replication'), databaseBytes: 1, backup: {} as Backup },
      STARTED,
    );
    expect(plan.scenarios.map(measuresDisk)).toEqual([false]);
    const scenarioOf = new Map([['clusterRatePerS', plan.scenarios[0]!]]);
    const [covered] = coverageNotes(plan, scenarioOf, [{ metric: 'clusterRatePerS', action: 'fail' }]);
    expect(covered).toContain('The database was not prefilled.');
  });

  it('start clusters only for gate/production and gate/replication, and skip those if members cannot share a flag', () => {
    const onClusters = ({ scenarios }: GatePlan) =>
      new Set(scenarios.filter((one) => one.isOnClusters).map(({ name }) => name));
    expect(onClusters(planGate(WISHES, STARTED))).toEqual(new Set(['gate/production', 'gate/replication']));
    const plan = planGate(WISHES, sidesOf('etcd', 'etcd --listen-metrics-urls=http://127.0.0.1:2381'));
    expect(onClusters(plan).size).toBe(0);
    expect(plan.leftOut[0]).toContain('three members cannot share');
  });

  it('run the write workloads on an empty database, unless a database size is given', () => {
    const onEmpty = (databaseBytes?: number): string[] => [
      ...new Set(
        planGate({ ...WISHES, databaseBytes }, STARTED)
          .scenarios.filter(({ isOnEmpty }) => isOnEmpty)
          .map(({ profile }) => profile.name),
      ),
    ];
    expect([onEmpty(), onEmpty(2 ** 30)]).toEqual([
      ['one-writer', 'many-writers', 'many-readers', 'lagging-watches', 'production', 'replication'],
      ['lagging-watches', 'production', 'replication'],
    ]);
  });

  it('run the write workloads on an empty database instead of the backup, unless selected with --profile', () => {
    const onEmpty = (profile: string[]): boolean | undefined =>
      planGate({ ...WISHES, profile, databaseBytes: 1, backup: {} as Backup }, STARTED).scenarios.find(
        ({ name }) => name === 'gate/one-writer',
      )!.isOnEmpty;
    expect([onEmpty([]), onEmpty(['gate/one-writer'])]).toEqual([true, undefined]);
  });

  it('use streaming range requests only in the last gate/reads scenario and in the user’s workloads', () => {
    const { scenarios } = planGate({ ...WISHES, loads: [loadProfile('list-storm')] }, STARTED);
    expect(scenarios.filter(({ streaming }) => streaming).map(({ name, streaming }) => [name, streaming])).toEqual([
      ['list-storm', 'preferred'],
      ['gate/reads', 'required'],
    ]);
    expect(scenarios.findLast(({ name }) => name === 'gate/reads')!.streaming).toBe('required');
  });

  it('include a separate compaction scenario if a profile compacts', () => {
    expect(names(planGate({ ...WISHES, ...naming('steady-state') }, STARTED))).toEqual(['steady-state', 'compaction']);
  });

  it('include the workload of the user’s cluster in addition to the defaults', () => {
    const added = planGate({ ...WISHES, loads: [loadProfile('steady-state')] }, STARTED);
    expect(names(added)).toEqual(['steady-state', ...names(planGate(WISHES, STARTED))]);
  });

  it('are reported as covered only if one of their metrics can fail the gate', () => {
    const plan = planGate(WISHES, RUNNING);
    const scenarioOf = new Map([
      ['watchP50Ms', plan.scenarios[0]!],
      ['writeP50Ms', plan.scenarios[2]!],
    ]);
    const result = { verdict: 'pass', text: '', pairs: 9 } as const;
    const [covered, missing, ...others] = coverageNotes(plan, scenarioOf, [
      { ...result, metric: 'watchP50Ms', action: 'warn' },
      { ...result, metric: 'writeP50Ms', action: 'fail' },
    ]);
    expect(covered).toMatch(
      /^Covered: single-client writes\. Measured, but cannot fail the gate: [^;]*watch delivery[^;]*\. The database was not prefilled\.$/,
    );
    expect(missing).toMatch(/lists \(.*--allow-fill.*compaction.*memory/);
    expect(missing).not.toContain('watch delivery');
    expect(others).toEqual([]);
  });

  it('pin baseline and candidate to one CPU to measure write cost, if the gate starts them and can pin', () => {
    const launcher = ['taskset', '-c', '1'];
    const launchers = (wishes: object, sides = STARTED) =>
      planGate({ ...WISHES, ...naming('gate/many-writers'), ...wishes }, sides).scenarios.map((one) => one.launcher);
    expect(launchers({ launcher })).toEqual([undefined, launcher]);
    expect(launchers({})).toEqual([undefined]);
    expect(launchers({ launcher }, RUNNING)).toEqual([undefined]);
  });
});

describe('the three-member benchmark of a gate (gate/cluster)', () => {
  it.each([
    [[], undefined, 480, 3, 52],
    [[], 1_800, 1_800, 5, 127],
    [['gate/cluster'], undefined, 180, 3, 52],
    [['gate/cluster'], 720, 720, 6, 112],
    [['gate/cluster'], 1, 1, 1, 12],
    [['gate/cluster', 'gate/reads'], undefined, 480, 3, 52],
  ])(
    'for the profiles %j and a time budget of %s s, plans %i s in total, with %i rounds of %i s',
    (profile, budgetS, totalS, rounds, loadS) => {
      const { stage, ...plan } = planGate({ ...WISHES, profile, budgetS }, STARTED);
      expect([plan.budgetS, stage?.rounds, stage?.profile.phases[0]?.duration]).toEqual([
        totalS,
        rounds,
        1_000 * loadS,
      ]);
    },
  );

  it.each([
    [{ profile: ['gate/reads'] }, STARTED, 'add --profile gate/cluster'],
    [{ budgetS: 300 }, STARTED, '--time-budget 8m'],
    [{}, RUNNING, 'host:port'],
    [{}, sidesOf('etcd', 'etcd --listen-metrics-urls=http://127.0.0.1:2381'), 'cannot share --listen-metrics-urls)'],
  ])(
    'is skipped with a reason for the options %j, and the gate gets a five-minute time budget',
    (wishes, sides, reason) => {
      const plan = planGate({ ...WISHES, ...wishes }, sides);
      expect([plan.stage, plan.budgetS, plan.leftOut.at(-1)]).toEqual([
        undefined,
        300,
        expect.stringContaining(reason),
      ]);
    },
  );

  it('combines the requests of three Kubernetes workloads, and includes their health check only once', () => {
    const sources = loadProfile('gate/cluster').sources.map(({ name }) => name);
    expect(sources).toEqual(expect.arrayContaining(['apply', 'events', 'jobs']));
    expect(sources.filter((name) => name === 'health')).toHaveLength(1);
  });
});

function operationsOf(profile: Profile): Operation[] {
  const plan = planOperations(profile, 1);
  const all: Operation[] = [];
  for (let next = plan.next(); next !== undefined; next = plan.next()) all.push(next);
  return all;
}

describe('a workload profile condensed into one short phase for the gate', () => {
  it.each(['steady-state', 'ci-200-jobs'])(
    'sends every type of request in %s to the baseline and the candidate in alternating time slots',
    (name) => {
      const profile = condenseProfile(loadProfile(name));
      const [first, second] = [
        operationsOf(splitIntoTurns(profile, true)),
        operationsOf(splitIntoTurns(profile, false)),
      ];
      expect(new Set(first.map(({ source }) => source)).size).toBe(profile.sources.length);
      expect(second).toHaveLength(first.length);
      expect(first.filter(({ atMs }) => atMs % 200 > 50 && atMs % 200 < 150)).toEqual([]);
      expect(second.filter(({ atMs }) => atMs % 200 < 50 || atMs % 200 > 150)).toEqual([]);
    },
  );

  it('keeps the rate of frequent requests', () => {
    expect(condenseProfile(loadProfile('steady-state', { nodes: 5_000 })).sources[0]!.arrivals).toMatchObject({
      rate: 500,
    });
  });
});

it('raises the quota for a prefilled database, and rejects an explicit quota that is too small', () => {
  expect(withQuotaFor(2 ** 31, [])).toEqual([`--quota-backend-bytes=${3 * 2 ** 31}`]);
  expect(() => withQuotaFor(2 ** 31, [`--quota-backend-bytes=${2 ** 31}`])).toThrow('smaller --database-size');
});

describe('an invalid gate input file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-gate-files-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const profile = 'name: mine\ndescription: x\nphases: [{ name: a, kind: hold, duration: 1s }]\n';

  it.each([
    ['--rules', 'metrics:\n  writeP50Ms: {}\n  cpu:\n    action: warn', ':4: metrics: unknown key "cpu"'],
    [
      '--rules',
      'metrics:\n  steady-state.get pod.p50Ms: {}',
      ':3: unknown request type in "steady-state.get pod.p50Ms"',
    ],
    ['--accepted', 'accepted:\n  - metric: listP50Ms\n    upTo: much', ':4: accepted.0.upTo'],
    ['--profile', `${profile}surces: []`, ':5: unknown key "surces"'],
    [
      '--profile',
      `${profile}sources:\n  - { name: a, model: get, object: pod, arrivals: { kind: closed, clients: 1 } }`,
      ':6: mine: source "a" uses the unknown object',
    ],
  ])('is rejected with its line number before etcd starts: %s %j', async (flag, text, message) => {
    const file = join(folder, 'file.yaml');
    writeFileSync(file, `schemaVersion: 1\n${text}\n`.replaceAll('\n', '\r\n'));
    const sides = ['--baseline', '/no/etcd', '--candidate', '/no/etcd', '--profile', 'steady-state'];
    const { exitCode, stderr } = await runCli(['gate', ...sides, flag, file]);
    expect(stderr).toContain(file + message);
    expect(exitCode).toBe(2);
  });
});
