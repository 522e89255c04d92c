/** Which disk to take. */
import { type DiskModel, isUnlisted } from '../../../common/disk-models/index.ts';
import type { Verdict } from '../../results/run/index.ts';
import type { JudgedOffer } from './computed.ts';
import { type DiskJudgement, isProbablySlow, mayCarry } from './fit.ts';

type Judged = Pick<DiskJudgement, 'verdict'>;
type Priced = DiskJudgement & Pick<DiskModel, 'name' | 'confidence'> & { readonly pricePerMonth: number | null };

/**
 * The cheapest disks that are known to be fast enough, or else the cheapest that may be. One that is probably too slow comes last. There are
 * several if nothing that is known tells them apart: an assumed latency within the limit does not.
 */
export function bestOf<Offer extends Priced>(offers: readonly Offer[]): Offer[] {
  const rankOf = ({ verdict, pricePerMonth: price, confidence, syncP99Ms }: Offer): number[] => [
    verdict === 'pass' ? 0 : isProbablySlow({ confidence, syncP99Ms }) ? 2 : 1,
    price ?? Infinity,
    confidence === 'low' ? Infinity : syncP99Ms,
  ];
  let best = offers.filter((offer) => mayCarry(offer) && !isUnlisted(offer.name));
  for (const i of [0, 1, 2]) {
    const least = Math.min(...best.map((offer) => rankOf(offer)[i]!));
    best = best.filter((offer) => rankOf(offer)[i] === least);
  }
  return best.sort((a, b) => a.name.localeCompare(b.name, 'en'));
}

/** That of the user's own volume or of the disk to take, if there is one. */
export function planVerdict(deciding: Judged | undefined, offers: readonly Judged[]): Verdict {
  return deciding?.verdict ?? (offers.every(({ verdict }) => verdict === 'fail') ? 'fail' : 'inconclusive');
}

/** For a cluster that may outgrow Kubernetes or etcd. */
export function withoutPass(offer: JudgedOffer): JudgedOffer {
  const verdict = 'inconclusive';
  return offer.verdict === 'pass' ? { ...offer, verdict, ruling: { id: 'beyond-limits', verdict } } : offer;
}
