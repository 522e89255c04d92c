import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../src/common/base/errors.ts';
import { parseProfile, profileJsonSchema } from '../../../src/harness/workload/index.ts';
import { MODELS } from '../../../src/harness/workload/models.ts';
import { constant } from './profiles.ts';

const MINIMAL = {
  schemaVersion: 1,
  name: 'x',
  description: 'd',
  phases: [{ name: 'a', kind: 'hold', duration: '5s' }],
};
const parse = (change: Record<string, unknown>) => parseProfile({ ...MINIMAL, ...change }, 'x.yaml');
const source = (change: Record<string, unknown>) =>
  parse({ sources: [{ name: 'q', model: 'get', object: 'pod', arrivals: constant('5/s'), ...change }] });

describe('parseProfile', () => {
  it('reads quantities with units', () => {
    const { phases, sources } = parse({
      phases: [{ name: 'a', kind: 'ramp', duration: '1.5m', from: 0, to: 2 }],
      sources: [{ name: 'q', model: 'count', object: 'pod', arrivals: constant('6/min') }],
    });
    expect(phases[0]).toMatchObject({ duration: 90_000 });
    expect(sources[0]?.arrivals).toEqual({ kind: 'constant', rate: 0.1 });
  });

  it.each<[string, () => unknown, string]>([
    [
      'an unknown unit',
      () => parse({ phases: [{ name: 'a', kind: 'hold', duration: '5sek' }] }),
      'x.yaml: phases.0.duration: unknown unit "sek" in duration "5sek": use a number followed by one of ms, s, m, h, d',
    ],
    [
      'a number without a unit',
      () => parse({ phases: [{ name: 'a', kind: 'hold', duration: 5 }] }),
      'x.yaml: phases.0.duration: must be a duration with a unit, such as "10s"',
    ],
    [
      'a misspelt key in a phase',
      () => parse({ phases: [{ name: 'a', kind: 'hold', duration: '5s', levl: 3 }] }),
      'x.yaml: phases.0: unknown key "levl"; allowed: kind, name, duration, level',
    ],
    [
      'a misspelt top-level key, reported as unknown rather than missing',
      () => parse({ phases: undefined, fases: [] }),
      'x.yaml: unknown key "fases"; allowed: schemaVersion, name, description, leavesOut, learned, parameters, include, cluster, warmup, phases, objects, sources, watches, actions, thresholds, memberFlags, whenSet',
    ],
    [
      'an option that belongs to another request type',
      () => source({ page: 500 }),
      'x.yaml: sources.0: unknown key "page"; allowed: model, name, arrivals, object, pace, per, serializable',
    ],
    [
      'an unknown request type',
      () => source({ model: 'gett' }),
      `x.yaml: sources.0.model: unknown value "gett"; allowed: ${MODELS.map(({ name }) => name).join(', ')}`,
    ],
    [
      'an unknown value',
      () => source({ pace: 'fast' }),
      'x.yaml: sources.0.pace: unknown value "fast"; allowed: phases, steady',
    ],
    ['a quoted version', () => parse({ schemaVersion: '1' }), 'x.yaml: schemaVersion: must be 1, without quotes'],
    ['a missing key', () => parse({ description: undefined }), 'x.yaml: description: missing'],
    [
      'a phase with a duration of 0',
      () => parse({ phases: [{ name: 'a', kind: 'pause', duration: '0s' }] }),
      'x.yaml: phases.0.duration: the phase duration must be greater than 0',
    ],
    [
      'a threshold on an unknown metric',
      () => parse({ thresholds: [{ metric: 'total.responseMs.median', comparison: '<', value: 1 }] }),
      'x.yaml: thresholds.0.metric: unknown metric: use total.STAT or operations.CLASS.STAT (such as total.responseMs.p95), server.dbSizeBytes, server.dbInUseBytes or server.walSizeBytes',
    ],
    [
      'a newer schema version',
      () => parse({ schemaVersion: 2 }),
      'x.yaml: schemaVersion 2 is newer than 1, the latest that this version of etcdmark supports',
    ],
    [
      'a median object size above the p99 size',
      () => parse({ objects: { pod: { resource: 'pods', size: { p50: '4KiB', p99: '2KiB', max: '8KiB' } } } }),
      'x.yaml: objects.pod.size: size must satisfy p50 <= p99 <= max',
    ],
    [
      'a value size too small for the header that identifies each write',
      () => parse({ objects: { pod: { resource: 'pods', size: '10B' } } }),
      'x.yaml: objects.pod.size: the value size must be between 24 B and 100 MiB',
    ],
  ])('rejects a profile with %s', (_, act, message) => {
    expect(act).toThrow(new UsageError(message));
  });

  it.each([null, 'text', 5, [], {}])('refuses %j, which is not a profile', (data) => {
    expect(() => parseProfile(data, 'x.yaml')).toThrow(UsageError);
  });
});

describe('profileJsonSchema', () => {
  it('forbids unknown keys and describes units', () => {
    const schema = JSON.stringify(profileJsonSchema());
    expect(schema).toContain('"additionalProperties":false');
    expect(schema).toContain('A duration: a number followed by one of ms, s, m, h, d');
    expect(profileJsonSchema()['required']).toEqual(['schemaVersion', 'name', 'description', 'phases']);
  });
});
