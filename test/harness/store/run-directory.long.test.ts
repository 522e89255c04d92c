import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { OperationError, UsageError } from '../../../src/common/base/errors.ts';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { loadRun } from '../../../src/harness/store/read-result.ts';
import { writeRunDirectory } from '../../../src/harness/jobs/run-directory.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { buildRun } from '../../support/run-builder.ts';

const top = mkdtempSync(join(tmpdir(), 'etcdmark-runs-'));
afterAll(() => rmSync(top, { recursive: true, force: true }));

let root = '';
let count = 0;
beforeEach(() => {
  root = join(top, `root-${count++}`);
});

const run = runResult(buildRun({ durationS: 3 }));
const NAME = '2026-03-14T09-26-53Z-kubectl-apply-storm';

describe('writeRunDirectory', () => {
  it('stores the run result with all its reports', async () => {
    const paths = await writeRunDirectory(run, { root });
    expect(paths.directory).toBe(join(root, NAME));
    const files = ['junit.xml', 'latency.hlog', 'metrics.prom', 'report.html', 'run.json', 'summary.md'];
    expect(readdirSync(paths.directory).sort()).toEqual(files);
    expect(await loadRun(paths.directory)).toEqual(withHeadline(run));
    expect(await loadRun(paths.run)).toEqual(withHeadline(run));
  });

  it('stores a result that renders the same HTML report when read back', async () => {
    const paths = await writeRunDirectory(run, { root });
    expect(await render(await loadRun(paths.directory), 'html')).toBe(readFileSync(paths.report, 'utf8'));
  });

  it('adds a numeric suffix instead of writing to an existing directory', async () => {
    const first = await writeRunDirectory(run, { root });
    writeFileSync(first.report, 'edited by hand');
    const second = await writeRunDirectory(run, { root });
    expect(second.directory).toBe(join(root, `${NAME}-2`));
    expect(readFileSync(first.report, 'utf8')).toBe('edited by hand');
  });

  it('picks another name if a symlink has the name of the run directory', async () => {
    mkdirSync(join(root, 'elsewhere'), { recursive: true });
    symlinkSync(join(root, 'elsewhere'), join(root, NAME));
    symlinkSync(join(root, 'nowhere'), join(root, `${NAME}-2`));
    const paths = await writeRunDirectory(run, { root });
    expect(paths.directory).toBe(join(root, `${NAME}-3`));
    expect(readdirSync(join(root, 'elsewhere'))).toEqual([]);
  });

  it('sanitizes the profile name to prevent path traversal', async () => {
    const odd = { ...run, profile: { ...run.profile, name: '../../etc/x y\0.yaml' } };
    const paths = await writeRunDirectory(odd, { root });
    expect(paths.directory).toBe(join(root, '2026-03-14T09-26-53Z-etc-x-y-.yaml'));
    const nameless = await writeRunDirectory({ ...run, profile: { name: '...' } }, { root });
    expect(nameless.directory).toBe(join(root, '2026-03-14T09-26-53Z-run'));
  });

  it('marks an incomplete run in every report', async () => {
    const paths = await writeRunDirectory(runResult({ ...run, partial: true }), { root });
    expect(readFileSync(paths.report, 'utf8')).toContain('stopped early');
    expect(readFileSync(join(paths.directory, 'summary.md'), 'utf8')).toContain('stopped early');
    expect(readFileSync(join(paths.directory, 'junit.xml'), 'utf8')).toContain('cut short');
    expect(readFileSync(join(paths.directory, 'metrics.prom'), 'utf8')).toContain('etcdmark_run_partial 1');
  });

  it('names the path that it could not write', async () => {
    writeFileSync(join(top, 'file'), '');
    const bad = join(top, 'file', 'below');
    await expect(writeRunDirectory(run, { root: bad })).rejects.toThrow(OperationError);
    await expect(writeRunDirectory(run, { root: bad })).rejects.toThrow(/cannot store the run under .*not a directory/);
  });
});

describe('loadRun', () => {
  it('rejects a path that does not exist, and names it', async () => {
    await expect(loadRun(join(root, 'none'))).rejects.toThrow(UsageError);
    await expect(loadRun(join(root, 'none'))).rejects.toThrow(/none does not exist: use a run\.json/);
  });

  it('refuses a directory without runs', async () => {
    mkdirSync(root, { recursive: true });
    await expect(loadRun(root)).rejects.toThrow(
      /contains no results: use a directory created by run, assess or probe --history/,
    );
  });

  it('reads the only run in a directory, and fails with a list of runs if there are several', async () => {
    const { directory } = await writeRunDirectory(run, { root });
    expect(await loadRun(root)).toEqual(withHeadline(run));
    await writeRunDirectory(run, { root });
    await expect(loadRun(root)).rejects.toThrow(`contains several runs: use one of ${directory}`);
  });

  it('rejects a truncated result file', async () => {
    const paths = await writeRunDirectory(run, { root });
    const cut = join(root, 'cut.json');
    writeFileSync(cut, readFileSync(paths.run, 'utf8').slice(0, 5000));
    await expect(loadRun(cut)).rejects.toThrow(/cut\.json is truncated/);
  });

  it('rejects a named pipe without waiting for it', async () => {
    mkdirSync(root, { recursive: true });
    const pipe = join(root, 'pipe');
    execFileSync('mkfifo', [pipe]);
    await expect(loadRun(pipe)).rejects.toThrow(/not a file/);
  });
});
