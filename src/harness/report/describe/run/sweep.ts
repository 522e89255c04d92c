/** Describes one or more sweeps: a row per point, and latency against throughput. */
import {
  findPeak,
  givenThresholds,
  hasLostData,
  isStillRising,
  judgeSweeps,
  type Point,
} from '../../../judge/run/sweep.ts';
import type { ResultOf } from '../../../results/result.ts';
import { capitalize, formatCount, formatMs, formatRate } from '../../../format/figures.ts';
import {
  firstResponseLimit,
  formatCluster,
  parsePercentile,
  type Run,
  targetText,
} from '../../../results/run/index.ts';
import {
  answer,
  type Blocks,
  type Cell,
  chart,
  type DataTable,
  htmlOnly,
  type Item,
  paste,
  reportOnly,
  section,
} from '../../blocks.ts';
import { sweepChart } from '../../charts/sweep.ts';
import type { NamedSweep } from '../../sweeps.ts';
import { reproduceSection } from '../parts.ts';
import { ifKnown, joined } from '../phrases.ts';
import { listText } from '../../../wording/wording.ts';

const LIMITS = {
  cpu: {
    label: 'host CPU',
    text: 'Host CPU: etcd waited for this host’s CPUs, so it may be faster on a host of its own.',
  },
  generator: {
    label: 'generator',
    text: 'Generator: the load generator fell behind, so etcd may be faster. Add --generators or --hosts.',
  },
} as const;

const LEGEND: readonly Item[] = [
  { mark: 'inconclusive', text: 'marks an incomplete point, or a miss that the test setup could explain.' },
  { mark: 'fail', text: 'marks a point that missed the SLO.' },
];

export function describeSweeps(sweeps: readonly NamedSweep[], result: ResultOf<'runs'>): Blocks {
  const [{ parameter, points }] = sweeps as [NamedSweep];
  const { run } = points[0];
  const ruling = judgeSweeps(sweeps);
  const ownVerdicts = ownVerdictTexts(sweeps);
  const verdict = result.verdict ?? ruling.verdict;
  const partial = result.reason === 'partial' || ruling.reason === 'partial';
  const commands = [...new Set(sweeps.flatMap((sweep) => sweep.points.map((point) => point.run.command)))].join('\n');
  const [text, ...details] = [...lostDataTexts(sweeps), ...headlineTexts(sweeps), ...ownVerdicts];
  return [
    answer({
      subject: `Sweep of ${parameter}`,
      verdict: verdict === 'pass' && ownVerdicts.length > 0 ? undefined : verdict,
      partial,
      text: text!,
      detail: details.join(' ') || undefined,
      about: aboutText(sweeps),
      startedAt: run.startedAt,
      comparison: pointTable(sweeps),
      notes: [...unfinishedNotes(sweeps, result), ...pointNotes(sweeps), ...tableNotes(sweeps)],
    }),
    htmlOnly(
      section(
        'Latency and throughput',
        chart('sweep', () => sweepChart(sweeps)),
      ),
    ),
    sweeps.length === 1
      ? reproduceSection(commands, run.environment)
      : reportOnly(section('Reproduce this result', paste(commands))),
  ];
}

function pointName({ name, parameter }: NamedSweep, { value }: Point): string {
  return joined([name, `${parameter}=${value}`], ', ');
}

function lostDataTexts(sweeps: readonly NamedSweep[]): string[] {
  const names = sweeps.flatMap((sweep) =>
    sweep.points.filter(({ run }) => hasLostData(run)).map((point) => pointName(sweep, point)),
  );
  return names.length === 0 ? [] : [`The consistency check failed at ${listText(names)}.`];
}

/** A run without --sweep has already given its own verdict, which its place in a sweep must not turn into a pass. */
function ownVerdictTexts(sweeps: readonly NamedSweep[]): string[] {
  const names = sweeps.flatMap((sweep) =>
    sweep.points.filter(({ run }) => !run.sweep && run.verdict !== 'pass').map((point) => pointName(sweep, point)),
  );
  return names.length === 0 ? [] : [`The ${names.length === 1 ? 'run' : 'runs'} at ${listText(names)} did not pass.`];
}

function headlineTexts(sweeps: readonly NamedSweep[]): string[] {
  if (sweeps.every(({ points }) => points.every(({ run }) => run.partial))) return ['No point finished.'];
  const at = ({ parameter }: NamedSweep, point: Point): string =>
    `${formatRate(point.ratePerS)} at ${parameter}=${point.value}`;
  const each = (some: readonly NamedSweep[], textOf: (sweep: NamedSweep) => string): string =>
    some.map((sweep) => joined([textOf(sweep), sweep.name && `(${sweep.name})`], ' ')).join('; ');
  const peaks = each(sweeps, (sweep) => {
    const peak = findPeak(sweep.points);
    return peak ? joined([isStillRising(sweep.points) && 'at least', at(sweep, peak)], ' ') : 'not measured';
  });
  // Separate runs can each have their own SLO.
  const slosOf = ({ points }: NamedSweep): string[] => points.map(({ run }) => sloText(run));
  const met = [...new Set(sweeps.flatMap(slosOf))].filter(Boolean).map((slo) => {
    const own = sweeps.filter((sweep) => slosOf(sweep).includes(slo));
    const hasMet = (point: Point): boolean => point.slo === 'pass' && sloText(point.run) === slo;
    if (!own.some(({ points }) => points.some(hasMet))) return `No point met ${slo}.`;
    const highest = each(own, (sweep) => {
      const passed = sweep.points.filter(hasMet);
      const [last, fastest] = [passed.at(-1), findPeak(passed)];
      if (last === undefined || fastest === undefined) return 'none';
      const isKnown = fastest === last || fastest === findPeak(sweep.points);
      const bound = upperBoundText(sweep, last);
      return joined(
        [`${bound ? '' : 'at least '}${at(sweep, last)}`, !isKnown && `after ${at(sweep, fastest)}`, bound],
        ', ',
      );
    });
    return `Highest point that met ${slo}: ${highest}.`;
  });
  return [`Peak throughput: ${peaks}.`, ...met];
}

