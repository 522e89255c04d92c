/**
 * The passes, in the order in which .ci/run runs them. A pass belongs to CI unless its `stage` is `release` or `nightly`.
 *
 *     node .ci/passes.mjs names [STAGE]         their names
 *     node .ci/passes.mjs packages PASS...      their Debian packages
 *     node .ci/passes.mjs peers PASS...         what `npm run peers` builds for them
 *     node .ci/passes.mjs files PASS...         their test files
 */
import { readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const ETCD = '3.6.18';
const OLDER_ETCD = '3.5.35';
const NEWER_ETCD = '3.7.5';
const SSH = ['openssh-client', 'openssh-server'];
const FUSE = ['fuse3', 'libfuse3-dev', 'pkg-config', 'gcc', 'curl', 'iproute2', 'e2fsprogs'];

/** Matches the long tests below these paths in test/. */
const long = (...paths) => new RegExp(`^test/(${paths.join('|')}).*\\.(long|mock|alone)\\.test\\.ts$`);

const CI_PASSES = {
  lint: { packages: ['shellcheck'] },
  start: {},
  short: { files: /(?<!\.(long|mock|alone|install))\.test\.ts$/, packages: ['openssl', 'prometheus'], peers: [ETCD] },
  install: { files: /(?<!\/image)\.install\.test\.ts$/, packages: [...SSH, 'iproute2'], peers: [ETCD] },
  server: {
    files: long('common/', 'server/', 'conformance/', 'simulation/'),
    packages: ['openssl', 'curl', 'nghttp2-client', 'strace', 'iproute2'],
    peers: [ETCD, NEWER_ETCD, 'h2spec'],
  },
  plan: {
    files: long('harness/jobs/plan/(?!report/)', 'harness/laws/plan'),
    packages: ['openssl', 'prometheus'],
    peers: [ETCD],
  },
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
    packages: [...FUSE, 'etcd-server', 'openssl', 'prometheus', 'victoria-metrics', 'strace'],
    peers: [ETCD, NEWER_ETCD],
  },
  load: {
    files: long('harness/(base|workload|rules|measure/runner|jobs/gate)/'),
    packages: [...FUSE, 'openssl', 'strace'],
    peers: [ETCD],
  },
  cli: {
    files: long('harness/cli/', 'harness/api'),
    packages: [...SSH, 'openssl', 'prometheus', 'zsh', 'fio', 'strace'],
    peers: [ETCD],
  },
  released: {
    files: long('released/', 'harness/(report|results|store|jobs/plan/report)/'),
    packages: [...SSH, 'chromium'],
    peers: [ETCD],
  },
};

export const PASSES = {
  ...CI_PASSES,
  'full-lint': { ...CI_PASSES.lint, stage: 'release' },
  'server-gate': { stage: 'release' },
  'etcd-versions': {
    stage: 'release',
    packages: [...FUSE, 'etcd-server', 'etcd-client', 'openssl', 'strace'],
    peers: [OLDER_ETCD, NEWER_ETCD],
  },
  kubernetes: { stage: 'release', packages: ['openssl'], peers: [ETCD] },
  'oldest-node': { stage: 'release' },
  image: {
    stage: 'release',
    files: /\/image\.install\.test\.ts$/,
    packages: ['podman', 'runc', 'strace', 'tini', 'docker-registry'],
    peers: [ETCD],
  },
  executable: { stage: 'release' },
  seeds: {
    stage: 'nightly',
    packages: Object.values(CI_PASSES).flatMap(({ packages = [] }) => packages),
    peers: [ETCD, NEWER_ETCD],
  },
};

export function namesOf(wanted) {
  return Object.keys(PASSES).filter((name) => wanted === undefined || (PASSES[name].stage ?? 'ci') === wanted);
}

export function listTestFiles() {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true }).map((path) => `test/${path}`);
  return paths.filter((path) => path.endsWith('.test.ts')).sort();
}

export function filesOf(name) {
  return listTestFiles().filter((path) => PASSES[name].files?.test(path));
}

if (realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const [part, ...names] = process.argv.slice(2);
  const partOf = (name) => {
    if (Object.hasOwn(PASSES, name)) return part === 'files' ? filesOf(name) : (PASSES[name][part] ?? []);
    console.error(`unknown pass '${name}': use ${namesOf().join(', ')}`);
    process.exit(2);
  };
  for (const line of new Set(part === 'names' ? namesOf(names[0]) : names.flatMap(partOf))) console.log(line);
}
