/** Describes what a probe found out about its host. */
import { CHECKS } from '../../../judge/disk/checks.ts';
import { isHostCheck } from '../../../judge/disk/host.ts';
import { formatMs, formatPercent } from '../../../format/figures.ts';
import { checksOf, type Probe, type Verdict } from '../../../results/run/index.ts';
import { checkNames } from '../../../wording/disk-checks.ts';
import type { Fact, Item } from '../../blocks.ts';
import { ifKnown, midSentence } from '../phrases.ts';
import { judgedName } from './probe-recipes.ts';

/** The host's part of the headline. Among warnings, only jitter is important enough. */
export function hostProblem(probe: Probe, verdict: Verdict): string | undefined {
  for (const { id, verdict: own, isWarning, measured = 0 } of checksOf(probe).filter(isHostCheck)) {
    const [raised] = Object.entries(CHECKS).find(([, { jitter }]) => jitter?.id === id) ?? [];
    const isMissed = own !== 'pass' && verdict !== 'pass';
    if (raised && (isMissed || isWarning))
      return `host jitter raises ${midSentence(checkNames(raised).name)} to ${formatMs(measured)}`;
    if (isMissed) return own === 'fail' ? checkNames(id).failure : 'the host may delay writes for too long';
  }
  return undefined;
}

export function quietCallsNote(probe: Probe): Item[] {
  const { quietShare } = checksOf(probe).find((check) => check.quietShare !== undefined) ?? {};
  if (quietShare !== undefined)
    return [{ text: `The disk’s verdict excludes the ${formatPercent(1 - quietShare)} of samples near a host delay.` }];
  const isInDoubt = checksOf(probe).some(({ id, causeCode }) => id === 'wal-fsync' && causeCode?.startsWith('host-'));
  const p99Ms = isInDoubt && probe.hostDelays?.split.quiet.walFsyncMs?.p99;
  return p99Ms
    ? [
        {
          text: `Between the host’s delays, ${judgedName(probe)} p99 was ${formatMs(p99Ms)}. The disk may have been slower during them.`,
        },
      ]
    : [];
}

/** More would bury the other facts on a large host. The JSON result has all. */
const MAX_LISTED_CPUS = 4;

export function hostFacts({ hostDelays }: Probe): Fact[] {
  if (hostDelays === undefined) return [];
  const { lateShare, stealByCpu, throttledShare } = hostDelays;
  const worst = stealByCpu.toSorted((a, b) => b.share - a.share).slice(0, MAX_LISTED_CPUS);
  return [
    ['Time lost to host delays', formatPercent(lateShare)],
    ['Highest steal time', worst.map(({ cpu, share }) => `CPU ${cpu}: ${formatPercent(share)}`).join(', ')],
    ['Throttled by a CPU limit', ifKnown(throttledShare, (share) => (share > 0 ? 'yes' : 'no'))],
  ];
}
