/** The list of workload models. A new model needs one line here. */
import * as z from 'zod';
import { compactModel, healthModel, masterleaseModel, statusModel } from './apiserver-models.ts';
import { jobsModel } from './jobs-model.ts';
import { leaseModel } from './lease-model.ts';
import { deleteModel, mixedModel, putModel } from './mixed-model.ts';
import type { Model, ModelContext, ObjectPicker, ModelDefinition, RangeScan, Round, StartSchedule } from './model.ts';
import { podModel } from './pod-model.ts';
import { cachedListModel, countModel, getModel, listKeysModel, listModel, watchModel } from './read-models.ts';
import { rolloutModel } from './rollout-model.ts';
import { standingLeasesModel } from './standing-leases-model.ts';
import { applyModel, createModel, replaceModel, updateModel } from './write-models.ts';

export const MODELS = [
  applyModel,
  updateModel,
  createModel,
  replaceModel,
  podModel,
  jobsModel,
  rolloutModel,
  getModel,
  listModel,
  listKeysModel,
  cachedListModel,
  countModel,
  watchModel,
  mixedModel,
  putModel,
  deleteModel,
  leaseModel,
  standingLeasesModel,
  masterleaseModel,
  compactModel,
  statusModel,
  healthModel,
] as const;

type SchemasOf<Models> = { -readonly [Index in keyof Models]: Models[Index] extends { schema: infer S } ? S : never };

export const SourceSchema = z.discriminatedUnion(
  'model',
  MODELS.map(({ schema }) => schema) as SchemasOf<typeof MODELS>,
);
export type Source = z.infer<typeof SourceSchema>;

/** A type-erased model, for code that handles all models alike. */
interface AnyModel extends Omit<ModelDefinition<string, unknown, Source>, 'fields'> {
  picks(source: Source): ObjectPicker;
  round?(source: Source): Round;
  starts?(source: Source): StartSchedule;
}

const BY_NAME = new Map<string, AnyModel>(MODELS.map((model) => [model.name, model]));

export function modelDefinitionOf(source: Source): AnyModel {
  return BY_NAME.get(source.model)!;
}

export function hasRounds(source: Source): boolean {
  return modelDefinitionOf(source).round !== undefined;
}

export function isCompactor(source: Source): boolean {
  return modelDefinitionOf(source).compacts === true;
}

export function getShareOf(source: Source): number {
  return modelDefinitionOf(source).getShare?.(source) ?? 0;
}

/** Returns undefined if the source neither lists nor counts its objects. */
export function rangeScanOf(source: Source): RangeScan | undefined {
  return modelDefinitionOf(source)
    .reads(source)
    .find(({ scan }) => scan !== undefined)?.scan;
}

export function startModel(source: Source, context: ModelContext): Model {
  return modelDefinitionOf(source).start(source, context);
}
