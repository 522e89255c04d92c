/** Combines the disk verdicts of several hosts. */
import { worstVerdict, type Probe, type Verdict } from '../results/run/index.ts';

type Host = { readonly probe?: Pick<Probe, 'verdict'> | undefined };

export function hostVerdict({ probe }: Host): Verdict {
  return probe?.verdict ?? 'inconclusive';
}

/** The worst host decides. Accepting a slow disk does not cover an inconclusive host. */
export function judgeFleet(hosts: readonly Host[], acceptsSlow: boolean): { verdict: Verdict; accepted?: true } {
  const verdicts = hosts.map(hostVerdict);
  const verdict = worstVerdict(verdicts);
  return acceptsSlow && verdict === 'fail' && !verdicts.includes('inconclusive')
    ? { verdict, accepted: true }
    : { verdict };
}
