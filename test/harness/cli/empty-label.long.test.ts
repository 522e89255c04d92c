import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { fileSaver } from '../jobs/plan/planned.ts';

const save = fileSaver();
const main = join(import.meta.dirname, '../../../dist/main.js');

it.each([
  ['label: ""', undefined],
  ['label: { team: "", zone: null, rack: a= }', { rack: 'a=' }],
])('a plan omits the empty labels of %s', async (settings, labels) => {
  const cwd = dirname(save('etcdmark.yaml', settings));
  const { stdout } = await execa(process.execPath, [main, 'plan', '--nodes=10', '--json'], { cwd });
  expect(JSON.parse(stdout).labels).toEqual(labels);
});
