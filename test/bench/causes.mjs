// Plants one cause under three real members, runs a load, and checks that the run names that cause.
//
//   npm run bench -- causes [cases, all eight] [folder for the recordings]
//   npm run bench -- causes follow [cases] [folder]
//   npm run bench -- causes replay FOLDER
//
// A case is a name from PLANTS, with a strength if you like, or a mixture: `leader-disk,links:30,links:80+cpu-limit:10`. In a mixture,
// each of its causes is right. `follow` does what the first action of each run says, and runs the load again. `replay` judges
// recordings again, and also as if their members ran on other machines.
//
// Needs an idle machine, root, cgroup v1, an etcd 3.6 (ETCD=path), and what support/slow-disk/README.md lists.
//
// The rules were developed on these cases, and on the recordings in test/harness/laws/cases/.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync, gzipSync } from 'node:zlib';
import { runResult } from '../../dist/harness/rules/run/run.result.js';
import { etcdmark } from './support/etcdmark.mjs';
import { ETCD, MEMORY, startCluster, stopCluster } from './support/planted-cluster.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

/** Two CPUs carry this with three members. */
const FLOOD = ['event-flood', '--set', 'events-per-second=150'];
const LOAD = ['--duration', '20s', '--slo', 'p99<50ms'];

/**
 * The first member leads. `prepare` gets the cluster before the run, and `plant` when the load starts. `follow` gets the first action of the run, and returns the
 * strength after it, or undefined if that action is not the remedy.
 */
const PLANTS = {
  none: { cause: 'none' },
  // The strength is the time of a flush in ms.
  'leader-disk': { cause: 'disk', strength: 20, slowDisks: [0], follow: removedBy(/faster (disk|volume)/) },
  'follower-disks': { cause: 'disk', strength: 20, slowDisks: [1, 2] },
  // The round trip in ms.
  links: {
    cause: 'network',
    strength: 80,
    prepare: ({ members }, ms) => members.forEach(({ link }) => (link.delayMs = ms / 2)),
    follow: removedBy(/closer together/),
  },
  // These two in percent of one CPU.
  'cpu-limit': {
    cause: 'cpu',
    strength: 5,
    plant: (cluster, percent) => limitCpu(cluster, cluster.leader().pid, percent),
    follow: removedBy(/^Raise or remove the CPU limit/),
  },
  generator: {
    cause: 'generator',
    strength: 1.5,
    plant: (cluster, percent) => limitCpu(cluster, generatorPid(), percent),
  },
  // In MiB. A run stops before it fills a cluster of the user's, so etcdmark starts these members.
  quota: {
    cause: 'quota',
    strength: 2,
    start: (mib) => ['--etcd', ETCD, `--etcd-flag=--quota-backend-bytes=${mib * 2 ** 20}`],
    follow: (step) => /--quota-backend-bytes=(\d+)/.exec(step)?.[1] / 2 ** 20,
  },
  // The rates of the profile are multiplied by the strength.
  lists: { cause: 'clients', strength: 3, load: (scale) => ['list-storm', '--rate-scale', String(scale)] },
  // The number of programs that do nothing but compute.
  'busy-machine': {
    cause: 'cpu',
    strength: 24,
    isExtra: true,
    plant: (cluster, count) =>
      cluster.start('sh', ['-c', `for i in $(seq ${count}); do while :; do :; done & done; wait`]),
  },
};

function removedBy(pattern) {
  return (step) => (pattern.test(step) ? 0 : undefined);
}

function limitCpu(cluster, pid, percent) {
  const group = cluster.cgroup('cpu', pid);
  writeFileSync(`${group}/cpu.cfs_period_us`, '100000');
  writeFileSync(`${group}/cpu.cfs_quota_us`, String(1_000 * percent));
}

async function firstWrite({ control }) {
  while ((await control.status({})).header.revision === 1) await sleep(100);
}

/** The load generator of the command that this process runs. It starts before the process of the watches. */
function generatorPid() {
  const childrenOf = (pid) => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  const all = childrenOf(process.pid).flatMap(childrenOf);
  return all.find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('load-process'));
}

