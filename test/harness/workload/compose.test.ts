import { describe, expect, it } from 'vitest';
import { scaleRates, stretchProfile } from '../../../src/harness/workload/compose.ts';
import { composeProfile, measuredMs, parseProfile, type Profile } from '../../../src/harness/workload/index.ts';
import { constant, PODS, profileOf } from './profiles.ts';

const PHASES = [{ name: 'hold', kind: 'hold', duration: '10s' }];
const parse = (name: string, parts: Record<string, unknown>): Profile =>
  parseProfile({ schemaVersion: 1, name, description: name, phases: PHASES, ...parts }, name);

const base = parse('base', {
  objects: { pod: { ...PODS, preload: 10 } },
  sources: [
    { name: 'get', model: 'get', object: 'pod', arrivals: constant('100/s') },
    { name: 'loop', model: 'get', object: 'pod', arrivals: { kind: 'closed', clients: 40 } },
  ],
  watches: [{ name: 'watch', object: 'pod', count: 8 }],
});
const lookup =
  (...profiles: Profile[]) =>
  (name: string) =>
    profiles.find((profile) => profile.name === name);

describe('composeProfile', () => {
  it('adds included profiles and scales their rates and counts', () => {
    const whole = composeProfile(parse('top', { include: [{ profile: 'base', scale: 0.25 }] }), lookup(base));
    expect(whole.include).toEqual([]);
    expect(whole.sources.map((source) => source.arrivals)).toEqual([
      { kind: 'constant', rate: 25 },
      { kind: 'closed', clients: 10 },
    ]);
    expect(whole.objects['pod']).toMatchObject({ count: 25, preload: 3 });
    expect(whole.watches[0]?.count).toBe(2);
  });

  it('multiplies the scales of nested includes', () => {
    const middle = parse('middle', { include: [{ profile: 'base', scale: 0.5 }] });
    const whole = composeProfile(parse('top', { include: [{ profile: 'middle', scale: 0.1 }] }), lookup(base, middle));
    expect(whole.sources[0]?.arrivals).toEqual({ kind: 'constant', rate: 5 });
  });

  it.each<[string, Profile, string]>([
    ['an unknown profile', parse('top', { include: [{ profile: 'none' }] }), 'top includes the unknown profile "none"'],
    [
      'a profile that includes itself',
      parse('top', { include: [{ profile: 'top' }] }),
      'top includes itself: top > top',
    ],
    [
      'a request source name that an included profile also uses',
      parse('top', { include: [{ profile: 'base' }], sources: base.sources.map(asWritten) }),
      'top: the included profile "base" also has "get" under sources',
    ],
    [
      'two request sources with the same name',
      parse('top', { objects: { pod: PODS }, sources: [base.sources[0]!, base.sources[0]!].map(asWritten) }),
      'top: the name "get" is used twice under sources',
    ],
    [
      'two phases with the same name',
      parse('top', { include: [{ profile: 'base' }], phases: [...PHASES, ...PHASES] }),
      'top: the name "hold" is used twice under phases',
    ],
    [
      'an action scheduled after the load ends',
      parse('top', { include: [{ profile: 'base' }], actions: [{ at: '10s', do: 'defragment' }] }),
      'top: action "defragment" at 10 s must start before the phases end at 10 s',
    ],
    [
      'a profile without request sources',
      parse('top', {}),
      'top has no sources: add sources, or include a profile that has them',
    ],
    [
      'an unknown object',
      parse('top', { sources: [{ name: 'a', model: 'count', object: 'nod', arrivals: constant('1/s') }] }),
      'top: source "a" uses the unknown object "nod": add it to objects',
    ],
    [
      'a request source that has no objects to choose from',
      parse('top', {
        objects: { pod: { resource: 'pods', size: '1KiB' } },
        sources: [{ name: 'a', model: 'get', object: 'pod', arrivals: constant('1/s') }],
      }),
      'top: source "a" needs a count above 0 for object "pod"',
    ],
    [
      'a watch that starts at a revision before the initial keys were written',
      parse('top', {
        objects: { pod: { resource: 'pods', size: '1KiB', count: 10, preload: 10 } },
        sources: [{ name: 'a', model: 'get', object: 'pod', arrivals: constant('1/s') }],
        watches: [{ name: 'late', object: 'pod', count: 1, behind: 11 }],
      }),
      'top: watch "late" starts 11 revisions behind, but the preload writes only 10',
    ],
  ])('reports an error for %s', (_, profile, message) => {
    expect(() => composeProfile(profile, lookup(base, profile))).toThrow(message);
  });
});

function asWritten(source: Profile['sources'][number]): Record<string, unknown> {
  return { ...source, arrivals: constant('1/s') };
}

describe('adjusting the duration and rate of a workload profile', () => {
  const profile = profileOf({
    warmup: '4s',
    phases: [
      { name: 'a', kind: 'ramp', duration: '5s', from: 0, to: 1 },
      { name: 'b', kind: 'hold', duration: '15s' },
    ],
    objects: { pod: PODS },
    sources: [{ name: 'get', model: 'get', object: 'pod', arrivals: constant('100/s') }],
    actions: [{ at: '10s', do: 'defragment' }],
  });

  it('shortens the load phases and warm-up proportionally to fit a shorter duration', () => {
    const short = stretchProfile(profile, 5_000);
    expect(measuredMs(short)).toBe(5_000);
    expect(short.warmup).toBe(1_000);
    expect(short.actions[0]?.at).toBe(2_500);
  });

  it('does not lengthen the warm-up for a longer duration', () => {
    expect(stretchProfile(profile, 200_000).warmup).toBe(4_000);
  });

  it('scales request rates but not object counts', () => {
    const twice = scaleRates(profile, 2);
    expect(twice.sources[0]?.arrivals).toEqual({ kind: 'constant', rate: 200 });
    expect(twice.objects).toEqual(profile.objects);
  });
});
