/** Advice on a gate's options, given before the gate spends its time. */
import { UsageError } from '../../../common/base/errors.ts';
import type { SideOptions } from './measure/both-sides.ts';
import { needsUpgradeRules, type UpgradeEvidence } from './rules/upgrade.ts';
import { type Difference, type Side, untestedDifferences } from '../../results/gate.ts';
import { tlsAdviceText, UPGRADE_ADVICE } from './rules/decide.messages.ts';
import { versionMismatchText } from './rules/differences.messages.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { findVersionMismatch, type SideComparison, type TriedSide } from './sides.ts';

/** Returns a listener that advises the upgrade preset once, as soon as both sides have reported their versions. */
export function upgradeAdviser(rules: UpgradeEvidence, { progress }: TaskContext): NonNullable<SideOptions['onOpen']> {
  let isAdvised = false;
  return ({ baseline, candidate }) => {
    const sides = { baseline: { version: baseline }, candidate: { version: candidate } };
    if (isAdvised || !needsUpgradeRules({ ...rules, ...sides })) return;
    isAdvised = true;
    progress.note(UPGRADE_ADVICE);
  };
}

/** Warns about files that are tested with another minor version than that of their image. Sides with equal versions share a warning. */
export function adviseVersions({ baseline, candidate }: Readonly<Record<Side, TriedSide>>): string[] {
  const mismatches = [baseline, candidate].flatMap((side) => findVersionMismatch(side) ?? []);
  const isShared = new Set(mismatches.map(({ image, tested }) => `${image} ${tested}`)).size === 1;
  return isShared ? [versionMismatchText(mismatches)] : mismatches.map((each) => versionMismatchText([each]));
}

/** Compares the sides again as if `--tls` were set, and names the differences that it would test. */
export async function adviseTls(
  { baseline, candidate }: Readonly<Record<Side, TriedSide>>,
  { differences, refusals }: SideComparison,
  compare: (sides: Readonly<Record<Side, TriedSide>>) => Promise<SideComparison>,
): Promise<string[]> {
  const namesOf = (all: readonly Difference[] | undefined): string[] =>
    untestedDifferences(all).map(({ name }) => name);
  if (namesOf(differences).length === 0 || Object.keys(refusals).length > 0) return [];
  const withTls = (side: TriedSide): TriedSide => ({ ...side, spec: { ...side.spec, tls: true } }) as TriedSide;
  try {
    const remaining = namesOf(
      (await compare({ baseline: withTls(baseline), candidate: withTls(candidate) })).differences,
    );
    const names = namesOf(differences).filter((name) => !remaining.includes(name));
    return names.length === 0 ? [] : [tlsAdviceText(names)];
  } catch (error) {
    // This etcd does not take the setting, so --tls would not help.
    if (error instanceof UsageError) return [];
    throw error;
  }
}
