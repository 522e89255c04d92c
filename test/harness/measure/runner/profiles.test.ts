import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { judgeRun } from '../../../../src/harness/rules/run/reasons.ts';
import { loadProfile, profileNames, profileText } from '../../../../src/harness/measure/runner/index.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { dryRun, profileJsonSchema } from '../../../../src/harness/workload/index.ts';
import { buildRun } from '../../../support/run-builder.ts';

describe('the built-in workload profiles', () => {
  it.each(profileNames())('%s is valid, is named after its file, and yields a request schedule', (name) => {
    const profile = loadProfile(name);
    expect(profile.name).toBe(name);
    const { sources } = dryRun({ profile, seed: 1, durationS: 5 });
    expect(sources.some(({ requestsPerS, clients }) => (requestsPerS ?? 0) > 0 || (clients ?? 0) > 0)).toBe(true);
  });

  it.each(profileNames())('%s cites a source for every number', (name) => {
    const bare = profileText(name)
      .split('\n')
      // Names of objects and sources, and prose, may hold digits; numbers are what follows a colon, brace or bracket.
      .filter((line) => /[:[{,]\s*\d/.test(line) && !/^\s*(schemaVersion|description|value|name):/.test(line))
      .filter((line) => !line.includes('#') && !line.includes('source:'));
    expect(bare).toEqual([]);
  });

  /** A run without a disk probe that measured every class of the thresholds. */
  const measured = (name: string, total: Partial<Run['total']> = {}): Run => {
    const { disk: _disk, ...run } = buildRun({ durationS: 3 });
    const whole = { ...run.total, ...total };
    const thresholds = loadProfile(name).thresholds.map(({ metric, comparison, value }) => ({
      metric,
      comparison,
      value,
    }));
    const classes = thresholds.flatMap(({ metric }) => /^operations\.([^.]+)\./.exec(metric)?.[1] ?? []);
    const operations = Object.fromEntries(classes.map((each) => [each, whole]));
    return { ...run, total: whole, operations, profile: { ...run.profile, name, thresholds } };
  };

  it.each(profileNames())('%s has thresholds only on metrics that a run measures', (name) => {
    expect(judgeRun(measured(name)).filter((one) => one.id === 'limit' && one.measured === undefined)).toEqual([]);
  });

  it('quota-fill passes only if most writes are refused', () => {
    expect(judgeRun(measured('quota-fill', { scheduled: 1_000, completed: 400, errors: 600 }))[0].verdict).toBe('pass');
    expect(judgeRun(measured('quota-fill', { scheduled: 1_000, completed: 1_000, errors: 0 }))[0].verdict).toBe('fail');
    expect(judgeRun(measured('quota-fill', { scheduled: 1_000, completed: 0, errors: 1_000 }))[0].verdict).toBe('fail');
  });

  /** UPDATE_GOLDEN=1 writes the file again, for example after a new workload model. */
  it('come with their current JSON Schema', () => {
    const file = join(import.meta.dirname, '../../../../profiles/profile.schema.json');
    const current = `${JSON.stringify(profileJsonSchema(), null, 2)}\n`;
    if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(file, current);
    expect(readFileSync(file, 'utf8')).toBe(current);
  });

  it('steady-state scales its heartbeat rate with --nodes and its pod count with --pods', () => {
    const rate = (nodes: number) =>
      dryRun({ profile: loadProfile('steady-state', { nodes, pods: 10 }), seed: 1 }).sources.find(
        ({ source }) => source === 'heartbeats',
      )?.requestsPerS;
    expect([rate(100), rate(5_000)]).toEqual([10, 500]);
    expect(loadProfile('steady-state', { pods: 123 }).objects['running-pod']?.preload).toBe(123);
  });
});

describe('dryRun', () => {
  it('refuses a rate that no generator can send', () => {
    const profile = loadProfile('event-flood');
    expect(() => dryRun({ profile, seed: 1, rateScale: 1e9 })).toThrow(
      /^event-flood: source "events" has a rate of [\d,]+\/s; the maximum is 2,000,000\/s$/,
    );
  });
});

describe('loadProfile', () => {
  it('lists the shipped profiles if a name is unknown', () => {
    expect(() => loadProfile('kubectl-storm')).toThrow(/unknown profile "kubectl-storm": .*kubectl-apply-storm/);
  });

  it('loads a file, or says what is wrong with it', () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
    try {
      const file = join(directory, 'mine.yaml');
      writeFileSync(file, profileText('mixed-read-write'));
      expect(loadProfile(file).name).toBe('mixed-read-write');
      writeFileSync(file, 'a: [');
      expect(() => loadProfile(file)).toThrow(/mine.yaml is not valid YAML: /);
      expect(() => loadProfile(join(directory, 'none.yaml'))).toThrow(/cannot read profile .*none.yaml: ENOENT/);
      expect(() => loadProfile(`${directory}/`)).toThrow(/is not a file/);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
