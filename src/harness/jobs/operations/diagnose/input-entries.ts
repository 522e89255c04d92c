/** Lists everything under a path that the user passed, including what cannot be read. */
import { readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, UsageError } from '../../../../common/base/errors.ts';
import { attempt } from '../../../measure/host/tree.ts';
import type { Gap } from '../../../results/diagnosis/timeline.ts';
import type { InputFile } from './lines.ts';

/** Why an entry was not read, and what to do about it. */
export interface SkipReason {
  /** Follows the entry's path in a message. */
  readonly why: string;
  readonly next: string;
  /** If nothing else under the given path is usable, this is a usage error rather than an inconclusive result. */
  readonly isErrorIfAlone?: boolean;
}

/** A file, or an entry of a directory or archive. */
export interface InputEntry extends InputFile {
  /** The path that the user passed: this file, or a directory or archive that contains it. */
  readonly given: string;
  /** The size is 0 for a pipe. */
  readonly sizeBytes: number;
  /** Set if the contents are not available. */
  readonly unread?: SkipReason | undefined;
  /** The target of a link that could not be followed. */
  readonly target?: string;
  /** The entry is a pipe, socket or device. */
  readonly isSpecial?: boolean;
}

type MissingContents = Omit<InputEntry, 'path' | 'given'>;

export const SPECIAL_FILE: MissingContents = {
  sizeBytes: 0,
  isSpecial: true,
  unread: { why: 'is a pipe, socket or device', next: 'Save the contents as a regular file, and try again.' },
};

export function unfollowedLink(target: string): MissingContents {
  const next = 'Replace the link with its target. To follow links when you collect files, use tar -h or cp -L.';
  return { sizeBytes: 0, target, unread: { why: 'is a link whose target is missing or unreadable', next } };
}

export function explainReadError(error: unknown): SkipReason {
  const next = 'Check the permissions, or save the file again.';
  return { why: `cannot be read: ${errorMessage(error)}`, next, isErrorIfAlone: true };
}

export function unreadGap(path: string, { why, next }: SkipReason): Gap {
  return { text: `${path} ${why}`, next };
}

/** The bookkeeping of macOS, Git and Vim. */
export const TOOL_METADATA = /(?:^|\/)(?:\._[^/]*|\.DS_Store|\.git|\.[^/]+\.sw[op])$/;

/** Lists the path itself, unless it is a directory. Throws UsageError if the path cannot be listed. */
export function listEntries(given: string, flag: string): InputEntry[] {
  if (given === '-') return [{ path: given, given, sizeBytes: 0 }];
  try {
    const stats = statSync(given);
    if (!stats.isDirectory()) return [{ path: given, given, sizeBytes: stats.size }];
    const entries = listDirectory(given, given, new Set());
    if (entries.length === 0) throw new Error('the directory has no files');
    return entries.sort((a, b) => (a.path < b.path ? -1 : 1));
  } catch (error) {
    throw new UsageError(`${flag} ${given} cannot be read: ${errorMessage(error)}`);
  }
}

/** Follows links, but visits each directory only once. */
function listDirectory(directory: string, given: string, visited: Set<string>): InputEntry[] {
  const realPath = realpathSync(directory);
  if (visited.has(realPath)) return [];
  visited.add(realPath);
  const names = readdirSync(directory).filter((name) => !TOOL_METADATA.test(name));
  return names.flatMap((name) => {
    const path = join(directory, name);
    try {
      const stats = statSync(path);
      if (stats.isDirectory()) return listDirectory(path, given, visited);
      return { path, given, ...(stats.isFile() ? { sizeBytes: stats.size } : SPECIAL_FILE) };
    } catch (error) {
      const target = attempt(() => readlinkSync(path));
      if (target !== undefined) return { path, given, ...unfollowedLink(target) };
      return { path, given, sizeBytes: 0, unread: explainReadError(error) };
    }
  });
}
