// Applies Deployments, a new image and Jobs to a real Kubernetes control plane, and compares its writes with those of the profiles.
//
//   KUBERNETES=folder npm run bench -- control-plane [--sizes 30,90] [--replicas 3] [--qps 20] [--only deployments|jobs] [--record]
//
// The folder has kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Needs `npm run peers` (or ETCD=path), and
// an idle machine: a kube-apiserver that waits for a CPU is slower than its controllers' limits, and the comparison fails. Each profile
// then runs with the same parameters on an etcd of its own. The writes of each resource must be within 20 %, and the duration within 30 %.
// kwok stands in for the kubelets, so what only real ones write is left out of the comparison, and shown beside it. --record stores the
// real counts for test/fidelity/apply.test.ts.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { compared, loadOf, nameOf, withRealPlane, writtenResource } from '../fidelity/apply-for-real.ts';
import { ETCD, etcdmark } from './support/etcdmark.mjs';

const RECORDED = join(import.meta.dirname, '../golden/kubernetes/applied.json');

const { values: args } = parseArgs({
  options: {
    sizes: { type: 'string', default: '30,90' },
    replicas: { type: 'string', default: '3' },
    qps: { type: 'string', default: '20' },
    only: { type: 'string' },
    record: { type: 'boolean', default: false },
  },
});
const kubernetes = process.env.KUBERNETES;
if (!kubernetes) throw new Error('set KUBERNETES to a folder with the programs of Kubernetes and kwok');
const kinds = { deployments: ['new', 'image'], jobs: ['jobs'] };
const whats = args.only === undefined ? Object.values(kinds).flat() : kinds[args.only];
if (whats === undefined) throw new Error('--only takes deployments or jobs');
const qps = Number(args.qps);
const cases = args.sizes
  .split(',')
  .flatMap((size) =>
    whats.map((what) => ({ what, count: Number(size), replicas: what === 'jobs' ? 1 : Number(args.replicas), qps })),
  );

function run(one, changed, ...flags) {
  const { profile, parameters } = loadOf(one);
  const set = Object.entries({ ...parameters, ...changed }).map(([name, value]) => `--set=${name}=${value}`);
  return etcdmark('run', profile, ...set, ...flags);
}

async function runProfile(one) {
  const { operations, phases } = await run(one, {}, '--etcd', ETCD, '--members', '1');
  const writes = {};
  for (const [name, { completed, conflicts }] of Object.entries(operations)) {
    const resource = writtenResource(name);
    if (resource !== undefined) writes[resource] = (writes[resource] ?? 0) + completed - conflicts;
  }
  return { writes, durationS: phases[0].durationS };
}

function record(counted) {
  const { made, cases: before } = JSON.parse(readFileSync(RECORDED, 'utf8'));
  const lines = [...before.filter((one) => nameOf(one) !== nameOf(counted)), counted].map((one) => JSON.stringify(one));
  writeFileSync(
    RECORDED,
    `{\n  "made": ${JSON.stringify(made)},\n  "cases": [\n    ${lines.join(',\n    ')}\n  ]\n}\n`,
  );
}

await withRealPlane({ binaries: { kubernetes, kwok: join(kubernetes, 'kwok') }, etcd: ETCD, qps }, async (apply) => {
  for (const one of cases) {
    const real = await apply(one);
    const ours = await runProfile(one);
    const { rollout, jobs } = await run(one, { kubelet: 'real' }, '--dry-run');
    const { kubeletWrites } = rollout ?? jobs;
    console.log(`\n${nameOf(one).padEnd(28)}    real  profile          real kubelets add`);
    for (const { name, real: counted, profile, isClose } of compared(real, ours)) {
      const error = `${Math.round(100 * (profile / counted - 1))} %`;
      const cells = [counted, Math.round(profile), error, kubeletWrites[name] || ''].map((cell) =>
        String(cell).padStart(8),
      );
      console.log(`  ${name.padEnd(26)}${cells.join(' ')}${isClose ? '' : '  TOO FAR OFF'}`);
      if (!isClose) process.exitCode = 1;
    }
    if (args.record) record({ ...one, ...real });
  }
});
