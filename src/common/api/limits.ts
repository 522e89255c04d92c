/** etcd's default for --max-request-bytes. Source: etcd server/embed/config.go, DefaultMaxRequestBytes. */
export const DEFAULT_MAX_REQUEST_BYTES = 1_572_864;

/** How much larger a gRPC message may be than the request in it. Source: etcd api/v3rpc/grpc.go, grpcOverheadBytes. */
export const MESSAGE_OVERHEAD_BYTES = 512 * 1024;

/** The size at which etcd starts a new WAL segment. Source: etcd server/storage/wal, SegmentSizeBytes. */
export const SEGMENT_BYTES = 64_000_000;

/** etcd's default for --max-wals. Source: etcd server/embed/config.go, DefaultMaxWALs. */
export const KEPT_SEGMENTS = 5;

/** The revisions that a compaction reads per commit. Source: etcd server/storage/mvcc, defaultCompactionBatchLimit. */
export const COMPACTION_BATCH_REVISIONS = 1000;
