// Plants causes in a real etcd cluster and counts how often `etcdmark diagnose` names them.
//
//   npm run bench -- diagnose [causes, as disk,cpu] [tries, 1] [seconds, 32] [folder for the recordings]
//   npm run bench -- diagnose replay FOLDER
//   npm run bench -- diagnose cost [pairs, 4] [seconds, 10]
//
// Each try records live samples, the members' logs and the database of a real Prometheus, and is diagnosed from each alone. `replay`
// diagnoses the recordings again. etcd reports round trips every 30 s, so a shorter try cannot show the network to Prometheus.
// `cost` compares the members' processor time and the latency of writes with and without a diagnosis, alternately.
//
// Needs root, loop devices, cgroup v1, prometheus and an etcd 3.6 (ETCD=path, ETCDCTL=path). Every try has a new cluster of three members under a
// light load, each with a disk of its own in memory, so that only the planted cause disturbs it.
//
// Only a live diagnosis sees other processes on the disk, so `disk` counts as correct for that case from the logs and Prometheus.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { Buffer } from 'node:buffer';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectControl } from '../../dist/harness/measure/cluster/control/index.js';
import { freePorts } from '../../dist/harness/measure/cluster/ports.js';
import { httpGet } from '../../dist/harness/measure/cluster/index.js';
import { realClock } from '../../dist/common/platform/clock.js';
import { hostTree } from '../../dist/harness/measure/host/tree.js';
import { findCause } from '../../dist/harness/jobs/operations/rules/diagnosis.result.js';
import { watchCluster } from '../../dist/harness/jobs/operations/diagnose/watch.js';
import { diagnose } from '../../dist/harness/index.js';
import { processTreeCounters } from '../../dist/harness/measure/host/processes.js';
import { ETCDCTL, MEMORY, startCluster, stopCluster, undo } from './support/planted-cluster.mjs';

const clock = realClock();

/** What each try plants. `plant` gets the running cluster and returns after the cause began. It may add to `cluster.undo`. */
const PLANTS = {
  none: { expected: ['none'] },
  disk: {
    expected: ['disk'],
    hasDisk: true,
    plant: (cluster) => {
      const member = cluster.leader();
      const group = cluster.cgroup('blkio', member.pid);
      writeFileSync(`${group}/blkio.throttle.write_iops_device`, `${member.device} 8`);
    },
  },
  'disk-neighbour': {
    expected: ['disk-neighbour'],
    hasDisk: true,
    plant: (cluster) => {
      // The disk is in memory, so it needs a limit that both have to share.
      const member = cluster.leader();
      const group = cluster.cgroup('blkio', member.pid);
      writeFileSync(`${group}/blkio.throttle.write_bps_device`, `${member.device} ${30 << 20}`);
      const file = join(member.directory, 'images');
      const script = `while :; do dd if=/dev/zero of=${file} bs=1M count=150 conv=fsync,notrunc 2>/dev/null; done`;
      const writer = cluster.start('sh', ['-c', script]);
      writeFileSync(`${group}/cgroup.procs`, String(writer.pid));
    },
  },
  cpu: {
    expected: ['cpu'],
    plant: (cluster) => {
      const group = cluster.cgroup('cpu', cluster.leader().pid);
      writeFileSync(`${group}/cpu.cfs_period_us`, '100000');
      writeFileSync(`${group}/cpu.cfs_quota_us`, '1000');
      // Prometheus cannot scrape this member meanwhile. People ask afterwards, when it has.
      cluster.recover = () => writeFileSync(`${group}/cpu.cfs_quota_us`, '-1');
    },
  },
  network: {
    expected: ['network'],
    plant: (cluster) => {
      cluster.members[2].link.delayMs = 150;
    },
  },
  pause: {
    expected: ['pause'],
    plant: async (cluster, seconds) => {
      const { pid } = cluster.leader();
      const stop = async () => {
        await sleep(seconds * 300 + Math.random() * 2_000);
        process.kill(pid, 'SIGSTOP');
        await sleep(2_000);
        process.kill(pid, 'SIGCONT');
      };
      void stop();
    },
  },
  'host-pause': {
    expected: ['pause'],
    plant: (cluster) => {
      const pids = cluster.members.map(({ pid }) => pid).join(' ');
      cluster.start('sh', ['-c', `while :; do sleep 1; kill -STOP ${pids}; sleep 1.3; kill -CONT ${pids}; done`]);
    },
  },
  stopped: {
    expected: ['pause'],
    plant: (cluster) => process.kill(cluster.members.find((member) => member !== cluster.leader()).pid, 'SIGKILL'),
  },
  timeouts: {
    expected: ['timeouts'],
    flags: ['--heartbeat-interval=10', '--election-timeout=50'],
    plant: (cluster) => {
      // What the default timeouts bear without notice: the leader is away for a tenth of a second now and then.
      let resume;
      const hiccup = setInterval(() => {
        const { pid } = cluster.leader();
        process.kill(pid, 'SIGSTOP');
        resume = setTimeout(() => process.kill(pid, 'SIGCONT'), 120);
      }, 3_000);
      cluster.undo.push(() => {
        clearInterval(hiccup);
        clearTimeout(resume);
      });
    },
  },
  quota: {
    expected: ['quota'],
    flags: [`--quota-backend-bytes=${48 << 20}`],
    plant: (cluster) => cluster.fill(41 << 20),
  },
  clients: {
    expected: ['clients'],
    plant: async (cluster) => {
      await cluster.fill(60 << 20);
      const { endpoint } = cluster.leader();
      const script = `while :; do ${ETCDCTL} --endpoints ${endpoint} --command-timeout 60s get '' --from-key >/dev/null 2>&1; done`;
      for (let i = 0; i < 2; i++) cluster.start('sh', ['-c', script]);
    },
  },
};

