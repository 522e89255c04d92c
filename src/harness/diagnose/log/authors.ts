/** Distinguishes etcd's log lines from those of other programs that use zap or capnslog. Source: etcd 3.4 to 3.7. */
import type { Entry } from './formats.ts';

/** Packages that only etcd has. etcd's Raft library and its client both have a `v3@VERSION` directory. */
const ETCD_PACKAGES =
  /^(?:etcd(?:server|main|http|mark)|embed|rafthttp|raft|mvcc|wal|v[23](?:rpc|compactor|alarm|discovery|http|auth|stats)|traceutil|snap)(?:\/|$)|^(?:raft|v3)@[^/]+\/(?:raft|node|log|log_unstable)\.go|^membership\/cluster\.go/;
/** etcd packages whose names other programs also use. */
const SHARED_PACKAGES =
  /^(?:api|apply|auth|backend|bbolt@[^/]+|cindex|compactor|config|discovery|fileutil|flags|grpc\w*|http|lease|membership|netutil|notify|osutil|pkg|read|runtime|schedule|schema|storage|transport|txn|v3@[^/]+|verify|version|wait|zapgrpc)(?:\/|$)/;

/** A `maybe` line counts as etcd's if etcd writes to the same stream. */
export type Author = 'etcd' | 'maybe' | 'other';

export function identifyAuthor({ format, source, fields }: Entry, program: string | undefined): Author {
  if (format === 'foreign') return 'other';
  if (format === 'bare') return 'maybe';
  if ((source !== undefined && ETCD_PACKAGES.test(source)) || 'local-member-id' in fields) return 'etcd';
  if (program === 'etcd') return format === 'zap' && source === undefined && !('ts' in fields) ? 'maybe' : 'etcd';
  return source === undefined || SHARED_PACKAGES.test(source) ? 'maybe' : 'other';
}
