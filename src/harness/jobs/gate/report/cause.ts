/** Describes a failed gate's profile diff, and how to accept the regression. */
import { shellWord } from '../../../../common/base/shell.ts';
import { failedMetrics } from '../rules/ranking.ts';
import {
  type CostKind,
  type Explanation,
  type GateDocument,
  type MetricResult,
  blockingDifferences,
  riskyDifferences,
} from '../../../results/gate.ts';
import { metricOf } from '../rules/metrics.ts';
import { formatBytes, formatMs } from '../../../base/format/figures.ts';
import { type Blocks, chart, list, paragraph, paste, section } from '../../../report/blocks.ts';
import { flameChart } from './charts/flame.ts';
import { hasAbsoluteThreshold } from './metric.ts';
import type { ResultOf } from '../../../results/result.ts';

const COSTS: Readonly<Record<CostKind, { name: string; heading: string; format: (value: number) => string }>> = {
  cpu: { name: 'CPU time', heading: 'Largest increases in CPU time per request:', format: formatMs },
  blocked: {
    name: 'sleep and syscall time',
    heading: 'Largest increases in sleep and syscall time per request:',
    format: formatMs,
  },
  locks: {
    name: 'lock contention',
    heading: 'Largest increases in lock contention per request, by lock holder:',
    format: formatMs,
  },
  heap: { name: 'heap in use', heading: 'Largest increases in heap in use:', format: formatBytes },
  allocations: { name: 'allocated bytes', heading: 'Largest increases in allocated bytes:', format: formatBytes },
};

export function profileDiffSection({ explanation }: ResultOf<'gate'>, chartName = 'flame'): Blocks {
  return explanation && section('Profile diff', profileDiffBlocks(explanation, chartName));
}

export function acceptSection(gate: ResultOf<'gate'>): Blocks {
  const file = acceptedFile(gate);
  if (file === undefined) return undefined;
  const advice =
    'Save this to a file, or add its entries to the one you have. Edit the reason, and rerun with --accepted FILE:';
  const failed = failedMetrics(gate.results);
  const title =
    riskyDifferences(gate.differences).length > 0 ? 'To accept the risk' : 'To accept the untested differences';
  if (failed.length === 0) return section(title, paragraph(advice), paste(file, 'yaml'));
  const basis = failed.some(({ metric }) => metricOf(metric).better === 'higher')
    ? 'Each entry has headroom, so that a rerun can pass. For throughput, upTo is the added time per request.'
    : 'Each entry has headroom, so that a rerun can pass.';
  return section('To accept this regression', paragraph(`${basis} ${advice}`), paste(file, 'yaml'));
}

/** Assumed: about one Kubernetes release cycle. */
const ACCEPTED_DAYS = 120;
/** Assumed: the time to merge a change. The entry would also accept a later change of the same field. */
const ACCEPTED_DIFFERENCE_DAYS = 14;

/** Generates an `--accepted` file that lets these regressions and differences pass. Undefined if there are none. */
export function acceptedFile(
  gate: Pick<GateDocument, 'results' | 'startedAt' | 'candidate' | 'differences'>,
): string | undefined {
  const startMs = Date.parse(gate.startedAt);
  if (Number.isNaN(startMs)) return undefined;
  const until = (days: number): string => new Date(startMs + days * 86_400_000).toISOString().slice(0, 10);
  const reason = JSON.stringify(`Expected with ${gate.candidate.target}`);
  const entries = failedMetrics(gate.results).map((result) => {
    const key = result.metric.includes('.') ? JSON.stringify(result.metric) : result.metric;
    return `  - { metric: ${key}, ${acceptedLimit(result)}, until: ${until(ACCEPTED_DAYS)}, reason: ${reason} }`;
  });
  for (const { name, candidate } of blockingDifferences(gate.differences)) {
    entries.push(
      `  - difference: ${JSON.stringify(name)}`,
      ...(candidate === undefined ? [] : [`    to: ${JSON.stringify(candidate)}`]),
      `    until: ${until(ACCEPTED_DIFFERENCE_DAYS)}`,
      '    reason: Reviewed without a benchmark',
    );
  }
  return entries.length === 0 ? undefined : ['schemaVersion: 1', 'accepted:', ...entries].join('\n');
}

/** Assumed: an absolute value also changes with the speed of the runner. */
const ABSOLUTE_HEADROOM = 1.5;

/** The limit has the unit of the metric's row. The next gate only passes if it is clearly within the limit, so it includes headroom. */
function acceptedLimit(result: MetricResult): string {
  const { metric, baseline = 0, candidate = 0, ratio = 1, interval = [ratio, ratio], worstRatio } = result;
  const { better, margin, unit, floor = 0 } = metricOf(metric);
  const worst = worstRatio ?? (better === 'lower' ? interval[1] : 1 / interval[0]);
  if (!hasAbsoluteThreshold(result)) return `upTo: ${5 * Math.ceil(20 * (worst * (1 + margin) - 1))}%`;
  const max = ABSOLUTE_HEADROOM * Math.max(candidate, worst * Math.max(baseline, floor));
  const rounded = (value: number): number => Number(value.toPrecision(2));
  if (unit === 'share') return `max: ${rounded(100 * Math.min(1, max))}%`;
  if (unit === 'bytes') return `max: ${rounded(max / 1_024)}KiB`;
  return max < 1_000 ? `max: ${rounded(max)}ms` : `max: ${rounded(max / 1_000)}s`;
}

function profileDiffBlocks(
  { metric, skipped, cost = 'cpu', functions = [], frames = [], files }: Explanation,
  chartName: string,
): Blocks {
  if (skipped !== undefined) return paragraph(`Not profiled: ${skipped}.`);
  const { name, heading, format } = COSTS[cost];
  const repeated = `The scenario for “${metricOf(metric).name}” was rerun with pprof.`;
  const items = functions.map(({ name: title, baseline, candidate, callers }) => {
    const growth = baseline === 0 ? `${format(candidate)} (new)` : `${format(baseline)} → ${format(candidate)}`;
    return { title, text: callers.length > 0 ? `${growth}, called by ${callers.join(' ← ')}` : growth };
  });
  const index = cost === 'allocations' ? ' -sample_index=alloc_space' : '';
  return [
    paragraph(`${repeated} ${items.length > 0 ? heading : 'No function stands out.'}`),
    list(items, 'steps'),
    chart(chartName, () => flameChart(frames, name, functions)),
    files && paste(`go tool pprof${index} -diff_base ${shellWord(files.baseline)} ${shellWord(files.candidate)}`),
  ];
}
