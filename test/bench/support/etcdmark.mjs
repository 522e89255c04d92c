// Runs commands of the built program, as a user would.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';

const DIST = join(import.meta.dirname, '../../../dist');
export const ETCD = process.env.ETCD ? resolve(process.env.ETCD) : join(DIST, 'peers/3.6.18/etcd');

/** The working directory of the commands. It is removed at the end. */
export const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

/**
 * @param {string[]} words
 * @returns {Promise<any>} the result, whatever its verdict
 */
export const etcdmark = (...words) => etcdmarkOn(process.execPath, ...words);

/** Like `etcdmark`, on the Node.js at the path `node`. */
export async function etcdmarkOn(node, ...words) {
  const command = [join(DIST, 'main.js'), ...words, '--json', '--quiet'];
  const { stdout, stderr } = await execa(node, command, { reject: false, cwd: scratch });
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}
