/** What the kernel reports about a member on this machine: CPU time, memory, and CPU time that it was denied. Source: proc(5). */
import type { Clock } from '../../common/base/clock.ts';
import { definedOf, mapDefined } from '../../common/base/defined.ts';
import { sum, sumIfKnown } from '../results/stats/index.ts';
import { throttledSeconds } from './cgroup-limits.ts';
import { hostTree, numberAfter, type Tree } from './tree.ts';

interface ProcessFigures {
  /** User and system time since the process started, also of threads that have ended. */
  readonly cpuSeconds: number;
  readonly rssBytes: number;
}

/** Clock ticks per second in /proc/PID/stat (USER_HZ), a constant of Linux's ABI. */
const TICKS_PER_SECOND = 100;

/** Undefined if the process does not exist. */
export function processFigures(tree: Tree, pid: number): ProcessFigures | undefined {
  const [userTicks, systemTicks] = statFields(tree, pid).slice(11);
  if (systemTicks === undefined) return undefined;
  return {
    cpuSeconds: (Number(userTicks) + Number(systemTicks)) / TICKS_PER_SECOND,
    // A zombie process has no memory.
    rssBytes: (numberAfter('VmRSS', tree.text(`/proc/${pid}/status`)) ?? 0) * 1024,
  };
}

/** Whether a signal or a debugger has stopped the process; false if it does not exist. */
export function isStopped(tree: Tree, pid: number): boolean {
  const [state] = statFields(tree, pid);
  return state === 'T' || state === 't';
}

/** The fields after the process name. The name is in parentheses and can itself contain parentheses. */
function statFields(tree: Tree, pid: number): string[] {
  const stat = tree.text(`/proc/${pid}/stat`) ?? '';
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Whose time counts: the sum over all living threads, or the main thread only. */
export type CountedThreads = 'all threads' | 'main thread';

/** Fine enough for a slice of a second. What the kernel does not tell this user is absent. */
export interface ProcessCounters {
  readonly cpuMs?: number;
  /** How long and how often threads had work but waited for a CPU. */
  readonly waitedS?: number;
  readonly waits?: number;
  readonly throttledS?: number;
  /** What the process caused to be written to a device. */
  readonly writtenBytes?: number;
  readonly writeCalls?: number;
  /** How often it waited for a page of a mapped file to be read. */
  readonly majorFaults?: number;
  /** The most resident memory since it started. */
  readonly peakRssKiB?: number;
}

/** Source: kernel Documentation/scheduler/sched-stats.rst. */
export function processCounters(tree: Tree, pid: number, counted: CountedThreads = 'all threads'): ProcessCounters {
  const threads = counted === 'main thread' ? [pid] : tree.names(`/proc/${pid}/task`);
  const lines = threads.flatMap((thread) => tree.text(`/proc/${pid}/task/${thread}/schedstat`) ?? []);
  const column = (i: number, unit: number): number | undefined =>
    sumIfKnown(lines.map((line) => Number(line.split(' ')[i]) / unit));
  const io = tree.text(`/proc/${pid}/io`);
  const faults = statFields(tree, pid)[9];
  return definedOf({
    cpuMs: column(0, 1e6),
    waitedS: column(1, 1e9),
    waits: column(2, 1),
    throttledS: throttledSeconds(tree, pid),
    writtenBytes: numberAfter('write_bytes', io),
    writeCalls: numberAfter('syscw', io),
    majorFaults: faults === undefined ? undefined : Number(faults),
    peakRssKiB: numberAfter('VmHWM', tree.text(`/proc/${pid}/status`)),
  });
}

/** Of a process and its children, because a script can stand for a member's binary. */
export function familyCounters(tree: Tree, pid: number): ProcessCounters {
  const children = childPids(tree, pid).map((child) => familyCounters(tree, child));
  return mapDefined(processCounters(tree, pid), (own, name) => sumIfKnown([own, ...children.map((one) => one[name])]));
}

function childPids(tree: Tree, pid: number): number[] {
  return (tree.text(`/proc/${pid}/task/${pid}/children`)?.match(/\d+/g) ?? []).map(Number);
}

/** Returns a counter of the CPU seconds that this machine gives to programs other than `ownPids` and their descendants. */
function otherProgramsCpu(tree: Tree, ownPids: () => readonly number[]): () => number {
  // The time of a process that has ended stays in the total of the machine.
  const ownS = new Map<number, number>();
  const read = (pid: number): void => {
    ownS.set(pid, processFigures(tree, pid)?.cpuSeconds ?? ownS.get(pid) ?? 0);
    childPids(tree, pid).forEach(read);
  };
  return () => {
    ownPids().forEach(read);
    // User, nice and system time. Interrupts are mostly the network and the disk at work for the members.
    const ticks = /^cpu +(\d+) (\d+) (\d+)/.exec(tree.text('/proc/stat') ?? '')?.slice(1) ?? [];
    return sum(ticks, Number) / TICKS_PER_SECOND - sum([...ownS.values()]);
  };
}

/** A counter that fell is left out: a thread has ended, or it is another process. */
export function processGrowth(before: ProcessCounters, after: ProcessCounters): ProcessCounters {
  return mapDefined(after, (now, name) => {
    const then = before[name];
    return then === undefined || now < then ? undefined : now - then;
  });
}

/** How long the hypervisor has stopped this machine to run others, as the mean of its CPUs. No process sees that as a wait. */
export function stolenSeconds(tree: Tree): number {
  const ticks = [...(tree.text('/proc/stat') ?? '').matchAll(/^cpu\d+(?: \d+){7} (\d+)/gm)].map(([, steal]) =>
    Number(steal),
  );
  return ticks.length === 0 ? 0 : sum(ticks) / ticks.length / TICKS_PER_SECOND;
}

/** The numbers of the CPUs on which a process may run. Empty if the kernel does not tell. */
export function allowedCpus(tree: Tree, pid: number): number[] {
  const list = /^Cpus_allowed_list:\s*(\S+)/m.exec(tree.text(`/proc/${pid}/status`) ?? '')?.[1] ?? '';
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, from, to = from]) =>
    Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => Number(from) + i),
  );
}

