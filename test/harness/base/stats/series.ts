/** Latency series whose true p99 is known. */
import type { Random } from '../../../../src/common/base/random.ts';
import { normalQuantile } from '../../../../src/common/base/normal-quantile.ts';

export interface KnownSeries {
  readonly name: string;
  readonly p99: number;
  draw(random: Random, length: number): Float64Array;
}

const Z99 = normalQuantile(0.99);

function normal(random: Random): number {
  return normalQuantile(Math.min(Math.max(random.float(), 1e-15), 1 - 1e-15));
}

/** Lognormal latencies, AR(1) with coefficient `rho` in the logarithm (0: independent), scaled to the given p99. */
export function lognormalSeries(p99: number, rho: number, sigma = 0.6): KnownSeries {
  const centre = Math.log(p99) - sigma * Z99;
  return {
    name: rho === 0 ? 'independent lognormal' : `autocorrelated lognormal (${rho})`,
    p99,
    draw(random, length) {
      let z = normal(random);
      return Float64Array.from({ length }, () => {
        const value = Math.exp(centre + sigma * z);
        z = rho * z + Math.sqrt(1 - rho * rho) * normal(random);
        return value;
      });
    },
  };
}
