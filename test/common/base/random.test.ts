import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';

it.each([0, 1, 1000])('fills %i words with the values of uint32, and continues after them', (length) => {
  const [bulk, single] = [seededRandom(7), seededRandom(7)];
  const words = new Uint32Array(length);
  bulk.fill(words);
  expect([...words, bulk.uint32()]).toEqual(Array.from({ length: length + 1 }, () => single.uint32()));
});
