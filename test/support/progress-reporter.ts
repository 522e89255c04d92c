/**
 * Prints progress, the time of each slow file, the skipped tests, and the command that repeats each failed file. Vitest adds
 * failures and totals.
 */
import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const PROGRESS_LINES = 10;
/** Files that take longer are listed with their time. `SLOW_FILE_S=0` lists every file. */
const SLOW_FILE_MS = 1_000 * Number(process.env['SLOW_FILE_S'] ?? 30);

export default class ProgressReporter implements Reporter {
  private files = 0;
  private finished = 0;
  private startMs = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.files = specifications.length;
    this.finished = 0;
    this.startMs = performance.now();
  }

  onTestModuleEnd(module: TestModule): void {
    const { duration } = module.diagnostic();
    if (duration > SLOW_FILE_MS) console.log(`  ${module.relativeModuleId} took ${Math.round(duration / 1_000)} s`);
    if (++this.finished % Math.ceil(this.files / PROGRESS_LINES) !== 0) return;
    const elapsedS = Math.round((performance.now() - this.startMs) / 1_000);
    console.log(`${this.finished} of ${this.files} files in ${elapsedS} s`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const lines = modules.flatMap(skippedIn).sort();
    if (lines.length > 0) console.log(`\nSkipped:\n${lines.join('\n')}`);
    const commands = modules.filter((module) => !module.ok()).map(repeatCommand);
    if (commands.length > 0) console.log(`\nTo repeat the failures:\n${commands.join('\n')}`);
  }
}

function repeatCommand({ relativeModuleId: file }: TestModule): string {
  const variables = ['PROPERTY_SEED', 'ETCD', 'ETCDCTL'].flatMap((name) =>
    process.env[name] ? `${name}=${process.env[name]}` : [],
  );
  const script = /\.install\./.test(file)
    ? 'run test:install'
    : /\.(long|mock|alone)\./.test(file)
      ? 'run test:long'
      : 'test';
  return `  ${[...variables, 'npm', script, '--', file].join(' ')}`;
}

/** One line for each skipped test, or for its group if all of that was skipped. */
function skippedIn(module: TestModule): string[] {
  const names = [...module.children.allTests('skipped')].map((test) => {
    const result = test.result();
    if (result.state === 'skipped' && result.note !== undefined) return `${test.fullName} (${result.note})`;
    return test.parent.type === 'suite' && test.parent.state() === 'skipped' ? test.parent.fullName : test.fullName;
  });
  return [...new Set(names)].map((name) => `  ${module.relativeModuleId}: ${name}`);
}
