import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import {
  findSharedStorage,
  sharedStorage,
  type Round,
} from '../../../../../src/harness/jobs/disk/fleet/shared-storage.ts';
import { noProgress } from '../../../../support/no-progress.ts';

const HOSTS = ['a', 'b', 'c', 'd'];

/** Rounds in which the hosts of one group slow each other down, with noise of up to `noise`. */
function rounds(groups: readonly string[], factor: number, noise: number, seed: number): Round[] {
  const random = seededRandom(seed);
  const noisy = (ms: number): number => ms * (1 + noise * random.float());
  const isTogether = (x: string, y: string): boolean => groups.some((group) => group.includes(x) && group.includes(y));
  return Array.from({ length: 5 }, () => ({
    quietMs: Object.fromEntries(HOSTS.map((host) => [host, noisy(2)])),
    busyMs: Object.fromEntries(
      HOSTS.map((writer) => [
        writer,
        Object.fromEntries(HOSTS.map((host) => [host, noisy(isTogether(writer, host) ? 2 * factor : 2)])),
      ]),
    ),
  }));
}

describe('storage shared between hosts', () => {
  it('is found for all hosts that slow each other down, and for no others', () => {
    for (let seed = 1; seed <= 200; seed++) {
      expect(sharedStorage(HOSTS, rounds(['ab'], 3, 0.4, seed))).toEqual([['a', 'b']]);
      expect(sharedStorage(HOSTS, rounds(['acd'], 3, 0.4, seed))).toEqual([
        ['a', 'c'],
        ['a', 'd'],
        ['c', 'd'],
      ]);
      expect(sharedStorage(HOSTS, rounds([], 1, 0.4, seed))).toEqual([]);
    }
  });

  it('is not reported if the slowdown is in one direction only', () => {
    const oneWay = rounds([], 1, 0, 1).map(({ quietMs, busyMs }) => ({
      quietMs,
      busyMs: { ...busyMs, a: { ...busyMs['a'], b: 20 } },
    }));
    expect(sharedStorage(HOSTS, oneWay)).toEqual([]);
  });

  it('is not reported for slowdowns small enough to be CPU noise', () => {
    const tiny = rounds(['ab'], 2, 0, 1).map(({ quietMs, busyMs }) => ({
      quietMs: Object.fromEntries(Object.entries(quietMs).map(([host, ms]) => [host, ms / 40])),
      busyMs: Object.fromEntries(
        Object.entries(busyMs).map(([writer, syncs]) => [
          writer,
          Object.fromEntries(Object.entries(syncs).map(([host, ms]) => [host, ms / 40])),
        ]),
      ),
    }));
    expect(sharedStorage(HOSTS, tiny)).toEqual([]);
  });

  it('is not reported without measurements', () => {
    expect(sharedStorage(HOSTS, [])).toEqual([]);
  });
});

it('returns undefined if the shared storage check is interrupted', async () => {
  const environment = { clock: realClock(), signal: AbortSignal.abort(), progress: noProgress };
  expect(await findSharedStorage([], undefined, environment)).toBeUndefined();
});
