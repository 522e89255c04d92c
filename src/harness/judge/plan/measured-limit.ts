/** Compares a load with the limit that a search measured on a volume. */
import type { DiskModel } from '../../../common/disk-models/index.ts';
import type { MeasuredLimit } from '../../../common/disk-models/model.ts';
import type { Verdict } from '../../results/run/index.ts';
import type { Ruling } from '../ruling.ts';
import { type WriteLoad, writeRatesWithBursts } from './load.ts';

/** Allows for rounding, so that the measured cluster itself is within its limit. */
const TOLERANCE = 1.001;

export type LimitRuling = Ruling<'measured-limit', { verdict: Verdict; limit: MeasuredLimit }>;

/**
 * A load passes if none of its rates exceeds the measured one, and fails if its writes and bytes both reach a clear failure. Returns
 * undefined if the search says nothing about the load, so that the estimate applies.
 */
export function judgeMeasuredLimit({ volume }: DiskModel, load: WriteLoad): LimitRuling | undefined {
  const { limit } = volume ?? {};
  if (limit === undefined || limit.isStrict !== Boolean(load.isStrict)) return undefined;
  const writes = writeRatesWithBursts(load);
  const share = (rate: keyof MeasuredLimit['writes']): number => (writes[rate] ?? 0) / limit.writes[rate] || 0;
  const ruling = (verdict: Verdict): LimitRuling => ({ id: 'measured-limit', verdict, limit });
  const rates = Object.keys(limit.writes) as (keyof MeasuredLimit['writes'])[];
  if (rates.every((rate) => share(rate) <= TOLERANCE)) return ruling('pass');
  if (Math.min(share('writesPerS'), share('walBytesPerS')) >= (limit.failedFactor ?? Infinity)) return ruling('fail');
  return limit.isLowerBound ? undefined : ruling('inconclusive');
}
