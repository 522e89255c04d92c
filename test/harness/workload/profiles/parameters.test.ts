import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  loadProfile,
  loadProfiles,
  loadWhenSet,
  listProfileErrors,
  findProfilesForParameters,
  profileText,
} from '../../../../src/harness/workload/profiles/load.ts';
import type { Profile } from '../../../../src/harness/workload/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-parameters-'));
afterAll(() => rmSync(folder, { recursive: true }));

const OWN = `schemaVersion: 1
name: own
description: $writes is text here
parameters:
  writes: { default: 20/s, description: Writes a second }
  keys: { default: 100, description: Keys }
phases:
  - { name: load, kind: hold, duration: 10s }
objects:
  key: { resource: configmaps, count: $keys, size: 1KiB }
sources:
  - { name: writes, model: update, object: key, arrivals: { kind: constant, rate: $writes } }
`;

function saved(text: string): string {
  const file = join(folder, 'own.yaml');
  writeFileSync(file, text);
  return file;
}

const load = (name: string, parameters: Record<string, string>): Profile => loadProfiles([name], { parameters })[0]!;

function rateOf({ sources, objects }: Profile, model: string, resource?: string): number {
  const chosen = sources.filter(
    (one) => one.model === model && (!('object' in one) || objects[one.object]!.resource === resource),
  );
  return chosen.reduce((sum, { arrivals }) => sum + ('rate' in arrivals ? arrivals.rate! : 0), 0);
}

describe('workload profile parameters', () => {
  it('can have a default that depends on another parameter', () => {
    const text = OWN.replace('default: 100,', 'default: 100, defaultWith: { writes=5/s: 7 },');
    const sets = [{ writes: '5/s' }, { writes: '6/s' }, { writes: '5/s', keys: '3' }];
    expect(sets.map((set) => load(saved(text), set).objects['key']!.count)).toEqual([7, 100, 3]);
    expect(listProfileErrors(saved(text.replace('writes=5/s', 'write=5/s')))).toMatchObject([{ line: 6 }]);
  });

  it('take their default or the given value, in forms such as 2k and 120/min', () => {
    const file = saved(OWN);
    expect(loadProfile(file)).toMatchObject({ description: '$writes is text here', objects: { key: { count: 100 } } });
    expect(load(file, { keys: '2,000' })).toMatchObject({ objects: { key: { count: 2_000 } }, set: { keys: '2,000' } });
    const rates = ['2k', '300', '120/min'].map((writes) => rateOf(load(file, { writes }), 'update', 'configmaps'));
    expect(rates).toEqual([2_000, 300, 2]);
    expect(rateOf(load('event-flood', { 'events-per-second': '2000' }), 'create', 'events')).toBe(2_000);
  });

  it('apply only to the profiles that define them', () => {
    const parameters = { jobs: '50', 'controller-qps': '50' };
    const profiles = loadProfiles(['ci-200-jobs', 'kubectl-apply-storm', 'event-flood'], { parameters });
    expect(profiles.map(({ set }) => set)).toEqual([parameters, { 'controller-qps': '50' }, undefined]);
    expect(JSON.parse(JSON.stringify(profiles))).toEqual(profiles);
  });

  it('can be used to look up the built-in profiles that define them', () => {
    expect(findProfilesForParameters(['controller-qps', 'deployments'])).toEqual(['kubectl-apply-storm']);
    expect(findProfilesForParameters(['controller-qps'])).toEqual(['ci-200-jobs', 'kubectl-apply-storm']);
    expect(findProfilesForParameters(['jobs', 'events-per-second'])).toEqual(['ci-200-jobs', 'event-flood']);
    expect(() => findProfilesForParameters(['users'])).toThrow(
      /--set users: unknown parameter; ci-200-jobs accepts jobs, .* accepts deployments/,
    );
  });

  it.each([
    [
      'ci-200-jobs',
      { job: '5' },
      '--set job: unknown parameter; did you mean jobs? ci-200-jobs accepts jobs, job-duration,',
    ],
    ['ci-200-jobs', { constructor: '5' }, '--set constructor: unknown parameter'],
    ['quota-fill', { jobs: '5' }, 'no parameters are defined in quota-fill. "jobs" is a parameter of ci-200-jobs.'],
    ['ci-200-jobs', { jobs: '0' }, '--set jobs=0: must be a whole number from 1 to 150,000'],
    ['ci-200-jobs', { jobs: '2.5' }, '--set jobs=2.5: must be a whole number'],
    ['ci-200-jobs', { jobs: '$job-duration' }, '--set jobs=$job-duration: "$job-duration" is not a number'],
    ['ci-200-jobs', { 'job-duration': '8' }, 'use a number followed by one of ms, s, m, h'],
    ['kubectl-apply-storm', { change: 'tag' }, '--set change=tag: unknown value "tag"; allowed: new, image'],
    ['kubectl-apply-storm', { deployments: '9000', replicas: '9' }, 'is 81,000 pods; the maximum is 50,000'],
  ])('of %s reject the invalid setting %j', (name, parameters, message) => {
    expect(() => load(name, parameters)).toThrow(message);
  });

  it.each([
    ['rate: $writes', 'rate: $write', 12, 'unknown parameter "write": add it under parameters, or use writes, keys'],
    ['rate: $writes', 'rate: $writes/s', 12, 'a parameter must be the entire value'],
    ['count: $keys', 'count: 5', 6, 'parameters.keys: unused parameter'],
    ['default: 20/s', 'default: fast', 12, '"fast" is not a rate'],
    [', description: Keys', '', 6, 'parameters.keys.description: missing'],
  ])('report an error with its line number if "%s" is replaced with "%s" in the YAML', (from, to, line, text) => {
    expect(listProfileErrors(saved(OWN.replace(from, to)))).toEqual([
      { line, text: expect.stringContaining(text) as string },
    ]);
  });

  it.each([
    ['podObject: app-pod', 'podObject: pod', 'object: manifest\n      replicaSetObject', 'unknown object "pod"'],
    ['growth: 21B', 'count: 21', 'replica-set:', 'computes count and preload for object "replica-set"'],
    ['name: controllers\n    object: manifest', 'name: controllers\n    object: x', 'object: x', 'unknown object "x"'],
  ])(
    'report an error with its line number if "%s" is replaced with "%s" in the YAML’s whenSet section',
    (from, to, place, message) => {
      const text = profileText('kubectl-apply-storm').replace(from, to);
      const line = text.slice(0, text.indexOf(place)).split('\n').length;
      expect(() => loadWhenSet(saved(text))).toThrow(new RegExp(`own.yaml:${line}: .*${message}`));
    },
  );
});

