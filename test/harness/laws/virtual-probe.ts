/** The default probe, with its real schedule, compaction, extension and judge, on a virtual clock. Disk and host are formulas. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '../../../src/common/base/random.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../src/common/platform/node-disk.ts';
import { commitsLoad, databaseLoad } from '../../../src/harness/measure/probe/load/database-load.ts';
import { COMMITTING } from '../../../src/harness/measure/probe/load/load.ts';
import { appendLoad } from '../../../src/harness/measure/probe/load/member-load.ts';
import { runProbe } from '../../../src/harness/jobs/disk/run-probe.ts';
import { freezing } from '../rules/disk/formula-disk.ts';

export const onTime = (atMs) => atMs;
/** True for the last `lengthS` of each period. */
export const during = (lengthS, everyS) => (atMs) => atMs % (1000 * everyS) >= 1000 * (everyS - lengthS);
export const freezingWhile = (isDue, frozenMs, everyMs) => (atMs) =>
  isDue(atMs) ? freezing(frozenMs, everyMs)(atMs) : atMs;
/** A disk that takes `ms` longer for a share of the fsyncs while `isDue`. */
export const slowWhile =
  (isDue, ms, share = 1) =>
  ({ atMs, draw }) =>
    isDue(atMs) && draw < share ? ms : 0;

/** A volume with one queue, which serves `iops` writes per second once its `credits` are used up. An fsync adds a write. */
export function limitedTo(iops, credits = iops) {
  let idleAtMs = 0;
  return ({ atMs, writes }) => {
    idleAtMs = Math.max(idleAtMs, atMs) + (1000 * (writes + 1)) / iops;
    return Math.max(0, idleAtMs - atMs - (1000 * credits) / iops);
  };
}

interface VirtualHost {
  /** What an fsync takes on top of about 1 ms. With -Infinity, it is as fast as memory. */
  readonly disk?: (call: {
    atMs: number;
    restMs: number;
    draw: number;
    work?: string;
    count: number;
    writes: number;
  }) => number;
  /** When a thread that is due at this time runs. */
  readonly host?: (atMs: number) => number;
  /** The same for the control, if it differs. */
  readonly control?: (atMs: number) => number;
  /** A slow fsync stops all threads. */
  readonly isBlocking?: boolean;
  /** What the kernel reports for two CPUs. */
  readonly stealShare?: number;
  readonly busyLoops?: number;
}

