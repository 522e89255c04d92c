/** Estimates the contents of a running etcd from its key counts, an object sample and a short watch. Reads no additional values. */
import type { ControlClient } from '../../../../measure/cluster/control/index.ts';
import type { WeightedObject } from '../../../../measure/cluster/key-sample.ts';
import { sum } from '../../../../base/stats/index.ts';
import type { Contents } from '../../../../results/plan.ts';
import { resourceFromPath } from '../../../../measure/cluster/resources.ts';
import { parseKey, type Store } from '../../../../measure/capacity/sources/store.ts';
import { countInNamespaces, findLargestNamespaces, listNamespaces } from './namespaces.ts';
import { totalBytes, summarizeContents, type KindUsage, largest } from './summary.ts';
import { noteValue, type Tally, getOrAddUsage } from './tally.ts';
import { isEncrypted } from './writer.ts';

/** The number of resource types that are broken down by namespace. */
const MAX_KINDS = 5;
const MAX_WRITTEN_NAMESPACES = 2;
/** Source: bbolt merges a page that is less than a quarter full, so unused space within pages cannot explain more. */
const MIN_EXPLAINED_SHARE = 0.25;

/** The sampled objects of one resource type. */
export interface Sample {
  count: number;
  readonly objects: Record<'weight' | 'lowWeight' | 'keyBytes' | 'valueBytes' | 'encrypted', number>[];
  hasNamespaces: boolean;
}

export function sampleMean(objects: Sample['objects'], figure: keyof Sample['objects'][number]): number {
  return sum(objects, (object) => object.weight * object[figure]) / (sum(objects, ({ weight }) => weight) || 1);
}

/** The share of the mean size that does not rest on a single directory of large objects. */
export function likelySizeShare(objects: Sample['objects']): number {
  const meanBytes = sampleMean(objects, 'valueBytes');
  const usual = objects.map((object) => ({ ...object, weight: object.lowWeight }));
  return meanBytes > 0 ? sampleMean(usual, 'valueBytes') / meanBytes : 1;
}

function sampleTotal(sample: Sample | undefined, figure: 'keyBytes' | 'valueBytes' | 'encrypted'): number {
  return sample ? sample.count * sampleMean(sample.objects, figure) : 0;
}

export function estimateLiveBytes(sample: Sample | undefined): number {
  return sampleTotal(sample, 'keyBytes') + sampleTotal(sample, 'valueBytes');
}

/** The sampled sizes, each repeated in proportion to its weight. */
export function representativeSizes(objects: Sample['objects']): number[] {
  const meanWeight = sum(objects, ({ weight }) => weight) / objects.length;
  return objects.flatMap(({ weight, valueBytes }) => Array<number>(Math.round(weight / meanWeight)).fill(valueBytes));
}

/** Sampled objects determine the writer only if the watch sees no writes of that type. */
export function addToSample(
  sample: Sample,
  { kv, weight, lowWeight }: WeightedObject,
  store: Store,
  tally: Tally,
  kind: string,
): void {
  const { key, value } = kv;
  sample.objects.push({
    weight,
    lowWeight,
    keyBytes: key.length,
    valueBytes: value.length,
    encrypted: Number(isEncrypted(value)),
  });
  sample.hasNamespaces ||= parseKey(key, store).namespace !== undefined;
  if (!store.isKubernetes) return;
  noteValue(tally.kindOf(kind), value);
  tally.kindOf(kind).writers.add(value, Number.EPSILON);
}

export interface Observations {
  readonly store: Store;
  readonly samples: ReadonlyMap<string, Sample>;
  /** The writes seen by the watch. */
  readonly tally: Tally;
  readonly watchedS: number;
  /** The age of the history; undefined if it was never compacted. */
  readonly historyS: number | undefined;
}

export interface FileUsage {
  readonly fileBytes: number;
  readonly inUseBytes: number;
}

export async function estimateContents(
  control: Pick<ControlClient, 'range'>,
  seen: Observations,
  file: FileUsage,
): Promise<Contents> {
  const { store, samples, tally, watchedS, historyS } = seen;
  // Both estimates are capped at the used size of the file.
  const liveBytes = sum([...samples.values()], estimateLiveBytes);
  const liveFactor = Math.min(1, file.inUseBytes / Math.max(1, liveBytes));
  const writtenBytes = Math.max(1, sum([...tally.kinds.values()], totalBytes));
  const historyFactor = Math.min(
    (historyS ?? Infinity) / watchedS,
    Math.max(0, file.inUseBytes - liveBytes) / writtenBytes,
  );
  const kinds = new Map<string, KindUsage>();
  for (const name of new Set([...samples.keys(), ...tally.kinds.keys()])) {
    const sample = samples.get(name);
    const written = tally.kindOf(name);
    kinds.set(name, {
      count: sample?.count ?? 0,
      liveBytes: liveFactor * estimateLiveBytes(sample),
      historyBytes: historyFactor * totalBytes(written),
      encrypted: Math.round(sampleTotal(sample, 'encrypted')),
      namespaces: new Map(),
      hasOnlyObjects: written.hasOnlyObjects,
      writers: written.writers,
    });
  }
  await countByNamespace(control, seen, kinds, historyFactor);
  const explainedBytes = sum([...kinds.values()], totalBytes);
  const hasWrites = [...tally.kinds.values()].some((kind) => totalBytes(kind) > 0);
  const isHistoryUnknown = !hasWrites || explainedBytes < MIN_EXPLAINED_SHARE * file.inUseBytes;
  return summarizeContents(kinds, {
    ...(isHistoryUnknown && { isHistoryUnknown }),
    fileBytes: file.fileBytes,
    freeBytes: file.fileBytes - file.inUseBytes,
    watchedS,
    rewritten: tally.rewritten(),
    isKubernetes: store.isKubernetes,
    isCompacted: historyS !== undefined,
  });
}

/** Adds the namespaces that have the most objects or writes of the largest resource types. */
async function countByNamespace(
  control: Pick<ControlClient, 'range'>,
  { store, samples, tally }: Observations,
  kinds: ReadonlyMap<string, KindUsage>,
  historyFactor: number,
): Promise<void> {
  const counted = largest(new Map([...kinds].filter(([name]) => samples.get(name)?.hasNamespaces)), MAX_KINDS).map(
    ([name, use]) => ({
      use,
      written: tally.kindOf(name).namespaces,
      paths: store.kinds.filter((kind) => resourceFromPath(kind.name) === name),
    }),
  );
  const namespaceBytes = sampleMean(samples.get('namespaces')?.objects ?? [], 'valueBytes');
  const all = counted.length === 0 ? [] : await listNamespaces(control, store, namespaceBytes);
  const names = new Set(
    counted.flatMap(({ written }) => largest(written, MAX_WRITTEN_NAMESPACES).map(([name]) => name)),
  );
  for (const path of counted.flatMap(({ paths }) => paths)) {
    for (const name of await findLargestNamespaces(control, path, all)) names.add(name);
  }
  for (const { use, written, paths } of counted) {
    for (const name of names) {
      const part = getOrAddUsage(use.namespaces, name);
      for (const path of paths) part.count += await countInNamespaces(control, path, [name]);
      part.liveBytes = use.liveBytes * Math.min(1, part.count / use.count);
      part.historyBytes = historyFactor * totalBytes(getOrAddUsage(written, name));
    }
  }
}
