/** The writes that a probe ran, in the terms in which a plan states a load. */
import type { Probe } from '../../results/run/index.ts';
import type { Writes } from '../planning/predicted-latency.ts';

/** Returns the rates that the schedule was generated from, or else those of the schedule itself. */
export function probedWrites(load: NonNullable<Probe['load']>): Writes {
  const { writesPerS, bytesPerS, peakWritesPerS = writesPerS, peakBytesPerS = bytesPerS, peakRevocationsPerS } = load;
  return (
    load.planned ?? {
      writesPerS,
      walBytesPerS: bytesPerS,
      burstWritesPerS: peakWritesPerS,
      burstWalBytesPerS: peakBytesPerS,
      burstRevocationsPerS: peakRevocationsPerS,
    }
  );
}
