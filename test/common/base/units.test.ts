import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseGoDurationMs } from '../../../src/common/base/duration.ts';
import {
  BYTES_PER_S,
  COUNT,
  DURATION_MS,
  NUMBER,
  parseInUnit,
  parseQuantity,
  RATE_PER_S,
  SHARE,
  SIZE_BYTES,
  splitAddresses,
  splitList,
  type Dimension,
} from '../../../src/common/base/units.ts';

describe('parsing quantities with units', () => {
  it.each<[string[], number | undefined, Dimension]>([
    [['10ms', '10 ms', ' 10\u00a0MS ', '0.01s', '.01 sec', '0,01s', '0,010s', '10000µs', '1e1ms'], 10, DURATION_MS],
    [['1m30s', '1 min 30 s', '1.5m', '1.500m', '1,5 Minutes'], 90_000, DURATION_MS],
    [['', '5', '-5s', '1h30', 's', '1..5s', '5 5s', '5kB', '1e999s', '1m-5s'], undefined, DURATION_MS],
    [['8Gi', '8GiB', '8 gib', '8192Mi'], 2 ** 33, SIZE_BYTES],
    [['8G', '8GB', '8gb', '8,000 MB', '8.000.000.000 bytes'], 8e9, SIZE_BYTES],
    [['20k', '20K', '20,000', '20 000', '20_000', "20'000", '2e4', '0.02M', '0x4e20', '20.000,0'], 20_000, COUNT],
    [['2,00,0', '20k5', '1,000.000.000', 'Infinity'], undefined, COUNT],
    [['1.1k', '1,100'], 1100, COUNT],
    [['100/s', '6k/min', '6,000 / m', '100 per second', '8.64M/day'], 100, RATE_PER_S],
    [['5', '5/', '5/s/s', '5ms'], undefined, RATE_PER_S],
    [['7%', '7,0 %'], 0.07, SHARE],
    [['1MiB/s', '60 Mi/min'], 2 ** 20, BYTES_PER_S],
  ])('parses each of the spellings %j as %s', (texts, value, dimension) => {
    for (const text of texts) expect(parseQuantity(text, dimension), text).toBe(value);
  });

  it.each<[string, string, Dimension]>([
    ['20.000', '20 or 20000', COUNT],
    ['1,500s', '1.5s or 1500s', DURATION_MS],
    ['2.300B', '2.3B or 2300B', SIZE_BYTES],
    ['3M', 'minutes (3min) or months (90d)', DURATION_MS],
    ['500m', '500MB or, as in Kubernetes, 0.5B', SIZE_BYTES],
  ])('rejects the ambiguous quantity %s and names both interpretations', (text, readings, dimension) => {
    expect(() => parseQuantity(text, dimension, '--x')).toThrow(`--x: '${text}' can mean ${readings}: write one`);
  });

  it('parses a locale-formatted number, or rejects it as ambiguous', async () => {
    const locale = fc.constantFrom('en-US', 'de-DE', 'fr-FR', 'de-CH');
    await fc.assert(
      fc.property(fc.oneof(fc.nat(999_999), fc.nat()), locale, (count, name) => {
        const read = () => parseQuantity(count.toLocaleString(name), COUNT);
        if (name === 'de-DE' && count >= 1e3 && count < 1e6) expect(read).toThrow(` or ${count}:`);
        else expect(read()).toBe(count);
        const fraction = (count / 100).toLocaleString(name, { minimumFractionDigits: 2 });
        expect(parseQuantity(fraction, NUMBER)).toBe(count / 100);
      }),
    );
  });

  it('parses durations like Go', async () => {
    const part = fc.tuple(fc.nat(99_999), fc.constantFrom('ns', 'us', 'µs', 'ms', 's', 'm', 'h'));
    await fc.assert(
      fc.property(fc.array(part, { minLength: 1, maxLength: 3 }), (parts) => {
        const text = parts.map(([thousandths, unit]) => `${thousandths / 1000}${unit}`).join('');
        expect(parseQuantity(text, DURATION_MS)).toBeCloseTo(parseGoDurationMs(text)!, 5);
      }),
    );
  });

  it('converts to the given unit, which is also the default for a bare number', () => {
    expect(['80', '80ms', '0.08 s'].map((text) => parseInUnit(text, DURATION_MS, 'ms'))).toEqual([80, 80, 80]);
    expect(parseInUnit('2w', DURATION_MS, 'days')).toBe(14);
    expect(parseInUnit('20M', BYTES_PER_S, 'MiB/s')).toBeUndefined();
  });
});

it('splits lists, but not at a thousands separator or inside a socket path', () => {
  expect(splitList('gp3,io2:5,000iops, nodes=5,000,pods=9')).toEqual(['gp3', 'io2:5,000iops', 'nodes=5,000', 'pods=9']);
  expect(splitAddresses(' a:1 b:2, c:3;d:4\nunix:///a b,')).toEqual(['a:1', 'b:2', 'c:3', 'd:4', 'unix:///a b']);
  expect(splitAddresses(',')).toEqual([',']);
});
