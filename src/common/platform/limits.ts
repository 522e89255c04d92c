/** The limits that `ulimit` sets for this process. */
import { readFileSync } from 'node:fs';
import { OperationError } from '../base/errors.ts';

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

/** In the unit of `ulimit -v`. Source: measured with Node.js 26 on x64, where a probe reserves 2,720,000 KiB. */
const MIN_ADDRESS_SPACE_KIB = 3_000_000;

/** Call it before starting threads or members. V8 aborts the process if it cannot reserve memory, and nothing is cleaned up. */
export function assertAddressSpace(): void {
  const limitKib = softLimit('address space') / 1_024;
  if (limitKib >= MIN_ADDRESS_SPACE_KIB) return;
  throw new OperationError(
    `the virtual memory limit is ${limitKib} KiB, but Node.js reserves about ${MIN_ADDRESS_SPACE_KIB} KiB for a measurement: raise it with ulimit -v ${MIN_ADDRESS_SPACE_KIB}`,
  );
}
