/** The rows of the volume: its size, its speed or the load that a probe covers, and its health if that is in doubt. */
import type { Speed } from '../../../../../common/disk-models/index.ts';
import { applyRules, type Demand, lacksMargin, type Rule, type Setup, stateOf } from '../../rules/check.ts';
import { diskState } from '../../../../rules/planning/disk-state.ts';
import { type FitRuling, isCoveredByProbe, isDriveClass } from '../../../../rules/planning/fit.ts';
import { wholeCount } from '../../../../rules/planning/limits.ts';
import { speedNeed } from '../../../../rules/planning/need.ts';
import { findFault, healthRule, sizeRule, SPEED_RULES } from '../../rules/volume.ts';
import { worstFirst } from '../../../../results/run/index.ts';
import type { Timeline } from '../demand.ts';
import { scaleAt } from '../../../../rules/estimate/growth.ts';
import { readRow, type ReadRow } from '../row.ts';
import { findScale } from '../search.ts';
import type { PlannedDisk } from './choose-volume.ts';

/** The rulings that the row of a probe's load explains. */
const UNTESTED_LOADS: readonly FitRuling['id'][] = ['larger-database', 'unconfirmed-limit'];
const LOAD_RULES = [...SPEED_RULES, healthRule];

/** What speaks against the setup's volume under any of its loads. */
export function findVolumeFault(timeline: Timeline, setup: Setup): FitRuling | undefined {
  const faults = timeline.peaks(setup).flatMap((demand) => findFault(setup.volume!.model, demand.disk()) ?? []);
  return worstFirst(faults.reverse()).find(({ id }) => !UNTESTED_LOADS.includes(id));
}

export function readVolumeRows(timeline: Timeline, setup: Setup, target: Setup, disk: PlannedDisk): ReadRow[] {
  const read = (...rules: Rule[]): ReadRow => readRow(timeline, rules, setup, target)!;
  const sizes = setup.volume!.sizeBytes === Infinity ? [] : [read(sizeRule)];
  const fault = findVolumeFault(timeline, setup);
  const speeds = (): ReadRow[] => SPEED_RULES.map((rule) => withCredits(read(rule), rule, timeline, setup, disk));
  const isClass = fault?.verdict === 'inconclusive' && isDriveClass({ ...disk.offer, reason: fault.id });
  // A drive class stands for many products, so its speed is what a probe must show.
  if (isClass && timeline.state(SPEED_RULES, setup) === 'fits') {
    const { state, day } = read(healthRule);
    return [...sizes, { ...speeds()[0]!, state, day }];
  }
  const probed = readProbedRow(timeline, setup, () => read(...LOAD_RULES));
  const rows = [...sizes, ...(probed ? [probed] : speeds().filter(({ has }) => has !== null))];
  if (fault === undefined) return rows;
  // It does not matter what fits on a disk that is unsuitable under any load.
  const relevant = fault.verdict === 'fail' ? rows.filter(({ state }) => state !== 'fits') : rows;
  return [...relevant, withLatency(read(healthRule), fault, disk)];
}

/** Shows the speed with burst credits if they last, and the need without a burst allowance if that is unknown. */
function withCredits(
  row: ReadRow,
  rule: Rule,
  timeline: Timeline,
  setup: Setup,
  { offer, model }: PlannedDisk,
): ReadRow {
  const { months } = timeline.subject.horizon;
  const key = row.resource as keyof Speed;
  const has = offer.withCredits?.[key] ?? row.has;
  // Burst credits can carry a lighter load than the horizon's, at a rate that `has` does not show.
  const unlessOnCredits = (need: number | null, month: number): number | null => {
    const isCarried = !timeline.checks([rule], setup, month).some(lacksMargin);
    return model.confidence !== 'measured' && (has ?? Infinity) < need! && isCarried ? null : need;
  };
  const withoutAllowance = (month: number): number =>
    Math.max(...timeline.demands(setup, month).map((demand) => speedNeed(demand.disk(), 0)[key]));
  return {
    ...row,
    ...(has !== row.has && { has, basis: 'burst' }),
    today: unlessOnCredits(row.today, 0),
    atHorizon: unlessOnCredits(row.atHorizon, months),
    needAt: (month) => unlessOnCredits(row.needAt(month), month),
    ...(model.savedS === undefined && {
      worstCase: { today: withoutAllowance(0), atHorizon: withoutAllowance(months) },
    }),
  };
}

/** A measurement replaces the estimates of the volume's speed. Undefined if none decides at today's or the horizon's load. */
function readProbedRow(timeline: Timeline, setup: Setup, readLoadRow: () => ReadRow): ReadRow | undefined {
  const { subject } = timeline;
  const { model } = setup.volume!;
  const [today, atHorizon] = [timeline.demands(setup, 0), timeline.demands(setup)];
  const rulings = atHorizon.map((demand) => diskState(model, demand.disk()).ruling);
  const testedBytes = rulings.find(({ id }) => id === 'larger-database')?.measured;
  if (testedBytes !== undefined) {
    const needAt = (month: number): number =>
      Math.max(...timeline.demands(setup, month).map((each) => each.disk().databaseBytes));
    const amounts = { has: testedBytes, today: needAt(0), atHorizon: needAt(subject.horizon.months), needAt };
    return { ...readLoadRow(), resource: 'diskDatabaseBytes', basis: 'probed', ...amounts };
  }

  const isCovered = (demand: Demand): boolean => isCoveredByProbe(model, demand.disk());
  const isCarried = (demand: Demand): boolean =>
    applyRules(LOAD_RULES, setup, [demand]).every((check) => stateOf(check) === 'fits');
  const isSearched = rulings.some(({ id }) => id === 'measured-limit' || id === 'unconfirmed-limit');
  const fits = atHorizon.every(isCarried);
  if (!isSearched && !(fits ? atHorizon : today).every(isCovered)) return undefined;
  const count = subject.question.jobs ?? subject.question.nodes;
  const loadAt = (factor: number): number => (count === undefined ? factor : wholeCount(factor * count));
  const needAt = (month: number): number => loadAt(scaleAt(subject.horizon, month));
  const amounts = { today: needAt(0), atHorizon: needAt(subject.horizon.months), needAt };
  const row = { ...readLoadRow(), resource: 'diskLoad', basis: 'probed', ...amounts } as const;
  // With only `probedFor`, a model says that it covers this load, but not which load its probe ran.
  if (fits && !isSearched && model.volume?.passedLoad === undefined) return { ...row, has: amounts.atHorizon };
  const factor = findScale(subject, setup, (demand) => !(fits ? isCovered(demand) : isCarried(demand)));
  // Rounding must not make a disk that falls short look sufficient.
  const maxLoad = fits || !count ? Infinity : amounts.atHorizon - 1;
  return { ...row, has: factor ? Math.min(loadAt(factor), maxLoad) : null };
}

function withLatency(row: ReadRow, { id, needed = 0 }: FitRuling, { offer }: PlannedDisk): ReadRow {
  if (id !== 'assumed' && id !== 'p99') return row;
  const basis = id === 'assumed' ? id : 'current';
  return { ...row, resource: 'fsyncMs', basis, has: offer.syncP99Ms, today: needed, atHorizon: needed };
}
