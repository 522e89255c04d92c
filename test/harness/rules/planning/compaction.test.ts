/** Reading etcd's auto-compaction flags. */
import { expect, it } from 'vitest';
import { parseAutoCompaction } from '../../../../src/harness/rules/planning/compaction.ts';

it.each([
  ['periodic', '24', { mode: 'periodic', retentionS: 86_400 }],
  ['periodic', '30m', { mode: 'periodic', retentionS: 1800 }],
  ['periodic', '0', { mode: 'none' }],
  ['revision', '24', { mode: 'revision', revisions: 24 }],
  ['revision', '30m', { mode: 'none' }],
  ['revision', 'many', undefined],
])('reads a %s retention of %s as etcd does', (autoCompactionMode, autoCompactionRetention, expected) => {
  expect(parseAutoCompaction({ autoCompactionMode, autoCompactionRetention })).toEqual(expected);
});
