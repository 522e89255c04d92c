/** Builds a disk comparison from new or stored runs. */
import { definedOf } from '../../../common/base/defined.ts';
import { attempt } from '../../measure/host/tree.ts';
import { workloadVerdict } from '../../rules/assessment.ts';
import { buildGrid, type GridInput, listDiskNames } from '../../rules/disk-grid.ts';
import { judgeRunOnModel } from '../../rules/run-on-model.ts';
import { nameComparedDisks } from './rules/disk-names.ts';
import type { Result, ResultOf } from '../../results/result.ts';
import type { DiskResult } from '../../results/documents.ts';
import type { StoredPlan } from '../../results/plan.ts';
import { type Run, worstVerdict } from '../../results/run/index.ts';
import { slowerDiskText } from '../../rules/disk-models.messages.ts';
import { type Candidate, planForRuns, parseCandidateDisk } from '../plan/index.ts';

type Comparison = ResultOf<'disk-comparison'>;
/** Returns the model of a simulated disk, if it is known. */
type FindModel = (name: string) => Candidate | undefined;

export function diskResult(name: string, run: Run, findModel: FindModel = parseCandidateDisk): DiskResult {
  const model = run.target.diskModel === undefined ? undefined : findModel(name);
  if (model === undefined) return { model: name, run, verdict: workloadVerdict(run) };
  const { verdict, doubt } = judgeRunOnModel(run, model);
  return { model: name, run, verdict, note: doubt && slowerDiskText(doubt) };
}

/** `names` are all the disks to compare. The verdict is that of the worst one, so it is no pass while a result is missing. */
export function diskComparison(
  { disks, errors = [] }: Pick<Comparison, 'disks' | 'errors'>,
  names: readonly string[],
  findModel: FindModel = parseCandidateDisk,
): Comparison {
  const notMeasured = names.filter((name) => !disks.some(({ model }) => model === name));
  const measured = { disks, ...(notMeasured.length > 0 && { notMeasured }), ...(errors.length > 0 && { errors }) };
  const input = { ...measured, ...definedOf({ plan: planForModels(measured, findModel) }) };
  const { rows, best } = buildGrid(input);
  return {
    schemaVersion: 1,
    kind: 'disk-comparison',
    verdict: worstVerdict(rows.map(({ verdict }) => verdict)),
    recommended: best.map(({ name }) => name),
    ...input,
  };
}

function planForModels(input: GridInput, findModel: FindModel): StoredPlan | undefined {
  const runs = [...new Map(input.disks.map(({ run }) => [run.profile.name, run])).values()];
  if (runs.some(({ target }) => target.diskModel === undefined)) return undefined;
  const names = listDiskNames(input);
  const models = names.map(findModel);
  return models.every((model) => model !== undefined) ? planForRuns(runs, models, names) : undefined;
}

/** Returns the grid for stored runs that compare disks, and any other result unchanged. */
export function asDiskGrid(result: Result): Result {
  const runs = result.kind === 'runs' ? result.runs : [];
  const names = nameComparedDisks(runs);
  if (names === undefined || runs.some(({ sweep }) => sweep !== undefined)) return result;
  // A run stores only the name of a saved model, which can be that of a catalog model or of another file.
  const isSaved = (name: string): boolean => runs[names.indexOf(name)]!.target.diskModelConfidence === 'measured';
  const findModel: FindModel = (name) => (isSaved(name) ? undefined : attempt(() => parseCandidateDisk(name)));
  return diskComparison({ disks: runs.map((run, i) => diskResult(names[i]!, run, findModel)) }, names, findModel);
}
