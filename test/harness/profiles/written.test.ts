/** What people write in a profile of their own. */
import { expect, it } from 'vitest';
import { composeProfile, parseProfile, type Profile, idleSourcesWarning } from '../../../src/harness/workload/index.ts';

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
])('reads a threshold on %s of %s', (metric, written, value) => expect(valueOf(metric, written)).toBe(value));

it.each([
  ['responseMs.p99', '5%', /thresholds.0.value: .*such as 100ms/],
  ['errors', '100ms', /not a valid value for total.errors/],
])('refuses a threshold on %s of %s', (metric, written, error) =>
  expect(() => valueOf(metric, written)).toThrow(error),
);

it.each([
  [{ kind: 'constant', rate: '1/min' }, true],
  [{ kind: 'recorded', offsets: ['1s'] }, true],
  [{ kind: 'constant', rate: '6/min' }, false],
  [{ kind: 'closed', clients: 1 }, false],
])('knows whether %j sends nothing after the warm-up: %s', (arrivals, isSilent) => {
  const profile = profileWith({ warmup: '2s', sources: [{ name: 'rare', model: 'health', arrivals }] });
  expect(idleSourcesWarning({ profile, seed: 1 })).toEqual(
    isSilent ? expect.stringMatching(/"rare" in the 13 s/) : undefined,
  );
});