function virtualRunner({ disk = () => 0, host = onTime, control, isBlocking }: VirtualHost) {
  const random = seededRandom(1);
  let [nowMs, lastIoMs, backend] = [0, 0, undefined];
  const blocked = [];
  const runsAt = (atMs) => host(blocked.reduce((ms, [from, to]) => (ms > from && ms < to ? to : ms), atMs));
  const startThread = (spec, onBatch) => {
    const [originMs, batch] = [nowMs, []];
    const thread = { atMs: nowMs, busyUntilMs: 0, isDone: false };
    let [count, writes] = [0, 0];
    const datasync = () => {
      const { atMs } = thread;
      const extraMs = disk({
        atMs,
        restMs: atMs - lastIoMs,
        draw: random.float(),
        work: spec.shape.work,
        count: count++,
        writes,
      });
      writes = 0;
      const endMs = atMs + Math.max(0.005, 0.7 + 0.6 * random.float() + extraMs);
      if (isBlocking && extraMs > 0 && blocked.push([atMs, endMs]) > 50) blocked.shift();
      lastIoMs = Math.max(lastIoMs, endMs);
      thread.atMs = runsAt(endMs);
    };
    const read = (into) => ((thread.atMs += 0.2), into.length);
    const file = { write: () => writes++, truncate() {}, close() {}, sizeBytes: () => 2 ** 26, read, datasync };
    const files = { take: () => file, database: () => file, publish() {} };
    const elapsedMs = () => thread.atMs - originMs;
    const open = { append: appendLoad, commits: commitsLoad, database: databaseLoad }[spec.shape.kind];
    // Nothing reads the written data, and generating it would take a tenth of the time.
    const load = open(spec.shape, { nowMs: elapsedMs, files, random: { ...seededRandom(spec.seed), fill() {} } });
    return Object.assign(thread, {
      flush: () => batch.length > 0 && onBatch(batch.splice(0), originMs),
      step() {
        const leftMs = (load.dueMs?.(elapsedMs()) ?? (1000 * count) / (spec.ratePerS ?? Infinity)) - elapsedMs();
        if (leftMs > 0) return void (thread.atMs = runsAt(thread.atMs + leftMs + 1e-6));
        thread.atMs = runsAt(thread.atMs + (spec.restMs ?? 0));
        const sample = load.step();
        if (sample === undefined) return void (thread.isDone = true);
        thread.busyUntilMs = thread.atMs;
        batch.push(Object.assign(sample, { atMs: elapsedMs(), lateMs: 0 }));
      },
    });
  };
  return {
    nowMs: () => nowMs,
    preparation: () => 'fallocate',
    startControl() {
      // As in a real probe, the control starts a second before the I/O. The host is then as it is in its first second.
      const wakesAt = (atMs) => (atMs < 0 ? (control ?? host)(atMs + 1000) - 1000 : (control ?? runsAt)(atMs));
      let dueMs = -1000;
      const nextDueMs = (wokeMs) => (dueMs < 0 ? Math.min(0, wokeMs + 2) : wokeMs + 2 + 0.15 * random.float());
      const read = () => {
        const wakeUps = [];
        for (let wokeMs; (wokeMs = wakesAt(dueMs)) <= nowMs; dueMs = nextDueMs(wokeMs)) wakeUps.push({ dueMs, wokeMs });
        return { wakeUps, next: { dueMs, wokeMs: nowMs } };
      };
      return Promise.resolve({ read, stop: () => Promise.resolve() });
    },
    start(spec, onBatch) {
      const own = startThread(spec, onBatch);
      if (spec.shape.kind === 'commits' || spec.shape.atEnd === 'again') {
        let stop;
        backend = own;
        return { ended: new Promise((resolve) => (stop = resolve)), stop: () => stop((backend = undefined)) };
      }
      const run = () => {
        while (!own.isDone) {
          for (const untilMs = own.atMs + 200; own.atMs < untilMs && !own.isDone; own.step()) {
            while (backend?.atMs <= own.atMs) backend.step();
            if (backend && spec.shape.schedule)
              spec.shape.schedule.backend[COMMITTING] = Number(backend.busyUntilMs > own.atMs);
          }
          nowMs = Math.max(own.atMs, backend?.busyUntilMs ?? 0);
          backend?.flush();
          own.flush();
        }
      };
      return { ended: Promise.resolve().then(run), stop: () => void (own.isDone = true) };
    },
  };
}

function virtualTree({ stealShare = 0, busyLoops = 0 }: VirtualHost, nowMs) {
  const ticks = (share) => Math.round((share * nowMs()) / 10);
  const cpu = (i) => `cpu${i} 0 0 0 ${ticks(busyLoops ? 0 : 0.5)} 0 0 0 ${ticks(i * stealShare)} 0 0\n`;
  const files = {
    '/proc/stat': () => `${cpu(0)}${cpu(1)}procs_running ${busyLoops + 1}\n`,
    [`/proc/${process.pid}/status`]: () => 'Cpus_allowed_list: 0-1',
  };
  return { text: (path) => files[path]?.(), link() {}, names: () => [] };
}

export async function virtualProbe(host: VirtualHost, options = {}, probe = runProbe, more = {}) {
  const path = mkdtempSync(join(tmpdir(), 'etcdmark-test-virtual-'));
  const runner = virtualRunner(host);
  const environment = {
    runner,
    clock: { ...realClock(), nowMs: runner.nowMs, after: () => ({ cancel() {} }) },
    random: seededRandom(1),
    tree: virtualTree(host, runner.nowMs),
    disk: { ...nodeDisk(), freeBytes: () => 1e11 },
    watchBeforeMs: 0,
  };
  try {
    return await probe({ path, ...options }, { ...environment, ...more });
  } finally {
    rmSync(path, { recursive: true });
  }
}
