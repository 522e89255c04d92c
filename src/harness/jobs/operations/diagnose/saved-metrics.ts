/** Builds a timeline from saved /metrics output, complete or partial. */
import { realpathSync } from 'node:fs';
import { basename, relative } from 'node:path';
import { definedOf } from '../../../../common/base/defined.ts';
import { UsageError } from '../../../../common/base/errors.ts';
import { excerptOf } from '../../../../common/base/excerpt.ts';
import { assertWithin, INPUT_LIMITS } from '../../../../common/base/input-limits.ts';
import { COUNTERS, GAUGES, HISTOGRAMS, SERVER_ID, type HistogramName } from '../../../measure/cluster/metrics/names.ts';
import { parseReading, type Reading } from '../../../measure/cluster/metrics/readings.ts';
import { truncatedText, malformedText, StrictReader } from '../../../measure/cluster/metrics/strict-reader.ts';
import type { NamedSample } from '../../../measure/cluster/metrics/text.ts';
import { attempt } from '../../../measure/host/tree.ts';
import { otherToolText } from '../../../measure/probe/index.ts';
import type { Buckets } from '../../../results/run/buckets.ts';
import type { Gap, MemberSample, Timeline } from '../../../results/diagnosis/timeline.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';
import { pluralize } from '../../../base/format/figures.ts';
import { sampleBetween } from './changes.ts';
import { explainReadError, type InputEntry, listEntries, unreadGap } from './input-entries.ts';
import { ReadError, readLineBatches } from './lines.ts';

/** Go runs a GC at least every two minutes, so this metric approximates when the file was saved. */
const SAVED_AT = 'go_memstats_last_gc_time_seconds';
/** Assumed: twice the two minutes by which a save time can be off. A shorter interval is too imprecise for a rate. */
const MIN_RATE_INTERVAL_S = 240;
const NAMES = [
  ...Object.values({ ...COUNTERS, ...GAUGES }),
  ...Object.values(HISTOGRAMS).flatMap((name) => [`${name}_bucket`, `${name}_sum`, `${name}_count`]),
  SERVER_ID,
  SAVED_AT,
];

interface SavedScrape {
  readonly name: string;
  readonly id: string | undefined;
  readonly reading: Reading;
}

/** Throws UsageError if a file has no etcd metrics, or malformed ones. */
export async function readSavedMetrics(
  paths: readonly string[],
  nowMs: number,
  signal: AbortSignal,
): Promise<Timeline> {
  const entries = paths.flatMap((path) => listEntries(path, '--metrics'));
  const { files, gaps } = await selectFiles(entries, signal);
  const { scrapes, truncations } = await readFiles(files, signal);
  const { members, samples } = diffByMember(scrapes.sort(bySaveTime));
  return {
    startedAt: new Date(nowMs).toISOString(),
    durationS: 0,
    isUndated: true,
    members: members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    samples,
    machine: [],
    sources: [`${pluralize(files.length, 'metrics file')}, cumulative since etcd started`, ...truncations],
    gaps,
  };
}

/** Names each scrape after its file, with the directory only if several files have that name. */
async function readFiles(
  files: readonly string[],
  signal: AbortSignal,
): Promise<{ scrapes: SavedScrape[]; truncations: string[] }> {
  const scrapes: SavedScrape[] = [];
  const truncations: string[] = [];
  const uses = new Map<string, number>();
  for (const file of files) uses.set(basename(file), (uses.get(basename(file)) ?? 0) + 1);
  for (const file of files) {
    const fileName = uses.get(basename(file)) === 1 ? basename(file) : file;
    const name = file === '-' ? 'the member' : fileName;
    const { answers, openLine } = await readScrapes(file, signal);
    if (openLine !== undefined) truncations.push(truncatedText(file === '-' ? 'the input' : file, openLine));
    for (const [i, samples] of answers.entries())
      scrapes.push(parseScrape(samples, answers.length > 1 ? `${name} (${i + 1})` : name, file));
  }
  return { scrapes, truncations };
}

/** Scrapes between two GCs have the same time, but the later one has more fsyncs. */
function bySaveTime({ reading: a }: SavedScrape, { reading: b }: SavedScrape): number {
  return a.atMs - b.atMs || (a.walFsync?.count ?? 0) - (b.walFsync?.count ?? 0);
}

/** Returns a sample for each scrape: the change since the member's previous scrape, or since its start. */
function diffByMember(scrapes: readonly SavedScrape[]): { members: MemberInfo[]; samples: MemberSample[] } {
  const members: MemberInfo[] = [];
  const samples: MemberSample[] = [];
  const previous = new Map<MemberInfo, Reading>();
  for (const { name, id, reading } of scrapes) {
    let member = members.find((member) => (id === undefined ? member.name === name : member.id === id));
    if (member === undefined) members.push((member = { name, endpoint: '', ...definedOf({ id }) }));
    assertWithin(INPUT_LIMITS.members, members.length, '--metrics');
    samples.push(sampleSince(previous.get(member), reading, member.name));
    previous.set(member, reading);
  }
  return { members, samples };
}

function sampleSince(before: Reading | undefined, reading: Reading, member: string): MemberSample {
  const start: Reading = { member, atMs: (reading.values.startedAtS ?? Infinity) * 1_000, values: {} };
  const { seconds, leaderChanges, ...figures } = sampleBetween(before ?? start, reading);
  return {
    ...figures,
    ...(before === undefined ? { source: 'saved' } : { source: 'saved-again', ...definedOf({ leaderChanges }) }),
    member,
    t: 0,
    seconds: seconds > MIN_RATE_INTERVAL_S ? seconds : 0,
    answerMs: 0,
  };
}

