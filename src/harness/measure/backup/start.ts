/**
 * Starts members from a copy of a backup. Backups contain Secrets, so the copy is kept in a directory that only its
 * owner can read, and every port requires a client certificate whose key is in that directory.
 */
import { createReadStream, existsSync, mkdirSync, realpathSync, rmdirSync, symlinkSync } from 'node:fs';
import { type FileHandle, open, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import { execa } from 'execa';
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { startTarget, type StartedSpec, type Target } from '../cluster/index.ts';
import { readEtcdVersion } from '../cluster/member-process.ts';
import { RESTORE_TOOLS } from '../cluster/release.ts';
import { redactLogLine } from '../cluster/safe-log.ts';
import type { PrepareMember } from '../cluster/spawned.ts';

interface StartOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /**
   * Set if no other member imports the file concurrently. The bundled server can then lock the file instead of using a
   * copy.
   */
  readonly isOnlyReader?: boolean;
  readonly allowsNoSpace?: boolean;
  /** Called right before a member starts. */
  readonly onRestored?: () => void;
}

/** Source: assumed; network disks are at least this fast. */
const MIN_DISK_BYTES_PER_S = 5_000_000;

/** The timeout for a step in which a member reads or writes its whole database. */
export function slowPassMs(bytes: number): number {
  return 30_000 + Math.ceil((1000 * bytes) / MIN_DISK_BYTES_PER_S);
}

/** `path` must be an uncompressed, validated database. The file is not modified. */
export async function startFromBackup(
  spec: StartedSpec,
  { path, bytes }: { readonly path: string; readonly bytes: number },
  { clock, signal, isOnlyReader = false, allowsNoSpace = false, onRestored }: StartOptions,
): Promise<Target> {
  const tool = spec.kind === 'etcd' ? findRestoreTool(spec.binary) : undefined;
  const copies: FileHandle[] = [];
  // The bundled server imports a snapshot at etcd's database path as the contents of a new cluster.
  const placeSnapshot = async (dir: string): Promise<void> => {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    if (isOnlyReader) return symlinkSync(resolve(path), join(dir, 'db'));
    const copy = await open(join(dir, 'db'), 'wx', 0o600);
    copies.push(copy);
    await writeFile(copy, createReadStream(path), { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      throw new OperationError(`cannot copy the backup: ${errorMessage(error)}`);
    });
  };
  const prepare: PrepareMember = async (member) => {
    if (tool === undefined) await placeSnapshot(join(member.dataDir, 'member/snap'));
    else await runRestore(tool, resolve(path), member, signal);
    onRestored?.();
  };
  const readyTimeoutMs = slowPassMs(bytes);
  try {
    return await startTarget(spec, { clock, signal, readyTimeoutMs, prepare, holdsSecrets: true, allowsNoSpace });
  } finally {
    // Truncate the imported copies. Otherwise the kernel would flush them during the workload, and a gate would copy
    // them for each pair.
    for (const copy of copies) await copy.truncate().finally(() => copy.close());
  }
}

/** Finds etcdutl or etcdctl next to the etcd binary or in PATH. Throws OperationError if there is neither. */
export function findRestoreTool(etcd: string): string {
  const inPath = (process.env['PATH'] ?? '').split(delimiter);
  const binary = (etcd.includes('/') ? [etcd] : inPath.map((dir) => join(dir, etcd))).find(existsSync);
  const binaryDirectories = binary === undefined ? [] : [dirname(binary), dirname(realpathSync(binary))];
  for (const dir of [...binaryDirectories, ...inPath]) {
    const found = RESTORE_TOOLS.map((name) => resolve(dir, name)).find((file) => existsSync(file));
    if (found !== undefined) return found;
  }
  throw new OperationError(
    `etcdutl is required to restore the backup: install it in the same directory as ${etcd}, or in PATH`,
  );
}

/** Returns a message if the binary is older than the cluster that the backup is from. */
export async function explainOlderEtcd(binary: string, version: string | undefined): Promise<string | undefined> {
  const binaryVersion = (await readEtcdVersion(binary))?.match(/^\d+\.\d+/)?.[0];
  if (binaryVersion === undefined || version === undefined) return undefined;
  if (binaryVersion.localeCompare(version, 'en', { numeric: true }) >= 0) return undefined;
  return `the backup is from etcd ${version}, but ${binary} is ${binaryVersion} and cannot read newer data: use etcd ${version} or later`;
}

async function runRestore(
  tool: string,
  path: string,
  { dataDir, flags: memberFlags, watch }: Parameters<PrepareMember>[0],
  signal: AbortSignal,
): Promise<void> {
  const wanted = /^--(name|initial-cluster|initial-advertise-peer-urls)=/;
  const flags = [`--data-dir=${dataDir}`, '--skip-hash-check', ...memberFlags.filter((flag) => wanted.test(flag))];
  signal.throwIfAborted();
  // etcdctl 3.4 requires that the directory does not exist yet.
  rmdirSync(dataDir);
  const { PATH } = process.env;
  const child = execa(tool, ['snapshot', 'restore', path, ...flags], {
    reject: false,
    stdin: 'ignore',
    env: { PATH, ETCDCTL_API: '3' },
    extendEnv: false,
    cancelSignal: signal,
    killSignal: 'SIGKILL',
    detached: true,
  });
  watch(child.pid);
  const { failed, stderr, exitCode, signal: endedBy, code } = await child;
  watch(undefined);
  signal.throwIfAborted();
  if (!failed) return;
  const lastLogLine = stderr.split('\n').map(redactLogLine).findLast(Boolean);
  const exitStatus = endedBy ?? code ?? `exit code ${exitCode}`;
  const reason = lastLogLine === undefined ? exitStatus : `${exitStatus}, ${lastLogLine}`;
  throw new OperationError(
    `${tool} failed to restore the backup (${reason}): run its snapshot restore command manually for details`,
  );
}
