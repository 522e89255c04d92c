import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { defineConfig, type Plugin } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const ALL = 'test/**/*.test.ts';
/** Tests that take several seconds. */
const LONG = 'test/**/*.long.test.ts';
/** Long tests that use `vi.mock`. Each file needs its own process. */
const MOCK = 'test/**/*.mock.test.ts';
/** Long tests that time a real volume or real elections. They run one at a time, after the others. */
const ALONE = 'test/**/*.alone.test.ts';
/** Tests that install the last commit, so they need git and the npm registry. */
const INSTALL = 'test/**/*.install.test.ts';

/** `npm run test:fast` runs the tests of the folders that are pure. */
function pureTests(): string[] {
  const config = readFileSync(new URL('src/tsconfig.pure.json', import.meta.url), 'utf8');
  const { include } = JSON.parse(config) as { include: string[] };
  return include.map((pattern) => pattern.replace('./', 'test/').replace('*.ts', '*.test.ts'));
}

/**
 * The files of each `--mode`. Without one, Vitest can run any file. Loading the modules anew takes seconds for each file, so most
 * share their processes, and restore what they change there.
 */
const MODES: Record<string, { name: string; include: string[]; exclude?: string[]; isolate?: boolean }[]> = {
  fast: [{ name: 'fast', include: pureTests(), exclude: [LONG, MOCK, ALONE], isolate: false }],
  short: [{ name: 'short', include: [ALL], exclude: [LONG, MOCK, ALONE, INSTALL], isolate: false }],
  long: [
    { name: 'mock', include: [MOCK] },
    { name: 'long', include: [LONG], isolate: false },
    { name: 'alone', include: [ALONE], isolate: false },
  ],
  install: [{ name: 'install', include: [INSTALL] }],
};

const WORKERS: Record<string, number> = {
  // These wait for much of their time.
  long: 3,
  // `fleet probe` would take the members of another installation for a live cluster on its disk.
  install: 1,
};

/** Workers collect garbage rarely, and on one thread, because the other CPUs are busy with tests. */
const WORKER_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=1024',
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
];

/** Files that take several minutes. Without its cache, Vitest orders by file size, so one of them could run last and alone. */
const SLOWEST =
  /\/(disk-or-host|search-evidence|probe-proof|assessment|ssh|live-etcd|real-database|real-memory|follow-advice|error-rates|config-files|worlds|explain|real-etcd|interrupts|machines|states-of-\w+)\.long\.test\.ts$/;

class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // Some mock tests are slow too. They come first, because switching to them discards a worker's loaded modules.
    const rank = ({ moduleId, project }: TestSpecification): number =>
      project.name === 'mock' ? 0 : SLOWEST.test(moduleId) ? 1 : 2;
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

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
    reporters: ['./test/support/progress-reporter.ts', 'minimal'],
    globalSetup: ['test/support/global-setup.ts'],
    sequence: { sequencer: SlowestFirst },
    maxWorkers: WORKERS[mode] ?? 2,
    projects: (MODES[mode] ?? [{ name: 'any', include: [ALL] }]).map((files) => ({
      // Their scripts build first. `vi.mock` works only on the sources.
      plugins: ['short', 'long', 'alone'].includes(files.name) ? [fromCompiled] : [],
      test: {
        ...files,
        sequence: { groupOrder: files.name === 'alone' ? 2 : 1 },
        ...(files.name === 'alone' && { maxWorkers: 1 }),
        server: { deps: { external: [/\/dist\/(common|harness|server)\//] } },
        setupFiles: ['test/support/property-seed.ts'],
        // Ends a test that hangs, but not one that is slow on a busy machine.
        testTimeout: 300_000,
        // Installing and building takes minutes.
        hookTimeout: mode === 'install' ? 900_000 : 300_000,
        // Starting and warming up a member can take a minute on a busy machine. A test sets no shorter limit of its own.
        expect: { poll: { timeout: 200_000 } },
        // Node.js would read these certificates at each of a thousand starts. Only an installation needs them, for the registry.
        env: ['short', 'long'].includes(mode) ? { NODE_EXTRA_CA_CERTS: '' } : {},
        pool: 'forks',
        execArgv: WORKER_FLAGS,
      },
    })),
  },
}));