function plantsOf(name) {
  return name.split('+').map((part) => {
    const [key, strength = PLANTS[key].strength] = part.split(':');
    return { ...PLANTS[key], strength: Number(strength) };
  });
}

/** Calls `use` with the slow volume of each member that has one. A strength of 0 is no fault. */
function withDisks(plants, use, parents = []) {
  if (parents.length === 3) return use(parents);
  const next = (parent) => withDisks(plants, use, [...parents, parent]);
  const slow = plants.find(({ slowDisks, strength }) => strength > 0 && slowDisks?.includes(parents.length));
  return slow ? withSlowVolume({ SYNC_MS: slow.strength, SIZE: '600M', TMPDIR: MEMORY }, next) : next(undefined);
}

function runWith(plants) {
  const given = (part) => plants.flatMap((one) => one[part]?.(one.strength) ?? []);
  const words = ['run', ...(given('load').length > 0 ? given('load') : FLOOD), ...LOAD];
  if (given('start').length > 0) return etcdmark(...words, ...given('start'));
  return withDisks(plants, async (parents) => {
    try {
      const cluster = await startCluster({ parents, hasDisk: true });
      await cluster.lead(cluster.members[0]);
      for (const { prepare, strength } of plants) prepare?.(cluster, strength);
      const running = etcdmark(...words, '--endpoints', cluster.endpoints.join(','));
      await Promise.race([running, firstWrite(cluster)]);
      for (const { plant, strength } of plants) if (strength > 0) plant?.(cluster, strength);
      return await running;
    } finally {
      await stopCluster();
    }
  });
}

/** Without what only the kernel of a member's machine tells. */
function fromAfar(run) {
  const samples = run.samples.map((sample) => ({
    ...sample,
    metrics: Object.fromEntries(Object.entries(sample.metrics).filter(([name]) => !name.startsWith('cpu'))),
  }));
  return { ...run, samples };
}

function grade(name, label, { verdict, cause: { cause, because } = { cause: 'none', because: '' } }) {
  const isRight = plantsOf(name).some((one) => one.cause === cause);
  const mark = isRight ? 'right' : cause === 'unknown' ? 'unknown' : verdict === 'pass' ? 'harmless' : 'WRONG';
  console.log(`${mark} ${label}: ${verdict}, ${cause}: ${because}`);
  return mark;
}

function keep(run, folder, name) {
  if (folder === undefined) return;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name.replaceAll(':', '=')}.json.gz`), gzipSync(JSON.stringify(run)));
}

async function measure(names, folder, follows) {
  const marks = [];
  for (const name of names) {
    const plants = plantsOf(name);
    const run = await runWith(plants);
    keep(run, folder, name);
    marks.push(grade(name, name, run));
    if (!follows) continue;
    const [step = ''] = run.cause?.steps ?? [];
    const strength = plants[0].follow(step);
    const after = strength >= 0 ? await runWith([{ ...plants[0], strength }]) : undefined;
    console.log(`  after "${step}": ${after?.text ?? 'that is not the remedy'}`);
    if (after?.verdict !== 'pass') marks.push('WRONG');
  }
  return marks;
}

function replay(folder) {
  return readdirSync(folder).flatMap((file) => {
    const name = file.replace('.json.gz', '').replaceAll('=', ':');
    const run = JSON.parse(gunzipSync(readFileSync(join(folder, file))).toString());
    const [near, far] = [grade(name, name, runResult(run)), grade(name, `${name} from afar`, runResult(fromAfar(run)))];
    return far === 'WRONG' ? [near, far] : near;
  });
}

const mode = ['follow', 'replay'].find((word) => word === process.argv[2]);
const usual = Object.keys(PLANTS).filter((name) => (mode === 'follow' ? PLANTS[name].follow : !PLANTS[name].isExtra));
const [wanted = usual.join(','), folder] = process.argv.slice(mode === undefined ? 2 : 3);
const marks = mode === 'replay' ? replay(wanted) : await measure(wanted.split(','), folder, mode === 'follow');
const count = (mark) => marks.filter((one) => one === mark).length;
console.log([...new Set(marks)].map((mark) => `${count(mark)} ${mark}`).join(', '));
process.exitCode = count('WRONG') === 0 && count('unknown') <= Math.ceil(marks.length / 8) ? 0 : 1;