/** How long the CPUs on which a process may run have had nothing to do, all together. Undefined if the kernel does not tell. */
export function idleSeconds(tree: Tree, pid: number): number | undefined {
  const allowed = allowedCpus(tree, pid);
  const cpus = [...(tree.text('/proc/stat') ?? '').matchAll(/^cpu(\d+)(?: \d+){3} (\d+) (\d+)/gm)];
  const own = cpus.filter(([, cpu]) => allowed.includes(Number(cpu)));
  // A CPU that waits for a disk is free too.
  return sumIfKnown(own.map(([, , idle, ioWait]) => (Number(idle) + Number(ioWait)) / TICKS_PER_SECOND));
}

/** A stop shorter than this can go unnoticed. */
const STOP_CHECK_MS = 50;

interface Member {
  readonly name: string;
  readonly pid?: number | undefined;
}

/** All that the kernel has counted for a member of this machine. Only the growth of a counter means something. */
export interface KernelCounters extends ProcessCounters, Partial<ProcessFigures> {
  readonly isStopped: boolean;
  /** By a signal or a debugger. */
  readonly stoppedS: number;
  /** With its machine, by the hypervisor. */
  readonly stolenS: number;
  /** The CPU time of all programs of this machine but etcdmark and the members. */
  readonly otherProgramsS: number;
  /** Of the CPUs on which it may run. */
  readonly idleS?: number | undefined;
}

interface KernelWatch {
  /** Undefined for a member without a process on this machine. */
  read(member: Member): KernelCounters | undefined;
  stop(): void;
}

/** The kernel does not count how long a process was stopped, so this looks at the members many times a second. */
export function watchKernel(members: readonly Member[], clock: Clock, counted: CountedThreads): KernelWatch {
  const tree = hostTree();
  const stoppedMs = new Map(members.map(({ name }) => [name, 0]));
  const otherProgramsS = otherProgramsCpu(tree, () => [process.pid, ...members.flatMap(({ pid }) => pid ?? [])]);
  let lastMs = clock.nowMs();
  let timer = clock.after(STOP_CHECK_MS, check);
  function check(): void {
    const nowMs = clock.nowMs();
    for (const { name, pid } of members) {
      if (pid !== undefined && isStopped(tree, pid)) stoppedMs.set(name, stoppedMs.get(name)! + nowMs - lastMs);
    }
    lastMs = nowMs;
    timer = clock.after(STOP_CHECK_MS, check);
  }
  return {
    read: ({ name, pid }) => {
      if (pid === undefined) return undefined;
      return {
        ...processCounters(tree, pid, counted),
        ...processFigures(tree, pid),
        isStopped: isStopped(tree, pid),
        stoppedS: stoppedMs.get(name)! / 1_000,
        stolenS: stolenSeconds(tree),
        otherProgramsS: otherProgramsS(),
        idleS: idleSeconds(tree, pid),
      };
    },
    stop: () => timer.cancel(),
  };
}
