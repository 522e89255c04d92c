// Whether `fleet probe --all-at-once` finds hosts that share one storage backend, and no others.
//
// Two agents of this machine are the hosts. Their disks are file systems in memory, each limited to some writes per second:
// first both agents use one disk, then each has its own. Needs root and cgroup v1.
//
//   npm run bench -- shared-storage [--tries 10] [--writes-per-s 60]
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { realClock } from '../../dist/common/platform/clock.js';
import { CHANNEL_OPTIONS, connectAgent } from '../../dist/harness/measure/remote/channel.js';
import { findSharedStorage } from '../../dist/harness/jobs/disk/fleet/shared-storage.js';

const { values } = parseArgs({
  options: {
    tries: { type: 'string', default: '10' },
    'writes-per-s': { type: 'string', default: '60' },
  },
});

const MAIN = join(import.meta.dirname, '../../dist/main.js');
const GROUP = `/sys/fs/cgroup/blkio/etcdmark-bench-${process.pid}`;
const clock = realClock();
const run = (command, ...args) => execFileSync(command, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-shared-'));
const mounted = [];
const children = new Set();

function mount(path, ...args) {
  mkdirSync(path);
  run('mount', ...args, path);
  mounted.unshift(path);
}

function makeDisk(name) {
  const image = join(folder, 'memory', `${name}.img`);
  run('truncate', '-s', '200M', image);
  run('mkfs.ext4', '-q', '-F', image);
  const path = join(folder, name);
  mount(path, '-o', 'loop', image);
  const device = run('losetup', '-j', image, '-O', 'MAJ:MIN', '-n').trim();
  writeFileSync(`${GROUP}/blkio.throttle.write_iops_device`, `${device} ${values['writes-per-s']}`);
  return path;
}

async function isFound(paths) {
  const agents = paths.map((path, i) => {
    const child = execa(process.execPath, [MAIN, 'fleet', 'agent'], CHANNEL_OPTIONS);
    children.add(child.nodeChildProcess);
    child.nodeChildProcess.once('exit', () => children.delete(child.nodeChildProcess));
    writeFileSync(`${GROUP}/cgroup.procs`, String(child.pid));
    const agent = connectAgent({ host: `host-${i + 1}`, child, clock, explain: (stderr) => stderr });
    // Each agent has its own directory.
    return { ...agent, call: (name, request) => agent.call(name, name === 'beginTurns' ? { path } : request) };
  });
  try {
    const environment = {
      clock,
      signal: new AbortController().signal,
      progress: { update: () => undefined, note: (text) => console.log(text) },
    };
    return (await findSharedStorage(agents, '', environment))?.length === 1;
  } finally {
    await Promise.all(agents.map((agent) => agent.close()));
  }
}

async function cleanUp() {
  for (const child of children) {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  for (const path of mounted) spawnSync('umount', [path]);
  rmSync(folder, { recursive: true, force: true });
  // The kernel frees a group a moment after its last process has ended.
  while (existsSync(GROUP) && spawnSync('rmdir', [GROUP]).status !== 0) await sleep(100);
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cleanUp().then(() => process.exit(1)));
try {
  mkdirSync(GROUP);
  mount(join(folder, 'memory'), '-t', 'tmpfs', '-o', 'size=500m', 'tmpfs');
  const [a, b] = [makeDisk('a'), makeDisk('b')];
  const tries = Number(values.tries);
  const found = { shared: 0, separate: 0 };
  for (let i = 0; i < tries; i++) {
    found.shared += Number(await isFound([a, a]));
    found.separate += Number(await isFound([a, b]));
    console.log(
      `${i + 1} of ${tries}: one disk found ${found.shared} times, two disks taken for one ${found.separate} times`,
    );
  }
  process.exitCode = found.shared === tries && found.separate === 0 ? 0 : 1;
} finally {
  await cleanUp();
}
