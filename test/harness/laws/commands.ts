/** Shows one disk to each command, in the form in which that command gets its evidence. */
import { fioResults } from '../../../src/harness/jobs/disk/rules/fio.result.ts';
import { probeResult } from '../../../src/harness/rules/disk/probe.result.ts';
import { parseFioOutput } from '../../../src/harness/measure/probe/fio-output.ts';
import { type Reading, parseReading } from '../../../src/harness/measure/cluster/metrics/readings.ts';
import { sampleBetween } from '../../../src/harness/jobs/operations/diagnose/changes.ts';
import { DEFAULT_THRESHOLDS } from '../../../src/harness/rules/thresholds.ts';
import { WAL_BUDGETS } from '../../../src/harness/measure/probe/index.ts';
import type { ResultOf } from '../../../src/harness/results/result.ts';
import { diagnose } from '../../../src/harness/jobs/operations/rules/diagnosis.result.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import type { MemberSample } from '../../../src/harness/results/diagnosis/timeline.ts';
import type { Probe, Run } from '../../../src/harness/results/run/index.ts';
import { serverStats } from '../../../src/harness/measure/runner/metrics/changes.ts';
import { MemberLog } from '../../../src/harness/measure/runner/metrics/member-log.ts';
import { bundleAssessment } from '../../../src/harness/store/bundles.ts';
import { type Fault, faultyDisk, type Formula, probeOf } from '../rules/disk/formula-disk.ts';
import { lateHost, observed } from '../rules/disk/observations.ts';
import { loaded } from '../rules/loaded.ts';
import { DURATION_S } from './disks.ts';

type Calls = { endMs: number; ms: number }[];

/** A probe, and every call that it timed. */
export interface Trace {
  readonly probe: Probe;
  readonly syncs: Calls;
  readonly commits: Calls;
}

export async function traceOf(faults: readonly Fault[]): Promise<Trace> {
  const calls = { syncs: [] as Calls, commits: [] as Calls };
  const recorded = (formula: Formula, all: Calls) => (atMs: number) => {
    const ms = formula(atMs);
    all.push({ endMs: atMs + ms, ms });
    return ms;
  };
  const { wal, commit } = faultyDisk(faults, 0, 1000 * DURATION_S);
  const disk = { wal: recorded(wal, calls.syncs), commit: recorded(commit, calls.commits) };
  const probe = await probeOf(disk, { durationS: DURATION_S });
  return {
    probe,
    syncs: calls.syncs.slice(0, probe.walFsyncMs.count),
    commits: calls.commits.slice(0, probe.backendCommitMs!.count),
  };
}

/** What the machine did to the measurement, as shares of the time, and which metrics are missing. */
export interface Circumstances {
  readonly waitShare?: number;
  readonly stolenShare?: number;
  readonly cpuCount?: number;
  readonly lacksSums?: boolean;
}

const BOUNDS_MS = [...Array.from({ length: 14 }, (_, i) => 2 ** i), Infinity];

/** The lines of one histogram, after each second. */
function histogramLines(name: string, calls: Calls, seconds: number, { lacksSums }: Circumstances): string[] {
  const counts = BOUNDS_MS.map(() => 0);
  let [count, sumMs] = [0, 0];
  return Array.from({ length: seconds + 1 }, (_, t) => {
    for (; count < calls.length && calls[count]!.endMs <= 1000 * t; count++) {
      const { ms } = calls[count]!;
      sumMs += ms;
      for (const [i, leMs] of BOUNDS_MS.entries()) counts[i]! += Number(ms <= leMs);
    }
    const lines = [
      ...BOUNDS_MS.map((leMs, i) => `bucket{le="${leMs === Infinity ? '+Inf' : leMs / 1000}"} ${counts[i]}`),
      ...(lacksSums ? [] : [`sum ${sumMs / 1000}`]),
      `count ${count}`,
    ];
    return lines.map((line) => `etcd_disk_${name}_duration_seconds_${line}\n`).join('');
  });
}

/** One for each second. Each wait for a CPU lasts 5 ms. */
export function readingsOf(trace: Omit<Trace, 'probe'>, circumstances: Circumstances): Reading[] {
  const { waitShare = 0, stolenShare = 0 } = circumstances;
  const seconds = Math.ceil(Math.max(trace.syncs.at(-1)!.endMs, trace.commits.at(-1)!.endMs) / 1000);
  const commits = histogramLines('backend_commit', trace.commits, seconds, circumstances);
  return histogramLines('wal_fsync', trace.syncs, seconds, circumstances).map((syncs, t) => ({
    ...parseReading('m1', 1000 * t, syncs + commits[t]),
    kernel: {
      isStopped: false,
      stoppedS: 0,
      otherProgramsS: t * waitShare,
      stolenS: t * stolenShare,
      cpuMs: 100 * t,
      waitedS: t * waitShare,
      waits: 200 * t * waitShare,
    },
  }));
}

