/**
 * The sizes of the WAL's records.
 *
 * Under kube-apiserver most records are lease renewals, followed by events, the status of pods and nodes, and a few large objects.
 * The default sizes are those of stored Kubernetes objects: a lease has about 870 B per revision, a test pod 4 KB, a real pod 10–20 KB
 * and sometimes 70 KB, a node 15–20 KB. Their shares are assumed from how often each is written.
 */
import { UsageError } from '../../../../common/base/errors.ts';
import { parseInUnit, SHARE, SIZE_BYTES } from '../../../../common/base/units.ts';
import type { Random } from '../../../../common/base/random.ts';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../../common/api/index.ts';

interface RecordSize {
  readonly bytes: number;
  /** Relative frequency. */
  readonly weight: number;
}

export type RecordSizes = readonly RecordSize[];

export const KUBERNETES_RECORD_SIZES: RecordSizes = [
  { bytes: 1_000, weight: 60 },
  { bytes: 1_600, weight: 20 },
  { bytes: 4_200, weight: 10 },
  { bytes: 13_000, weight: 7 },
  { bytes: 18_000, weight: 2.5 },
  { bytes: 70_000, weight: 0.5 },
];

/** All records have the same size, as with fio. */
export function fixedSize(bytes: number): RecordSizes {
  return [{ bytes, weight: 1 }];
}

/** Parses `900:60,4000:40` (bytes:weight). Throws UsageError. */
export function parseRecordSizes(text: string): RecordSizes {
  return text.split(',').map((part) => {
    const [size = '', share = '1'] = part.split(/:(.*)/);
    const bytes = Math.round(parseInUnit(size, SIZE_BYTES, 'B', '--record-sizes') ?? 0);
    const weight = parseInUnit(share, SHARE, '%', '--record-sizes') ?? 0;
    if (bytes < 1 || bytes > DEFAULT_MAX_REQUEST_BYTES || weight <= 0) {
      throw new UsageError(
        `record sizes '${text}': '${part}' is not BYTES:WEIGHT: use 1 to ${DEFAULT_MAX_REQUEST_BYTES} bytes and a positive weight, such as 900:60`,
      );
    }
    return { bytes, weight };
  });
}

/** Draws sizes at random. If there are several, each varies by up to a quarter, as real objects do. */
export function sizeSampler(sizes: RecordSizes, random: Random): () => number {
  const [first] = sizes;
  if (sizes.length === 1 && first !== undefined) return () => first.bytes;
  const total = sizes.reduce((sum, size) => sum + size.weight, 0);
  return () => {
    let rest = random.float() * total;
    const { bytes } = sizes.find(({ weight }) => (rest -= weight) < 0) ?? sizes.at(-1)!;
    return Math.max(1, Math.round(bytes * (0.75 + 0.5 * random.float())));
  };
}

export function meanBytes(sizes: RecordSizes): number {
  const total = sizes.reduce((sum, size) => sum + size.weight, 0);
  return sizes.reduce((sum, size) => sum + (size.bytes * size.weight) / total, 0);
}
