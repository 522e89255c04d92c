import type { Latency } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

/** A sign of saturation. `measured` is a p99 delay in ms, or CPU use in percent. */
export type Saturation = Ruling<'lag' | 'event-loop' | 'cpu', { measured: number }>;

/** Signs that the load generator was the bottleneck; empty if it was not. */
export function saturation(lag: Latency, loopDelay: Latency, cpuShare: number, response: Latency): Saturation[] {
  const { generatorLag, generatorLagShare, generatorCpu } = DEFAULT_THRESHOLDS;
  const limitMs = Math.max(generatorLag.value, generatorLagShare.value * (response.p99 ?? 0));
  const signs: Saturation[] = [];
  if (lag.p99 !== null && lag.p99 > limitMs) signs.push({ id: 'lag', measured: lag.p99 });
  if (loopDelay.p99 !== null && loopDelay.p99 > limitMs) signs.push({ id: 'event-loop', measured: loopDelay.p99 });
  if (cpuShare > generatorCpu.value) signs.push({ id: 'cpu', measured: Math.round(cpuShare * 100) });
  return signs;
}
