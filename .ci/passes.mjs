/**
 * The passes of CI, in the order in which .ci/run runs them.
 *
 *     node .ci/passes.mjs                       the names
 *     node .ci/passes.mjs packages PASS...      their Debian packages
 *     node .ci/passes.mjs peers PASS...         what `npm run peers` builds for them
 *     node .ci/passes.mjs files PASS...         their test files
 */
import { readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const ETCD = '3.6.18';
const NEWER_ETCD = '3.7.5';
const SSH = ['openssh-client', 'openssh-server'];
const FUSE = ['fuse3', 'libfuse3-dev', 'pkg-config', 'gcc', 'curl', 'iproute2', 'e2fsprogs'];

/** Matches the long tests below these paths in test/. */
const long = (...paths) => new RegExp(`^test/(${paths.join('|')}).*\\.(long|mock|alone)\\.test\\.ts$`);

export const PASSES = {
  start: {},
  lint: { packages: ['shellcheck'] },
  short: { files: /(?<!\.(long|mock|alone|install))\.test\.ts$/, packages: ['openssl', 'prometheus'], peers: [ETCD] },
  install: { files: /\.install\.test\.ts$/, packages: [...SSH, 'iproute2'], peers: [ETCD] },
  server: {
    files: long('common/', 'server/', 'conformance/', 'simulation/'),
    packages: ['openssl', 'curl', 'nghttp2-client', 'strace', 'iproute2'],
    peers: [ETCD, NEWER_ETCD, 'h2spec'],
  },
  plan: { files: long('harness/jobs/plan/(?!report/)', 'harness/laws/plan'), packages: ['openssl'], peers: [ETCD] },
  storage: {
    files: long('harness/measure/(probe|host)/', 'harness/jobs/disk/', 'harness/laws/(?!plan)'),
    packages: [
      ...SSH,
      ...FUSE,
      ...['fio', 'strace', 'xfsprogs', 'btrfs-progs', 'libnbd-bin', 'nbdkit', 'ceph-mon', 'ceph-osd', 'busybox'],
      ...['qemu-system-common', 'qemu-utils', 'qemu-block-extra'],
    ],
    peers: [ETCD],
  },
  cluster: {
    files: long('harness/measure/(cluster|distributions|backup)/', 'harness/jobs/operations/'),
    packages: [...FUSE, 'etcd-server', 'openssl', 'prometheus', 'victoria-metrics'],
    peers: [ETCD, NEWER_ETCD],
  },
  load: {
    files: long('harness/(base|workload|rules|measure/runner|jobs/gate)/'),
    packages: [...FUSE, 'openssl'],
    peers: [ETCD],
  },
  cli: {
    files: long('harness/cli/', 'harness/api'),
    packages: [...SSH, 'openssl', 'prometheus', 'zsh', 'fio'],
    peers: [ETCD],
  },
  released: {
    files: long('released/', 'harness/(report|results|store|jobs/plan/report)/'),
    packages: [...SSH, 'chromium'],
    peers: [ETCD],
  },
};

export function listTestFiles() {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true }).map((path) => `test/${path}`);
  return paths.filter((path) => path.endsWith('.test.ts')).sort();
}

export function filesOf(name) {
  return listTestFiles().filter((path) => PASSES[name].files?.test(path));
}

if (realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const [part, ...names] = process.argv.slice(2);
  const listed = names.flatMap((name) => (part === 'files' ? filesOf(name) : (PASSES[name][part] ?? [])));
  for (const line of new Set(part === undefined ? Object.keys(PASSES) : listed)) console.log(line);
}
