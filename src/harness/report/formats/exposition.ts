/** Prometheus' text exposition format. */
import { printable } from './characters.ts';

export type Labels = Readonly<Record<string, string>>;
export interface Sample {
  readonly suffix?: string;
  readonly labels?: Labels;
  readonly value: number;
}

export function family(name: string, type: string, help: string, samples: readonly Sample[]): string {
  if (samples.length === 0) return '';
  const head = [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`];
  const lines = samples.map(({ suffix = '', labels, value }) => `${name}${suffix}${labelText(labels)} ${value}`);
  return [...head, ...lines, ''].join('\n');
}

/** Rounded to nanoseconds, so that 0.1 ms is not written as 0.00009999999999999999. */
export function seconds(ms: number): number {
  return Number((ms / 1000).toFixed(9));
}

function labelText(labels: Labels = {}): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function escapeLabel(value: string): string {
  return printable(value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n'));
}
