/**
 * Searches a key space of any size for directories of one kind, at a bounded cost. The search reads one key, and divides the rest of its
 * range at the directories of that key. It continues with the shallowest range, so a large directory does not hide what follows it.
 */
import { MIB } from '../../../common/base/byte-units.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import {
  directoriesBelow,
  type KeyRange,
  prefixRange,
  type Ranges,
  readFirstKeys,
  splitAtGroups,
} from './key-ranges.ts';

/** Assumed: a search takes seconds over a WAN, and a command can search three times within 64 MiB. A read with a match is not counted. */
const MAX_SEARCH = { reads: 400, loadedBytes: 16 * MIB };
/** Assumed: the effort after which similar names without a match count as IDs, and the rest of them is skipped. */
const MAX_SERIES = { visitedKeys: 200_000, loadedBytes: 2 * MIB };
/** Assumed: a few large directories with similar names are not a series. */
const MIN_SERIES_READS = 3;
/** Assumed: this many reads of similar names are as promising as going one directory deeper. */
const READS_PER_LEVEL = 8;
/** Assumed: a range with more keys can have too many names to read each one. */
const MAX_LISTED_KEYS = 100;

/** Unread keys that all start with `group`: a directory, or a series of similar names. The figures count its reads since the last match. */
interface Gap extends KeyRange {
  readonly group: ByteString;
  readonly reads: number;
  readonly visitedKeys: number;
  readonly loadedBytes: number;
}

const UNREAD = { reads: 0, visitedKeys: 0, loadedBytes: 0 };

/** Returns the matching directory that contains `key`, if any. `directories` are those of its directories that the search has just entered. */
type Matcher = (key: ByteString, directories: readonly ByteString[]) => Promise<ByteString | undefined>;

export interface SearchResult {
  readonly matches: readonly ByteString[];
  /** False if some keys outside the matches were skipped. */
  readonly isComplete: boolean;
}

export async function searchDirectories(control: Ranges, match: Matcher, maxMatches: number): Promise<SearchResult> {
  const matches: ByteString[] = [];
  const spent = { reads: 0, loadedBytes: 0 };
  let gaps: Gap[] = [{ ...prefixRange(''), group: '', ...UNREAD }];
  while (spent.reads < MAX_SEARCH.reads && spent.loadedBytes < MAX_SEARCH.loadedBytes && matches.length < maxMatches) {
    const [gap] = gaps.filter((each) => !isSkipped(each)).sort((a, b) => rank(a) - rank(b));
    if (gap === undefined) break;
    gaps = gaps.filter((each) => each !== gap);
    const { kvs, count, loadedBytes } = await readFirstKeys(control, gap, 1);
    const key = kvs[0]?.key;
    const found = key === undefined ? undefined : await match(key, directoriesBelow(gap.group, key));
    const isNew = found !== undefined && !matches.includes(found);
    spent.loadedBytes += loadedBytes;
    if (isNew) matches.push(found);
    else spent.reads++;
    if (key === undefined) continue;
    const effort = isNew
      ? UNREAD
      : { reads: gap.reads + 1, visitedKeys: gap.visitedKeys + count, loadedBytes: gap.loadedBytes + loadedBytes };
    const groups = listGroups(gap.group, key, count > MAX_LISTED_KEYS && !isNew);
    const rest = count > 1 ? splitAtGroups({ key: `${key}\0`, rangeEnd: gap.rangeEnd }, groups) : [];
    gaps.push(...rest.map((part) => ({ ...part, ...(part.group === gap.group ? effort : UNREAD) })));
    if (found !== undefined) gaps = gaps.filter(({ group }) => !group.startsWith(found));
  }
  return { matches, isComplete: gaps.length === 0 };
}

/**
 * The nested groups of `key`, starting with `outermost`. Flat key spaces have no directories to skip, so names are grouped too: by the text
 * before their first digit, and in a crowded range by their first character.
 */
function listGroups(outermost: ByteString, key: ByteString, isCrowded: boolean): ByteString[] {
  const groups = ['', ...directoriesBelow('', key)].flatMap((directory) => {
    const [name = ''] = key.slice(directory.length).split('/', 1);
    const stem = /^\D*(?=\d)/.exec(name)?.[0] ?? '';
    const initial = isCrowded || /^\d/.test(name) ? name.slice(0, 1) : '';
    return [directory, directory + initial, directory + stem];
  });
  return [outermost, ...new Set(groups.filter((group) => group.length > outermost.length))];
}

function isSeries({ group }: Gap): boolean {
  return group !== '' && !group.endsWith('/');
}

function isSkipped(gap: Gap): boolean {
  const hasVisitedEnough = gap.reads >= MIN_SERIES_READS && gap.visitedKeys >= MAX_SERIES.visitedKeys;
  return isSeries(gap) && (hasVisitedEnough || gap.loadedBytes >= MAX_SERIES.loadedBytes);
}

/** The gap with the lowest rank is read first. */
function rank(gap: Gap): number {
  const depth = gap.group.slice(1).split('/').length;
  return isSeries(gap) ? depth + (1 + gap.reads) / READS_PER_LEVEL : depth;
}
