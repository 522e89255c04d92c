// Evicts a real etcd's database from the page cache, applies each remedy, and times a compaction.
//
//   npm run bench -- eviction
//
// Needs `npm run peers` (or ETCD=path), cgroup v1's memory controller, and what support/stacks/README.md lists. Takes five minutes.
// One cgroup stands for the host or the container. Another process in it allocates memory or reads a large file before the compaction.
//
// The database has 176 MiB, on a volume with 3,000 IOPS, under 20 writes/s.
import { join } from 'node:path';
import process from 'node:process';
import { scratch } from './support/etcdmark.mjs';
import { onStack, STACKS } from './support/stacks.mjs';

const MLOCK = ['--memory-mlock'];
const TRIALS = {
  'enough memory': { limitMiB: 1024 },
  'low limit': { limitMiB: 192 },
  'low limit, mlock': { limitMiB: 192, flags: MLOCK },
  'neighbor takes the memory': { limitMiB: 1536, allocateMiB: 1340 },
  'neighbor leaves the reserve': { limitMiB: 1536, allocateMiB: 768 },
  'neighbor reads a file': { limitMiB: 1024, readMiB: 3072 },
  'neighbor reads a file, mlock': { limitMiB: 1024, readMiB: 3072, flags: MLOCK },
  'neighbor reads a file, small batches': { limitMiB: 1024, readMiB: 3072, flags: ['--compaction-batch-limit=100'] },
};

const timer = [process.execPath, join(import.meta.dirname, 'support/time-eviction.mjs'), scratch];
const { database, results } = await onStack(
  STACKS['qemu-3000'].settings,
  ...timer,
  JSON.stringify(Object.values(TRIALS)),
);
console.log(database);
console.table(Object.fromEntries(Object.keys(TRIALS).map((name, i) => [name, results[i]])));
