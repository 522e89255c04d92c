import { describe, expect, it } from 'vitest';
import { assertJsonWithinLimits, decodeText } from '../../../src/common/platform/user-file.ts';
import { parseYaml, readUserYaml } from '../../../src/common/platform/user-yaml.ts';

const TEXT = 'name: Zürich\nrack: 3\n';

describe('a user-supplied file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a BOM and CRLF', Buffer.from(`\uFEFF${TEXT.replaceAll('\n', '\r\n')}`)],
    ['UTF-8 with CR', Buffer.from(TEXT.replaceAll('\n', '\r'))],
    ['UTF-16LE', Buffer.from(TEXT, 'utf16le')],
    ['UTF-16LE with a BOM', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
    ['UTF-16BE', Buffer.from(TEXT, 'utf16le').swap16()],
    ['UTF-16BE with a BOM', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
  ])('is decoded correctly from %s', (_, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
  });

  it('is rejected if a YAML mapping has a duplicate key', () => {
    expect(() => parseYaml('a:\n  b: 1\n  b: 2', 'x.yaml')).toThrow(
      'the key "b" at line 3, column 3 is already set at line 2: merge the two entries, or remove one',
    );
    expect(() => parseYaml('- { b: 1, "b": 2 }', 'x.yaml')).toThrow('the key "b" at line 1, column 11');
    expect(parseYaml('a: { a: 1 }\nb: { a: 2 }', 'x.yaml')).toEqual({ a: { a: 1 }, b: { a: 2 } });
  });

  it('is named in errors', () => {
    expect(() => readUserYaml('/no/file', '--rules')).toThrow('--rules /no/file cannot be read: ENOENT');
    expect(() => parseYaml('a: [', 'x.yaml')).toThrow(/^x\.yaml is not valid YAML: .* at line 1, column 5$/);
  });

  it('may be indented with non-breaking spaces, but must not have Markdown fences', () => {
    expect(parseYaml('a:\n\u00a0\u00a0b:\u00a0c\u00a0d', 'x.yaml')).toEqual({ a: { b: 'c\u00a0d' } });
    expect(() => parseYaml('```yaml\na: 1\n```', 'x.yaml')).toThrow('x.yaml is Markdown: remove the lines with ```');
  });

  it('is rejected if YAML would split a number at its thousands separator', () => {
    expect(() => parseYaml('a: 1\nb: { count: 20,000 }', 'x.yaml')).toThrow('a comma splits a number at line 2');
  });
});

it('rejects a YAML list that has too many entries, not counting the entries of nested lists', () => {
  const limit = { what: 'a part', max: 2, unit: 'entries' };
  expect(parseYaml('a:\n  - [1, 2, 3, 4]\n  - 2\n  # end\n', 'x.yaml', limit)).toEqual({ a: [[1, 2, 3, 4], 2] });
  expect(() => parseYaml('a: [1, 2, 3, 4, 5', 'x.yaml', limit)).toThrow('x.yaml is over the limit of 2 entries');
});

it('rejects a file that has so many JSON values that parsing could exhaust memory', () => {
  expect(() => assertJsonWithinLimits(`[${'{},'.repeat(4_000_000)}0]`, 'x.json')).toThrow('x.json is over the limit');
});
