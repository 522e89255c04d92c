/** Why a rate was not held, and how the load generator was at its limit. */
import type { Saturation } from '../../judge/saturation.ts';
import type { Miss } from '../../judge/trial.ts';
import { countOf, formatMs, formatShare, type Evidence } from '../../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

const MISS: Wording<Miss, string> = {
  errors: ({ measured }) => `${countOf(measured, 'request')} failed`,
  unanswered: () => 'no request was answered',
  generator: () => 'the load generator was at its limit',
  unsent: ({ measured }) => `only ${formatShare(measured)} of the requests were sent`,
  slow: ({ quantile, needed }) => `${quantile} must be below ${formatMs(needed)}`,
};

export function missText(miss: Miss): string {
  return worded(MISS, miss, undefined);
}

const DELAYS = {
  lag: { what: 'requests were sent late', metric: 'generator.scheduleLagMs.p99' },
  'event-loop': { what: 'the event loop of the generator was delayed', metric: 'generator.eventLoopDelayP99Ms' },
};

export function saturationEvidence({ id, measured: value }: Saturation): Evidence {
  if (id === 'cpu') return { text: `a generator process used ${value}% of a CPU`, value, unit: '%' };
  return { text: `${DELAYS[id].what}: p99 ${value.toFixed(1)} ms`, metric: DELAYS[id].metric, value, unit: 'ms' };
}
