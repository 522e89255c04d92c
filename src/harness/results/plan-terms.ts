/** The states, resources and limits of a plan, for code that needs no schema. */

export const PLAN_SCHEMA_VERSION = 2;

/** From best to worst. */
export const STATES = ['fits', 'unknown', 'tight', 'short'] as const;
export type State = (typeof STATES)[number];

/** In the order of the rows. */
export const RESOURCES = [
  'quotaBytes',
  'sizeBytes',
  'iops',
  'mibPerS',
  'diskLoad',
  'diskDatabaseBytes',
  'fsyncMs',
  'disk',
  'memoryBytes',
  'cpus',
  'nodes',
  'pods',
  'listS',
  'runLoad',
  'networkMs',
] as const;
