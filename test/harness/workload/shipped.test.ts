/** Histories of gates and nightly runs compare runs of a profile across releases, so its load without parameters must not change. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadProfile, profileNames } from '../../../src/harness/workload/profiles/load.ts';
import { fitProfile, type Profile } from '../../../src/harness/workload/index.ts';
import { valueBytes } from '../../../src/harness/workload/simulate.ts';
import { sentBy } from './sent.ts';

const FILE = join(import.meta.dirname, '../../golden/shipped-loads.json');
const OPERATIONS = 300;

/** Of the profile's numbers, and of the time, object and size of its first requests. */
function digestOf(profile: Profile): string {
  const { warmup, phases, objects, sources, watches, actions, memberFlags } = profile;
  const requests = sentBy(profile, OPERATIONS).map(({ atMs, call }) => [
    atMs.toFixed(3),
    call.pageOf ?? call.class,
    call.write?.object,
    valueBytes(call),
  ]);
  const load = [warmup, phases, objects, sources, watches, actions, memberFlags, requests];
  const json = JSON.stringify(load, (key, value) => (key === 'serializable' && value === false ? undefined : value));
  return createHash('sha256').update(json).digest('hex').slice(0, 16);
}

it('keeps the requests of every built-in profile unchanged, at full length and at 10 s', () => {
  const digests = Object.fromEntries(
    profileNames().map((name) => {
      const profile = loadProfile(name);
      return [name, [profile, fitProfile(profile, { durationS: 10 })].map(digestOf).join(' ')];
    }),
  );
  if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(FILE, `${JSON.stringify(digests, null, 2)}\n`);
  expect(digests).toEqual(JSON.parse(readFileSync(FILE, 'utf8')));
});
