/** The headline of a disk comparison: which disk to use, and why. */
import { type DiskGrid, type DiskRow, fsyncLatency } from '../../judge/disk-grid.ts';
import type { Plan } from '../../results/plan.ts';
import { pluralize, type Verdict, worstVerdict } from '../../results/run/index.ts';
import { notMeasuredText } from '../../wording/probe.ts';
import type { AnswerBlock } from '../blocks.ts';
import { AND, joined, OR, orDash } from './parts.ts';
import { formatMoney } from './plan-cost.ts';

/** The plan's verdict on a disk. A cluster that outgrows etcd does so on any disk. */
export function offerVerdict({ offer }: DiskRow): Verdict {
  return offer === undefined || offer.reason === 'beyond-limits' ? 'pass' : offer.verdict;
}

/** A simulation has no backend commits and uses up no burst credits, so a row also needs the plan's pass. */
export function rowVerdict(row: DiskRow): Verdict {
  return worstVerdict([row.verdict, offerVerdict(row)]);
}

const namesOf = (rows: readonly DiskRow[]): string[] => rows.map(({ name }) => name);

export function diskChoice(grid: DiskGrid, plan: Plan | undefined): Pick<AnswerBlock, 'verdict' | 'text' | 'detail'> {
  const { rows, best, isInterrupted } = grid;
  if (isInterrupted)
    return { verdict: 'inconclusive', text: notMeasuredText(namesOf(rows.filter(({ runs }) => runs.length === 0))) };
  if (best.length === 0) {
    return rows.every((row) => rowVerdict(row) === 'fail')
      ? { verdict: 'fail', text: 'None of these disks meets etcd’s requirements.' }
      : { verdict: 'inconclusive', text: 'No disk can be recommended from these results.' };
  }
  // A failure mark beside a recommendation would suggest that no disk passed.
  const verdict = rows.every((row) => rowVerdict(row) === 'pass') ? 'pass' : undefined;
  return { verdict, ...(plan ? plannedChoice(grid, plan) : measuredChoice(grid)) };
}

function plannedChoice({ rows, best }: DiskGrid, plan: Plan): Pick<AnswerBlock, 'text' | 'detail'> {
  const [chosen] = best as [DiskRow];
  const name = OR.format(namesOf(best));
  const { pricePerMonth } = chosen.offer!;
  const sufficient = rows.filter((row) => row.offer && offerVerdict(row) === 'pass');
  const unpriced = namesOf(sufficient.filter(({ offer }) => offer!.pricePerMonth === null));
  const detail = joined(
    [
      pricePerMonth !== null &&
        `Storage costs ${formatMoney(pricePerMonth, plan)} per month for ${pluralize(plan.members, 'member')}.`,
      pricePerMonth !== null &&
        unpriced.length > 0 &&
        `Also sufficient, but without a known price: ${AND.format(unpriced)}.`,
    ],
    ' ',
  );
  const failed = AND.format(
    chosen.cells.filter(({ verdict }) => verdict === 'fail').map(({ run }) => run.profile.name),
  );
  const neighbour = rows[0]!.runs[0]!.target.neighbour;
  if (offerVerdict(chosen) !== 'pass')
    return { text: `No disk is known to be sufficient, so probe ${name} first.`, detail };
  if (neighbour !== undefined && chosen.verdict !== 'pass')
    return {
      text: `Recommended: ${name} on a dedicated volume, because it did not pass when shared with ${neighbour}.`,
      detail,
    };
  if (failed)
    return { text: `The capacity plan chooses ${name}, but that disk failed ${failed} in the simulation.`, detail };
  const reason = sufficient.length === 1 ? 'only' : pricePerMonth === null ? 'fastest' : 'cheapest';
  return { text: `Recommended: ${name}, the ${reason} disk that meets etcd’s requirements.`, detail };
}

function measuredChoice({ rows, best }: DiskGrid): Pick<AnswerBlock, 'text' | 'detail'> {
  const others = rows.filter((row) => !best.includes(row));
  const open = namesOf(others.filter(({ verdict }) => verdict === 'inconclusive'));
  const reason =
    best.length > 1
      ? 'which are equal within measurement noise'
      : others.every(({ verdict }) => verdict === 'fail') && best[0]!.verdict === 'pass'
        ? 'the only disk that passed'
        : `the fastest disk that passed${best[0]!.probe ? ' its probe' : ''} (WAL fsync p99 ${orDash(fsyncLatency(best[0]!), 'p99')})`;
  return {
    text: `Recommended: ${OR.format(namesOf(best))}, ${reason}.`,
    detail: open.length > 0 ? `Not ruled out: ${AND.format(open)}.` : undefined,
  };
}
