/** Whole gates, from the command line to the report, between simulated sides. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { splitShellWords } from '../../../../src/common/base/shell.ts';
import { gate } from '../../../../src/harness/index.ts';
import { SliceTarget, type Slice } from '../../../../src/harness/measure/runner/index.ts';
import { runCli, TextStream } from '../../../support/cli.ts';
import { bucketsOf } from './rules/runs.ts';
import { type Case, itKeepsBadEvidence } from './verdicts.ts';

const time = vi.hoisted(() => ({ nowMs: 0 }));
vi.mock(import('../../../../src/common/platform/clock.ts'), async (load) => {
  const real = await load();
  return { ...real, realClock: () => ({ ...real.realClock(), nowMs: () => time.nowMs }) };
});
vi.mock('../../../../src/harness/measure/cluster/index.ts', async (load) => ({
  ...(await load<object>()),
  startTarget: ({ flags = [] }) => ({ version: flags.includes('--max-wals=7') ? '3.7.3' : '3.6.16' }),
}));
vi.mock('../../../../src/harness/measure/runner/slice-loads.ts', () => ({
  SliceLoads: class {
    interrupt(): void {}
    quit(): void {}
  },
}));

const HEALTHY = {
  writes: 10_000,
  failed: 0,
  ms: 1,
  walMs: 1,
  commitMs: 3,
  syncs: 500,
  leaderChanges: 0,
  syncsPerWrite: 1,
  allocationsPerWrite: 140 as number | undefined,
  hasCpu: true,
  hasDisk: true,
  violations: [] as string[],
  lateWatches: [] as string[],
};
/** What differs in a pair. The disk is that of the first member. */
type Fault = (pair: number) => Partial<typeof HEALTHY>;

const FAULTS: Record<string, Fault> = {
  'half the throughput': () => ({ writes: 5_000 }),
  'slow answers': () => ({ ms: 2 }),
  'a slow member': (pair) => (pair === 3 ? {} : { walMs: 70, syncs: 7 }),
  'slow commits': () => ({ commitMs: 200 }),
  'no syncs': () => ({ syncsPerWrite: 0 }),
  '10× the latency in every fifth paired run': (pair) => (pair % 5 === 0 || pair === 2 ? { ms: 10 } : {}),
  'one stall': (pair) => (pair === 3 ? { walMs: 3_000, syncs: 1 } : {}),
  'one election': (pair) => (pair === 4 ? { leaderChanges: 1 } : {}),
  'a few errors': () => ({ failed: 20 }),
  'many errors': () => ({ failed: 400 }),
  'one consistency violation': (pair) => (pair === 2 ? { violations: ['a key is lost'] } : {}),
};
const GAPS: Record<string, Fault> = {
  'no CPU time metric': () => ({ hasCpu: false }),
  'a member without metrics': () => ({ hasDisk: false }),
  'a member that completes no fsync': () => ({ syncs: 0 }),
};

function sliceOf(state: typeof HEALTHY, healthyMembers: number, noise: number): Slice {
  const { writes, failed, ms, violations, lateWatches } = state;
  const times = { p50: ms * noise, p99: 3 * ms * noise };
  const total = {
    scheduled: writes + failed,
    completed: writes,
    errorCodes: failed > 0 ? ['UNAVAILABLE'] : [],
    responseMs: times,
    serviceMs: times,
  };
  const members = [state, ...new Array<typeof HEALTHY>(healthyMembers).fill(HEALTHY)].map((one, i) => ({
    name: `m${i + 1}`,
    seconds: 1,
    isRestarted: false,
    values: { leaderChanges: state.leaderChanges },
    ...(one.hasDisk && { walFsync: bucketsOf(one.walMs, one.syncs), backendCommit: bucketsOf(one.commitMs, 10) }),
  }));
  const use = {
    members,
    cpuMs: state.hasCpu ? 0.1 * writes * noise : undefined,
    walSyncs: state.hasDisk ? writes * state.syncsPerWrite : undefined,
    backendCommits: 10,
    writtenBytes: 4_096 * writes,
    writeCalls: writes,
    peerBytes: 0,
    allocations: state.allocationsPerWrite && state.allocationsPerWrite * writes,
    allocatedBytes: undefined,
    peakRssBytes: undefined,
    rssBytes: 1e8,
  };
  // The generator is at its limit from 10,500 writes on.
  const generatorCpuShare = (0.45 * writes) / 10_500;
  return {
    total,
    operations: { 'update pods': total },
    deliveryMs: {},
    use,
    violations,
    lateWatches,
    generatorCpuShare,
    durationMs: 2_000,
    tookMs: 2_000,
    compactionMs: undefined,
  };
}

