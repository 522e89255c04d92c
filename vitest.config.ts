import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { defineConfig, type Plugin } from 'vitest/config';

/** Files that take several seconds each. */
const LONG = [
  'test/**/*.long.test.ts',
  // Whole commands, clusters or a browser.
  'test/conformance/**/*.test.ts',
  'test/harness/api.test.ts',
  'test/harness/backup/backup.test.ts',
  'test/harness/capacity/{acceptance,apiserver,order}.test.ts',
  'test/harness/cli/{assess,commands,completion,disk-comparison,habits,killed,probe-command,secrets}.test.ts',
  'test/harness/cli/{started-members,unusable-target,wrong-calls,your-cluster}.test.ts',
  'test/harness/diagnose/command.test.ts',
  'test/harness/fleet/{generators,ssh}.test.ts',
  'test/harness/gate/{after-a-fail,candidates,ci-files}.test.ts',
  'test/harness/judge/harmless.test.ts',
  'test/harness/report/{renderings,settings-text}.test.ts',
  'test/harness/probe/{aged-member,faults,fio,real-disk}.test.ts',
  'test/harness/report/browser/**/*.test.ts',
  'test/harness/runner/live/**/*.test.ts',
  'test/harness/store/every-result.test.ts',
  'test/server/{durability,e2e}/**/*.test.ts',
  // A real etcd or promtool, or many processes.
  'test/common/wire/interop/**/*.test.ts',
  'test/harness/cluster/spawned.test.ts',
  'test/harness/diagnose/{alerts,watch}.test.ts',
  'test/released/**/*.test.ts',
  'test/server/api/*-peer.test.ts',
  'test/server/auth/matrix.test.ts',
  'test/server/disk/wal/etcd.test.ts',
  'test/server/serve-process.test.ts',
  // They wait for real timeouts, or for many real syncs.
  'test/harness/cluster/{control/bad-endpoints,links}.test.ts',
  'test/harness/fleet/{failed-pull,shared-storage}.test.ts',
  'test/harness/probe/peers.test.ts',
  'test/harness/runner/metrics/sampler.test.ts',
  'test/server/disk/{backend/lmdb-backend,backend/lmdb-file,wal/worker-host}.test.ts',
  // Many megabytes, or days of simulated time.
  'test/common/bolt/writer.test.ts',
  'test/common/wire/http2/{attacks,output-blocks}.test.ts',
  'test/harness/judge/disk/five-minutes.test.ts',
  'test/harness/runner/long-run.test.ts',
  'test/server/api/{gateway/grpc-backend,read-responses}.test.ts',
  'test/server/{auth/cluster,disk/wal/write-ahead-log,member/member}.test.ts',
  // Whole probes, plans or reports for each case.
  'test/harness/capacity/{contents,first-page,settings,sizing}.test.ts',
  'test/harness/cli/{help,settings}.test.ts',
  'test/harness/cluster/release.test.ts',
  'test/harness/judge/agreement.test.ts',
  'test/harness/probe/{from-fio,member,run-probe}.test.ts',
  'test/harness/store/{json-schema,run-directory}.test.ts',
  // Thousands of random cases, or whole plans and probes for each.
  'test/common/wire/messages/codecs.test.ts',
  'test/harness/capacity/{inputs,pipelines,reach}.test.ts',
  'test/harness/cli/empty-values.test.ts',
  'test/harness/diagnose/damaged-input.test.ts',
  'test/harness/judge/disk/properties.test.ts',
  'test/harness/laws/{gate,never-better,one-answer,plan,same-verdict}.test.ts',
  'test/harness/results/stats/{paired,scalability-law}.test.ts',
  'test/**/planted-faults.test.ts',
  'test/common/base/ordered-map.test.ts',
  'test/harness/results/histogram.test.ts',
  'test/server/disk/wal/crash.test.ts',
  'test/server/mvcc/{range-pieces,read-txn,store-model,watch/watch-model}.test.ts',
  'test/server/raft/adversary.test.ts',
  'test/simulation/simulation.test.ts',
];

