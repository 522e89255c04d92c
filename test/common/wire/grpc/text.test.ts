/** The header fields of gRPC. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Metadata } from '../../../../src/common/wire/index.ts';
import {
  decodeStatusMessage,
  encodeStatusMessage,
  statusName,
  toStatusCode,
} from '../../../../src/common/wire/grpc/status.ts';
import { formatTimeout, parseTimeout } from '../../../../src/common/wire/grpc/deadlines.ts';

describe('grpc-message', () => {
  it('encodes any text as printable ASCII and decodes it again', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 200 }), (text) => {
        const wire = encodeStatusMessage(text);
        expect(wire).toMatch(/^[\x20-\x7e]*$/);
        expect(wire.trim()).toBe(wire);
        expect(decodeStatusMessage(wire)).toBe(Buffer.from(text).toString());
      }),
    );
  });

  it('keeps invalid escapes as they are', () => {
    expect(decodeStatusMessage('100% of %4 %zz %41')).toBe('100% of %4 %zz A');
  });
});

describe('grpc-timeout', () => {
  it.each([
    ['1H', 3_600_000],
    ['2M', 120_000],
    ['3S', 3000],
    ['4m', 4],
    ['5u', 0.005],
    ['99999999n', 99.999999],
  ])('parses the header value %s to milliseconds', (text, ms) => expect(parseTimeout(text)).toBeCloseTo(ms, 9));

  it.each(['', '1', 'm', '123456789m', '-1m', '1.5S', '1h'])('rejects the malformed header value %j', (text) => {
    expect(parseTimeout(text)).toBeUndefined();
  });

  it('never rounds a timeout down when formatting it', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0.001, max: 1e9, noNaN: true }), (ms) => parseTimeout(formatTimeout(ms))! >= ms),
    );
  });
});

describe('metadata', () => {
  it.each([
    [{ 'Upper-Case': 'x' }, 'metadata name "Upper-Case"'],
    [{ 'grpc-status': 'x' }, 'not start with grpc-'],
    [{ a: 'line\nbreak' }, 'metadata a: the value must be printable ASCII'],
    [{ a: ' x' }, 'without outer spaces'],
    [{ 'a-bin': 'text' }, 'the value of a -bin name must be bytes'],
    [{ a: Buffer.alloc(1) }, 'the name of a value in bytes must end in -bin'],
  ])('rejects the invalid name or value in %o', (entries, text) => expect(() => Metadata.of(entries)).toThrow(text));

  it('keeps all values of a repeated metadata key in order', () => {
    const metadata = Metadata.of({ a: '1', b: '2' }).with('a', '3');
    expect(metadata.getAll('a')).toEqual(['1', '3']);
    expect([...metadata]).toEqual([
      ['a', '1'],
      ['b', '2'],
      ['a', '3'],
    ]);
    expect(metadata.size).toBe(3);
  });
});

describe('status codes', () => {
  it('map from their numbers to their names', () => {
    expect([0, 1, 14, 99].map(statusName)).toEqual(['OK', 'Canceled', 'Unavailable', 'Code(99)']);
    expect([toStatusCode(16), toStatusCode(17), toStatusCode(-1)]).toEqual([16, 2, 2]);
  });
});
