import { spawn } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import {
  isStopped,
  processFigures,
  processCounters,
  stealSeconds,
} from '../../../../src/harness/measure/host/processes.ts';
import { hostTree } from '../../../../src/harness/measure/host/tree.ts';
import { itOnLinux } from '../../../support/linux.ts';

const tree = hostTree();

itOnLinux('reports whether a process is stopped, and how long it waited for a CPU', async () => {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  try {
    const pid = child.pid!;
    expect(isStopped(tree, pid)).toBe(false);
    child.kill('SIGSTOP');
    await expect.poll(() => isStopped(tree, pid)).toBe(true);
    child.kill('SIGCONT');
    await expect.poll(() => isStopped(tree, pid)).toBe(false);
    const main = processCounters(tree, pid, 'main thread').waitedS!;
    expect(main).toBeGreaterThanOrEqual(0);
    expect(processCounters(tree, pid, 'all threads').waitedS).toBeGreaterThanOrEqual(main);
  } finally {
    child.kill('SIGKILL');
  }
});

it('returns the mean steal time across CPUs, or 0 if the kernel does not report it', () => {
  const stat = ['cpu  9 9 9 9 9 9 9 400 0 0', 'cpu0 1 2 3 4 5 6 7 100 8 9', 'cpu1 1 2 3 4 5 6 7 300 8 9', 'intr 1 2'];
  expect(stealSeconds({ ...tree, text: () => stat.join('\n') })).toBe(2);
  expect(stealSeconds({ ...tree, text: () => undefined })).toBe(0);
});

it('returns undefined as the CPU wait time of a process that does not exist', () => {
  expect(isStopped(tree, 2 ** 22 + 1)).toBe(false);
  expect(processCounters(tree, 2 ** 22 + 1, 'all threads').waitedS).toBeUndefined();
  expect(processCounters(tree, 2 ** 22 + 1, 'main thread').waitedS).toBeUndefined();
});

describe('process statistics', () => {
  itOnLinux('match the resource usage that Node reports', () => {
    const before = processFigures(tree, process.pid)!;
    const used = process.resourceUsage();
    expect(before.rssBytes).toBeGreaterThan(10 << 20);
    // The kernel rounds to hundredths of a second, user and system time each.
    const seconds = (used.userCPUTime + used.systemCPUTime) / 1e6;
    expect(before.cpuSeconds).toBeGreaterThan(seconds - 0.5);
    expect(before.cpuSeconds).toBeLessThan(seconds + 0.5);
    expect(processCounters(tree, process.pid).writtenBytes).toBeGreaterThanOrEqual(0);
  });

  it('are undefined for a process that does not exist', () => {
    // Above the highest process id that Linux allows.
    expect(processFigures(tree, 4_194_305)).toBeUndefined();
  });
});