function simulate(baseline: Fault[], candidate: Fault[], { seed = 1, healthyMembers = 2 } = {}): void {
  const random = seededRandom(seed);
  vi.spyOn(SliceTarget, 'connect').mockImplementation((_, prefix) => {
    const faults = prefix.endsWith('candidate') ? candidate : baseline;
    const prepare = (_loads: unknown, _profile: unknown, pair: number) => (): Slice => {
      time.nowMs += 1_000;
      const state = faults.reduce((all, fault) => ({ ...all, ...fault(pair) }), HEALTHY);
      return sliceOf(state, healthyMembers, 1 + 0.01 * random.float());
    };
    return Promise.resolve({
      target: { members: [] },
      prepare,
      supportsRangeStream: () => false,
      renew() {},
      clear() {},
      interrupt() {},
      close() {},
    } as unknown as SliceTarget);
  });
}

const OPTIONS = { baseline: 'bundled', candidate: 'bundled', profile: ['gate/one-writer', 'gate/many-writers'] };
const COMMAND = [
  'gate',
  '--baseline=bundled',
  '--candidate=bundled',
  ...OPTIONS.profile.map((name) => `--profile=${name}`),
];

itKeepsBadEvidence(Object.keys(FAULTS), Object.keys(GAPS), (one: Case) => {
  simulate(
    [],
    one.faults.map((name) => FAULTS[name] ?? GAPS[name]!),
    one,
  );
  return COMMAND;
});

const limited: Fault = () => ({ writes: 11_000 });
const outage = (): Fault => vi.fn<Fault>(() => ({})).mockReturnValueOnce({ failed: 5_000 });

it.each<[string, () => [Fault[], Fault[]], string, RegExp]>([
  [
    'half the throughput of a baseline that saturates the load generator',
    () => [[limited], [FAULTS['half the throughput']!]],
    'fail',
    /Max write throughput regressed by 5/,
  ],
  [
    'a baseline and a candidate that both saturate the load generator',
    () => [[limited], [limited]],
    'inconclusive',
    /bottleneck.*Not covered: .*max write throughput/s,
  ],
  ['a slow member', () => [[], [FAULTS['a slow member']!]], 'fail', /p99 \(m1\)/],
  ['a candidate without fsync', () => [[], [FAULTS['no syncs']!]], 'fail', /is unsafe: it acknowledged 10,000 writes/],
  [
    'more allocations',
    () => [[], [() => ({ allocationsPerWrite: 154 })]],
    'fail',
    /Allocations per write regressed by 10%/,
  ],
  [
    'a candidate that reports no allocation count',
    () => [[], [() => ({ allocationsPerWrite: undefined })]],
    'pass',
    /Not covered: .*allocations/,
  ],
  ['two builds without fsync', () => [[FAULTS['no syncs']!], [FAULTS['no syncs']!]], 'pass', /No regressions/],
  ['an outage of the candidate', () => [[], [outage()]], 'inconclusive', /failed 5000 of 15000/],
  ['a candidate that is twice as fast', () => [[FAULTS['half the throughput']!], [limited]], 'pass', /No regressions/],
  ['late watch events', () => [[], [() => ({ lateWatches: ['3 of 9'] })]], 'fail', /delayed watch events: 3 of 9/],
  ['an outage of both baseline and candidate', () => [[outage()], [outage()]], 'pass', /candidate 1, baseline 1/],
  [
    'a consistency violation of the candidate during an outage of the baseline',
    () => [[outage()], [vi.fn<Fault>(() => ({})).mockReturnValueOnce({ violations: ['lost'] })]],
    'fail',
    /consistency check/,
  ],
  [
    'a member without disk metrics in both baseline and candidate',
    () => [[() => ({ hasDisk: false })], [() => ({ hasDisk: false })]],
    'pass',
    /Not covered: .*the disk of m1/,
  ],
])('gives the same verdict from the CLI and the library for %s', async (_, sides, verdict, text) => {
  simulate(...sides());
  expect((await gate(OPTIONS)).verdict).toBe(verdict);
  simulate(...sides());
  const stdout = (await runCli(COMMAND)).stdout.replace(/\s+/g, ' ');
  expect(stdout).toContain(verdict.toUpperCase());
  expect(stdout).toMatch(text);
});

it('with --rules upgrade, only warns about allocations and continues after the first regression', async () => {
  const slower: Fault = (pair) => ({ allocationsPerWrite: 200, writes: 5_000, ms: pair <= 3 ? 1.1 : 1.5 });
  simulate([], [slower]);
  const { verdict, preset, results } = await gate({ ...OPTIONS, rules: 'upgrade' });
  const failed = results.filter((one) => one.verdict === 'fail').map(({ metric, action }) => `${metric} ${action}`);
  expect([verdict, preset]).toEqual(['fail', 'upgrade']);
  expect(failed).toEqual(expect.arrayContaining(['allocationsPerWrite warn', 'writeP50Ms fail', 'maxRatePerS fail']));
});

