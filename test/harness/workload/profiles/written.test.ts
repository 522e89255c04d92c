/** What people write in a profile of their own. */
import { expect, it } from 'vitest';
import {
  gateProfileNames,
  loadProfile,
  loadProfiles,
  loadWhenSet,
  profileNames,
} from '../../../../src/harness/workload/profiles/load.ts';
import { withSlo } from '../../../../src/harness/measure/runner/objective.ts';
import { parseSlo } from '../../../../src/harness/workload/slo.ts';
import {
  dryRun,
  profileWarnings,
  validateProfile,
  composeProfile,
  parseProfile,
  type Profile,
  idleSourcesWarning,
} from '../../../../src/harness/workload/index.ts';

function profileWith(more: object): Profile {
  const phases = [{ name: 'usual', kind: 'hold', duration: '13s' }];
  const sources = [{ name: 'checks', model: 'health', arrivals: { kind: 'constant', rate: '1/s' } }];
  const written = { schemaVersion: 1, name: 'mine', description: 'Mine', phases, sources, ...more };
  return composeProfile(parseProfile(written, 'mine.yaml'), () => undefined);
}

const valueOf = (metric: string, value: unknown): number =>
  profileWith({ thresholds: [{ metric: `total.${metric}`, comparison: '<', value }] }).thresholds[0]!.value;

it.each([
  ['responseMs.p99', '100ms', 100],
  ['serviceMs.max', '1.5 s', 1500],
  ['responseMs.p50', '150', 150],
  ['responseMs.count', '2k', 2000],
  ['errorShare', '1%', 0.01],
  ['errorShare', '0.01', 0.01],
  ['ratePerS', '600/min', 10],
  ['errors', 0, 0],
])('parses a threshold on %s written as %s', (metric, written, value) => expect(valueOf(metric, written)).toBe(value));

it.each([
  ['responseMs.p99', '5%', /thresholds.0.value: .*such as 100ms/],
  ['errors', '100ms', /not a valid value for total.errors/],
])('rejects a threshold on %s with the invalid value %s', (metric, written, error) =>
  expect(() => valueOf(metric, written)).toThrow(error),
);

it.each([
  [{ kind: 'constant', rate: '1/min' }, true],
  [{ kind: 'recorded', offsets: ['1s'] }, true],
  [{ kind: 'constant', rate: '6/min' }, false],
  [{ kind: 'closed', clients: 1 }, false],
])(
  'warns only if a request schedule sends nothing after the warm-up (schedule %j, warns: %s)',
  (arrivals, isSilent) => {
    const profile = profileWith({ warmup: '2s', sources: [{ name: 'rare', model: 'health', arrivals }] });
    expect(idleSourcesWarning({ profile, seed: 1 })).toEqual(
      isSilent ? expect.stringMatching(/"rare" in the 13 s/) : undefined,
    );
  },
);

it.each(['p95<20ms', 'p(99.9) < 1s', 'errors<1%', 'errors<=20%'])(
  'parses the threshold %s in a profile the same way as in --slo',
  (text) => {
    const limits = ({ thresholds }: Profile) => thresholds.map((threshold) => ({ ...threshold, source: '' }));
    expect(limits(profileWith({ thresholds: [text] }))).toEqual(limits(withSlo(profileWith({}), parseSlo(text))));
  },
);

it.each(['p95<20', 'fast', 5, null])('rejects the invalid threshold %j, and shows a valid example', (written) => {
  expect(() => profileWith({ thresholds: [written] })).toThrow(/thresholds.0: .*p99<50ms/);
});

it('reports all validation errors in a threshold definition', () => {
  const errors = validateProfile({ thresholds: [{ metric: 'speed', comparison: '!', value: 1 }] });
  expect(errors.filter(({ path }) => path[0] === 'thresholds').map(({ path }) => path[2])).toEqual([
    'metric',
    'comparison',
  ]);
});

const KEY = { resource: 'keys', count: 100, size: '100B' };
const source = (model: string, more = {}, rate = '10/s') => ({
  name: model,
  model,
  object: 'key',
  arrivals: { kind: 'constant', rate },
  ...more,
});
const withPhase = (phase: object, sources = [source('put')]): Profile =>
  profileWith({ objects: { key: KEY }, sources, phases: [{ name: 'load', duration: '10s', ...phase }] });
const CLOSED = [source('put', { arrivals: { kind: 'closed', clients: 5 } })];