async function loadedCluster(flags, hasDisk) {
  const cluster = await startCluster({ flags, hasDisk });
  cluster.undo.push(lightLoad(cluster.control));
  return cluster;
}

/** About a hundred requests a second, as in a small Kubernetes cluster. */
function lightLoad(control) {
  const value = Buffer.alloc(1_000, 'x');
  let stopped = false;
  const write = async (client) => {
    for (let i = 0; !stopped; i++) {
      await control.put({ key: `load/${client}/${i % 200}`, value }).catch(() => undefined);
      await control.range({ key: `load/${client}/${i % 200}` }).catch(() => undefined);
      await sleep(80);
    }
  };
  const clients = [0, 1, 2, 3].map(write);
  return async () => {
    stopped = true;
    await Promise.race([Promise.all(clients), sleep(1_000)]);
  };
}

/** Writes on a fixed schedule, and returns the latencies in ms. */
async function timedWrites(control, seconds) {
  const latencies = [];
  const value = Buffer.alloc(1_000, 'x');
  const pending = [];
  for (let i = 0; i < seconds * 100; i++) {
    const startMs = clock.nowMs();
    pending.push(control.put({ key: `cost/${i % 100}`, value }).then(() => latencies.push(clock.nowMs() - startMs)));
    await sleep(10);
  }
  await Promise.all(pending);
  return latencies;
}

async function measureCost(pairs, seconds) {
  const cluster = await loadedCluster([], false);
  const control = connectControl({ endpoints: cluster.endpoints });
  const found = { without: { cpuMs: 0, slices: [] }, with: { cpuMs: 0, slices: [] } };
  const cpuMs = () => cluster.members.reduce((sum, { pid }) => sum + processTreeCounters(hostTree(), pid).cpuMs, 0);
  try {
    for (let i = 0; i < 2 * pairs; i++) {
      // The order changes, so that a trend of the machine does not favour one side.
      const side = i % 4 === 0 || i % 4 === 3 ? 'without' : 'with';
      const args = ['dist/main.js', 'diagnose', '--endpoints', cluster.endpoints.join(','), '--watch', '--quiet'];
      const watcher = side === 'with' ? spawn(process.execPath, args, { stdio: 'ignore' }) : undefined;
      await sleep(2_000);
      const before = cpuMs();
      found[side].slices.push((await timedWrites(control, seconds)).sort((a, b) => a - b));
      found[side].cpuMs += cpuMs() - before;
      if (watcher !== undefined) {
        const ended = new Promise((resolve) => watcher.once('exit', resolve));
        watcher.kill('SIGINT');
        await ended;
      }
    }
  } finally {
    control.close();
    await stopCluster();
  }
  const span = pairs * seconds * 1_000 * cluster.members.length;
  // One disturbance of the machine spoils one slice, so the middle slice counts.
  const at = (q, slices) => slices.map((slice) => slice[Math.floor(q * slice.length)]);
  const middle = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)].toFixed(2);
  for (const [side, { cpuMs: used, slices }] of Object.entries(found)) {
    const share = ((100 * used) / span).toFixed(2);
    console.log(
      `${side} a diagnosis: ${share}% of a processor for each member, writes p50 ${middle(at(0.5, slices))} ms, p99 ${middle(at(0.99, slices))} ms`,
    );
  }
  const p99With = at(0.99, found.with.slices);
  const slower = at(0.99, found.without.slices).filter((ms, i) => p99With[i] > ms).length;
  console.log(`with a diagnosis, p99 was higher in ${slower} of ${pairs} pairs`);
  const added = (100 * (found.with.cpuMs - found.without.cpuMs)) / span;
  console.log(`a diagnosis costs each member ${added.toFixed(2)}% of a processor`);
  return added < 1;
}

if (process.argv[2] === 'cost') {
  const isCheap = await measureCost(Number(process.argv[3] ?? 4), Number(process.argv[4] ?? 10));
  process.exit(isCheap ? 0 : 1);
}

