/** Looks up the text of a cause, for a run or for a diagnosis. */
import type { DiagnosisContext } from './context.ts';
import type { CauseRuling, Explanation } from './cause.ts';
import { pluralize } from '../../base/format/figures.ts';
import type { Answer, Diagnosis } from '../../results/diagnosis/schema.ts';
import { lookUpWording, type Wording } from '../look-up.messages.ts';
import { DISK } from './disk.messages.ts';
import { LOAD } from './load.messages.ts';
import { ABSENCE, DAMAGE, QUOTA, START } from './outages.messages.ts';
import { atText, type CauseText, changedText, nonEmptyTexts, spanText } from './phrases.messages.ts';
import { CLIENTS, CPU, MEMORY, NETWORK, PAUSES, TIMEOUTS } from './slowness.messages.ts';
import { WAITS } from './waits.messages.ts';
import { isNoCause, noCauseWords, remainderWords } from './without-cause.messages.ts';

/** Leader changes are irrelevant if the data is damaged or a member cannot start. */
const WITHOUT_CHANGES = { ...DAMAGE, ...QUOTA, ...START, ...WAITS };
const SLOWNESS = { ...DISK, ...CPU, ...MEMORY, ...CLIENTS, ...PAUSES, ...NETWORK, ...TIMEOUTS, ...LOAD };
const CAUSES: Wording<CauseRuling, CauseText, DiagnosisContext> = { ...WITHOUT_CHANGES, ...ABSENCE, ...SLOWNESS };

export interface CauseWords {
  /** The cause as a clause without a full stop, as a run stores it. */
  readonly because: string;
  /** The measurements and the number of leader changes, in sentences. */
  readonly detail: string | undefined;
  readonly limit: string | undefined;
  readonly evidence: string[];
  readonly steps: string[];
  /** The whole answer of a diagnosis, starting with its headline. */
  readonly sentences: string[];
}

export function causeWords(found: CauseRuling, context: DiagnosisContext): CauseWords {
  const words = lookUpWording(CAUSES, found, context);
  const { summary, because, detail, remark, limit } = words;
  const changes = words.omitsChanges !== true && !(found.id in WITHOUT_CHANGES) && changedText(context);
  const headline = found.cause === 'unknown' ? `Inconclusive: ${because}.` : summary;
  return {
    because,
    detail: detail && nonEmptyTexts([detail, changes]).join(' '),
    limit,
    evidence: nonEmptyTexts(words.evidence),
    steps: nonEmptyTexts(words.steps),
    sentences: nonEmptyTexts([headline, detail, remark, changes]),
  };
}

/** `disksPassed` says that the metrics rule out the disk of every member. */
export function explain(found: Explanation, whole: DiagnosisContext, disksPassed = false): Omit<Answer, 'causes'> {
  // Only a run can blame a load generator or etcd itself.
  const { member, episode } = found;
  const cause = found.cause as Answer['cause'];
  const { sentences, limit, evidence, steps } = isNoCause(found)
    ? { ...noCauseWords(found, episode ?? whole), limit: undefined }
    : causeWords(found, episode ?? whole);
  const remainder = found.remainder && remainderWords(found.remainder, whole);
  const all = nonEmptyTexts([
    ...sentences,
    episode && episodeText(episode),
    disksPassed && found.id in SLOWNESS && cause !== 'unknown' && 'The disk is not the cause.',
    ...(remainder?.sentences ?? []),
  ]);
  return {
    cause,
    member,
    text: all.join(' '),
    headline: all[0]!,
    detail: all.slice(1).join(' '),
    evidence: nonEmptyTexts([limit, ...evidence]),
    steps: [...steps, ...(remainder?.steps ?? [])],
  };
}

/** A failed health check is no cause, but the headline above it must not deny it. */
export function withFailedChecks(answer: Answer, checks: Diagnosis['checks']): Answer {
  const failed = checks.filter(({ verdict }) => verdict === 'fail').length;
  if (answer.cause !== 'none' || failed === 0) return answer;
  const headline = answer.headline.replace(/\.$/, `, apart from ${pluralize(failed, 'failed check')}.`);
  return { ...answer, headline, text: nonEmptyTexts([headline, answer.detail]).join(' ') };
}

function episodeText({ timeline, fromS }: NonNullable<Explanation['episode']>): string {
  if (timeline.isUndated) return 'This happened between the saved scrapes.';
  return `This happened in the ${spanText(timeline)}${atText(timeline, fromS, 'from')}.`;
}
