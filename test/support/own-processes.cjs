/**
 * Hides all other processes from a test, so that its result does not depend on an etcd that runs on the host or in another test.
 * etcdmark finds etcd by listing /proc. This file filters that listing, in the test and in every Node.js process that it starts.
 */
const fs = process.getBuiltinModule('node:fs');
const { readdirSync, readFileSync, readlinkSync } = fs;

function read(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

/** Fields 4 and 22 of /proc/PID/stat. The name before them can contain spaces. */
function readStat(pid) {
  const fields = read(pid, 'stat').split(') ').at(-1).split(' ');
  return { parent: fields[1], startTicks: Number(fields[19]) };
}

function hideOtherProcesses() {
  const namespace = readlinkSync('/proc/self/ns/pid');
  const identify = (pid) => `${namespace}/${pid}`;
  const owner = (process.env['TEST_OWNER_PROCESS'] ??= identify(process.pid));
  // A test that creates a PID namespace is already alone in it.
  if (!owner.startsWith(identify(''))) return;
  const ownerStartTicks = readStat(owner.split('/').at(-1)).startTicks;
  const isOwn = (pid) => {
    if (identify(pid) === owner) return true;
    const { parent, startTicks } = readStat(pid);
    // Most processes are older than the test, which spares further reads.
    if (parent === undefined || startTicks < ownerStartTicks) return false;
    // An orphan has lost its ancestors, but keeps its environment.
    return read(pid, 'environ').includes(`TEST_OWNER_PROCESS=${owner}\0`) || isOwn(parent);
  };
  fs.readdirSync = (path, options) => {
    const names = readdirSync(path, options);
    return path === '/proc' ? names.filter((name) => !/^\d+$/.test(name) || isOwn(name)) : names;
  };
  process.getBuiltinModule('node:module').syncBuiltinESMExports();
}

if (fs.existsSync('/proc/self/ns/pid')) hideOtherProcesses();
