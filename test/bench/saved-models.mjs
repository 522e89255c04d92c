// Compares a real etcd on a faulty volume with the bundled cluster on the model that a probe saved of it.
//
//   npm run bench -- saved-models [--duration 30s] [--members 3] [VOLUME...]
//
// Needs `npm run peers` (or ETCD=path), and what support/slow-disk/README.md lists. One real member has the volume to itself, and each
// of --members bundled ones a model of it. --duration is that of the probe and of both loads.
import process from 'node:process';
import { parseArgs } from 'node:util';
import { formatMs } from '../../dist/harness/base/format/figures.js';
import { ETCD, etcdmark } from './support/etcdmark.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const VOLUMES = {
  healthy: {},
  slow: { SYNC_MS: 12 },
  'rare-stalls': { STALL_MS: 2500, STALL_EVERY_S: 15 },
  'frequent-stalls': { STALL_MS: 1200, STALL_EVERY_S: 4 },
  sleepy: { WAKE_MS: 30 },
  narrow: { MIB_PER_S: 10 },
};
const { values: args, positionals } = parseArgs({
  options: { duration: { type: 'string', default: '30s' }, members: { type: 'string', default: '3' } },
  allowPositionals: true,
});
const duration = ['--duration', args.duration];
const cells = ({ verdict, server, total }) => [
  verdict,
  formatMs(server.walFsyncMs.p99),
  formatMs(total.responseMs.p99),
];

console.log('volume | etcd | WAL p99 | response p99 | model | WAL p99 | response p99');
for (const name of positionals.length > 0 ? positionals : Object.keys(VOLUMES)) {
  if (!(name in VOLUMES)) throw new Error(`there is no volume ${name}: use ${Object.keys(VOLUMES).join(', ')}`);
  const model = `${name}.json`;
  const real = await withSlowVolume({ SYNC_MS: 0.5, SIZE: '1G', ...VOLUMES[name] }, async (path) => {
    await etcdmark('probe', path, ...duration, '--save-model', model);
    return etcdmark('run', 'ci-200-jobs', ...duration, '--etcd', ETCD, '--members', '1', '--data-root', path);
  });
  const modelled = await etcdmark('run', 'ci-200-jobs', ...duration, '--members', args.members, '--disk-model', model);
  console.log([name, ...cells(real), ...cells(modelled)].join(' | '));
  if (real.verdict !== modelled.verdict || real.verdict === 'inconclusive') process.exitCode = 1;
}
