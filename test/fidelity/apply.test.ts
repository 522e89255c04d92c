/** Compares the profiles with the writes of a real control plane, as `npm run bench -- control-plane --record` has stored them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadProfiles } from '../../src/harness/workload/profiles/load.ts';
import { measuredMs } from '../../src/harness/workload/index.ts';
import { countsOf } from '../harness/workload/sent.ts';
import { type Case, compared, type Counted, loadOf, nameOf, writtenResource } from './apply-cases.ts';

const { cases } = JSON.parse(readFileSync(join(import.meta.dirname, '../golden/kubernetes/applied.json'), 'utf8')) as {
  cases: (Case & Counted)[];
};

/** Counted in another way, with `etcdctl watch`, on the same versions and with other manifests. */
const WATCHED: (Case & Counted)[] = [
  {
    what: 'new',
    count: 200,
    replicas: 3,
    qps: 20,
    durationS: 85,
    writes: { pods: 1_800, events: 1_419, deployments: 679, replicasets: 604 },
  },
  {
    what: 'image',
    count: 200,
    replicas: 3,
    qps: 20,
    durationS: 241,
    writes: { pods: 3_600, events: 3_000, deployments: 1_734, replicasets: 3_605 },
  },
  { what: 'jobs', count: 200, replicas: 1, qps: 20, durationS: 70, writes: { pods: 1_400, events: 600, jobs: 1_200 } },
];

it.each([...cases, ...WATCHED].map((one) => [nameOf(one), one] as const))(
  'the workload profile matches the write counts and duration recorded on real Kubernetes for the scenario: %s',
  (_, real) => {
    const { profile: name, parameters } = loadOf(real);
    const profile = loadProfiles([name], { parameters })[0]!;
    const writes: Record<string, number> = {};
    for (const [requestClass, count] of Object.entries(countsOf(profile))) {
      const resource = writtenResource(requestClass);
      if (resource !== undefined) writes[resource] = (writes[resource] ?? 0) + count;
    }
    const figures = compared(real, { writes, durationS: measuredMs(profile) / 1_000 });
    expect(figures.filter(({ isClose }) => !isClose)).toEqual([]);
  },
);
