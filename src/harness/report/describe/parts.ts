/** Parts that several reports have in common. */
import { cpuNoise } from '../../judge/gate/host-speed.ts';
import { formatBytes, formatMs } from '../../format/figures.ts';
import type { Environment, Latency, Run } from '../../results/run/index.ts';
import {
  type Blocks,
  chart,
  reportOnly,
  type Fact,
  facts,
  collapsed,
  type Item,
  list,
  type Mark,
  paste,
  section,
} from '../blocks.ts';
import { type LabelledLatency, percentileChart } from '../charts/distribution.ts';
import { SERIES } from '../charts/draw.ts';
import { noiseText } from '../../wording/comparison.ts';

/** Joins the non-empty parts. */
export function joined(parts: readonly (string | false | null | undefined)[], separator = ' · '): string {
  return parts.filter(Boolean).join(separator);
}

export function ifKnown<Value>(value: Value | null | undefined, format: (value: Value) => string): string | undefined {
  return value === null || value === undefined ? undefined : format(value);
}

/** Returns the fraction for a check's bar, or undefined if a value is unknown or `whole` is zero. */
export function fractionOf(part: number | null | undefined, whole: number | undefined): number | undefined {
  return typeof part === 'number' && whole ? part / whole : undefined;
}

/** Rounds an estimate to two significant digits. */
export function roughly(value: number): number {
  return Number(value.toPrecision(2));
}

type Statistic = 'p50' | 'p90' | 'p99' | 'p999' | 'max' | 'mean';

export function orDash(latency: Latency | undefined, figure: Statistic): string {
  return ifKnown(latency?.[figure], formatMs) ?? '–';
}

export function percentiles(latency: Latency | undefined, ...figures: Statistic[]): string[] {
  return figures.map((figure) => orDash(latency, figure));
}

export function reasonList(reasons: readonly { readonly verdict: Mark; readonly text: string }[]): Blocks {
  return list(reasons.map(({ verdict, text }) => ({ mark: verdict, text })));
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
  const hostDetails = collapsed('Host and settings', facts([...more, ...hostFactRows(machine)]));
  return reportOnly(section('Reproduce this result', paste(command), hostDetails));
}

export function formatLabels(machine: Environment | undefined): string[] {
  return Object.entries(machine?.labels ?? {}).map(([name, value]) => `${name}=${value}`);
}

/** Formats the host, such as `node-3 · m6i.large · rack=3`. Empty if the result does not name one. */
export function hostLabel(machine: Environment | undefined): string {
  return joined([machine?.hostName, machine?.instanceType, ...formatLabels(machine)]);
}

export function hostFactRows(machine: Environment | undefined): Fact[] {
  if (machine === undefined) return [];
  const { hostName, instanceType, kernel, os, cpu, cpuCount, memoryBytes, etcdmark, node } = machine;
  return [
    ['Host', hostName],
    ['Instance type', instanceType],
    ['Labels', formatLabels(machine).join(', ')],
    ['Kernel', kernel],
    ['OS', os],
    ['CPU', cpuCount === undefined ? cpu : `${cpu}, ${cpuCount} CPUs`],
    ['Memory', formatBytes(memoryBytes)],
    ['etcdmark', etcdmark],
    ['Node.js', node],
  ];
}

/** Describes the host's CPU speed, or returns undefined if the run did not measure it. */
export function speedText(run: Run): string | undefined {
  const noise = ifKnown(cpuNoise(run), (noise) => `noisy: ${noiseText(noise)}`);
  return ifKnown(run.cpuSuite, ({ p50Ms }) =>
    joined([`${formatMs(p50Ms)} per round of the CPU benchmark`, noise], '; '),
  );
}

export const AND = new Intl.ListFormat('en-GB');
export const OR = new Intl.ListFormat('en-GB', { type: 'disjunction' });

/** Lowercases the start of a metric's name, unless it is an acronym such as WAL. */
export function midSentence(name: string): string {
  return name.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase());
}

export function throughputText({
  bytesPerS,
  mayBeBurst,
}: {
  bytesPerS: number;
  mayBeBurst?: boolean | undefined;
}): string {
  return `${formatBytes(bytesPerS)}/s${mayBeBurst ? ' (may be a burst)' : ''}`;
}
