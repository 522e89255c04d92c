/** Judges again what `npm run bench -- record-stacks` recorded on real storage stacks. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { probeResult } from '../../../../src/harness/rules/disk/probe.result.ts';
import { applyRemedy, CLEAR_FAULTS } from '../../../bench/support/stacks.mjs';

const recordings = JSON.parse(gunzipSync(readFileSync(new URL('recorded-stacks.json.gz', import.meta.url))).toString());

describe.each(Object.entries(CLEAR_FAULTS))('the storage setup %s', (name, { settings, cause }) => {
  const { before, remedied, after } = recordings[name];

  it(`fails with the cause ${cause}`, () => {
    expect(probeResult(before)).toMatchObject({ diskVerdict: 'fail', causeCode: cause });
  });

  if (after === undefined) return;
  it('no longer fails once the suggested fix is applied', () => {
    expect(applyRemedy(settings, probeResult(before)), 'the fix has changed: record it again').toEqual(remedied);
    expect(probeResult(after).diskVerdict).not.toBe('fail');
  });
});
