/** The kinds of results that have a schema, and of managed clusters. Options list them without loading a schema. */
export const SCHEMA_KINDS = [
  'run',
  'probe',
  'runs',
  'assessment',
  'disk-comparison',
  'probes',
  'fleet',
  'backup',
  'plan',
  'gate',
  'gates',
  'gate-self-test',
  'comparison',
  'history',
  'advice',
  'dry-run',
  'disks',
  'profiles',
  'profile-check',
  'runbooks',
  'alerts',
  'cluster',
  'diagnosis',
  'runbook',
] as const;

export type SchemaKind = (typeof SCHEMA_KINDS)[number];

export const MANAGED_PROVIDERS = ['eks', 'gke', 'aks'] as const;
