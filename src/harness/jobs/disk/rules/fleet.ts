/** Combines the disk verdicts of several hosts. */
import { diskVerdictOf, worstVerdict, type Probe, type Verdict } from '../../../results/run/index.ts';

export function hostVerdict(probe: Probe | undefined): Verdict {
  return probe?.verdict ?? 'inconclusive';
}

/** A StorageClass is not judged by the node on which its probe happened to run, unless the user asked for that. */
export function storageClassVerdict(probe: Probe | undefined): Verdict {
  return probe && !probe.isStrictHost ? diskVerdictOf(probe) : hostVerdict(probe);
}

/** The worst host decides. Accepting a slow disk does not cover an inconclusive host. */
export function judgeFleet(verdicts: readonly Verdict[], acceptsSlow: boolean): { verdict: Verdict; accepted?: true } {
  const verdict = worstVerdict(verdicts);
  return acceptsSlow && verdict === 'fail' && !verdicts.includes('inconclusive')
    ? { verdict, accepted: true }
    : { verdict };
}
