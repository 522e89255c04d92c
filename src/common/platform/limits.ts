/** The limits that `ulimit` sets for this process. */
import { readFileSync } from 'node:fs';

/**
 * Resource limits that keep worker threads within `ulimit -v`. By default, V8 reserves 512 MiB of address space per
 * thread for compiled code. A value below 64 reserves no less. Source: /proc/self/maps of Node.js 26 on x64.
 */
export const THREAD_LIMITS = { codeRangeSizeMb: 64 } as const;

/**
 * The soft limit, in bytes or files. Infinity if there is none, or outside Linux. Node.js has no getrlimit, and a low
 * limit can keep a shell from starting.
 */
export function softLimit(resource: 'address space' | 'open files'): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    return Number(new RegExp(`^Max ${resource} +(\\d+)`, 'm').exec(limits)?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
