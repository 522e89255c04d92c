/** The parts that a plan's current and replaced fields share. */
import { fields, number, object, text } from './run/fields.ts';

export const REMEDY_IDS = [
  'defragment',
  'compact',
  'compact-sooner',
  'fewer-writes',
  'move-events',
  'prune-tekton',
  'prune-argo',
  'prune-jobs',
  'fewer-replicasets',
  'fewer-releases',
  'fewer-objects',
  'shorter-event-ttl',
  'fewer-images',
  'auto-compact',
  'shorter-retention',
  'find-objects',
  'split-data',
  'raise-quota',
  'larger-tier',
  'ask-provider',
  'disarm',
  'repair',
] as const;

/** One resource type's share of the database. */
export const KindSchema = object({
  name: text,
  ...fields(number, 'count', 'valueBytes', 'writesPerS', 'liveBytes', 'historyBytes'),
});

/** A date is null if the cluster does not grow, or if it is more than 20 years away. `high` has no such limit if `value` is set. */
export const dates = object(fields(text.nullable(), 'value', 'low', 'high'));
export const SIZES = fields(number, 'lowBytes', 'bytes', 'highBytes');
