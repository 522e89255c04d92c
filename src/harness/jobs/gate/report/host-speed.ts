/** The speed of a run's host, as comparisons of runs see it. */
import { formatMs } from '../../../base/format/figures.ts';
import { cpuNoise } from '../rules/host-speed.ts';
import type { Run } from '../../../results/run/index.ts';
import { noiseText } from '../rules/compare.messages.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

/** Describes the host's CPU speed, or returns undefined if the run did not measure it. */
export function speedText(run: Run): string | undefined {
  const noise = ifKnown(cpuNoise(run), (noise) => `noisy: ${noiseText(noise)}`);
  return ifKnown(run.cpuSuite, ({ p50Ms }) =>
    joined([`${formatMs(p50Ms)} per round of the CPU benchmark`, noise], '; '),
  );
}
