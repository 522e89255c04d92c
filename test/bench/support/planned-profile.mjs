// A profile of updates of one kind of object, for benchmarks of a plan.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { scratch } from './etcdmark.mjs';

/**
 * Each write is followed by two watches, as with two apiservers.
 *
 * @param {{ writesPerS: number, valueBytes: number, phases: object[], readsPerS?: number }} load
 * @returns {string} the path of the profile
 */
export function savedProfile({ writesPerS, valueBytes, phases, readsPerS = 0 }) {
  const source = (model, perS) => ({
    name: model,
    model,
    object: 'pod',
    arrivals: { kind: 'poisson', rate: `${perS.toFixed(2)}/s` },
  });
  const profile = {
    schemaVersion: 1,
    name: 'planned',
    description: 'The load of a plan',
    warmup: '3s',
    phases,
    objects: {
      pod: { resource: 'pods', count: 1000, preload: 1000, size: `${Math.ceil(valueBytes)}B`, entropy: 0.35 },
    },
    sources: [source('update', writesPerS), ...(readsPerS > 0 ? [source('get', readsPerS)] : [])],
    watches: [{ name: 'cache', object: 'pod', count: 2 }],
  };
  const file = join(scratch, 'planned.yaml');
  writeFileSync(file, stringify(profile));
  return file;
}
