/** The headline of a disk comparison: which disk to use, and why. */
import { GIB } from '../../../common/base/byte-units.ts';
import { type DiskGrid, type DiskRow, fsyncLatency, offerVerdict } from '../../rules/disk-grid.ts';
import { isDriveClass } from '../../rules/planning/fit.ts';
import type { DiskOption, StoredPlan } from '../../results/plan.ts';
import { formatBytes, formatMs } from '../../base/format/figures.ts';
import { type Verdict, worstVerdict } from '../../results/run/index.ts';
import { notMeasuredText } from '../../rules/disk/probe.messages.ts';
import type { AnswerBlock } from '../blocks.ts';
import { orDash } from './common.ts';
import { joined } from './phrases.ts';
import { choicesText, listText } from '../../rules/look-up.messages.ts';
import { slowNetworkText } from './plan-settings.ts';
import { speedText } from './plan-words.ts';

/** A disk is not shown as passed while the plan has doubts about it. That drives of one class vary is only a note. */
export function rowMark(row: DiskRow): Verdict {
  return row.offer && isDriveClass(row.offer) ? row.verdict : worstVerdict([row.verdict, offerVerdict(row)]);
}

const namesOf = (rows: readonly DiskRow[]): string[] => rows.map(({ name }) => name);

export function diskChoice(
  grid: DiskGrid,
  plan: StoredPlan | undefined,
): Pick<AnswerBlock, 'verdict' | 'text' | 'detail'> {
  const { rows, best, isInterrupted } = grid;
  if (isInterrupted)
    return { verdict: 'inconclusive', text: notMeasuredText(namesOf(rows.filter(({ runs }) => runs.length === 0))) };
  if (best.length === 0) {
    return rows.every((row) => row.verdict === 'fail')
      ? { verdict: 'fail', text: 'None of these disks meets etcd’s requirements.' }
      : { verdict: 'inconclusive', text: 'No disk can be recommended from these results.' };
  }
  const { text, detail } = plan ? plannedChoice(grid, plan) : measuredChoice(grid);
  const network = plan && slowNetworkText(plan);
  // A failure mark beside a recommendation would suggest that no disk passed.
  const passes = rows.every((row) => rowMark(row) === 'pass') && offerVerdict(best[0]!) === 'pass' && !network;
  return { verdict: passes ? 'pass' : undefined, text: joined([text, network], ' '), detail };
}

function plannedChoice(grid: DiskGrid, plan: StoredPlan): Pick<AnswerBlock, 'text' | 'detail'> {
  const [{ offer, verdict }] = grid.best as [DiskRow];
  const basis =
    verdict === 'inconclusive' &&
    `The choice is based on the disk’s model (fsync p99 ${formatMs(offer!.syncP99Ms)}), not on the inconclusive runs.`;
  return { text: plannedHeadline(grid), detail: joined([orderText(offer!, plan), basis], ' ') };
}

function plannedHeadline({ rows, best }: DiskGrid): string {
  const [chosen] = best as [DiskRow];
  const name = choicesText(namesOf(best));
  const failed = listText(chosen.cells.filter(({ verdict }) => verdict === 'fail').map(({ run }) => run.profile.name));
  const { neighbour } = rows[0]!.runs[0]!.target;
  if (offerVerdict(chosen) !== 'pass') return `Probe ${name} first: no model is certain enough for a recommendation.`;
  if (failed && neighbour)
    return `Recommended: ${name} on a dedicated volume, because it failed when shared with ${neighbour}.`;
  if (failed) return `The capacity plan chooses ${name}, but that disk failed ${failed} in the simulation.`;
  const isOnly = rows.every((row) => row === chosen || offerVerdict(row) === 'fail');
  const reason = isOnly ? 'only' : chosen.offer!.pricePerMonth === null ? 'fastest' : 'cheapest';
  return `Recommended: ${name}${neighbour ? ' on a dedicated volume' : ''}, the ${reason} sufficient disk (simulated, not measured).`;
}

function orderText({ sizeGiB, iops, mibPerS, pricePerMonth }: DiskOption, plan: StoredPlan): string | undefined {
  if (pricePerMonth === null || iops === null || mibPerS === null) return undefined;
  return `Order ${formatBytes(sizeGiB * GIB)}, ${speedText(plan, { iops, mibPerS })} per member.`;
}

function measuredChoice({ rows, best }: DiskGrid): Pick<AnswerBlock, 'text' | 'detail'> {
  const isHostFailing = best.some(({ verdict }) => verdict === 'fail');
  const others = rows.filter((row) => !best.includes(row));
  const open = namesOf(others.filter(({ verdict }) => verdict === 'inconclusive'));
  const reason =
    best.length > 1
      ? 'which are equal within measurement noise'
      : others.every(({ verdict }) => verdict === 'fail') && best[0]!.verdict === 'pass'
        ? 'the only disk that passed'
        : `the fastest disk that passed${best[0]!.verdict === 'pass' ? '' : ' its probe'} (WAL fsync p99 ${orDash(fsyncLatency(best[0]!), 'p99')})`;
  return {
    text: `Recommended: ${choicesText(namesOf(best))}, ${reason}.`,
    detail:
      joined(
        [
          isHostFailing && 'The host failed its checks, so fix that before you install etcd.',
          open.length > 0 && `Not ruled out: ${listText(open)}.`,
        ],
        ' ',
      ) || undefined,
  };
}
