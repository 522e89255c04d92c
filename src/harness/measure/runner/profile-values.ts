/** Flattens a profile for storing with a run, so that `compare` can name what was edited. */
import { createHash } from 'node:crypto';
import { mapDefined } from '../../../common/base/defined.ts';
import { pluralize } from '../../base/format/figures.ts';
import type { Profile } from '../../workload/index.ts';

type Entry = [path: string, value: string | number];

/** Maps paths such as `objects.event.size` to their values. Text and thresholds do not shape the load, and are left out. */
export function profileValues(profile: Profile): Record<string, string | number> {
  const { cluster, warmup, phases, objects, sources, watches, actions } = profile;
  // Phases and actions are identified by position, because their order matters.
  const parts = {
    cluster,
    warmup,
    phases: phases.map(({ name: _name, ...phase }) => phase),
    objects: mapDefined(objects, (object) => ({ ...object, size: sizeValue(object.size) })),
    sources: byName(sources),
    watches: byName(watches),
    actions,
  };
  return Object.fromEntries(Object.entries(parts).flatMap(([key, part]) => flatten(key, part)));
}

/** A distribution is one value, so that it can be compared with a fixed size. */
function sizeValue(size: number | Readonly<Record<string, number>>): string | number {
  if (typeof size === 'number') return size;
  return Object.entries(size)
    .map(([name, bytes]) => `${name} ${bytes} B`)
    .join(', ');
}

function byName(items: readonly { readonly name: string }[]): object {
  return Object.fromEntries(items.map(({ name, ...rest }) => [name, rest]));
}

function flatten(path: string, value: unknown): Entry[] {
  if (value === undefined || value === null) return [];
  if (typeof value === 'number') return [[path, Number.isFinite(value) ? value : String(value)]];
  if (typeof value !== 'object') return [[path, typeof value === 'string' ? value : JSON.stringify(value)]];
  // A learned profile has thousands of recorded times.
  if (Array.isArray(value) && typeof value[0] === 'number') {
    const hash = createHash('sha256').update(value.join()).digest('hex').slice(0, 8);
    return [[path, `${pluralize(value.length, 'value')} (hash ${hash})`]];
  }
  return Object.entries(value).flatMap(([key, part]) => flatten(`${path}.${key}`, part));
}
