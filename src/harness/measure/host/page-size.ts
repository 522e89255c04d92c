import { numberAfter, type Tree } from './tree.ts';

/** The kernel's page size, from this process's first mapping. Source: proc_pid_smaps(5). */
export function readPageBytes(tree: Tree): number | undefined {
  const sizeKiB = numberAfter('KernelPageSize', tree.text('/proc/self/smaps'));
  return sizeKiB === undefined ? undefined : 1024 * sizeKiB;
}
