/** Decides whether paged lists finish before a compaction removes their revision. */
import type { State } from '../../results/plan-terms.ts';
import { LIST_MARGIN } from './cpu.ts';
import type { Gauge, Use } from './gauges.ts';

function listState(use: Use): State {
  const share = use.listShare();
  if (share > LIST_MARGIN) return 'short';
  return share > 1 ? 'tight' : 'fits';
}

/** The history that is kept can depend on the load, so the gauge has no fixed amount. */
export const LIST_GAUGE: Gauge = { resource: 'listS', has: Infinity, state: listState };
