import { expect, it } from 'vitest';
import { watchHost } from '../../../../src/harness/measure/host/host-watch.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

it('caps PSI pressure at 1 if the kernel counter exceeds the elapsed time', () => {
  const files = { '/proc/pressure/cpu': 'some total=0\n', '/proc/pressure/io': 'some total=0\n' };
  const clock = new ManualClock();
  const second = (): number => clock.nowMs() / 1_000;
  const watch = watchHost({ tree: recordedTree({ files, links: {} }), clock, members: [], second });
  Object.assign(files, { '/proc/pressure/cpu': 'some total=1390000\n', '/proc/pressure/io': 'some total=250000\n' });
  clock.advance(1_000);
  watch.stop();
  expect(watch.samples.map(({ pressure }) => pressure)).toEqual([{ cpu: 1, io: 0.25 }]);
});
