/** Samples disk activity and resource pressure on this host. */
import type { Clock } from '../../../common/base/clock.ts';
import { definedOf, mapDefined } from '../../../common/base/defined.ts';
import { MAX_LISTED_WRITERS } from './activity.ts';
import { countersBetween, diskCounters, otherWriters, processWrites, type Tree } from './index.ts';
import type { MachineSample } from '../../results/diagnosis/timeline.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { shareOfTime } from '../../base/stats/index.ts';

const INTERVAL_MS = 1_000;
/** Reading the write counters of all processes takes milliseconds, so it is done less often. */
const WRITERS_EVERY = 5;
/** Interval for measuring event loop lag. Shorter delays go unnoticed and do not matter. */
const LAG_CHECK_MS = 50;

export interface HostWatch {
  readonly samples: MachineSample[];
  stop(): void;
}

interface HostWatchOptions {
  readonly tree: Tree;
  readonly clock: Clock;
  readonly members: readonly MemberInfo[];
  /** Seconds since the start. */
  readonly second: () => number;
}

export function watchHost({ tree, clock, members, second }: HostWatchOptions): HostWatch {
  const names = [...new Set(members.flatMap(({ local }) => local?.disks ?? []))];
  // Writes to dm and md volumes also appear on the underlying disk, and would be counted twice.
  const others = tree.names('/sys/block').filter((name) => !names.includes(name) && !/^(dm-|md)/.test(name));
  const samples: MachineSample[] = [];
  const own = new Set([process.pid, ...members.flatMap(({ local }) => local?.pid ?? [])]);
  const read = () => ({
    t: second(),
    disks: new Map(names.map((name) => [name, diskCounters(tree, [name])])),
    elsewhere: diskCounters(tree, others)?.writtenBytes ?? 0,
    pressure: pressure(tree),
  });
  let before = read();
  let writes = { t: before.t, counts: names.length === 0 ? undefined : processWrites(tree) };
  let lagMs = 0;
  let dueMs = clock.nowMs() + LAG_CHECK_MS;
  let timer = clock.after(LAG_CHECK_MS, check);
  function check(): void {
    lagMs = Math.max(lagMs, clock.nowMs() - dueMs);
    if ((second() - before.t) * 1_000 >= INTERVAL_MS) sample();
    dueMs = clock.nowMs() + LAG_CHECK_MS;
    timer = clock.after(LAG_CHECK_MS, check);
  }
  function sample(): void {
    const after = read();
    const seconds = after.t - before.t;
    const disks = names.flatMap((name) => {
      const use = countersBetween(before.disks.get(name), after.disks.get(name));
      if (use === undefined) return [];
      const { readBytes, writtenBytes, busyMs } = use;
      return [{ name, readBytes, writtenBytes, busyMs }];
    });
    const pressures = mapDefined(after.pressure, (now, resource) => {
      const then = before.pressure[resource];
      return then === undefined ? undefined : shareOfTime((now - then) / 1e6, seconds);
    });
    const elsewhereBytes = after.elsewhere - before.elsewhere;
    const found = definedOf({ writers: writers() });
    samples.push({ t: after.t, seconds, lagMs, disks, elsewhereBytes, pressure: pressures, ...found });
    before = after;
    lagMs = 0;
  }
  function writers(): MachineSample['writers'] {
    if (writes.counts === undefined || second() - writes.t < WRITERS_EVERY) return undefined;
    const counts = processWrites(tree);
    const seconds = second() - writes.t;
    const found = otherWriters(writes.counts, counts, process.pid)
      .filter(({ pid }) => !own.has(pid))
      .slice(0, MAX_LISTED_WRITERS)
      .map(({ command, pid, writtenBytes }) => ({ command, pid, bytesPerS: writtenBytes / seconds }));
    writes = { t: second(), counts };
    return found;
  }
  return { samples, stop: () => timer.cancel() };
}

/** Total stall time since boot in microseconds (PSI "some"). Source: kernel Documentation/accounting/psi.rst. */
function pressure(tree: Tree): { cpu?: number; io?: number; memory?: number } {
  const total = (resource: string): number | undefined => {
    const text = /^some .*total=(\d+)/m.exec(tree.text(`/proc/pressure/${resource}`) ?? '')?.[1];
    return text === undefined ? undefined : Number(text);
  };
  return definedOf({ cpu: total('cpu'), io: total('io'), memory: total('memory') });
}
