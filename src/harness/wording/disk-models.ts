/** Messages for verdicts on disk models. `fitText` returns a lower-case clause, which follows a disk's name. */
import type { SlowerDisk } from '../judge/disk-models.ts';
import type { FitRuling } from '../judge/plan/fit.ts';
import { formatCheck, formatCount, formatMs } from '../results/run/index.ts';
import { checkText } from './disk-checks.ts';
import { lookUpWording, type Wording } from './wording.ts';

const FIT: Wording<FitRuling, string> = {
  assumed: ({ measured, needed }) =>
    `probably ${measured < needed ? 'fast enough' : 'too slow'}, based on an assumed fsync p99 of ${formatMs(measured)}`,
  objection: ({ objection }) => objection.text,
  p99: ({ measured, needed, isProbed }) =>
    `fsync p99 is ${formatMs(measured)} ${isProbed ? 'as probed' : 'based on published measurements'} (limit ${formatMs(needed)})`,
  stall: ({ measured }) => `the disk stalls for ${formatMs(measured)}, long enough to trigger a leader election`,
  hiccups: ({ measured }) => `fsync p99.9 is ${formatMs(measured)}, long enough to delay heartbeats`,
  'below-minimum': ({ check }) => `${formatCheck(check.measured ?? 0, check.unit)} is below the minimum`,
  'beyond-limits': () => 'the disk is sufficient for the estimated workload',
  undecided: ({ check }) => checkText(check),
  'below-recommended': ({ measured, needed, unit }) =>
    `${formatCheck(measured, unit)} is below the recommended ${formatCheck(needed, unit)}`,
  'slow-revocations': ({ measured, needed }) =>
    `fsync latency allows about ${formatCount(measured)} lease revocations/s, but the workload reaches ${formatCount(needed)}/s`,
  'unknown-savings': ({ measured, needed, unit }) =>
    `${formatCheck(measured, unit)} is sufficient only with a burst allowance, which is unknown for this disk (${formatCheck(needed, unit)} needed without one)`,
};

export function fitText(ruling: FitRuling): string {
  return lookUpWording(FIT, ruling, undefined);
}

export function slowerDiskText({ model, measured, needed }: SlowerDisk): string {
  return `This host’s disk is too slow to simulate ${model}: median fsync latency was at least ${formatMs(measured)}, against ${formatMs(needed)} in the model. Choose a faster disk with --data-root.`;
}
