/** Lists and histories, as measured on a real etcd. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { formatMs } from '../../../src/harness/base/format/figures.ts';
import { runCli } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

const root = mkdtempSync(join(tmpdir(), 'etcdmark-figures-'));
afterAll(() => rmSync(root, { recursive: true }));

const LISTS = `
schemaVersion: 1
name: lists
description: The same number of keys, listed whole and in pages
phases:
  - { name: usual, kind: hold, duration: 2s }
objects:
  a: { resource: whole, count: 1000, preload: 1000, size: 100B }
  b: { resource: paged, count: 1000, preload: 1000, size: 100B }
sources:
  - { name: whole, model: list, object: a, page: 0, arrivals: { kind: constant, rate: 2/s } }
  - { name: paged, model: list, object: b, page: 50, arrivals: { kind: constant, rate: 2/s } }
thresholds:
  - { metric: operations.list paged.responseMs.p50, comparison: '<', value: 60000, unit: ms }
`;

async function run(output: string, ...args: string[]) {
  const target = ['--etcd', peerPath('etcd'), '--output', join(root, output)];
  return JSON.parse((await runCli(['run', ...args, ...target, '--json'])).stdout);
}

describeWithPeers(['etcd'], 'on a real etcd', () => {
  it('a paged list takes as long as its pages together, and its threshold judges that time', async () => {
    writeFileSync(join(root, 'lists.yaml'), LISTS);
    const { operations, total, reasons } = await run('lists', join(root, 'lists.yaml'), '--members=1');
    const { 'list paged': lists, 'list-page paged': pages } = operations;
    expect([lists.completed, pages.completed, total.completed]).toEqual([4, 80, 84]);
    expect(lists.responseMs.mean / pages.responseMs.mean).toBeCloseTo(20, 0);
    expect(reasons.find(({ metric }) => metric.includes('list paged')).text).toContain(formatMs(lists.responseMs.p50));
  });

  it('one member and three members are separate series', async () => {
    for (const members of [1, 3])
      await run(
        'sizes',
        'mixed-read-write',
        `--members=${members}`,
        '--set=clients=1',
        '--set=keys=20',
        '--duration=1s',
      );
    const { series } = JSON.parse((await runCli(['report', join(root, 'sizes'), '--json'])).stdout);
    expect(series.map(({ name }) => name)).toEqual(['mixed-read-write (1 member)', 'mixed-read-write (3 members)']);
  });
});
