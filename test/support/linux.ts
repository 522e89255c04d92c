/** For tests of what macOS lacks. There they are skipped, with the reason. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, it } from 'vitest';

const missing = [
  ...['flock', 'fallocate'].filter((tool) => spawnSync(tool, ['--help']).error !== undefined),
  ...['/proc/self/mountinfo', '/sys/block'].filter((path) => !existsSync(path)),
];
const named = (name: string): string => (missing.length === 0 ? name : `${name} (skipped: no ${missing.join(', ')})`);

export function itOnLinux(name: string, test: () => void | Promise<void>): void {
  it.skipIf(missing.length > 0)(named(name), test);
}

export function describeOnLinux(name: string, body: () => void): void {
  describe.skipIf(missing.length > 0)(named(name), body);
}

/** Also true of a process that has ended, until its parent notices. */
export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
