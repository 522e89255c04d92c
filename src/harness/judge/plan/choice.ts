/** Chooses the disk to recommend. */
import { type DiskModel, isUnlisted } from '../../../common/disk-models/index.ts';
import type { Verdict } from '../../results/run/index.ts';
import type { JudgedDiskOption } from './computed.ts';
import { type DiskJudgement, isProbablySlow, isRecommendable } from './fit.ts';

type JudgedDisk = Pick<DiskJudgement, 'verdict'>;
type PricedDisk = DiskJudgement & Pick<DiskModel, 'name' | 'confidence'> & { readonly pricePerMonth: number | null };

/**
 * The cheapest disks that pass, or else the cheapest that are inconclusive. Disks that are probably too slow rank last. Returns several
 * disks if they tie; an assumed latency within the limit does not break a tie.
 */
export function chooseBestDisks<Offer extends PricedDisk>(offers: readonly Offer[]): Offer[] {
  const rankingKey = ({ verdict, pricePerMonth: price, confidence, syncP99Ms }: Offer): number[] => [
    verdict === 'pass' ? 0 : isProbablySlow({ confidence, syncP99Ms }) ? 2 : 1,
    price ?? Infinity,
    confidence === 'low' ? Infinity : syncP99Ms,
  ];
  let best = offers.filter((offer) => isRecommendable(offer) && !isUnlisted(offer.name));
  for (const i of [0, 1, 2]) {
    const bestRank = Math.min(...best.map((offer) => rankingKey(offer)[i]!));
    best = best.filter((offer) => rankingKey(offer)[i] === bestRank);
  }
  return best.sort((a, b) => a.name.localeCompare(b.name, 'en'));
}

/** The verdict of the current volume or the recommended disk. Without either, the plan fails only if every disk fails. */
export function planVerdict(deciding: JudgedDisk | undefined, offers: readonly JudgedDisk[]): Verdict {
  return deciding?.verdict ?? (offers.every(({ verdict }) => verdict === 'fail') ? 'fail' : 'inconclusive');
}

/** Downgrades a pass to inconclusive, for a cluster that may exceed the Kubernetes or etcd limits. */
export function downgradePass(offer: JudgedDiskOption): JudgedDiskOption {
  const verdict = 'inconclusive';
  return offer.verdict === 'pass' ? { ...offer, verdict, ruling: { id: 'beyond-limits', verdict } } : offer;
}
