/**
 * Accounts for every entry under the --log paths. An entry is read, or is shown not to be an etcd log, or prevents a pass.
 * The readers only report what they found, and the decision to ignore an entry is made here.
 */
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import type { UsedLog } from '../../../../results/diagnosis/schema.ts';
import { firstTrue } from '../../../../base/stats/index.ts';
import type { InputEntry, SkipReason } from '../input-entries.ts';
import { ARCHIVE_EXTENSION, explainSkippedArchive } from './archive-formats.ts';

export interface ScannedEntry extends InputEntry {
  /** The parts with lines from etcd or about etcd. */
  readonly used: readonly UsedLog[];
  /** `opaque` data looks compressed or encrypted, so it can hide any text. */
  readonly contents: 'none' | 'text' | 'binary' | 'opaque';
  /** The file appears to have lines from etcd, which the reader could not use. */
  readonly hasUnattributedLines?: boolean;
}

export type Outcome =
  /** An `alias` is a link to another entry, which has its own outcome. */
  | { readonly status: 'read' | 'empty' | 'alias' | 'not-etcd' }
  | { readonly status: 'unread'; readonly reason: SkipReason };

const LOG_NAME = /\.log\b[^/]*$/i;
const DOCUMENT_NAME = /\.(?:md|rst|adoc|ya?ml|go)$/i;
/** The kubelet's log paths, which name the pod and the container. */
const CONTAINER_LOG = /(?:^|\/)([^/_]+_[^/_]+_[\da-f-]{32,36}\/[^/]+\/\d+|[^/_]+_[^/_]+_[^/_]+-[\da-f]{64})\.log[^/]*$/;
/** The pods and containers that run etcd or embed it. `syncer` is vCluster's. */
const RUNS_ETCD = /etcd|k3s|k0s|syncer/i;
/** Host bundles, such as sos reports, have many links into the system's directories. */
const SYSTEM_PATH = /(?:^|\/)(?:etc|usr|sys|proc|boot|s?bin|systemd)\/|^\/(?:dev|lib|lib64)\//;
const NEVER_A_LOG =
  /\.(?:conf|crt|der|key|pem|service|sock|ya?ml|gif|jpe?g|pdf|png|webp)$|(?:^|\/)apt\/eipp\.log\.xz$/i;

const NOT_TEXT: SkipReason = {
  why: 'is not UTF-8 or UTF-16 text',
  next: 'If the file is an etcd log, save it again as plain text. Otherwise, remove it from the input.',
  isErrorIfAlone: true,
};
const UNATTRIBUTED: SkipReason = {
  why: 'appears to have etcd log lines, but not in a known format',
  next: 'If the file is an etcd log, save it as UTF-8 with one entry per line, and pass it with a separate --log.',
  isErrorIfAlone: true,
};

export function buildLedger<Entry extends ScannedEntry>(entries: readonly Entry[]): (Entry & Outcome)[] {
  const isAlias = createAliasTest(entries);
  const decide = (entry: Entry): Outcome => {
    if (isAlias(entry)) return { status: 'alias' };
    const isUsed = entry.used.length > 0;
    const reason = entry.unread ?? (isUsed ? undefined : findDoubt(entry));
    if (reason !== undefined)
      return isUsed || canBeEtcdLog(entry) ? { status: 'unread', reason } : { status: 'not-etcd' };
    if (isUsed) return { status: 'read' };
    return { status: entry.contents === 'none' ? 'empty' : 'not-etcd' };
  };
  return entries.map((entry) => ({ ...entry, ...decide(entry) }));
}

/** Why a file without any recognized etcd line may still be an etcd log. */
function findDoubt({ path, contents, hasUnattributedLines }: ScannedEntry): SkipReason | undefined {
  if (contents !== 'none' && ARCHIVE_EXTENSION.test(path)) return explainSkippedArchive(undefined);
  if (contents === 'opaque' || (contents === 'binary' && LOG_NAME.test(path))) return NOT_TEXT;
  return hasUnattributedLines === true && !DOCUMENT_NAME.test(path) ? UNATTRIBUTED : undefined;
}

/** Judges an entry by its name, because its contents are unknown. An unfamiliar name can be an etcd log. */
function canBeEtcdLog({ path, given, target, isSpecial }: InputEntry): boolean {
  if (path === given) return true;
  if (isSpecial === true) return LOG_NAME.test(path);
  const container = CONTAINER_LOG.exec(path)?.[1];
  if (container !== undefined) return RUNS_ETCD.test(container);
  if (NEVER_A_LOG.test(path)) return false;
  if (target === undefined || LOG_NAME.test(path) || LOG_NAME.test(target) || /\/logs?(?:\/|$)/.test(target))
    return true;
  return !SYSTEM_PATH.test(target) && !SYSTEM_PATH.test(relative(given, path));
}

/** Assumed: a link is at most this deep in the file system that it was copied from. */
const MAX_LINK_DEPTH = 12;
/** Source: _POSIX_SYMLOOP_MAX. */
const MAX_LINK_HOPS = 8;

/** Returns a test for links that lead to a listed file, or to a directory with one. */
function createAliasTest(entries: readonly InputEntry[]): (entry: InputEntry) => boolean {
  const links = new Map(entries.filter(({ target }) => target !== undefined).map((link) => [resolve(link.path), link]));
  const files = entries.filter(({ target }) => target === undefined);
  const paths = files.map(({ path }) => `${resolve(path)}/`).sort();
  const isListed = (path: string): boolean =>
    paths[firstTrue(0, paths.length, (i) => paths[i]! >= `${path}/`)]?.startsWith(`${path}/`) === true;
  // A pod's UID identifies its log, wherever a bundle has put it.
  const containerLogs = new Set(files.flatMap(({ path }) => containerLogKey(path) ?? []));
  return (entry) => {
    let link: InputEntry | undefined = entry;
    for (let hops = 0; link?.target !== undefined && hops < MAX_LINK_HOPS; hops++) {
      const candidates = locateTarget(link, link.target);
      if (containerLogs.has(containerLogKey(link.target) ?? '') || candidates.some(isListed)) return true;
      link = candidates.map((path) => links.get(path)).find(Boolean);
    }
    return false;
  };
}

/** An absolute target starts at the root of the original host, which can be any directory above the link. */
function locateTarget({ path, given }: InputEntry, target: string): string[] {
  const roots = [dirname(resolve(path))];
  while (isAbsolute(target) && roots.at(-1) !== resolve(given) && roots.length < MAX_LINK_DEPTH)
    roots.push(dirname(roots.at(-1)!));
  // Directories of the same name prove nothing about a link that leads out of the bundle.
  const isAboveLink = (found: string): boolean => isAbsolute(target) && resolve(path).startsWith(`${found}/`);
  return roots.map((root) => resolve(join(root, target))).filter((found) => !isAboveLink(found));
}

function containerLogKey(path: string): string | undefined {
  const container = CONTAINER_LOG.exec(path)?.[1];
  return container && `${container} ${basename(path)}`;
}
