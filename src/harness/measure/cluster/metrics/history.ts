/** Reads the history of one cluster from Prometheus, and converts it into per-member readings. */
import { definedOf } from '../../../../common/base/defined.ts';
import { OperationError, UsageError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import { MEMBERSHIP, type Membership, parseMembership } from './membership.ts';
import { COUNTERS, GAUGES, HISTOGRAMS, SERVER_ID } from './names.ts';
import { formatMatchers, queryLabels, queryRange, type Labels, type Prometheus, type Steps } from './prometheus.ts';
import { parseReading, type Reading } from './readings.ts';
import {
  groupByCluster,
  groupByMember,
  scrapeTargetName,
  buildClusterSelector,
  type ScrapeTarget,
} from './scrape-targets.ts';

/** All times in a history are Unix milliseconds. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The worst scrape result in the step that ends at `atMs`. */
export interface Scrape {
  readonly atMs: number;
  readonly isUp: boolean;
  readonly tookMs: number;
}

export interface MemberHistory {
  readonly name: string;
  readonly id?: string | undefined;
  /** In time order, at most one per step. Counters are raw values; `changeBetween` handles resets. */
  readonly readings: readonly Reading[];
  readonly scrapes: readonly Scrape[];
  /** The largest database sizes in each step. A reading misses a peak that is shorter than a step. */
  readonly sizePeaks?: readonly Pick<Reading, 'atMs' | 'values'>[];
  /** As of the last reading. */
  readonly membership?: Membership;
}

export interface History extends Period {
  readonly stepS: number;
  readonly members: readonly MemberHistory[];
  /** Warnings from the server, which may indicate missing data. */
  readonly warnings: readonly string[];
}

/** One step per minute for a day. Prometheus allows 11,000, but counters lose nothing between steps. */
const MAX_STEPS = 1_440;

/** Unlabeled metrics that every member exports. Several are listed because Prometheus may keep only some metrics. */
const MARKER_METRICS = [GAUGES.hasLeader, `${HISTOGRAMS.walFsync}_count`, GAUGES.dbSizeBytes];

const NAMES = [
  ...Object.values({ ...COUNTERS, ...GAUGES, ...MEMBERSHIP }),
  // The apply histogram has hundreds of series, and only runs use it.
  ...Object.values(HISTOGRAMS).flatMap((name) => (name === HISTOGRAMS.apply ? [] : `${name}_(bucket|sum|count)`)),
].join('|');

/** `selector` is a list of label matchers, or empty. Throws unless it matches exactly one cluster. */
export async function readHistory(server: Prometheus, selector: string, period: Period): Promise<History> {
  const endS = Math.floor(period.toMs / 1_000);
  const spanS = Math.max(1, Math.round((period.toMs - period.fromMs) / 1_000));
  const stepS = Math.ceil(spanS / MAX_STEPS);
  const steps = { startS: endS - Math.ceil(spanS / stepS) * stepS, endS, stepS };
  const targets = await findTargets(server, selector, steps);
  const clusters = groupByCluster(targets);
  if (clusters[0] === undefined) {
    const [from, to] = [period.fromMs, period.toMs].map((ms) => new Date(ms).toISOString());
    throw new OperationError(
      `Prometheus at ${server.url} has no data for ${GAUGES.hasLeader}{${selector}} from ${from} to ${to}: ` +
        ['check --selector, --since and --until, and that Prometheus scrapes etcd', ...server.warnings].join(
          '. Warning: ',
        ),
    );
  }
  if (clusters.length > 1) {
    const choices = clusters.map(
      (cluster) =>
        `--selector ${shellWord(buildClusterSelector(cluster, targets))} (${cluster.map(scrapeTargetName).join(', ')})`,
    );
    throw new UsageError(`Prometheus has ${clusters.length} etcd clusters: choose ${choices.join(' or ')}`);
  }
  const members: MemberHistory[] = [];
  for (const member of groupByMember(clusters[0])) members.push(await readMember(server, member, steps));
  members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  return { ...period, stepS, members, warnings: [...server.warnings] };
}

async function findTargets(server: Prometheus, selector: string, steps: Steps): Promise<ScrapeTarget[]> {
  const seen = (...names: string[]): Promise<Labels[]> => {
    const query = names.map((name) => `count_over_time(${name}{${selector}}[${steps.endS - steps.startS}s])`);
    return queryLabels(server, query.join(' or '), steps.endS);
  };
  const targets = await seen(...MARKER_METRICS);
  const byInstance = new Map<string | undefined, Labels[]>(targets.map(({ instance }) => [instance, []]));
  for (const one of await seen(SERVER_ID, COUNTERS.peerSentBytes, `${HISTOGRAMS.peerRtt}_bucket`))
    byInstance.get(one['instance'])?.push(one);
  return targets.map((labels) => {
    const pairs = Object.entries(labels);
    const own = byInstance
      .get(labels['instance'])!
      .filter((labelSet) => pairs.every(([name, value]) => labelSet[name] === value));
    const labelValues = (name: string): string[] => own.flatMap((labelSet) => labelSet[name] ?? []);
    return { labels, id: labelValues('server_id')[0], peerIds: [...new Set(labelValues('To'))] };
  });
}

async function readMember(server: Prometheus, targets: readonly ScrapeTarget[], steps: Steps): Promise<MemberHistory> {
  const name = scrapeTargetName(targets[0]!);
  const readings = new Map<number, Reading>();
  const scrapes = new Map<number, Scrape>();
  const sizePeaks: Pick<Reading, 'atMs' | 'values'>[] = [];
  let last = { atS: -Infinity, text: '' };
  const byStep = async (query: string): Promise<Map<number, number>> =>
    new Map((await queryRange(server, query, steps)).flatMap(({ points }) => points));
  for (const { labels } of targets) {
    const matchers = formatMatchers(labels);
    const found = await queryRange(server, `{__name__=~"${NAMES}",${matchers}}`, steps);
    const series = found.map(({ labels: { __name__: metric, ...all }, points }) => {
      const own = Object.fromEntries(Object.entries(all).filter(([label]) => !(label in labels)));
      return { head: `${metric}{${formatMatchers(own)}}`, values: new Map(points) };
    });
    for (const [atS, scrapedS] of await byStep(
      MARKER_METRICS.map((metric) => `timestamp(${metric}{${matchers}})`).join(' or '),
    )) {
      const lines = series.flatMap(({ head, values }) => (values.has(atS) ? `${head} ${values.get(atS)}` : []));
      const text = lines.join('\n');
      readings.set(atS, parseReading(name, scrapedS * 1_000, text));
      if (atS > last.atS) last = { atS, text };
    }
    const peaksOf = (metric: string): Promise<Map<number, number>> =>
      byStep(`max_over_time(${metric}{${matchers}}[${steps.stepS}s])`);
    const inUse = await peaksOf(GAUGES.dbInUseBytes);
    for (const [atS, dbSizeBytes] of await peaksOf(GAUGES.dbSizeBytes))
      sizePeaks.push({ atMs: atS * 1_000, values: definedOf({ dbSizeBytes, dbInUseBytes: inUse.get(atS) }) });
    const tookS = await peaksOf('scrape_duration_seconds');
    for (const [atS, up] of await byStep(`min_over_time(up{${matchers}}[${steps.stepS}s])`)) {
      if (scrapes.get(atS)?.isUp === true) continue;
      scrapes.set(atS, { atMs: atS * 1_000, isUp: up === 1, tookMs: (tookS.get(atS) ?? 0) * 1_000 });
    }
  }
  return {
    name,
    id: targets[0]!.id,
    readings: inOrder(readings),
    scrapes: inOrder(scrapes),
    sizePeaks,
    membership: parseMembership(last.text),
  };
}

/** Sorts by time and drops duplicates, because Prometheus repeats a sample at every step until the next scrape. */
function inOrder<T extends { readonly atMs: number }>(byStep: ReadonlyMap<number, T>): T[] {
  return [...byStep.values()].sort((a, b) => a.atMs - b.atMs).filter(({ atMs }, i, all) => atMs !== all[i - 1]?.atMs);
}