/** The limit lies between the last point that met the SLO and the next. Undefined if no later point tested that SLO. */
function upperBoundText({ parameter, points }: NamedSweep, last: Point): string | undefined {
  const next = points
    .slice(points.indexOf(last) + 1)
    .find(({ run, isComplete }) => isComplete && sloText(run) === sloText(last.run));
  if (next === undefined) return undefined;
  const where = next.ratePerS > last.ratePerS ? formatRate(next.ratePerS) : `${parameter}=${next.value}`;
  return `${next.slo === 'fail' ? 'missed' : 'inconclusive'} at ${where}`;
}

/** Empty without an SLO. */
function sloText(run: Run): string {
  const given = new Set(givenThresholds(run).map(({ source = '' }) => source.replace('--slo ', '')));
  const own = firstResponseLimit(run.profile.thresholds);
  return given.size > 0 || !own ? listText(given) : `p${parsePercentile(own.quantile)}<${own.limitMs}ms`;
}

/** The workload and the targets, without what the rows name. */
function aboutText(sweeps: readonly NamedSweep[]): string {
  const loads = sweeps.map(({ parameter, points: [{ run }] }) => {
    const others = Object.entries(run.cluster?.parameters ?? {}).filter(([name]) => name !== parameter);
    return joined([run.profile.name, formatCluster({ ...run.cluster, parameters: Object.fromEntries(others) })], ', ');
  });
  const targets = sweeps.map(({ points }) => targetText(points[0].run));
  return joined([loads, targets].map((texts) => [...new Set(texts)].join('; ')));
}

function pointTable(sweeps: readonly NamedSweep[]): DataTable {
  const all = sweeps.flatMap(({ points }) => points);
  const hasSlo = all.some(({ slo }) => slo !== undefined);
  const hasLimits = all.some((point) => limitText(point) !== '');
  const ms = (value: number | null): string => ifKnown(value, formatMs) ?? '–';
  const rows = sweeps.flatMap((sweep) =>
    sweep.points.map((point): Cell[] => [
      { mark: hasSlo ? (point.slo ?? 'info') : undefined, text: pointName(sweep, point) },
      formatRate(point.ratePerS),
      ms(point.p50Ms),
      ms(point.p99Ms),
      formatCount(point.errors),
      ms(point.walFsyncP99Ms),
      ...(hasLimits ? [limitText(point) || '–'] : []),
    ]),
  );
  const columns = ['Point', 'Throughput', 'p50', 'p99', 'Errors', 'WAL fsync p99'];
  return { columns: hasLimits ? [...columns, 'Limited by'] : columns, rows };
}

function limitText({ run, limitedBy }: Point): string {
  if (run.partial) return 'stopped early';
  return limitedBy === undefined ? '' : LIMITS[limitedBy].label;
}

/** How to read the table. */
function tableNotes(sweeps: readonly NamedSweep[]): Item[] {
  const all = sweeps.flatMap(({ points }) => points);
  const limits = new Set(all.flatMap(({ limitedBy }) => (limitedBy ? LIMITS[limitedBy].text : [])));
  const noise = sweeps.length > 1 ? ['Each point is a single run, so a small difference may be noise.'] : [];
  return [
    ...LEGEND.filter(({ mark }) => all.some(({ slo }) => slo === mark)),
    ...[...limits, ...noise].map((text): Item => ({ mark: 'info', text })),
  ];
}

function unfinishedNotes(sweeps: readonly NamedSweep[], { error }: ResultOf<'runs'>): Item[] {
  const texts = sweeps.flatMap((sweep) => {
    const { name, parameter, points, notMeasured } = sweep;
    const empty = points.filter(({ run }) => run.total.completed === 0 && !run.partial);
    return [
      ...empty.map((point) => `No request was completed at ${pointName(sweep, point)}.`),
      notMeasured.length > 0 && `Not measured: ${joined([name, `${parameter}=${notMeasured.join(',')}`], ', ')}.`,
    ];
  });
  return [...texts, error].flatMap((text) => (text ? { mark: 'inconclusive', text } : []));
}

/** Warnings, and failed checks that the table does not show, such as an election. Each is listed for its first point. */
function pointNotes(sweeps: readonly NamedSweep[]): Item[] {
  return sweeps.flatMap((sweep) => {
    const found = sweep.points.flatMap((point) => {
      const { reasons = [], warnings = [] } = point.run;
      const failed = reasons.filter(
        ({ verdict, metric }) => verdict === 'fail' && !/^total\.(responseMs|errors|errorShare)/.test(metric),
      );
      const all = [...failed.map(({ metric, text }) => ({ code: metric, text })), ...warnings];
      return all.map(({ code, text }) => ({ code, text: `At ${pointName(sweep, point)}: ${capitalize(text)}` }));
    });
    return found
      .filter(({ code }, i) => found.findIndex((other) => other.code === code) === i)
      .map(({ text }): Item => ({ mark: 'warning', text: text.replace(/\.?$/, '.') }));
  });
}
