/** The explanation of a failed gate, with a real etcd and its profiler. */
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import { SideLog } from '../../../../src/harness/jobs/gate/measure/both-sides.ts';
import { explainPairs } from '../../../../src/harness/jobs/gate/measure/explain.ts';
import { PairRunner } from '../../../../src/harness/jobs/gate/measure/pairs.ts';
import { decodeStacks } from '../../../../src/harness/jobs/gate/measure/pprof.ts';
import { measureGate } from '../../../../src/harness/jobs/gate/measure/measure.ts';
import { defaultRules } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { noProgress } from '../../../support/no-progress.ts';
import { planGate, withLoadTime } from '../../../../src/harness/jobs/gate/measure/scenarios.ts';
import { parseSide } from '../../../../src/harness/jobs/gate/measure/side.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

const WISHES = { loads: [], databaseBytes: undefined, allowFill: false, allowCompaction: false };

function explained(metric: string, profile: string, sides: readonly string[], more: object = {}) {
  const [baseline, candidate] = sides.map((side) => parseSide(side, '--baseline', {}));
  const plan = { ...planGate({ ...WISHES, profile: [profile] }, [baseline!]), ...more };
  const options = {
    baseline: baseline!,
    candidate: candidate!,
    plan,
    allowKubernetes: false,
    isExplainAsked: 'isAsked' in more,
    clock: realClock(),
    random: seededRandom(1),
    signal: new AbortController().signal,
  };
  const meter = new PairRunner(options, new SideLog());
  return explainPairs(metric, plan.scenarios[0]!, meter, options).finally(() => meter.close());
}

describeWithPeers(['etcd'], 'pprof profiling and authentication of a gate’s etcd members', () => {
  const etcd = peerPath('etcd');

  it('ranks a backend function first if the candidate commits after every write', async () => {
    const { explanation } = await explained('commitsPerS', 'gate/one-writer', [
      etcd,
      `${etcd} --backend-batch-limit=1`,
    ]);
    expect(explanation.functions?.[0], JSON.stringify(explanation)).toMatchObject({
      name: expect.stringMatching(/^(bbolt|backend)\./) as string,
    });
  });

  it('profiles a regression of the pairs after the cluster stage has run', async () => {
    const [baseline, candidate] = [etcd, `${etcd} --backend-batch-limit=1`].map((side) =>
      parseSide(side, '--baseline', {}),
    );
    const plan = planGate({ ...WISHES, profile: ['gate/one-writer', 'gate/cluster'] }, [baseline]);
    const [commits] = defaultRules(['commitsPerS']);
    const [lag] = defaultRules(['followerLagMs']);
    // A warn-only rule needs no second round.
    const rules = [commits, { ...lag, action: 'warn' }];
    const { rounds, explained } = await measureGate({
      baseline,
      candidate,
      plan: { ...plan, stage: { ...plan.stage, rounds: 1, profile: withLoadTime(plan.stage.profile, 2) } },
      rulesFor: (metrics) => rules.filter(({ metric }) => metrics.includes(metric)),
      isExhaustive: true,
      mayExplain: true,
      progress: noProgress,
      clock: realClock(),
      random: seededRandom(1),
      signal: new AbortController().signal,
    });
    expect(rounds.length).toBeGreaterThan(0);
    expect(explained.explanation.skipped).toBeUndefined();
  });

  it('collects heap profiles during lagging watches, with TLS and with simple and JWT auth', async () => {
    const sides = [`${etcd} auth=simple`, `${etcd} tls auth=jwt`];
    const { explanation, files } = await explained('peakMemoryBytes', 'gate/lagging-watches', sides);
    expect(explanation.skipped).toBeUndefined();
    expect(explanation.frames!.length).toBeGreaterThan(0);
    expect(decodeStacks(files!.candidate, 'inuse_space').length).toBeGreaterThan(0);
  });

  it('gives the reason when profiling is skipped', async () => {
    const running = await startTarget({ kind: 'etcd', binary: etcd, members: 1 }, { clock: realClock() });
    onTestFinished(() => running.stop());
    const reason = async (side: string, more?: object) =>
      (await explained('writeP50Ms', 'gate/one-writer', [side, side], more)).explanation.skipped;
    expect(await reason('bundled')).toContain('has no profiler');
    expect(await reason(etcd, { backup: {} })).toContain('your backup');
    expect(await reason(running.endpoints[0]!)).toContain('only with --explain');
    expect(await reason(running.endpoints[0]!, { isAsked: true })).toContain('start it with --enable-pprof');
  });

  it('keeps authentication enabled on a member after its data is cleared', async () => {
    const target = await startTarget(parseSide(`${etcd} auth=jwt`, '--baseline', {}), { clock: realClock() });
    onTestFinished(() => target.stop());
    await target.data!.clear();
    const read = (connection: typeof target.connection) => withControl(connection, (one) => one.range({ key: 'a' }));
    await expect(read({ endpoints: target.endpoints })).rejects.toThrow('user name is empty');
    expect((await read(target.connection)).count).toBe(0);
  });
});
