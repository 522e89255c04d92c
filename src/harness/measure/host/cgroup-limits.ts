/**
 * Reads cgroup v1 and v2 limits. Under a limit, a measurement reflects the limit instead of the hardware.
 *
 * Source: kernel Documentation/admin-guide/cgroup-v2.rst, cgroup-v1/ and scheduler/sched-bwc.rst.
 */
import { definedOf } from '../../../common/base/defined.ts';
import { numberAfter, type Tree } from './tree.ts';
import type { Volume } from '../../results/run/index.ts';

/** `cgroup` is the cgroup that sets the limit, and `device` is the disk or logical volume as `major:minor`. */
export type IoLimit = NonNullable<Volume['ioLimits']>[number];

/** The limits that apply to this process on `devices` (as `major:minor`). */
export function ioLimits(tree: Tree, devices: readonly string[]): IoLimit[] {
  return readCgroups(tree, 'self', 'blkio').flatMap(({ path: cgroup, read }) =>
    [...new Set(devices)].flatMap((device) => {
      const readLimit = (v2: string, v1: string): number | undefined => {
        const digits = new RegExp(`^${device} .*\\b${v2}=(\\d+)`, 'm').exec(read('io.max') ?? '')?.[1];
        return digits === undefined ? numberAfter(device, read(`blkio.throttle.${v1}_device`)) : Number(digits);
      };
      const set = definedOf({
        writeBytesPerS: readLimit('wbps', 'write_bps'),
        writesPerS: readLimit('wiops', 'write_iops'),
      });
      return Object.keys(set).length === 0 ? [] : [{ cgroup, device, ...set }];
    }),
  );
}

/** The tightest CPU and memory limits of this process, or null if only the host limits it. */
export function cgroupLimits(
  tree: Tree,
  hostMemoryBytes: number,
): Record<'cpuLimit' | 'memoryLimitBytes', number | null> {
  const cpus = readCgroups(tree, 'self', 'cpu').map(({ read }) => {
    const [quota, period] = read('cpu.max')?.split(' ') ?? [read('cpu.cfs_quota_us'), read('cpu.cfs_period_us')];
    return Number(quota) / Number(period);
  });
  const bytes = readCgroups(tree, 'self', 'memory').map(({ read }) =>
    Number(read('memory.max') ?? read('memory.limit_in_bytes')),
  );
  return { cpuLimit: smallest(cpus, Infinity), memoryLimitBytes: smallest(bytes, hostMemoryBytes) };
}

/** "No limit" is written as `max`, as -1 or as a huge number. */
function smallest(limits: readonly number[], below: number): number | null {
  const real = limits.filter((limit) => limit > 0 && limit < below);
  return real.length === 0 ? null : Math.min(...real);
}

/** CPU throttling time of the process's cgroup or an ancestor, such as its pod. */
export function throttledSeconds(tree: Tree, pid: number): number | undefined {
  const each = readCgroups(tree, pid, 'cpu').flatMap(({ read }) => {
    const stat = read('cpu.stat');
    const [us, ns] = [numberAfter('throttled_usec', stat), numberAfter('throttled_time', stat)];
    return (us === undefined ? ns && ns / 1e9 : us / 1e6) ?? [];
  });
  // Two limits can throttle the process at the same time, so take the maximum instead of the sum.
  return each.length === 0 ? undefined : Math.max(...each);
}

interface Cgroup {
  readonly path: string;
  readonly read: (file: string) => string | undefined;
}

/** Returns the process's cgroup and its ancestors. A controller that is in no v1 hierarchy belongs to v2. */
function readCgroups(tree: Tree, pid: number | 'self', controller: 'cpu' | 'memory' | 'blkio'): Cgroup[] {
  const lines = [...(tree.text(`/proc/${pid}/cgroup`) ?? '').matchAll(/^\d+:([^:]*):(.*)$/gm)];
  const pathIn = (name: string): string | undefined => lines.find((line) => line[1]!.split(',').includes(name))?.[2];
  const root = pathIn(controller) === undefined ? '/sys/fs/cgroup' : `/sys/fs/cgroup/${controller}`;
  const parts = (pathIn(controller) ?? pathIn(''))?.replace(/\/$/, '').split('/') ?? [];
  return parts
    .map((_, i) => parts.slice(0, parts.length - i).join('/'))
    .map((path) => ({ path: path || '/', read: (file) => tree.text(`${root}${path}/${file}`) }));
}
