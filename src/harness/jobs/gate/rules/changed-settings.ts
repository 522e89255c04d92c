/** Finds the settings that differ between the sides of a comparison. Listing them does not affect the verdict. */
import type { Comparison } from '../../../results/gate.ts';
import type { Run } from '../../../results/run/index.ts';
import { formatProfileValues } from '../../../results/run/profile-values.ts';

type SettingValues = Readonly<Record<string, string | number | undefined>>;

function readSettings(run: Run): SettingValues {
  const { kind, version, neighbour, settings = {} } = run.target;
  const { parameters = {}, databaseBytes } = run.cluster ?? {};
  return {
    server: kind === 'bundled' ? `etcdmark ${run.environment.etcdmark}` : `etcd ${version}`,
    '--heartbeat-interval': settings.heartbeatIntervalMs,
    '--election-timeout': settings.electionTimeoutMs,
    '--quota-backend-bytes': settings.quotaBackendBytes,
    '--auto-compaction-mode': settings.autoCompactionMode,
    '--auto-compaction-retention': settings.autoCompactionRetention,
    '--snapshot-count': settings.snapshotCount,
    ...run.target.flags,
    '--neighbour': neighbour,
    '--database-size': databaseBytes,
    ...Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`--set ${name}`, value])),
  };
}

export function changedSettings(
  baselines: readonly Run[],
  candidates: readonly Run[],
): NonNullable<Comparison['settings']> {
  const readProfiles = (runs: readonly Run[]): SettingValues[] =>
    runs.filter(({ profile }) => profile.values).map(formatProfileValues);
  return [
    ...changedValues(baselines.map(readSettings), candidates.map(readSettings)),
    ...changedValues(readProfiles(baselines), readProfiles(candidates)).map((setting) => ({
      ...setting,
      name: `profile ${setting.name}`,
    })),
  ];
}

function changedValues(before: SettingValues[], after: SettingValues[]): NonNullable<Comparison['settings']> {
  if (before.length === 0 || after.length === 0) return [];
  return [...new Set([...before, ...after].flatMap((values) => Object.keys(values)))].flatMap((name) => {
    const distinct = (all: SettingValues[]): (string | null)[] => [
      ...new Set(all.map((values) => values[name]?.toString() ?? null)),
    ];
    return distinct([...before, ...after]).length > 1
      ? { name, baseline: distinct(before), candidate: distinct(after) }
      : [];
  });
}
