import { describe, expect, it } from 'vitest';
import { OperationError, UsageError } from '../../../../src/common/base/errors.ts';
import {
  schemaWarning,
  parseProbe,
  parseRun,
  serializeProbe,
  serializeRun,
} from '../../../../src/harness/results/run/index.ts';
import { buildProbe, buildRun } from '../../../support/run-builder.ts';

const text = serializeRun(buildRun({ durationS: 4 }));
const changed = (changes: object): string => JSON.stringify({ ...(JSON.parse(text) as object), ...changes });

describe('parsing and serializing a run result', () => {
  it('reads the output of serializeRun, which then writes the same bytes', () => {
    const run = parseRun(text, 'run.json');
    expect(run).toEqual(buildRun({ durationS: 4 }));
    expect(serializeRun(run)).toBe(text);
  });

  it('writes the same bytes for any order of the keys', () => {
    const reversed = Object.fromEntries(Object.entries(buildRun({ durationS: 4 })).reverse());
    expect(serializeRun(reversed as never)).toBe(text);
  });

  it('rejects truncated JSON, wherever it ends', () => {
    const end = text.trimEnd().length;
    for (let length = 1; length < end; length += 997) {
      expect(() => parseRun(text.slice(0, length), 'run.json')).toThrow(OperationError);
      expect(() => parseRun(text.slice(0, length), 'run.json')).toThrow(/^run\.json is truncated/);
    }
  });

  it.each([
    ['', /empty/],
    ['<html></html>', /not JSON/],
    ['[1]', /not a JSON object/],
    ['{"a":1}}', /not JSON/],
    ['{}', /not a run document but other JSON/],
    [changed({ kind: 'probe' }), /but a probe document/],
    [changed({ schemaVersion: 2 }), /has version 2 .* reads only up to version 1; use a newer etcdmark/],
    [changed({ schemaVersion: 0 }), /schemaVersion must be a positive whole number/],
    [changed({ schemaVersion: '1' }), /schemaVersion must be a positive whole number/],
    [changed({ seed: 'x' }), /seed: write a (whole )?number/],
    [changed({ total: {}, seed: -1 }), /and \d+ more/],
  ])('rejects the input %.40s with a one-line error', (bad, message) => {
    expect(() => parseRun(bad, 'run.json')).toThrow(UsageError);
    try {
      parseRun(bad, 'run.json');
    } catch (error) {
      expect((error as Error).message).toMatch(message);
      expect((error as Error).message).not.toMatch(/\n/);
    }
  });

  it('keeps fields that it does not know', () => {
    const added = { surprise: 1, target: { kind: 'bundled', version: '1', members: 3, extra: true } };
    expect(JSON.parse(serializeRun(parseRun(changed(added), 'run.json')))).toMatchObject(added);
  });

  it('keeps an error on one line if a key has a line break', () => {
    expect(() => parseRun(changed({ operations: { 'a\nb': 1 } }), 'run.json')).toThrow(/operations\.a b: /);
  });
});

describe('a latency summary in a run result', () => {
  const withTotal = (responseMs: object): string => {
    const run = JSON.parse(text) as { total: object };
    return changed({ total: { ...run.total, responseMs } });
  };
  const figures = { min: 1, p50: 1, p90: 1, p99: 1, p999: 1, max: 1, mean: 1 };

  it.each([
    [{ count: 0, ...figures, hdr: null }, /with count 0, all figures must be null/],
    [{ count: 2, ...figures, p50: null, hdr: 'x' }, /no figure may be null/],
    [{ count: 2, ...figures, hdr: null }, /hdr or buckets must be present/],
  ])('is rejected if its statistics or histogram do not match its count', (latency, message) => {
    expect(() => parseRun(withTotal(latency), 'run.json')).toThrow(message);
  });
});

describe('serializeRun', () => {
  it('keeps the data of a Run that does not fit its schema', () => {
    const invalid = { ...buildRun({ durationS: 2 }), durationS: -1 };
    expect(schemaWarning(invalid)?.text).toMatch(/this run contains an unexpected value \(durationS: /);
    expect(JSON.parse(serializeRun(invalid))).toEqual(JSON.parse(JSON.stringify(invalid)));
    expect(schemaWarning(buildRun({ durationS: 2 }))).toBeUndefined();
  });
});

describe('parsing and serializing a probe result', () => {
  it('reads the output of serializeProbe', () => {
    const probe = buildProbe({ samples: 100 });
    expect(parseProbe(serializeProbe(probe), 'probe.json')).toEqual(probe);
  });

  it('warns about a probe that violates the schema, but still serializes its data', () => {
    const invalid = { ...buildProbe({ samples: 100 }), path: 1 as unknown as string };
    expect(schemaWarning(invalid)?.text).toMatch(/^this probe contains an unexpected value \(path: /);
    expect(JSON.parse(serializeProbe(invalid))).toEqual(JSON.parse(JSON.stringify(invalid)));
  });

  it('rejects a run result that is parsed as a probe', () => {
    expect(() => parseProbe(text, 'run.json')).toThrow(/not a probe document but a run document/);
  });
});
