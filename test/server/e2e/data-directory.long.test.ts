/** One member for each data directory, with and without flock(1). */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';

const MAIN = join(import.meta.dirname, '../../../dist/main.js');

async function serve(directory: string, hasFlock: boolean) {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--data-dir=${directory}`,
    `--listen-peer-urls=${peer}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
  ];
  const member = execa(process.execPath, [MAIN, 'serve', ...flags], {
    env: hasFlock ? {} : { PATH: '/none' },
    reject: false,
  });
  const kill = async () => void (member.kill('SIGKILL'), await member);
  onTestFinished(kill);
  const ready = new Promise<boolean>((resolve) =>
    member.stderr.on('data', (text) => String(text).includes('ready to serve client requests') && resolve(true)),
  );
  return { isServing: await Promise.race([ready, member.then(() => false)]), kill };
}

it.each([true, false])(
  'keeps a second member out of a data directory until the first is killed (first member has flock: %s)',
  async (hasFlock) => {
    const directory = mkdtempSync(join(tmpdir(), 'data-directory-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const first = await serve(directory, hasFlock);
    expect([first.isServing, (await serve(directory, !hasFlock)).isServing]).toEqual([true, false]);
    await first.kill();
    expect((await serve(directory, !hasFlock)).isServing).toBe(true);
  },
);