describe('--nodes and --pods', () => {
  const podsOf = ({ objects }: Profile): number | undefined => objects['running-pod']?.preload;

  it('scale the pod count with the node count, unless --pods is given', () => {
    const sizes = [{ nodes: 300 }, { nodes: 300, pods: 50 }, { pods: 50 }];
    for (const name of ['steady-state', 'event-flood']) {
      expect(sizes.map((size) => podsOf(loadProfile(name, size)))).toEqual([9_000, 50, 50]);
    }
  });

  it.each([10, 300])('add the background load of %d nodes to a profile, without duplicates', (nodes) => {
    const profile = loadProfiles(['ci-200-jobs'], { nodes, parameters: { jobs: '50' } })[0]!;
    expect(rateOf(profile, 'update', 'leases/kube-node-lease')).toBeCloseTo(nodes / 10);
    expect(rateOf(profile, 'update', 'minions')).toBeCloseTo(nodes / 300);
    expect([rateOf(profile, 'health'), rateOf(profile, 'compact')]).toEqual([2, expect.closeTo(1 / 300, 6)]);
    const leases = Object.values(profile.objects).filter(({ resource }) => resource === 'leases/kube-node-lease');
    expect(leases.map(({ preload }) => preload)).toEqual([nodes]);
    const podWatches = profile.watches.filter(({ object }) => profile.objects[object]!.resource === 'pods');
    expect(podWatches.map(({ count }) => count)).toEqual([2]);
  });

  it('leave the profile’s own objects and requests unchanged, and add steady background load', () => {
    const [alone, both] = [loadProfile('event-flood'), loadProfile('event-flood', { nodes: 20 })];
    expect(both.sources.slice(0, alone.sources.length)).toEqual(alone.sources);
    expect(both.objects).toMatchObject({ event: alone.objects['event']!, 'cluster-event': { preload: 500 } });
    expect(both.sources.slice(alone.sources.length).filter(({ pace }) => pace !== 'steady')).toEqual([]);
    const rates = [20, 2_000].map((nodes) =>
      rateOf(loadProfile('large-objects', { nodes }), 'update', 'leases/kube-node-lease'),
    );
    expect(rates).toEqual([50, 200]);
  });

  it('add background nodes or pods only if the profile does not already scale with that flag', () => {
    const file = saved(OWN.replace('count: $keys', 'per: node, count: $keys'));
    expect(Object.keys(loadProfile(file, { nodes: 5 }).objects)).toEqual(['key']);
    const { objects } = loadProfile(file, { nodes: 5, pods: 70 });
    expect([objects['key']?.count, objects['running-pod']?.count, objects['node']]).toEqual([500, 70, undefined]);
  });
});
