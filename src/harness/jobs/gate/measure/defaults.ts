/** The defaults of a gate that its options name. */
import { MIB } from '../../../../common/base/byte-units.ts';

/**
 * Enough for ten of etcd's 1,000-revision compaction batches. A larger database takes longer to copy, which leaves time for fewer
 * pairs.
 */
export const DEFAULT_DATABASE_BYTES = 128 * MIB;
