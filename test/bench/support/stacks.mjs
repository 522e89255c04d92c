// Volumes on storage stacks from other projects. stacks/README.md lists their settings and what the host needs.
import { join } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';

const MAIN = join(import.meta.dirname, '../../../dist/main.js');
const WITH_STACK = join(import.meta.dirname, 'stacks/with-stack');
const APPEND_DISK = ['sh', '-c', 'exec "$@" "$DISK"', 'sh'];
const LIKE_GP3 = { KIND: 'qemu', IOPS: 3000, MIB_PER_S: 125, BURST_IOPS: 3000, BURST_MIB_PER_S: 125 };

/** `cause` is the right cause if the volume fails. */
export const STACKS = {
  'qemu-3000-xfs': { settings: { ...LIKE_GP3, FS: 'xfs', FORMAT: 'qcow2' } },
  'blkio-16000-btrfs': { settings: { KIND: 'blkio', IOPS: 16_000, FS: 'btrfs' } },
  'blkio-5000': { settings: { KIND: 'blkio', IOPS: 5000 } },
  'qemu-3000': { settings: LIKE_GP3 },
  'qemu-1000': { settings: { KIND: 'qemu', IOPS: 1000 }, cause: 'low-iops' },
  'nbdkit-1ms': { settings: { KIND: 'nbdkit', DELAY_MS: 1, FS: 'xfs' }, cause: 'slow-sync' },
  'qemu-500': { settings: { KIND: 'qemu', IOPS: 500 }, cause: 'low-iops' },
  'blkio-300': { settings: { KIND: 'blkio', IOPS: 300 }, cause: 'low-iops' },
  'qemu-6mib': { settings: { KIND: 'qemu', MIB_PER_S: 6 }, cause: 'low-throughput' },
  'qemu-burst': { settings: { KIND: 'qemu', IOPS: 150, BURST_IOPS: 3000, BURST_S: 3 }, cause: 'burst-credits' },
  'qemu-tar': { settings: { ...LIKE_GP3, NEIGHBOR_MIB: 400 }, cause: 'other-writer' },
  ceph: { settings: { KIND: 'ceph' }, cause: 'slow-sync' },
};

const clearFault = (name, changes, options) => [
  name,
  { ...STACKS[name], settings: { ...STACKS[name].settings, ...changes }, durationS: 10, ...options },
];

/** Faults that are clear within a short probe, on a fast host too. */
export const CLEAR_FAULTS = Object.fromEntries([
  clearFault('qemu-500', { IOPS: 300 }),
  clearFault('blkio-300'),
  clearFault('qemu-6mib'),
  clearFault('qemu-burst', { BURST_S: 1 }, { durationS: 15 }),
  clearFault(
    'qemu-tar',
    { MIB_PER_S: 60, BURST_MIB_PER_S: 60, NEIGHBOR_MIB: 200, NEIGHBOR_PAUSE_S: 5 },
    { durationS: 25 },
  ),
  clearFault('nbdkit-1ms', { DELAY_MS: 4 }),
  clearFault('ceph', {}, { budgetMs: 2 }),
]);

/** Runs a command with the path of a new volume as its last argument, and returns the JSON that it prints. */
export async function onStack({ KIND, ...settings }, ...command) {
  const env = { BACKING: 'memory', ...settings };
  const { stdout, stderr } = await execa(WITH_STACK, [KIND, ...APPEND_DISK, ...command], {
    env,
    reject: false,
    stdin: 'ignore',
  });
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

export const etcdmarkOnStack = (settings, command, ...words) =>
  onStack(settings, process.execPath, MAIN, command, '--json', '--quiet', ...words);

/** Runs a command with the paths of several new volumes as its last arguments. */
export function etcdmarkOnStacks([first, ...others], command, ...words) {
  const cleared = [first, ...others].flatMap(Object.keys).map((name) => `--unset=${name}`);
  const nested = others.flatMap(({ KIND, ...settings }) => [
    ...['env', ...cleared, ...Object.entries(settings).map((setting) => setting.join('='))],
    ...[WITH_STACK, KIND, ...APPEND_DISK],
  ]);
  return onStack(first, ...nested, process.execPath, MAIN, command, '--json', '--quiet', ...words);
}

/**
 * Returns the settings after the remedy that a probe printed, or undefined if the stack has no setting for it. The stacks' throttles have
 * little burst allowance, so they get the remedy's worst case.
 */
export function applyRemedy(settings, { next, checks: [{ remedy }] }) {
  if (remedy === 'own-disk') return { ...settings, NEIGHBOR_MIB: undefined };
  if (remedy === 'faster-syncs') return settings.DELAY_MS && { ...settings, DELAY_MS: 0 };
  const [iops, mibPerS] = [/.* ([\d,]+) IOPS/, /.* ([\d,]+) MiB\/s/].map((unit) =>
    unit.exec(next)?.[1].replaceAll(',', ''),
  );
  const raised = {
    ...(iops && { IOPS: iops, BURST_IOPS: undefined }),
    ...(mibPerS && { MIB_PER_S: mibPerS, BURST_MIB_PER_S: undefined }),
  };
  return (iops ?? mibPerS) && { ...settings, ...raised };
}
