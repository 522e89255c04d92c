/** Lists what differs between two sides that the gate starts, and whether the members get that difference. */
import { definedOf } from '../../common/base/defined.ts';
import { withoutSecrets } from '../../common/base/secrets.ts';
import { admit } from '../cluster/admission.ts';
import { type ConfiguredSpec, IMAGE_TAG } from '../cluster/config-file.ts';
import type { StartedSpec } from '../cluster/index.ts';
import { parseFlags } from '../host/config/command.ts';
import type { Detail } from '../host/config/config.ts';
import { stableName } from '../host/config/setting-names.ts';
import type { Difference } from '../results/gate.ts';

export const PROGRAM = 'etcd';

export function listDifferences(baseline: ConfiguredSpec, candidate: ConfiguredSpec): Difference[] {
  const tested = compare(appliedDetails(baseline.spec), appliedDetails(candidate.spec), true);
  const covered = tested.map(({ name }) => (name === PROGRAM ? IMAGE_TAG : name));
  const untested = compare(baseline.unapplied, candidate.unapplied, false);
  return [...tested, ...untested.filter(({ name }) => !covered.includes(stableName(name)))];
}

function appliedDetails(spec: StartedSpec): Detail[] {
  const { flags, env, dataRoot, walRoot } = admit(spec);
  const values: Record<string, string | number | boolean | undefined> = {
    [PROGRAM]: spec.kind === 'etcd' ? spec.binary : spec.kind,
    ...Object.fromEntries(parseFlags(flags).map(([name, value]) => [stableName(name), value])),
    ...env,
    members: spec.members,
    tls: spec.tls,
    auth: spec.auth,
    'data-root': dataRoot,
    'wal-dir': walRoot,
    'disk-model': spec.kind === 'bundled' ? spec.diskModel : undefined,
  };
  return Object.entries(values).map(([name, value = '']) => ({
    name,
    value: String(value),
    isPublic: true,
    affectsPerformance: true,
  }));
}

function compare(baseline: readonly Detail[], candidate: readonly Detail[], isTested: boolean): Difference[] {
  const all = [...baseline, ...candidate];
  return [...new Set(all.map(({ name }) => name))].flatMap((name) => {
    const named = (details: readonly Detail[]): Detail[] => details.filter((detail) => detail.name === name);
    const valueIn = (details: readonly Detail[]): string =>
      named(details)
        .map(({ value }) => value)
        .join(',');
    const [before, after] = [valueIn(baseline), valueIn(candidate)];
    if (before === after) return [];
    const isPublic = named(all).every((detail) => detail.isPublic && isFreeOfSecrets(`${name}=${detail.value}`));
    const values = isPublic && definedOf({ baseline: before || undefined, candidate: after || undefined });
    return { name, ...values, isTested, affectsPerformance: named(all).some((detail) => detail.affectsPerformance) };
  });
}

function isFreeOfSecrets(text: string): boolean {
  return withoutSecrets(text) === text;
}
