/**
 * Hides all other processes from a test, so that its result does not depend on an etcd that runs on the host or in another test.
 * etcdmark finds etcd by listing /proc. This file filters that listing, in the test and in every Node.js process that it starts.
 */
const fs = process.getBuiltinModule('node:fs');
const { readdirSync, readFileSync, readlinkSync } = fs;

function read(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}

const identify = (pid) => `${readlinkSync('/proc/self/ns/pid')}/${pid}`;

function hideOtherProcesses() {
  const owner = (process.env['TEST_OWNER_PROCESS'] ??= identify(process.pid));
  // A test that creates a PID namespace is already alone in it.
  if (!owner.startsWith(identify(''))) return;
  // An orphan has lost its ancestors, but keeps its environment.
  const isOwn = (pid) =>
    pid !== undefined &&
    (identify(pid) === owner ||
      read(pid, 'environ').includes(`TEST_OWNER_PROCESS=${owner}\0`) ||
      isOwn(/^PPid:\s*(\d+)/m.exec(read(pid, 'status'))?.[1]));
  fs.readdirSync = (path, options) => {
    const names = readdirSync(path, options);
    return path === '/proc' ? names.filter((name) => !/^\d+$/.test(name) || isOwn(name)) : names;
  };
  process.getBuiltinModule('node:module').syncBuiltinESMExports();
}

if (fs.existsSync('/proc/self/ns/pid')) hideOtherProcesses();
