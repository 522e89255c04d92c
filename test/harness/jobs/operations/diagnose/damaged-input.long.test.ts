/** Whatever happened to a file: an error that names it, or an answer that is not a pass. */
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../../../src/common/base/errors.ts';
import { caseText, fromFiles, zap } from './support.ts';

async function expectNoPass(flag: 'log' | 'metrics', content: string | Uint8Array): Promise<void> {
  const outcome = await fromFiles(flag, content).catch((error: unknown) => {
    if (error instanceof UsageError) return error;
    throw error;
  });
  if (outcome instanceof UsageError) return void expect(outcome.message).toContain('m1.log');
  expect(outcome.verdict).not.toBe('pass');
  expect(outcome.text).not.toMatch(/NaN|Infinity|undefined/);
}

const LOGS = ['capnslog', 'docker-json', 'journal-text', 'k3s-no-space', 'large-lists', 'peer-timeout', 'vm-pause'];

describe.each([
  ['log', LOGS.map((name) => caseText(`log-${name}.log`))],
  ['metrics', [caseText('metrics-rare-stalls.txt')]],
] as const)('diagnose --%s with a damaged file', (flag, texts) => {
  const file = fc.constantFrom(...texts).map((text) => Buffer.from(text));
  const cut = ([bytes, at]: [Buffer, number]): Buffer => bytes.subarray(0, at % bytes.length);
  const overwritten = ([bytes, at, noise]: [Buffer, number, Uint8Array]): Buffer =>
    Buffer.concat([cut([bytes, at]), noise, bytes.subarray((at % bytes.length) + noise.length)]);

  it.each<[string, fc.Arbitrary<Uint8Array>]>([
    ['random bytes', fc.uint8Array({ maxLength: 300, size: 'max' })],
    ['a truncated file', fc.tuple(file, fc.nat()).map(cut)],
    [
      'a truncated gzip file',
      fc
        .tuple(
          file.map((bytes) => gzipSync(bytes)),
          fc.nat(),
        )
        .map(cut),
    ],
    ['overwritten bytes', fc.tuple(file, fc.nat(), fc.uint8Array({ maxLength: 30 })).map(overwritten)],
  ])('never gives a pass for %s', (_, damaged) =>
    fc.assert(fc.property(damaged, (content) => expectNoPass(flag, content))),
  );

  it.each(['a', ' 1', '{"level":', '"\\', 'a:'])('never passes or crashes on a huge line of repeated %s', (piece) =>
    expectNoPass(flag, piece.repeat(1e6)),
  );
});

it('never passes or crashes on a log warning with arbitrary field types', () => {
  const message = fc.constantFrom(
    'slow fdatasync',
    'apply request took too long',
    'alarm raised',
    'prober detected unhealthy status',
  );
  const fields = fc.dictionary(
    fc.constantFrom('ts', 'took', 'error', 'response', 'remote-peer-id', 'local-member-id'),
    fc.jsonValue(),
  );
  return fc.assert(
    fc.property(message, fields, (msg, more) => expectNoPass('log', zap(0, msg, { level: 'warn', ...more }))),
  );
});