/** Every visible file must have metrics. A hidden file is used if it has any, and an unreadable entry is a gap. */
async function selectFiles(
  entries: readonly InputEntry[],
  signal: AbortSignal,
): Promise<{ files: string[]; gaps: Gap[] }> {
  const gaps = entries.flatMap(({ path, unread }) => (unread ? unreadGap(path, unread) : []));
  const readable = entries.filter(({ unread }) => unread === undefined);
  const isHidden = ({ path, given }: InputEntry): boolean => /(?:^|[/\\])\./.test(relative(given, path));
  const files = readable.filter((entry) => !isHidden(entry)).map(({ path }) => path);
  // The files of a mounted ConfigMap are links into a hidden directory.
  const realPaths = new Set(files.map((path) => attempt(() => realpathSync(path))));
  for (const { path } of readable.filter(isHidden)) {
    try {
      if (!realPaths.has(realpathSync(path)) && (await hasEtcdMetrics(path, signal))) files.push(path);
    } catch (error) {
      gaps.push(unreadGap(path, explainReadError(error instanceof ReadError ? error.cause : error)));
    }
  }
  if (files.length > 0) return { files, gaps };
  throw new UsageError(`--metrics ${gaps[0]?.text ?? `${entries[0]!.given} has no metrics files`}`);
}

async function hasEtcdMetrics(path: string, signal: AbortSignal): Promise<boolean> {
  for await (const lines of readLineBatches({ path }, '--metrics', signal))
    if (lines.some((line) => /^\s*etcd_\w+(?:\{| \d)/.test(line))) return true;
  return false;
}

/** Groups samples into scrapes. A file has several if a series repeats, or if its series have an `instance` label. */
function scrapeSplitter(): { add(sample: NamedSample): void; list(): NamedSample[][] } {
  const scrapes = new Map<string, NamedSample[]>();
  const roundOfSeries = new Map<string, number>();
  const roundOfInstance = new Map<string, number>();
  return {
    add(sample) {
      const { instance = '' } = sample.labels;
      // A series that first appears in a later scrape belongs to that scrape.
      const round = Math.max((roundOfSeries.get(sample.series) ?? 0) + 1, roundOfInstance.get(instance) ?? 1);
      roundOfSeries.set(sample.series, round);
      roundOfInstance.set(instance, round);
      scrapes.getOrInsert(`${instance} ${round}`, []).push(sample);
    },
    list: () => [...scrapes.values()],
  };
}

async function readScrapes(
  file: string,
  signal: AbortSignal,
): Promise<{ answers: NamedSample[][]; openLine: string | undefined }> {
  const reader = new StrictReader({ names: NAMES }, (why) => new UsageError(`--metrics ${file} ${why}`));
  const scrapes = scrapeSplitter();
  let [first, otherTool]: (string | undefined)[] = [];
  for await (const lines of readLineBatches({ path: file }, '--metrics', signal)) {
    if (first === undefined) otherTool = otherToolText(lines.join('\n'));
    for (const line of lines) {
      first ??= line.trim() || undefined;
      const sample = reader.read(line);
      if (sample !== undefined) scrapes.add(sample);
    }
  }
  signal.throwIfAborted();
  const etcdScrapes = scrapes.list().filter((samples) => samples.some(({ name }) => name.startsWith('etcd_')));
  // A truncated count needs no warning, because it is checked against the buckets.
  const openLine = /^\w+_count\b/.test(reader.openLine ?? '') ? undefined : reader.openLine;
  if (etcdScrapes.length > 0) return { answers: etcdScrapes, openLine };
  if (otherTool !== undefined) throw new UsageError(`--metrics ${file} ${otherTool}`);
  const shown = first === undefined ? 'The file is empty' : `First line: ${excerptOf(first)}`;
  throw new UsageError(`--metrics ${file} contains no etcd metrics: save the output of a member's /metrics. ${shown}`);
}

function parseScrape(samples: readonly NamedSample[], name: string, file: string): SavedScrape {
  const find = (metric: string): NamedSample | undefined => samples.find((sample) => sample.name === metric);
  const text = samples.map(({ series, value }) => `${series} ${value}`).join('\n');
  const reading = parseReading(name, (find(SAVED_AT)?.value ?? 0) * 1_000, text);
  for (const [key, metric] of Object.entries(HISTOGRAMS) as [HistogramName, string][]) {
    const buckets = reading[key];
    if (buckets !== undefined) assertComplete(buckets, metric, file);
  }
  return { name: samples[0]!.labels['instance'] || name, id: find(SERVER_ID)?.labels['server_id'], reading };
}

/** Pasted histograms often lack the count or the last buckets. If both are missing, the number of slow samples is unknown. */
function assertComplete({ bounds, count }: Buckets, metric: string, file: string): void {
  const last = bounds.at(-1);
  if (last?.leS !== Infinity) throw malformedError(file, `${metric} has neither an le="+Inf" bucket nor a _count`);
  const isRising = bounds.every(
    (bound, i) => Number.isSafeInteger(bound.count) && bound.count >= (bounds[i - 1]?.count ?? 0),
  );
  if (!isRising || count !== last.count) throw malformedError(file, `the buckets of ${metric} do not add up`);
}

function malformedError(file: string, why: string): UsageError {
  return new UsageError(`--metrics ${file} ${malformedText(why)}`);
}