it.each([
  [{ kind: 'ramp', from: 0, to: '200/s' }, 1_000],
  [{ kind: 'ramp', from: '300/s', to: '6000/min' }, 2_000],
  [{ kind: 'hold', level: '20/s' }, 200],
  [{ kind: 'burst', level: '400/s' }, 4_000],
  [{ kind: 'ramp', from: 1, to: '3' }, 800],
])('splits the rate of the load phase %j among all request sources except those with a fixed rate', (phase, total) => {
  const profile = withPhase(phase, [source('put'), source('get', {}, '30/s'), source('count', { pace: 'steady' })]);
  expect(dryRun({ profile, seed: 1 }).sources.map(({ requests }) => requests)).toEqual([
    total / 4,
    (3 * total) / 4,
    100,
  ]);
});

it.each([
  [{ kind: 'ramp', from: 10, to: '300/s' }, undefined, /both be rates/],
  [{ kind: 'ramp', from: 0, to: 'fast' }, undefined, /phases.0.to: .*such as 300\/s/],
  [{ kind: 'ramp', from: 0 }, undefined, /phases.0.to: missing/],
  [{ kind: 'hold', level: -1 }, undefined, /phases.0.level/],
  [{ kind: 'burst', level: '0/s' }, undefined, /greater than 0/],
  [{ kind: 'hold', level: '5/s' }, CLOSED, /"put" has none/],
  [{ kind: 'hold', level: '5/s' }, [source('put', { pace: 'steady' })], /no source follows/],
])('rejects the load phase %j, which is invalid or does not fit the workload', (phase, sources, error) =>
  expect(() => withPhase(phase, sources)).toThrow(error),
);

it.each([
  [20, undefined, []],
  [21, undefined, ['implausible-level']],
  ['3000/s', undefined, []],
  [300, [source('put', {}, '1/s')], []],
  [1, CLOSED, []],
  [10, CLOSED, ['implausible-level']],
])('warns about a load ramp up to %s only if that is an implausibly high load multiplier', (to, sources, codes) => {
  const profile = withPhase({ kind: 'ramp', from: 0, to }, sources);
  expect(profileWarnings({ profile }).map(({ code }) => code)).toEqual(codes);
});

it.each([
  ['reads and no initial keys', 3, 0, [source('get'), source('list'), source('mixed', { reads: 1 })]],
  ['reads of initial keys', 0, 100, [source('get'), source('list')]],
  ['reads, deletes and puts', 0, 0, [source('get'), source('count'), source('delete'), source('put')]],
  ['gets and a writer that never runs', 1, 0, [source('get'), source('put', {}, '0/s')]],
  ['gets and a writer of new keys only', 1, 0, [source('get'), source('create')]],
  ['lists and creates of the same resource type', 0, 0, [source('list'), source('create', { object: 'other' })]],
  ['gets of new keys', 1, 100, [source('mixed', { reads: 0.5, pick: 'sequential' })]],
  ['gets of padded keys', 1, 100, [source('mixed', { reads: 1, keyBytes: 200 })]],
  ['deletes and no initial keys', 1, 0, [source('delete')]],
  ['130 deletes of 64 keys', 1, 64, [source('delete')]],
  ['130 deletes of 65 keys', 0, 65, [source('delete')]],
])('for a workload with %s, gives %i warnings about requests for nonexistent objects', (_, count, preload, sources) => {
  const profile = profileWith({ objects: { key: { ...KEY, preload }, other: KEY }, sources });
  expect(profileWarnings({ profile }).map(({ code }) => code)).toEqual(new Array(count).fill('missing-objects'));
});

it('does not warn that lists will be empty if the run starts from a backup', () => {
  const profile = withPhase({ kind: 'hold' }, [source('list')]);
  expect([undefined, 'backup.db'].map((snapshot) => dryRun({ profile, seed: 1, snapshot }).warnings?.length)).toEqual([
    1,
    undefined,
  ]);
});

it('gives no warnings for any built-in profile', () => {
  const profiles = [
    ...[...profileNames(), ...gateProfileNames()].flatMap((name) => [
      loadProfile(name),
      loadWhenSet(name),
      loadProfile(name, { nodes: 50 }),
    ]),
    ...['tekton', 'argo'].flatMap((system) => loadProfiles(['ci-200-jobs'], { parameters: { system } })),
  ];
  expect(
    profiles.flatMap((profile) => profileWarnings({ profile }).map(({ text }) => `${profile.name}: ${text}`)),
  ).toEqual([]);
});