it.each([
  [['--candidate=bundled --max-wals=7'], 1],
  [['--candidate=bundled --max-wals=7', '--rules=upgrade'], 0],
  [['--candidate=bundled'], 0],
])('advises --rules upgrade once, before it measures, if the minor versions differ: %j', async (flags, count) => {
  const stderr = new TextStream();
  const write = vi.spyOn(stderr, 'write');
  const countAdvice = (): number =>
    write.mock.calls.filter(([text]) => String(text).includes('--rules upgrade')).length;
  const counts = new Set<number>();
  simulate([() => (counts.add(countAdvice()), {})], []);
  await runCli(['gate', '--baseline=bundled', '--profile=gate/one-writer', ...flags], { stderr });
  expect([...counts]).toEqual([count]);
});

it.each<[string, Fault, object | undefined]>([
  [
    'mixed-read-write',
    () => ({ writes: 5_000 }),
    { action: 'warn', verdict: 'fail', baseline: expect.closeTo(10_000) },
  ],
  ['mixed-read-write', limited, { obstacle: 'generator' }],
  ['event-flood', () => ({ writes: 5_000 }), undefined],
])(
  'reports the throughput of a closed-loop profile, and never fails for it: %s (%#)',
  async (name, fault, expected) => {
    simulate(fault === limited ? [limited] : [], [fault]);
    const { verdict, results } = await gate({ ...OPTIONS, profile: [name] });
    const throughput = results.find(({ metric }) => metric === `${name}.ratePerS`);
    expect([verdict, throughput]).toEqual(['pass', expected && expect.objectContaining(expected)]);
  },
);

it('does not pass after Ctrl-C', async () => {
  const interrupt = new AbortController();
  const interrupting: Fault = (pair) => {
    if (pair === 5) interrupt.abort();
    return {};
  };
  simulate([], [interrupting]);
  const { exitCode, stdout } = await runCli([...COMMAND, '--json'], { signal: interrupt.signal });
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([
    130,
    { verdict: 'inconclusive', partial: true, reason: 'partial' },
  ]);
});

it('keeps the fail verdict if interrupted while profiling the regression', async () => {
  const interrupt = new AbortController();
  const stderr = new TextStream();
  vi.spyOn(stderr, 'write').mockImplementation((text) => {
    if (String(text).includes('profiling the regression')) interrupt.abort();
    return true;
  });
  simulate([], [FAULTS['slow answers']!]);
  const { exitCode, stdout } = await runCli([...COMMAND, '--explain', '--json'], { signal: interrupt.signal, stderr });
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([130, { verdict: 'fail' }]);
});

it.each([
  ['pass', []],
  ['fail', [FAULTS['slow answers']!]],
])('after running out of time, prints a narrower command that reaches a %s in that time', async (verdict, faults) => {
  simulate([], faults);
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-narrower-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const short = await runCli([...COMMAND, '--rules=upgrade', '--time-budget=21s', `--report=${folder}/gate.csv`]);
  const text = short.stdout.replace(/\\\n/g, '').replace(/\s+/g, ' ');
  expect(text).toMatch(/^\? INCONCLUSIVE Too few pairs fit in the time budget/);
  const [, command] = /leaves out gate\/many-writers: etcdmark (gate .* --profile \S+)/.exec(text)!;
  const { stdout } = await runCli([...splitShellWords(command!), '--no-explain', '--json']);
  expect(JSON.parse(stdout)).toMatchObject({ verdict, budgetS: 21 });
});

it('suggests no narrower gate if no profile fits the time budget', async () => {
  simulate([], []);
  const { verdict, narrower } = JSON.parse((await runCli([...COMMAND, '--time-budget=10s', '--json'])).stdout);
  expect([verdict, narrower]).toEqual(['inconclusive', undefined]);
});

it.each([
  ['an election', { leaderChanges: 1 }, 'pass'],
  ['failed requests', { failed: 400 }, 'pass'],
  ['late watch events', { lateWatches: ['an event was late'] }, 'pass'],
  ['a lost key', { violations: ['a key is lost'] }, 'fail'],
])('judges a suspended gate by what the pause cannot explain: %s', async (_, fault, verdict) => {
  let isSuspended = false;
  const suspendOnce: Fault = (pair) => {
    if (pair !== 2 || isSuspended) return {};
    isSuspended = true;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120);
    process.emit('SIGCONT');
    return fault;
  };
  simulate([], [suspendOnce]);
  const result = await gate(OPTIONS);
  expect(result.verdict).toBe(verdict);
  if (verdict === 'pass') expect(JSON.stringify(result)).toContain('The gate was suspended');
});
