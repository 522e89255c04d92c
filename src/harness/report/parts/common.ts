/** Parts that several reports have in common. */
import { canBurst } from '../../rules/disk/credits.ts';
import { formatBytes, formatMs } from '../../base/format/figures.ts';
import type { Environment, Latency, Probe, Run } from '../../results/run/index.ts';
import {
  type Blocks,
  chart,
  htmlOnly,
  only,
  type Fact,
  facts,
  collapsed,
  type Item,
  list,
  paste,
  section,
} from '../blocks.ts';
import { type LabelledLatency, percentileChart } from '../charts/distribution.ts';
import { SERIES } from '../charts/draw.ts';
import { joined, ifKnown } from './phrases.ts';

type Statistic = 'p50' | 'p90' | 'p99' | 'p999' | 'max' | 'mean';

export function orDash(latency: Latency | undefined, figure: Statistic): string {
  return ifKnown(latency?.[figure], formatMs) ?? '–';
}

export function percentiles(latency: Latency | undefined, ...figures: Statistic[]): string[] {
  return figures.map((figure) => orDash(latency, figure));
}

export function nextStepsSection(steps: readonly (string | Item)[]): Blocks {
  return section('Next steps', list(steps, 'steps'));
}

/** A percentile chart with one line per latency distribution. */
export function byPercentile(
  name: string,
  title: string,
  caption: string,
  lines: readonly LabelledLatency[],
  limitMs?: number,
): Blocks {
  const cut = lines.length > SERIES.length && `The chart shows the first ${SERIES.length} of ${lines.length}.`;
  const text = joined(
    [caption, limitMs !== undefined && 'The limit applies at 99%.', 'The percentile axis uses a log scale.', cut],
    ' ',
  );
  return chart(name, () => percentileChart(title, text, lines, limitMs));
}

/** The command, host and settings needed to reproduce a measurement. */
export function reproduceSection(command?: string, machine?: Environment, more: readonly Fact[] = []): Blocks {
  const details = facts([...more, ...hostFactRows(machine)]);
  return [
    only(['markdown'], section('Reproduce this result', paste(command), collapsed('Host and settings', details))),
    // The summary of a page has the command and the host.
    htmlOnly(collapsed('Reproduce this result', [paste(command), details])),
  ];
}

export function formatLabels(machine: Environment | undefined): string[] {
  return Object.entries(machine?.labels ?? {}).map(([name, value]) => `${name}=${value}`);
}

/** Formats the host, such as `node-3 · m6i.large · rack=3`. Empty if the result does not name one. */
export function hostLabel(machine: Environment | undefined): string {
  return joined([machine?.hostName, machine?.instanceType, ...formatLabels(machine)]);
}

export function cpuText({ cpu, cpuCount }: Environment): string {
  return cpuCount === undefined ? cpu : `${cpu}, ${cpuCount} CPUs`;
}

export function hostFactRows(machine: Environment | undefined): Fact[] {
  if (machine === undefined) return [];
  const { hostName, instanceType, kernel, os, memoryBytes, etcdmark, node } = machine;
  return [
    ['Host', hostName],
    ['Instance type', instanceType],
    ['Labels', formatLabels(machine).join(', ')],
    ['Kernel', kernel],
    ['OS', os],
    ['CPU', cpuText(machine)],
    ['Memory', formatBytes(memoryBytes)],
    ['etcdmark', etcdmark],
    ['Node.js', node],
  ];
}

export function throughputText(
  probe: Probe,
  { bytesPerS, mayBeBurst }: { bytesPerS: number; mayBeBurst?: boolean | undefined },
): string {
  return `${formatBytes(bytesPerS)}/s${mayBeBurst && canBurst(probe) ? ' (may be a burst)' : ''}`;
}

/** The last run of a command has the history of all of them. */
export function historyNotes(runs: readonly Run[]): Item[] {
  const left = runs.findLast(({ historyLeft }) => historyLeft !== undefined)?.historyLeft;
  return left === undefined ? [] : [{ text: left.text, isEssential: true }];
}
