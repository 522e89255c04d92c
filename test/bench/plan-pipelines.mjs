// Compares the plan for Tekton's jobs with the file of a real kube-apiserver, and reads its backup and its running etcd.
//   KUBERNETES=folder npm run bench -- plan-pipelines [NAME=VALUE...]
//
// A script stands in for Tekton and the kubelets, with the writes that tektoncd/pipeline#10322 and #10329 publish. So this tests how
// etcd stores them, and not their number. NAME=VALUE changes jobs, tasks, run-size or task-size, in bytes. The sizes are those of
// tektoncd/pipeline#3140 and #10329. Takes three minutes, with a compaction every 30 s. Fails if the plan is off by a factor of 1.5, or
// if the backup or the running etcd does not name the kind that the plan expects, with its namespace and its writer.
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { formatBytes } from '../../dist/harness/base/format/figures.js';
import { ETCD, etcdmark, scratch } from './support/etcdmark.mjs';
import { withApiserver } from './support/real-cluster.mjs';

const typed = Object.fromEntries(process.argv.slice(2).map((pair) => pair.split('=')));
const terms = { jobs: 6, tasks: 10, 'run-size': 1_000_000, 'task-size': 3300, ...typed };
const [jobs, tasks, runBytes, taskBytes] = Object.values(terms).map(Number);
const TIMES_S = { job: 20, kept: 30, event: 30, compaction: 30, all: 135 };
const [NAMESPACE, CONTROLLER] = ['builds', 'tekton-controller'];
const [TASK_WRITES, POD_WRITES, EVENTS, POD_BYTES] = [15, 13, 21, 10_700];
/** About what kube-apiserver adds to a custom resource and to a pod. */
const ADDED_BYTES = { custom: 700, pod: 1200 };

const MOST_LATE_MS = 10_000;

