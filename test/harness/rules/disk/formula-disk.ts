/** The default probe on a disk whose times are a formula. It takes no real time. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import type { ProbeOptions } from '../../../../src/harness/measure/probe/index.ts';
import type { TimedSample } from '../../../../src/harness/measure/probe/load/load.ts';
import type { WorkerRunner } from '../../../../src/harness/measure/probe/load/worker-runner.ts';
import type { Probe } from '../../../../src/harness/results/run/index.ts';
import { runProbe } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { simulatedRunner } from '../../measure/probe/support/simulated-runner.ts';

/** How long the sync or commit takes that is due at this time, or begins then after a slow one. */
export type Formula = (atMs: number) => number;

export interface FormulaDisk {
  readonly wal?: Formula;
  readonly commit?: Formula;
  /** When a thread that is due at this time runs. Without it, there is no control. */
  readonly host?: Formula;
  /** The control runs on another CPU, so only the measuring threads notice the host's delays. */
  readonly isControlElsewhere?: boolean;
}

/** A host that does not run for the last `frozenMs` of each period. */
export const freezing = (frozenMs, everyMs) => (atMs) => {
  const leftMs = everyMs - (atMs % everyMs);
  return leftMs <= frozenMs ? atMs + leftMs + 1e-6 : atMs;
};

function formulaControl(host, nowMs) {
  let dueMs = 0;
  const read = () => {
    const wakeUps = [];
    for (; host(dueMs) <= nowMs(); dueMs = host(dueMs) + 2) wakeUps.push({ dueMs, wokeMs: host(dueMs) });
    return { wakeUps, next: { dueMs, wokeMs: nowMs() } };
  };
  return Promise.resolve({ read, stop: () => Promise.resolve() });
}

const WAL_EVERY_MS = 20;
const COMMIT_EVERY_MS = 100;
const BATCH_MS = 5000;

export function formulaRunner({
  wal = () => 1,
  commit = () => 3,
  host,
  isControlElsewhere,
}: FormulaDisk): WorkerRunner {
  const onTime = (atMs) => atMs;
  const runsAt = host ?? onTime;
  let nowMs = 0;
  const others = simulatedRunner(() => 1);
  let commitUntil: (ms: number) => void = () => {};
  const stepper = (formula: Formula, everyMs: number, onBatch: Parameters<WorkerRunner['start']>[1]) => {
    const batch: TimedSample[] = [];
    let dueMs = 0;
    return (untilMs: number) => {
      while (dueMs < untilMs) {
        dueMs = runsAt(dueMs);
        const diskMs = formula(dueMs);
        const waitMs = runsAt(dueMs + diskMs) - (dueMs + diskMs);
        const [syncMs, cpuWaitMs] = [diskMs + waitMs, isControlElsewhere ? waitMs : 0];
        batch.push({ writeMs: 0, syncMs, switchMs: 0, bytes: 2300, atMs: dueMs + syncMs, lateMs: 0, cpuWaitMs });
        nowMs = Math.max(nowMs, dueMs + syncMs);
        dueMs += everyMs * Math.ceil(syncMs / everyMs);
      }
      if (batch.length > 0) onBatch(batch.splice(0), 0);
    };
  };
  return {
    ...others,
    ...(host && { startControl: () => formulaControl(isControlElsewhere ? onTime : host, () => nowMs) }),
    start(spec, onBatch) {
      const { shape } = spec;
      if (shape.kind === 'commits') {
        commitUntil = stepper(commit, COMMIT_EVERY_MS, onBatch);
        let stop = () => {};
        return { ended: new Promise((resolve) => (stop = resolve)), stop: () => stop() };
      }
      if (shape.work?.startsWith('large')) return others.start({ ...spec, ratePerS: 100 }, onBatch);
      if (shape.kind !== 'append' || !shape.schedule) return others.start({ ...spec, ratePerS: 10 }, onBatch);
      const syncUntil = stepper(wal, WAL_EVERY_MS, onBatch);
      let isStopped = false;
      const run = () => {
        for (let untilMs = BATCH_MS; !isStopped; untilMs += BATCH_MS) {
          commitUntil(untilMs);
          syncUntil(untilMs);
        }
      };
      return { ended: Promise.resolve().then(run), stop: () => void (isStopped = true) };
    },
  };
}

export async function probeOf(
  disk: FormulaDisk,
  options: Partial<ProbeOptions> = {},
  freeBytes = 1e11,
  runner = formulaRunner(disk),
): Promise<Probe> {
  const path = mkdtempSync(join(tmpdir(), 'etcdmark-test-formula-'));
  const tree = recordedTree({ files: {}, links: {} });
  const environment = { clock: realClock(), random: seededRandom(1), tree, watchBeforeMs: 0 };
  try {
    return await runProbe(
      // The formula has its own schedule, and rehearsing a profile would take longer than all the rest.
      { path, ratePerS: 1000 / WAL_EVERY_MS, ...options },
      { ...environment, runner, disk: { ...nodeDisk(), freeBytes: () => freeBytes } },
    );
  } finally {
    rmSync(path, { recursive: true });
  }
}

/** At intervals of `every` scheduled calls, `row` calls take `ms`. */
export interface Fault {
  readonly figure: 'syncs' | 'commits';
  readonly every: number;
  readonly row: number;
  readonly ms: number;
}

export const faultOf = (figure: Fault['figure'], every: [number, number], ms: [number, number], mostInRow = 2) =>
  fc.record<Fault>({
    figure: fc.constant(figure),
    every: fc.integer({ min: every[0], max: every[1] }),
    row: fc.integer({ min: 1, max: mostInRow }),
    ms: fc.integer({ min: ms[0], max: ms[1] }),
  });

/** Leaves time for the last slow calls to end within the probe. */
const LAST_FAULT_BEFORE_END_MS = 4000;

/** The faults follow the clock, not the number of calls, so a disk with slower calls has just as many of them. */
export function faultyDisk(faults: readonly Fault[], fromMs = 0, toMs = Infinity): FormulaDisk {
  const formula = (figure: Fault['figure'], everyMs: number, medianMs: number): Formula => {
    const own = faults.filter((fault) => fault.figure === figure).map((fault) => ({ ...fault, made: 0 }));
    return (atMs) => {
      const slots = (Math.min(atMs, toMs - LAST_FAULT_BEFORE_END_MS) - fromMs) / everyMs;
      const due = own.filter(({ every, row, made }) => made < row * Math.floor(slots / every));
      for (const fault of due) fault.made += 1;
      return Math.max(medianMs, ...due.map(({ ms }) => ms));
    };
  };
  return { wal: formula('syncs', WAL_EVERY_MS, 1.5), commit: formula('commits', COMMIT_EVERY_MS, 3) };
}

/** Times at which the disk stands still, for 100 to 400 ms each. They come at random, as on the test volume. */
export function hiccups(perMinute: number, seed: number): FormulaDisk {
  const random = seededRandom(seed);
  const all: { fromMs: number; toMs: number }[] = [];
  for (let toMs = 0; toMs < 400_000;) {
    const fromMs = toMs - (Math.log(1 - random.float()) * 60_000) / perMinute;
    toMs = fromMs + 100 + 300 * random.float();
    all.push({ fromMs, toMs });
  }
  const stillMs: Formula = (atMs) =>
    (all.find(({ fromMs, toMs }) => atMs >= fromMs && atMs < toMs)?.toMs ?? atMs) - atMs;
  return { wal: (atMs) => 1 + stillMs(atMs), commit: (atMs) => 3 + stillMs(atMs) };
}
