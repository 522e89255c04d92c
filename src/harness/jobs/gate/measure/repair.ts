/** Compares a repaired file with its broken baseline, against which nothing can be measured. */
import { applyConfigFile, type LoadedSpec } from '../../../measure/cluster/config-file.ts';
import { findCommonRefusal } from '../../../measure/host/config/common-refusals.ts';
import { isSetting, isTuning, stableName } from '../../../measure/host/config/setting-names.ts';
import { explicitSettings } from '../../../measure/host/config/settings.ts';
import type { Difference } from '../../../results/gate.ts';
import { listDifferences } from './differences.ts';

/** Only etcd can confirm that it refuses one spelling of a value, and starts with the other. */
const UNCONFIRMED_REPAIR: Difference = {
  name: 'repair without a real etcd',
  isTested: false,
  affectsPerformance: true,
};

/** Removed mistakes, and the settings that the `refusal` names, are the `repair`. Any other difference is not tested. */
export function splitRepair(
  baseline: LoadedSpec,
  candidate: LoadedSpec,
  refusal: string,
): Record<'repair' | 'others', Difference[]> {
  const unknownFlags = [...explicitSettings(baseline.file ?? {}).keys()]
    .filter((name) => !isSetting(name))
    .map(stableName);
  const isRemoved = ({ onlyIn, baseline: before, candidate: after }: Difference): boolean =>
    onlyIn === 'baseline' || (before !== undefined && after === undefined);
  // etcd also names a setting by its Go field, such as CompactionRetention.
  const letters = refusal.toLowerCase().replace(/[-_]/g, '');
  const isNamed = ({ name }: Difference): boolean => letters.includes(name.replace(/^auto-|-/g, ''));
  const all = listDifferences(applyConfigFile(baseline), applyConfigFile(candidate));
  const repair = all.filter((each) => {
    const { name, canStopWrites } = each;
    if (canStopWrites) return false;
    const isUnknown = unknownFlags.includes(name) || refusal.includes(`not defined: -${name}`);
    if (isRemoved(each) && (isUnknown || name.endsWith('(overridden)'))) return true;
    return isTuning(name) && isNamed(each) && (name !== 'unsafe-no-fsync' || isRemoved(each));
  });
  const others = all.filter((each) => !repair.includes(each)).map((each) => ({ ...each, isTested: false }));
  const isGuess = baseline.spec.kind === 'bundled' && refusal === findCommonRefusal(baseline.file ?? {});
  return { repair, others: isGuess ? [...others, UNCONFIRMED_REPAIR] : others };
}