/** Starts a Prometheus on the database of a recording, and returns its address when it has scraped all targets. */
async function startPrometheus(folder, targets) {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const config = join(folder, 'prometheus.json');
  const job = { job_name: 'etcd', scrape_interval: '1s', static_configs: [{ targets }] };
  writeFileSync(config, JSON.stringify({ scrape_configs: [job] }));
  const flags = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/tsdb`, `--web.listen-address=${address}`];
  const child = spawn('prometheus', flags, { stdio: 'ignore' });
  const ended = once(child, 'exit');
  undo.push(() => child.kill() && ended);
  for (let i = 0; i < 300; i++) {
    const answer = await httpGet(`http://${address}/api/v1/query?query=up`, 1_000, {}).catch(() => undefined);
    if (answer?.status === 200 && JSON.parse(answer.body).data.result.length >= targets.length) return address;
    await sleep(200);
  }
  throw new Error('Prometheus did not start');
}

async function record({ flags = [], hasDisk = false, plant }, durationS, folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const cluster = await loadedCluster(flags, hasDisk);
  const { endpoints, members } = cluster;
  await startPrometheus(folder, endpoints);
  await plant?.(cluster, durationS);
  const { signal } = new AbortController();
  const timeline = await watchCluster({ connection: { endpoints }, durationS, clock, signal });
  for (const { name, log } of members) cpSync(log, join(folder, 'logs', `${name}.log`));
  if (cluster.recover !== undefined) {
    cluster.recover();
    await sleep(3_000);
  }
  writeFileSync(join(folder, 'live.json'), JSON.stringify({ ...timeline, until: new Date() }));
}

async function answersFrom(folder) {
  const withLastBound = (key, value) => (key === 'leS' ? (value ?? Infinity) : value);
  const timeline = JSON.parse(readFileSync(join(folder, 'live.json'), 'utf8'), withLastBound);
  const { startedAt, until } = timeline;
  const since = `${Math.ceil((Date.parse(until) - Date.parse(startedAt)) / 1_000) + 2}s`;
  return {
    live: findCause(timeline),
    logs: await diagnose({ offline: true, log: join(folder, 'logs') }),
    prometheus: await diagnose({ offline: true, prometheus: await startPrometheus(folder, []), since, until }),
  };
}

/** Whether a member warned of anything after the cause began. */
function hasWarnings(folder) {
  const { startedAt } = JSON.parse(readFileSync(join(folder, 'live.json'), 'utf8'));
  const logs = readdirSync(join(folder, 'logs')).map((file) => readFileSync(join(folder, 'logs', file), 'utf8'));
  const warnings = [...logs.join('').matchAll(/"level":"(?:warn|error)","ts":"([^"]+)"/g)];
  return warnings.some(([, at]) => Date.parse(at) > Date.parse(startedAt));
}

function gradeOf(cause, expected, source, folder) {
  if (expected.includes(cause)) return 'right';
  if (expected.includes('none')) return 'WRONG';
  // Neither the log nor the metrics of etcd show other programs.
  if (source !== 'live' && cause === 'disk' && expected.includes('disk-neighbour')) return 'right';
  if (source === 'logs' && cause === 'none' && !hasWarnings(folder)) return 'silent';
  return cause === 'unknown' ? 'unknown' : 'WRONG';
}

async function replay(root) {
  const grades = { live: [], logs: [], prometheus: [] };
  for (const name of readdirSync(root).filter((one) => existsSync(join(root, one, 'live.json')))) {
    const { expected } = PLANTS[name.replace(/-\d+$/, '')];
    const answers = await answersFrom(join(root, name)).finally(stopCluster);
    for (const [source, { cause, text }] of Object.entries(answers)) {
      grades[source].push(gradeOf(cause, expected, source, join(root, name)));
      console.log(`${grades[source].at(-1)} ${name}, ${source}: ${cause}: ${text}`);
    }
  }
  const count = (source, grade) => grades[source].filter((one) => one === grade).length;
  for (const [source, all] of Object.entries(grades)) {
    console.log(`${source}: ${[...new Set(all)].map((grade) => `${count(source, grade)} ${grade}`).join(', ')}`);
  }
  const tries = grades.live.length;
  const isRight = count('live', 'right') === tries && count('prometheus', 'right') >= 0.9 * tries;
  return tries > 0 && isRight && count('logs', 'WRONG') === 0;
}

if (process.argv[2] === 'replay') process.exit((await replay(process.argv[3])) ? 0 : 1);

const [wanted = Object.keys(PLANTS).join(','), tries = '1', seconds = '32', kept] = process.argv.slice(2);
const root = kept ?? mkdtempSync(join(MEMORY, 'etcdmark-diagnose-'));
if (kept === undefined) process.once('exit', () => rmSync(root, { recursive: true, force: true }));
for (let i = 1; i <= Number(tries); i++) {
  for (const name of wanted.split(',')) {
    console.log(`recording ${name}, try ${i}`);
    await record(PLANTS[name], Number(seconds), join(root, `${name}-${i}`)).finally(stopCluster);
  }
}
process.exitCode = (await replay(root)) ? 0 : 1;
