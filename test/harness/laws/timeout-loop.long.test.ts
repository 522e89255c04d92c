/** Following the timeout advice once is enough: the second answer asks for nothing more, and neither asks for less. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Timeouts } from '../../../src/harness/rules/settings.ts';
import type { Diagnosis } from '../../../src/harness/results/diagnosis/schema.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';
import { fileSaver } from '../jobs/plan/planned.ts';

const save = fileSaver();
const IDS = ['a1', 'b2', 'c3'].map((pair) => pair.repeat(8));
const DEFAULTS = {
  etcd: { heartbeatMs: 100, electionMs: 1_000 },
  k3s: { heartbeatMs: 500, electionMs: 5_000 },
  rke2: { heartbeatMs: 500, electionMs: 5_000 },
};

const anyTimeouts = fc
  .tuple(fc.constantFrom(100, 150, 250, 500), fc.integer({ min: 10, max: 25 }))
  .map(([heartbeatMs, ticks]) => ({ heartbeatMs, electionMs: heartbeatMs * ticks }));
/** The length of a stall, in election timeouts. */
const anyLength = fc.integer({ min: 11, max: 60 }).map((tenths) => tenths / 10);
const flagsFor = ({ heartbeatMs, electionMs }: Timeouts) => [
  `--heartbeat-interval=${heartbeatMs}`,
  `--election-timeout=${electionMs / 1_000}s`,
];

async function json<Result>(...args: string[]): Promise<Result> {
  const { stdout, stderr } = await runCli([...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout) as Result;
}

function expectSound(advised: Timeouts, current: Timeouts, stallsMs: number[]) {
  expect(advised.heartbeatMs).toBe(current.heartbeatMs);
  expect(advised.electionMs).toBeGreaterThanOrEqual(
    Math.max(current.electionMs, ...stallsMs.filter((ms) => ms <= 10_000)),
  );
  expect(advised.electionMs).toBeLessThanOrEqual(16_000);
}

/** The journals of three members. */
function createJournals(program: string) {
  const lines = IDS.map((): string[] => []);
  let [atS, term] = [0, 1];
  const log = (i: number, msg: string, fields = {}) => {
    const ts = new Date(Date.UTC(2026, 2, 10, 9, 0, ++atS)).toISOString();
    const entry = { level: 'info', ts, caller: 'etcdserver/server.go:1', msg, 'local-member-id': IDS[i], ...fields };
    lines[i]!.push(`Mar 10 ${ts.slice(11, 19)} node-${i} ${program}[812]: ${JSON.stringify(entry)}\n`);
  };
  const findLeader = (i: number) => log(i, `raft.node: ${IDS[i]} elected leader ${IDS[term % 3]} at term ${term}`);
  const wait = () => {
    atS += 120;
    for (const i of IDS.keys()) log(i, 'saved snapshot');
  };
  wait();
  return {
    restart({ heartbeatMs, electionMs }: Timeouts) {
      for (const i of IDS.keys()) {
        log(i, 'received signal; shutting down');
        log(i, 'starting an etcd server', {
          'heartbeat-interval': `${heartbeatMs}ms`,
          'election-timeout': `${electionMs}ms`,
        });
        findLeader(i);
      }
      wait();
    },
    stall(kind: string, ms: number, { heartbeatMs }: Timeouts) {
      const leader = term++ % 3;
      for (const i of IDS.keys()) findLeader(i);
      if (kind === 'fsync') log(leader, 'slow fdatasync', { took: `${ms}ms` });
      if (kind === 'pause')
        log(leader, 'leader failed to send out heartbeat on time', { 'exceeded-duration': `${ms - heartbeatMs}ms` });
      wait();
    },
    async diagnose(flags: string[]) {
      const logs = lines.map((own, i) => `--log=${save(`node-${i}.log`, own.join(''))}`);
      return (await json<Diagnosis>('diagnose', '--offline', ...logs, ...flags)).timeouts!;
    },
  };
}

it('diagnose recommends no further change once its recommended timeouts are applied', async () => {
  const anyCluster = fc.record({
    program: fc.constantFrom('etcd', 'k3s', 'rke2'),
    origin: fc.constantFrom('observed', 'given', 'assumed'),
    own: anyTimeouts,
    stalls: fc.array(fc.tuple(fc.constantFrom('fsync', 'pause', 'unseen'), anyLength), { maxLength: 3 }),
  });
  const law = fc.property(anyCluster, async ({ program, origin, own, stalls }) => {
    const current = origin === 'assumed' ? DEFAULTS[program] : own;
    const journals = createJournals(program);
    if (origin === 'observed') journals.restart(current);
    const stallsMs = stalls.map(([kind, length]) => (kind === 'unseen' ? 0 : Math.round(length * current.electionMs)));
    for (const [i, [kind]] of stalls.entries()) journals.stall(kind, stallsMs[i]!, current);

    const { recommended, state, silencesMs, because } = await journals.diagnose(
      origin === 'given' ? flagsFor(current) : [],
    );
    expect(state!.electionMs).toEqual({ value: current.electionMs, origin });
    expect(silencesMs).toEqual(stallsMs);
    expectSound(recommended, current, stallsMs);
    if (stallsMs.every((ms) => ms > 10_000)) expect(recommended).toEqual(current);
    else if (current.electionMs < 10_000 && stallsMs.every((ms) => ms === 0)) expect(because).toContain('first guess');

    // Without a logged start or a length, nothing shows that an election is older than the given timeouts.
    if (origin === 'observed' || !stallsMs.includes(0))
      expect((await journals.diagnose(flagsFor(recommended))).recommended).toEqual(recommended);
    journals.restart(recommended);
    const second = await journals.diagnose([]);
    expect([second.recommended, second.because]).toEqual([recommended, undefined]);
  });
  await fc.assert(law, { numRuns: 60 });
});

it('advise recommends no further change once its recommended timeouts are applied', async () => {
  const law = fc.property(fc.option(anyTimeouts), fc.option(anyLength), async (known, length) => {
    const current = known ?? DEFAULTS.etcd;
    const silentMs = (length ?? 0) * current.electionMs;
    const run = buildRun({ kind: 'endpoints', durationS: 5, events: [{ t: 3, kind: 'leader-change', text: '' }] });
    run.target.settings = known ? { heartbeatIntervalMs: known.heartbeatMs, electionTimeoutMs: known.electionMs } : {};
    run.samples = [
      { t: 1, member: 'm1', metrics: { isLeader: 1 } },
      { t: 3, member: 'm1', metrics: { isLeader: 0, ...(length && { leaderSilentMs: silentMs }) } },
    ];
    const file = save('run.json', JSON.stringify(run));
    const advise = async (flags: string[]) =>
      (await json<Run>('advise', file, '--peer-rtt-ms=1', ...flags)).recommendations.slice(0, 2);
    const [heartbeatMs, electionMs] = (await advise([])).map(({ recommended }) => Number(recommended));
    const advised = { heartbeatMs: heartbeatMs!, electionMs: electionMs! };
    expectSound(advised, current, [silentMs]);
    expect((await advise(flagsFor(advised))).map(({ answer }) => answer)).toEqual(['keep', 'keep']);
  });
  await fc.assert(law, { numRuns: 30 });
});
