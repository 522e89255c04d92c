/** Turns saved answers of /metrics, or a few pasted lines of them, into a timeline. */
import { basename } from 'node:path';
import { definedOf } from '../../common/base/defined.ts';
import { UsageError } from '../../common/base/errors.ts';
import { INPUT_LIMITS, limitText } from '../../common/base/input-limits.ts';
import { COUNTERS, GAUGES, HISTOGRAMS, SERVER_ID, type HistogramName } from '../cluster/metrics/names.ts';
import { readingOf, type Reading } from '../cluster/metrics/readings.ts';
import { parseMetrics, sumOf } from '../cluster/metrics/text.ts';
import type { Buckets } from '../results/run/buckets.ts';
import type { MemberSample, Timeline } from '../judge/diagnosis/timeline.ts';
import type { MemberInfo } from '../judge/diagnosis/schema.ts';
import { countOf } from '../results/run/index.ts';
import { sampleBetween } from './changes.ts';
import { excerptOf } from './excerpt.ts';
import { filesAt, linesOf } from './lines.ts';

/** Go collects garbage at least every two minutes, so this tells about when the metrics were saved. */
const SAVED_AT = 'go_memstats_last_gc_time_seconds';
const NAMES = [...Object.values({ ...COUNTERS, ...GAUGES, ...HISTOGRAMS }), SERVER_ID, SAVED_AT];
/** Also after the quote mark of a mail, or the file name that grep prints. */
const USED_LINE = new RegExp(`^(?:[>\\s\`]*|[^\\s#]+:)((?:${NAMES.join('|')})(?:_bucket|_sum|_count)?\\b.*?)\`*$`);
const SERIES = /^(\w+(?:\{(?:\w+="(?:[^"\\]|\\.)*",? ?)*\})?)\s+(-?\d+(?:\.\d+)?(?:e[+-]?\d\d?)?)(?: \d{13})?$/i;

interface Saved {
  readonly name: string;
  readonly id: string | undefined;
  readonly reading: Reading;
}

/** Throws UsageError for a file without metrics of etcd, or with damaged ones. */
export async function readSavedMetrics(
  paths: readonly string[],
  nowMs: number,
  signal: AbortSignal,
): Promise<Timeline> {
  const files = paths.flatMap((path) => filesAt(path, '--metrics'));
  const saved: Saved[] = [];
  for (const file of files) {
    const isClear = files.filter((other) => basename(other) === basename(file)).length === 1;
    const name = file === '-' ? 'the member' : isClear ? basename(file) : file;
    const answers = await answersIn(file, signal);
    for (const [i, text] of answers.entries())
      saved.push(savedOf(text, answers.length > 1 ? `${name} (${i + 1})` : name, file));
  }
  const syncsOf = ({ reading }: Saved): number => reading.walFsync?.count ?? 0;
  saved.sort((a, b) => a.reading.atMs - b.reading.atMs || syncsOf(a) - syncsOf(b));
  const members: MemberInfo[] = [];
  const last = new Map<MemberInfo, Reading>();
  const samples = saved.map(({ name, id, reading }): MemberSample => {
    let member = members.find((one) => (id === undefined ? one.name === name : one.id === id));
    if (member === undefined) members.push((member = { name, endpoint: '', ...definedOf({ id }) }));
    const before = last.get(member);
    last.set(member, reading);
    const start: Reading = { member: name, atMs: (reading.values.startedAtS ?? Infinity) * 1_000, values: {} };
    const { seconds, leaderChanges, ...figures } = sampleBetween(before ?? start, reading);
    return {
      ...figures,
      ...(before === undefined ? { source: 'saved' } : { source: 'saved-again', ...definedOf({ leaderChanges }) }),
      member: member.name,
      t: 0,
      // A shorter time is too inexact for a rate.
      seconds: seconds > 240 ? seconds : 0,
      answerMs: 0,
    };
  });
  members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const sources = [`${countOf(files.length, 'file')} of metrics, counted since etcd started`];
  return {
    startedAt: new Date(nowMs).toISOString(),
    durationS: 0,
    isUndated: true,
    members,
    samples,
    machine: [],
    sources,
  };
}

/** A file holds several answers if a series comes again, or if its series have the label `instance`. */
async function answersIn(file: string, signal: AbortSignal): Promise<string[]> {
  const answers = new Map<string, string[]>();
  const seen = new Map<string, number>();
  let first: string | undefined;
  let count = 0;
  for await (const lines of linesOf(file, '--metrics', signal)) {
    for (const raw of lines) {
      const line = raw.slice(0, 2_000).replace(/[“”]/g, '"').replace(/\s+/g, ' ').trim();
      first ??= line || undefined;
      const used = USED_LINE.exec(line)?.[1];
      if (used === undefined) continue;
      const [, series, value] = SERIES.exec(used) ?? [];
      if (series === undefined) throw damaged(file, `this line is not a name and a number: ${excerptOf(line)}`);
      if (++count > INPUT_LIMITS.metrics.most)
        throw new UsageError(
          `--metrics ${file} is too long, with over ${limitText(INPUT_LIMITS.metrics)}: give the first and the last answer of each member`,
        );
      seen.set(series, (seen.get(series) ?? 0) + 1);
      const instance = instanceIn(series) ?? '';
      // A series that only a later answer has belongs to that one.
      const round = Math.max(seen.get(series)!, seen.get(instance) ?? 1);
      seen.set(series, round).set(instance, round);
      const key = `${instance} ${round}`;
      if (!answers.has(key)) answers.set(key, []);
      answers.get(key)!.push(`${series} ${value}`);
    }
  }
  signal.throwIfAborted();
  const ofEtcd = [...answers.values()].map((lines) => lines.join('\n')).filter((text) => /^etcd_/m.test(text));
  if (ofEtcd.length > 0) return ofEtcd;
  const shown = first === undefined ? 'It is empty' : `Its first line is: ${excerptOf(first)}`;
  throw new UsageError(`--metrics ${file} has no metrics of etcd: save the answer of a member's /metrics. ${shown}`);
}

function instanceIn(text: string): string | undefined {
  return /\binstance="([^"]+)"/.exec(text)?.[1];
}

function savedOf(text: string, name: string, file: string): Saved {
  const metrics = parseMetrics(text);
  const reading = readingOf(name, (sumOf(metrics, SAVED_AT) ?? 0) * 1_000, text);
  for (const [key, metric] of Object.entries(HISTOGRAMS) as [HistogramName, string][]) {
    const buckets = reading[key];
    if (buckets !== undefined) assertComplete(buckets, metric, file);
  }
  return { name: instanceIn(text) ?? name, id: metrics.get(SERVER_ID)?.[0]?.labels['server_id'], reading };
}

/** People leave out the count or the last buckets. Without both, nobody knows how many were slower. */
function assertComplete({ bounds, count }: Buckets, metric: string, file: string): void {
  const last = bounds.at(-1);
  if (last?.leS !== Infinity) throw damaged(file, `${metric} has neither the bucket le="+Inf" nor its _count`);
  const isRising = bounds.every(
    (one, i) => Number.isSafeInteger(one.count) && one.count >= (bounds[i - 1]?.count ?? 0),
  );
  if (!isRising || count !== last.count) throw damaged(file, `the buckets of ${metric} do not add up`);
}

function damaged(file: string, why: string): UsageError {
  return new UsageError(`--metrics ${file} is damaged, so save it again: ${why}`);
}