/** Each takes 20 s or more, mostly in other programs. They are left to `.ci/release`, so that CI stays under 25 minutes. */
const SLOWEST = [
  'test/conformance/go-client.test.ts',
  'test/harness/backup/snapshot.long.test.ts',
  'test/harness/capacity/{follow-advice,published,routes}.long.test.ts',
  'test/harness/cli/{completion,killed}.test.ts',
  'test/harness/cluster/non-members.long.test.ts',
  'test/harness/cli/{machines,own-process,unused-options,your-cluster}.long.test.ts',
  'test/harness/distributions/commands.long.test.ts',
  'test/harness/fleet/ssh.test.ts',
  'test/harness/gate/{explain,filled,stage}.long.test.ts',
  'test/harness/host/live-etcd.long.test.ts',
  'test/harness/judge/worst-evidence.long.test.ts',
  'test/harness/probe/own-mount.long.test.ts',
  'test/harness/report/browser/report.test.ts',
  'test/harness/runbook/{pasted,real-etcd}.long.test.ts',
  'test/harness/runner/live/slow-disk.test.ts',
  'test/harness/runner/{long-run,slow-member}.long.test.ts',
  'test/harness/store/every-result.test.ts',
  'test/released/new-results.long.test.ts',
  'test/harness/backup/backup.test.ts',
  'test/harness/cli/{neighbour.long,unusable-target}.test.ts',
  'test/harness/diagnose/prometheus.long.test.ts',
  'test/harness/gate/candidates.test.ts',
  'test/harness/laws/plan.test.ts',
  'test/harness/probe/aged-member.test.ts',
  'test/harness/runbook/kubeadm.long.test.ts',
  'test/harness/runner/live/{matrix,secure}.test.ts',
  'test/server/disk/wal/crash.test.ts',
  'test/server/e2e/{bad-disk,surface-peer,tls}.test.ts',
  'test/server/e2e/{exit-codes,snapshots}.test.ts',
  'test/server/e2e/clusters/{cluster-kills,membership,snapshot-catch-up}.test.ts',
];

/** The long tests with `vi.mock`. Each needs a process of its own. */
const MOCKING = ['test/harness/cli/disk-verdict.long.test.ts', 'test/harness/gate/gate-verdicts.long.test.ts'];

/** These install the last commit, so they need git and the npm registry. */
const INSTALL = ['test/install/**/*.test.ts'];

/** `npm run test:fast` runs the tests of the folders that are pure. */
function pureTests(): string[] {
  const config = readFileSync(new URL('src/tsconfig.pure.json', import.meta.url), 'utf8');
  const { include } = JSON.parse(config) as { include: string[] };
  return include.map((pattern) => pattern.replace('./', 'test/').replace('*.ts', '*.test.ts'));
}

const ALL = ['test/**/*.test.ts'];

/**
 * The files of each `--mode`. Without one, Vitest can run any file. Loading the modules anew takes seconds for each file, so most
 * share their processes, and restore what they change there.
 */
const MODES: Record<string, { name: string; include: string[]; exclude?: string[]; isolate?: boolean }[]> = {
  fast: [{ name: 'fast', include: pureTests(), exclude: LONG, isolate: false }],
  short: [{ name: 'short', include: ALL, exclude: [...LONG, ...INSTALL], isolate: false }],
  long: [
    { name: 'isolated', include: MOCKING },
    { name: 'long', include: LONG, exclude: [...MOCKING, ...SLOWEST], isolate: false },
  ],
  slowest: [{ name: 'slowest', include: SLOWEST }],
  install: [{ name: 'install', include: INSTALL }],
};

const WORKERS: Record<string, number> = {
  // These wait for much of their time.
  long: 3,
  slowest: 3,
  // `fleet probe` would take the members of another installation for a live cluster on its disk.
  install: 1,
};

const SOURCES = resolve(import.meta.dirname, 'src');
const COMPILED = resolve(import.meta.dirname, 'dist');

/** Node.js runs the compiled files itself. Vitest would call a getter for each use of an import, which makes numeric code several times slower. */
const fromCompiled: Plugin = {
  name: 'from-compiled',
  enforce: 'pre',
  resolveId(id, importer) {
    const path = importer && id.startsWith('.') ? resolve(dirname(importer), id) : id;
    return path.startsWith(`${SOURCES}/`) ? path.replace(SOURCES, COMPILED).replace(/\.ts$/, '.js') : undefined;
  },
};

export default defineConfig(({ mode }) => ({
  test: {
    reporters: ['default', './test/support/skipped-reporter.ts'],
    globalSetup: ['test/support/temporary-directory.ts'],
    maxWorkers: WORKERS[mode] ?? 2,
    projects: (MODES[mode] ?? [{ name: 'any', include: ALL }]).map((files) => ({
      // Their scripts build first. `vi.mock` works only on the sources.
      plugins: ['short', 'long'].includes(files.name) ? [fromCompiled] : [],
      test: {
        ...files,
        server: { deps: { external: [/\/dist\/(common|harness|server)\//] } },
        setupFiles: ['test/support/property-seed.ts'],
        // Ends a test that hangs, but not one that is slow on a busy machine.
        testTimeout: 300_000,
        // Installing and building takes minutes.
        hookTimeout: mode === 'install' ? 900_000 : 300_000,
        // Starting and warming up a member can take a minute on a busy machine. A test sets no shorter limit of its own.
        expect: { poll: { timeout: 200_000 } },
        // Node.js would read these certificates at each of a thousand starts. Only an installation needs them, for the registry.
        env: ['short', 'long', 'slowest'].includes(mode) ? { NODE_EXTRA_CA_CERTS: '' } : {},
        pool: 'forks',
        // With a worker on each CPU, threads that help to collect garbage only take turns with the tests.
        execArgv: ['--min-semi-space-size=64', '--max-semi-space-size=64', '--no-parallel-scavenge'],
      },
    })),
  },
}));
