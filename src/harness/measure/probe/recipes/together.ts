/**
 * Runs WAL and backend on one volume, as a member does, and then adds other loads one after another, to find out which of them makes
 * the WAL too slow. The WAL has a fixed rate, so that all phases are comparable.
 */
import { definedOf } from '../../../../common/base/defined.ts';
import { harmfulNeighbours } from '../../../rules/disk/stored.ts';
import { judgedPhase } from '../../../rules/disk/steps.ts';
import { latencyFromDurations } from '../../../results/histogram.ts';
import type { Probe } from '../../../results/run/index.ts';
import { NEIGHBOURS, type LoadSpec, type NeighbourName, type RunningLoad } from '../load/load.ts';
import type { Measurement } from '../load/measurement.ts';
import { BACKEND_COMMITS_PER_S } from '../../../rules/disk/writes.ts';
import { NEIGHBOUR_FILE_BYTES, neighbourSpec } from '../load/neighbour-load.ts';
import { BACKEND_BYTES, backendShape } from './backend.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import { appendResult, loadSpec, WAL_BYTES, walShape, type Recipe, type RecipeContext, type Step } from './recipe.ts';
import { sum } from '../../../base/stats/index.ts';

/** The WAL of a heavily loaded cluster: etcd's hardware recommendations name a few hundred IOPS. */
const WAL_RATE_PER_S = 200;

type Phase = NonNullable<Probe['phases']>[number];

export const together: Recipe = {
  ...RECIPE_CATALOG.together,
  neededBytes: WAL_BYTES + BACKEND_BYTES + NEIGHBOURS.length * NEIGHBOUR_FILE_BYTES,
  durationS: 60,
  run: runPhases,
};

interface MeasuredPhase {
  readonly phase: Phase;
  readonly measurement: Measurement;
}

async function runPhases(context: RecipeContext): ReturnType<Recipe['run']> {
  const neighbours = context.options.neighbours ?? NEIGHBOURS;
  const count = 2 + neighbours.length;
  const measured: MeasuredPhase[] = [await runPhase(context, 'wal alone', [], { number: 1, count })];
  for (const neighbour of [undefined, ...neighbours]) {
    if (measured.at(-1)!.measurement.partial) break;
    const name = neighbour === undefined ? 'wal and backend' : `with ${neighbour}`;
    const others = ['backend', ...(neighbour === undefined ? [] : [neighbour])] as const;
    measured.push(await runPhase(context, name, others, { number: measured.length + 1, count }));
  }
  const phases = measured.map(({ phase }) => phase);
  const { phase: judged, backendCommitMs } = judgedPhase(phases, context.options.neighbours !== undefined);
  const { measurement: main } = measured[phases.indexOf(judged)]!;
  const result = appendResult({ ...main, partial: measured.at(-1)!.measurement.partial }, context.options);
  return {
    ...result,
    syncs: sum(measured, ({ measurement }) => measurement.samples),
    probe: {
      ...result.probe,
      backendCommitMs,
      phases,
      warnings: harmfulNeighbours(phases).map((neighbour) => ({
        code: 'neighbour',
        text: `With ${neighbour} on the same volume, WAL fsync p99 exceeds the limit. Move that I/O to another volume.`,
      })),
      method: {
        ...result.probe.method!,
        neighbours: neighbours.join(', '),
        ...definedOf({ judgedBeside: judged.beside[1] }),
      },
    },
  };
}

type OtherLoad = 'backend' | NeighbourName;

async function runPhase(
  context: RecipeContext,
  name: string,
  others: readonly OtherLoad[],
  step: Step,
): Promise<MeasuredPhase> {
  const commitsMs: number[] = [];
  const loads: RunningLoad[] = [];
  try {
    for (const other of others) {
      loads.push(
        context.measureContext.runner.start(otherSpec(context, other), (batch) => {
          if (other === 'backend') commitsMs.push(...batch.map(({ syncMs, writeMs }) => syncMs + writeMs));
        }),
      );
    }
    const spec = loadSpec(context, walShape(context), context.options.ratePerS ?? WAL_RATE_PER_S);
    const measurement = await context.measure(name, spec, { maxDurationS: context.durationS / step.count, step });
    loads.forEach((load) => load.stop());
    await Promise.all(loads.map((load) => load.ended));
    const { judgedMs: walFsyncMs, p99IntervalMs, verdict } = measurement;
    const commits = others.includes('backend') && { backendCommitMs: latencyFromDurations(commitsMs) };
    return { phase: { name, beside: [...others], walFsyncMs, ...commits, p99IntervalMs, verdict }, measurement };
  } finally {
    loads.forEach((load) => load.stop());
    await Promise.allSettled(loads.map((load) => load.ended));
  }
}

function otherSpec(context: RecipeContext, other: OtherLoad): LoadSpec {
  const directory = context.nextDirectory();
  if (other === 'backend') return loadSpec(context, backendShape(directory), BACKEND_COMMITS_PER_S);
  return { ...neighbourSpec(other, directory), seed: context.nextSeed() };
}
