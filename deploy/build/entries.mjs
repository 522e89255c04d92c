/** The modules from which processes and threads start, relative to src/ and dist/. */
export const ENTRIES = [
  'harness/cli/own-process',
  'harness/measure/cluster/link-worker',
  'harness/measure/host/control-worker',
  'harness/measure/probe/load/load-worker',
  'harness/measure/runner/worker/load-process',
  'harness/measure/runner/worker/pacer-worker',
  'server/serve-process',
  'server/auth/password-worker',
  'server/disk/backend/backup-worker',
  'server/disk/backend/lmdb-writer',
  'server/disk/wal/log-worker',
];
