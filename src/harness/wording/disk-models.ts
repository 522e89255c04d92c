/** Verdicts on disk models in words. Each is a clause. */
import type { SlowerDisk } from '../judge/disk-models.ts';
import type { FitRuling } from '../judge/plan/fit.ts';
import { formatCheck, formatMs } from '../results/run/index.ts';
import { checkText } from './disk-checks.ts';
import { worded, type Wording } from './wording.ts';

const FIT: Wording<FitRuling, string> = {
  assumed: ({ measured, needed }) =>
    `probably ${measured < needed ? 'fast enough' : 'too slow'}, but its fsync p99 of ${formatMs(measured)} is assumed`,
  objection: ({ objection }) => objection.text,
  p99: ({ measured, needed, isProbed }) =>
    `fsync p99 of ${formatMs(measured)} ${isProbed ? 'as probed' : '(fitted to published measurements)'}; etcd needs under ${formatMs(needed)}`,
  stall: ({ measured }) => `it stands still for ${formatMs(measured)}, which costs etcd its leader`,
  hiccups: ({ measured }) => `0.1% of the syncs take over ${formatMs(measured)}, and delay heartbeats`,
  'below-minimum': ({ check }) => `its ${formatCheck(check.measured ?? 0, check.unit)} are below the minimum`,
  'beyond-limits': () => 'it is enough for the computed load',
  undecided: ({ check }) => checkText(check),
  'below-recommended': ({ measured, needed, unit }) =>
    `it has ${formatCheck(measured, unit)}, and ${formatCheck(needed, unit)} are recommended`,
  'unknown-savings': ({ measured, needed, unit }) =>
    `its ${formatCheck(measured, unit)} are enough if it saves up unused ones for a burst, which is unknown; otherwise it needs ${formatCheck(needed, unit)}`,
};

export function fitText(ruling: FitRuling): string {
  return worded(FIT, ruling, undefined);
}

export function slowerDiskText({ model, measured, needed }: SlowerDisk): string {
  return `The disk of this machine is slower than ${model}: the median fsync took at least ${formatMs(measured)} instead of ${formatMs(needed)}. Choose a faster disk with --data-root.`;
}