const filler = (bytes) => randomBytes(bytes / 2).toString('hex');
const definition = (kind) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.tekton.dev` },
  spec: {
    group: 'tekton.dev',
    scope: 'Namespaced',
    names: { kind, plural: `${kind.toLowerCase()}s` },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

async function runJob(api, name) {
  const core = `/api/v1/namespaces/${NAMESPACE}`;
  const made = [];
  /** Creates an object, and spreads its other writes over a time. */
  const live = async (path, object, [creator, writer], writes, ms) => {
    const [own, startMs] = [`${path}/${object.metadata.name}`, Date.now()];
    await api.json('POST', `${path}?fieldManager=${creator}`, object);
    made.push(own);
    for (let step = 1; step < writes; step++) {
      await sleep(startMs + (ms * step) / writes - Date.now());
      const change = { metadata: { annotations: { step: `${step}` } } };
      await api.json('PATCH', `${own}?fieldManager=${writer}`, change, 'application/merge-patch+json');
    }
    if (Date.now() > startMs + ms + MOST_LATE_MS) throw new Error('kube-apiserver fell behind: use an idle machine');
  };
  const custom = (kind, name, bytes, creator, writes, ms) => {
    const spec = { script: filler(bytes - ADDED_BYTES.custom) };
    const object = { apiVersion: 'tekton.dev/v1', kind, metadata: { name }, spec };
    return live(
      `/apis/tekton.dev/v1/namespaces/${NAMESPACE}/${kind.toLowerCase()}s`,
      object,
      [creator, CONTROLLER],
      writes,
      ms,
    );
  };
  const taskMs = (1000 * TIMES_S.job) / tasks;
  const runTask = async (i) => {
    await sleep(i * taskMs);
    const metadata = { name: `${name}-${i}` };
    const containers = [{ name: 'step', image: 'step', args: [filler(POD_BYTES - ADDED_BYTES.pod)] }];
    const event = (n) => ({
      metadata: { name: `${metadata.name}.${n}` },
      involvedObject: { kind: 'Pod', namespace: NAMESPACE, ...metadata },
      message: filler(200),
    });
    await Promise.all([
      custom('TaskRun', metadata.name, taskBytes, CONTROLLER, TASK_WRITES, taskMs),
      live(`${core}/pods`, { metadata, spec: { containers } }, [CONTROLLER, 'kubelet'], POD_WRITES, taskMs),
      ...Array.from({ length: EVENTS }, (_, n) => api.json('POST', `${core}/events`, event(n))),
    ]);
  };
  await Promise.all([
    custom('PipelineRun', name, runBytes, 'tkn', tasks + 3, 1000 * TIMES_S.job),
    ...Array.from({ length: tasks }, (_, i) => runTask(i)),
  ]);
  await sleep(1000 * TIMES_S.kept);
  for (const path of made) await api.json('DELETE', path);
}

// No parameter sets how long events stay.
const profile = join(scratch, 'ci.yaml');
const shipped = readFileSync(join(import.meta.dirname, '../../profiles/ci-200-jobs.yaml'), 'utf8');
writeFileSync(profile, shipped.replaceAll('ttl: 1h', `ttl: ${TIMES_S.event}s`));
const times = [`job-duration=${TIMES_S.job}s`, `keep-finished=${TIMES_S.kept}s`];
const set = [
  'system=tekton',
  `jobs=${jobs}`,
  `tasks=${tasks}`,
  `run-size=${runBytes}B`,
  `task-size=${taskBytes}B`,
  `pod-size=${POD_BYTES}B`,
  ...times,
];
const plan = (...flags) => etcdmark('plan', ...flags, '--disk=gp3', `--compaction-interval=${TIMES_S.compaction}s`);
const planned = await plan('--profile', profile, ...set.map((pair) => `--set=${pair}`));

const backup = process.env.BACKUP ?? join(scratch, 'backup.db');
const flags = [
  `--etcd-compaction-interval=${TIMES_S.compaction}s`,
  `--event-ttl=${TIMES_S.event}s`,
  '--disable-admission-plugins=ServiceAccount',
];
const running = await withApiserver(
  { directory: join(scratch, 'etcd'), apiserverFlags: flags },
  async ({ plane: { api }, client }) => {
    await api.json('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } });
    for (const kind of ['PipelineRun', 'TaskRun'])
      await api.json('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition(kind));
    await sleep(3000);
    let [isOver, failure] = [false];
    const start = async () => {
      for (let i = 0, startMs = Date.now(); !isOver; i++) {
        runJob(api, `run-${i}`).catch((error) => (failure ??= isOver ? undefined : error));
        await sleep(startMs + (1000 * TIMES_S.job * (i + 1)) / jobs - Date.now());
      }
    };
    void start();
    await sleep(1000 * (TIMES_S.all - 15));
    const seen = await plan('--endpoints', client);
    await execa(join(dirname(ETCD), 'etcdctl'), ['--endpoints', client, 'snapshot', 'save', backup]);
    isOver = true;
    if (failure) throw failure;
    return seen;
  },
);

const stored = await plan('--snapshot', backup);
const factor = planned.databaseBytes.value / stored.contents.fileBytes;
console.log(
  `planned ${formatBytes(planned.databaseBytes.value)}, file ${formatBytes(stored.contents.fileBytes)}: ${factor.toFixed(2)} times`,
);
let isRight = factor < 1.5 && factor > 1 / 1.5;
for (const [source, { contents }] of Object.entries({ backup: stored, 'running etcd': running })) {
  const [{ name, namespace, writer }] = contents.kinds;
  const split = [contents.liveBytes, contents.historyBytes, contents.freeBytes].map(formatBytes).join(' / ');
  console.log(`${source}: objects / history / free ${split}; first ${name} in ${namespace?.name} by ${writer}`);
  isRight &&=
    name === planned.kinds.toSorted((a, b) => b.liveBytes + b.historyBytes - a.liveBytes - a.historyBytes)[0].name &&
    namespace?.name === NAMESPACE &&
    writer === CONTROLLER;
}
// Jobs that were under way would wait for their deletion.
process.exit(isRight ? 0 : 1);
