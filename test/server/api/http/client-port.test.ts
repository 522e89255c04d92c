import { expect, it } from 'vitest';
import { madeTogether } from '../../../../src/server/api/http/client-port.ts';

it('renders the metrics once for concurrent requests, and again for later requests', async () => {
  const waiting: (() => void)[] = [];
  let made = 0;
  const ask = madeTogether({ afterOthers: (callback) => void waiting.push(callback) }, () => ++made);
  const first = [ask(), ask(), ask()];
  expect(made).toBe(0);
  waiting.pop()!();
  expect(await Promise.all(first)).toEqual([1, 1, 1]);
  const second = ask();
  waiting.pop()!();
  expect(await second).toBe(2);
  expect(waiting).toEqual([]);
});
