/** A run of any length on a simulated clock: made-up seconds and readings go through the code that a real run uses. */
import { seededRandom } from '../../src/common/base/random.ts';
import type { Target } from '../../src/harness/measure/cluster/index.ts';
import type { Reading } from '../../src/harness/measure/cluster/metrics/readings.ts';
import { runResult } from '../../src/harness/rules/run/run.result.ts';
import { loadProfile } from '../../src/harness/workload/profiles/load.ts';
import type { Run } from '../../src/harness/results/run/index.ts';
import { MemberLog } from '../../src/harness/measure/runner/metrics/member-log.ts';
import { RunSeries } from '../../src/harness/measure/runner/run-series.ts';
import { summarize } from '../../src/harness/measure/runner/summarize.ts';
import { phaseEndsMs, Recorder } from '../../src/harness/measure/runner/worker/recorder.ts';
import { fitProfile, newLedger } from '../../src/harness/workload/index.ts';
import { buildRun } from './run-builder.ts';

/** A member without `walMs` has no metrics. */
export interface SimulatedMember {
  readonly walMs?: number | undefined;
  readonly commitMs?: number | undefined;
  readonly stallMs?: number;
  readonly elections?: number;
}

export const HEALTHY_MEMBER = { walMs: 0.5, commitMs: 0.5 };
export const SYNCS_PER_S = 100;

interface Simulation {
  readonly durationS: number;
  readonly requestsPerS: number;
  /** In this second one request takes 2 s, and member c restarts. */
  readonly troubleAtS: number;
  /** They are called a, b, c and so on. */
  readonly members?: readonly SimulatedMember[];
  readonly disk?: Run['disk'];
  readonly generatorCpuUs?: number;
}

export function simulatedRun({
  durationS,
  requestsPerS,
  troubleAtS,
  disk,
  generatorCpuUs = 0,
  members = Array<SimulatedMember>(3).fill(HEALTHY_MEMBER),
}: Simulation): Run {
  const named = members.map((one, i) => ({ ...one, name: String.fromCharCode(97 + i) }));
  const seen = named.filter(({ walMs }) => walMs !== undefined);
  const profile = { ...fitProfile(loadProfile('steady-state'), { durationS }), warmup: 0 };
  const random = seededRandom(1);
  const seconds = new RunSeries(0);
  const log = new MemberLog(0, 2);
  const recorder = new Recorder(0, phaseEndsMs(profile), (record) => seconds.add(record));
  const classes = ['create', 'update', 'get', 'delete'].flatMap((verb) => [`${verb} pods`, `${verb} jobs`]);
  for (const member of seen) log.addReading(readingAt(member, 0, 0));
  for (let t = 0; t < durationS; t++) {
    for (let i = 0; i < requestsPerS; i++) {
      const sentMs = t * 1_000 - (t === troubleAtS && i === 0 ? 2_000 : 0.2 * 400 ** (random.float() * random.float()));
      recorder.completed(classes[i % classes.length]!, sentMs, sentMs, t * 1_000, false);
      recorder.planned(t * 1_000, true);
    }
    for (const member of seen)
      log.addReading(readingAt(member, t + 1, member.name === 'c' && t >= troubleAtS ? troubleAtS : 0));
  }
  recorder.flush();
  const { schemaVersion, kind, id, startedAt, command, environment, audit } = buildRun({ durationS: 1 });
  const unmeasured = {
    errorTexts: {},
    scheduleLag: [],
    planned: { bySecond: recorder.plannedBySecond, endMs: 0 },
    leases: { expired: 0, unconfirmed: 0 },
    listMethods: [],
    loopDelay: new Uint32Array(0),
    regressions: 0,
    violations: [],
    cpuUs: generatorCpuUs,
    requests: 0,
  };
  const parts = summarize({
    profile,
    target: {
      kind: 'endpoints',
      version: '3.6.0',
      members: named,
      endpoints: [],
      settings: {},
      connection: {},
    } as unknown as Target,
    seed: 1,
    loads: [{ kind: 'load', classes: recorder.classes(), ledger: newLedger().report(), ...unmeasured }],
    watches: undefined,
    audit,
    log,
    seconds,
    wallStartMs: Date.parse(startedAt),
    elapsedMs: durationS * 1_000,
    stopReason: undefined,
  });
  return runResult({ schemaVersion, kind, id, startedAt, command, environment, ...parts, ...(disk && { disk }) });
}

function readingAt(member: SimulatedMember & { name: string }, t: number, startedAtS: number): Reading {
  const count = (t - startedAtS) * SYNCS_PER_S;
  const timed = (ms: number, longestMs = ms) => ({
    count,
    sumS: count && ((count - 1) * ms + longestMs) / 1_000,
    bounds: [...Array.from({ length: 14 }, (_, i) => 2 ** i), Infinity].map((leMs) => ({
      leS: leMs / 1_000,
      count: leMs < ms || count === 0 ? 0 : count - Number(leMs < longestMs),
    })),
  });
  const gauges = {
    hasLeader: 1,
    // etcd counts its first leader too.
    leaderChanges: 1 + (t > 1 ? (member.elections ?? 0) : 0),
    dbSizeBytes: 1e8,
    dbInUseBytes: 9e7,
    rssBytes: 3e8,
    compactedRevision: Math.floor(t / 300),
  };
  const values = { ...gauges, startedAtS, cpuSeconds: count / 1_000, proposalsApplied: count };
  return {
    member: member.name,
    atMs: t * 1_000,
    values,
    walFsync: timed(member.walMs!, member.stallMs),
    backendCommit: member.commitMs === undefined ? undefined : timed(member.commitMs),
    apply: timed(0.5),
    peerRtt: timed(0.5),
  };
}