export function runOn(readings: readonly Reading[], { cpuCount = 2 }: Circumstances, disk?: Probe): Run {
  const log = new MemberLog(0, cpuCount);
  for (const reading of readings) log.addReading(reading);
  const measured = { durationS: readings.length - 1, samples: log.samples(), events: log.events() };
  const machine = { target: { kind: 'etcd', cpuCount }, environment: { cpuCount } } as const;
  return runResult(loaded({ ...measured, ...machine, server: serverStats([readings], 1000), ...(disk && { disk }) }));
}

function diagnosisOf(samples: MemberSample[], isLive: boolean): ResultOf<'diagnosis'> {
  const members = [{ name: 'm1', endpoint: isLive ? '127.0.0.1:2379' : '' }];
  const timeline = {
    startedAt: '2026-12-17T09:47:00.000Z',
    durationS: samples.at(-1)!.t,
    members,
    samples,
    machine: [],
  };
  const about = { partial: false, command: 'etcdmark diagnose', environment: loaded().environment };
  return diagnose([{ ...timeline, isUndated: !isLive }], { atMs: 0, endpoints: [] }, about, DEFAULT_THRESHOLDS);
}

function watched(
  readings: readonly Reading[],
  { waitShare = 0, stolenShare = 0 }: Circumstances,
): ResultOf<'diagnosis'> {
  const process = { isStopped: false, ranS: 0.1, waitedS: waitShare, waits: 200 * waitShare, stolenS: stolenShare };
  const samples = readings
    .slice(1)
    .map((after, i) => ({ member: 'm1', t: i + 1, answerMs: 2, process, ...sampleBetween(readings[i]!, after) }));
  return diagnosisOf(samples, true);
}

/** A saved /metrics that does not tell for how long it has counted. */
function saved(readings: readonly Reading[]): ResultOf<'diagnosis'> {
  const counted = sampleBetween(readings[0]!, readings.at(-1)!);
  return diagnosisOf([{ ...counted, member: 'm1', t: 0, seconds: 0, answerMs: 0, source: 'saved' }], false);
}

const FIO_LEVELS = [1, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 95, 99, 99.5, 99.9, 99.95, 99.99];

function fromFio({ syncs }: Trace): Probe {
  const ns = syncs.map(({ ms }) => ms * 1e6).sort((a, b) => a - b);
  const percentile = Object.fromEntries(
    FIO_LEVELS.map((level) => [level.toFixed(6), ns[Math.ceil((level / 100) * ns.length) - 1]]),
  );
  const lat_ns = {
    min: ns[0],
    max: ns.at(-1),
    mean: ns.reduce((a, b) => a + b) / ns.length,
    stddev: 0,
    N: ns.length,
    percentile,
  };
  const job = {
    jobname: 'wal',
    error: 0,
    write: { total_ios: ns.length, runtime: Math.round(syncs.at(-1)!.endMs) },
    sync: { total_ios: ns.length, lat_ns },
  };
  const output = JSON.stringify({ 'fio version': 'fio-3.33', jobs: [job] });
  return fioResults(parseFioOutput(output, 'fio.json'), 'fio.json', WAL_BUDGETS.etcd)[0]!;
}

function probedWith({ probe }: Trace, { waitShare: cpuWaitShare = 0, stolenShare = 0 }: Circumstances): Probe {
  const { next: _next, decidedBy: _decidedBy, cause: _cause, secondsToDecide: _seconds, ...measured } = probe;
  const document = { ...measured, budgetMs: 10, warnings: [] };
  const observations = observed('sata-ssd', { cpuWaitShare, stolenShare });
  return probeResult({
    document: lateHost(document, observations),
    observations,
    windows: [document],
    duration: { givenS: DURATION_S, flag: '--duration' },
  });
}

export function resultsOn(trace: Trace, circumstances: Circumstances = {}) {
  const [readings, probe] = [readingsOf(trace, circumstances), probedWith(trace, circumstances)];
  return {
    probe,
    run: runOn(readings, circumstances),
    assess: bundleAssessment([runOn(readings, circumstances, probe)]),
    diagnose: watched(readings, circumstances),
    metrics: saved(readings),
    fio: fromFio(trace),
  };
}

export type Command = keyof ReturnType<typeof resultsOn>;

export function verdictsOn(trace: Trace, circumstances?: Circumstances): Record<Command, Probe['verdict']> {
  const results = Object.entries(resultsOn(trace, circumstances));
  return Object.fromEntries(results.map(([command, { verdict }]) => [command, verdict])) as ReturnType<
    typeof verdictsOn
  >;
}
