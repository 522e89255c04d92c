import { expect, it } from 'vitest';
import { WrappedRecords } from '../../../../../src/harness/jobs/operations/diagnose/log/wrapped-records.ts';
import { caseText, fromFiles } from './support.ts';

const WRAPPED = caseText('log-wrapped.log');
const WHOLE = WRAPPED.replaceAll('\n ', '');
const [SYNC, REQUEST] = WHOLE.split('\n');

function join(lines: string[]): string[] {
  const records = new WrappedRecords();
  return [...lines.flatMap((line) => records.join([line])), ...records.flush()];
}

it.each([
  ['after commas', WRAPPED],
  ['without indentation', WRAPPED.replaceAll('\n ', '\n')],
  ['with CRLF', WRAPPED.replaceAll('\n', '\r\n')],
  ['with a match that grep has colored', WRAPPED.replace('slow', '\u001b[31mslow\u001b[m')],
  ['after colons', WHOLE.replaceAll('"took":', '"took":\n  ')],
  ['after a journal prefix', WRAPPED.replace(/^\{/gm, 'May 04 08:00:03 m1 etcd[7]: {')],
  ['by a terminal', WHOLE.replace(/.{60}(?=.)/g, '$&\n')],
])('reads records that are wrapped %s', async (_, text) => {
  const diagnosis = await fromFiles('log', text);
  expect(diagnosis).toMatchObject({ cause: 'disk', log: { slowSyncs: { longestMs: 3410 } } });
  expect(JSON.stringify(diagnosis)).toMatch(/1 slow request \(max 3.38 s\)/);
  expect(JSON.stringify(diagnosis)).toContain('5.3 s');
  expect(JSON.stringify(diagnosis)).not.toMatch(/truncated|other warning/);
});

it.each([
  ['a whole record', [REQUEST], [REQUEST]],
  ['a wrapped record', WRAPPED.trim().split('\n').slice(3), [REQUEST]],
  ['plain text', ['panic: runtime error', 'goroutine 1 {}'], ['panic: runtime error', 'goroutine 1 {}']],
  ['nothing', [], []],
])('keeps a line that is cut anywhere apart from %s', (_, next, expected) => {
  for (let end = 1; end < SYNC.length; end++) {
    const cut = SYNC.slice(0, end);
    expect(join([cut, ...next])).toEqual([cut, ...expected]);
  }
});

it('does not guess whether a break inside a string replaced a space', () => {
  const lines = SYNC.replace('slow ', 'slow\n').split('\n');
  expect(join(lines)).toEqual(lines);
});
