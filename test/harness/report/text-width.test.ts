import { expect, it } from 'vitest';
import { toText } from '../../../src/harness/report/formats/text.ts';

it('aligns a table by the display width of its characters', () => {
  const rows = [
    ['/数据', '1 ms'],
    ['/cafe\u0301', '20 ms'],
  ];
  const lines = toText([{ type: 'table', columns: ['Path', 'p99'], rows }]).split('\n');
  expect(lines).toEqual(['  Path     p99', '  /数据   1 ms', '  /cafe\u0301  20 ms', '']);
});

it('wraps wide characters within the terminal', () => {
  const text = Array(6).fill('数据磁盘').join(' ');
  expect(toText([{ type: 'paragraph', text }], { width: 40 })).toBe(
    '  数据磁盘 数据磁盘 数据磁盘 数据磁盘\n  数据磁盘 数据磁盘\n',
  );
});
