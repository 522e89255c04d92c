/**
 * What the probe behind a saved model left untested. Releases reject a model file with unknown fields, so these facts are read from the
 * title, source and note that every release writes.
 */
import type { DiskModel, ProbeFacts } from './model.ts';
import type { ProviderName } from './providers.ts';

/** The default duration of a probe, less a margin for rounding. */
export const MIN_FULL_PROBE_S = 59;

export const PROVISIONAL_NOTE = 'The probe was short, so this model is provisional.';

/** The volume classes that include types with burst credits. A probe cannot tell those types from the others. */
export const CREDIT_CLASSES: ReadonlyMap<string, ProviderName> = new Map([
  ['aws-ebs', 'aws'],
  ['azure-disk', 'azure'],
]);

/** The most credits of those types, in writes and in time at the burst rate. Source: Azure's P4 and the smallest gp2 in `catalogue.ts`. */
const MAX_CREDITS = { writes: 6_084_000, durationS: 1862 };

/** The recipes whose source does not give the duration of the whole probe. */
const STEPPED_RECIPES = ['ladder', 'together'];

/** The title of a probed model starts with the volume's name if the user gave one, and otherwise with its class. */
export function probedTitle(nameOrClass: string, path: string): string {
  return `${nameOrClass} at ${path}, measured`;
}

export function withProbeFacts(model: DiskModel): DiskModel {
  return model.confidence === 'measured' ? { ...model, probe: deriveFacts(model) } : model;
}

function deriveFacts(model: DiskModel): ProbeFacts {
  const trialS = model.volume?.limit?.conditions?.trialS ?? Infinity;
  const isShort = Math.round(Math.min(trialS, probedDurationS(model) ?? Infinity)) < MIN_FULL_PROBE_S;
  return {
    isProvisional: isShort || model.note?.includes(PROVISIONAL_NOTE) === true,
    mayHaveCredits: mayHaveCredits(model),
  };
}

function mayHaveCredits(model: DiskModel): boolean {
  const [nameOrClass = ''] = model.title.split(' ');
  if (!CREDIT_CLASSES.has(nameOrClass) || model.limits.some(({ credits }) => credits > 0)) return false;
  const { recipe, samples } = parseSource(model);
  const sustainedWrites = recipe === 'sustained' ? samples * model.writesPerSync : 0;
  const drainedS = model.volume?.limit?.conditions?.drainedS ?? 0;
  return sustainedWrites < MAX_CREDITS.writes && drainedS < MAX_CREDITS.durationS;
}

/** Undefined if the model does not tell. */
export function probedDurationS(model: DiskModel): number | undefined {
  const { recipe, samples } = parseSource(model);
  if (recipe === undefined || STEPPED_RECIPES.includes(recipe) || model.latency.kind !== 'measured') return undefined;
  return samples / model.latency.tables[0]!.ratePerS;
}

function parseSource({ sources: [source = ''] }: DiskModel): { recipe: string | undefined; samples: number } {
  const [, recipe, samples = 0] = /--recipe (\S+): (\d+) samples$/.exec(source) ?? [];
  return { recipe, samples: Number(samples) };
}
