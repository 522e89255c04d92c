/** Adds a running cluster's own disk latency to the disk that a plan judges. */
import { findDiskModel } from '../../../common/disk-models/index.ts';
import type { InService } from '../../../common/disk-models/model.ts';
import type { Cluster } from '../../rules/estimate/cluster.ts';
import { checkText } from '../../rules/disk/checks.messages.ts';
import type { PlanArguments } from './options.ts';
import { type DiskUse, judgeOwnDisk, OWN_DISK } from './rules/own-disk.ts';
import type { Candidate } from './solve/disks/disks.ts';
import { computeWriteLoad } from './solve/estimate/load.ts';

interface OwnDisk {
  /** Replaces the disks of the options. */
  readonly disks?: readonly Candidate[];
  readonly warnings?: readonly string[];
}

/** A single --disk is the cluster's own. Without one, a plan does not ask about the disk, and reports only a failure. */
export function withOwnDisk(
  named: readonly Candidate[] | undefined,
  uses: readonly DiskUse[],
  cluster: Cluster,
  { disk, strictCommits }: PlanArguments,
): OwnDisk {
  const ruling = judgeOwnDisk(uses, computeWriteLoad(cluster, strictCommits), cluster.fileBytes ?? 0);
  if (ruling === undefined) return {};
  const inService: InService =
    ruling.verdict === 'pass'
      ? ruling
      : { verdict: 'fail', text: `${ruling.member} reports ${checkText(ruling.check)}` };
  if (disk !== undefined && named?.length === 1) {
    const model = named[0]!;
    // A probe has tested more than today's load.
    return inService.verdict === 'pass' && model.confidence === 'measured' ? {} : { disks: [{ ...model, inService }] };
  }
  if (inService.verdict === 'pass') return {};
  if (named !== undefined) return { warnings: [`The current disk is too slow: ${inService.text}.`] };
  // The failure decides, so the figures of the model do not matter.
  const { asOf, writesPerSync, bytesPerS, latency } = findDiskModel('ssd');
  const own = { name: OWN_DISK, title: OWN_DISK, sources: [], limits: [], confidence: 'measured', inService } as const;
  return { disks: [{ ...own, asOf, writesPerSync, bytesPerS, latency }] };
}
