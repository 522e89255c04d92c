/** Puts the words of the causes together. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { CauseRuling, Explanation } from '../../judge/diagnosis/cause.ts';
import type { Answer } from '../../results/diagnosis/schema.ts';
import { worded, type Wording } from '../wording.ts';
import { DISK } from './disk.ts';
import { LOAD } from './load.ts';
import { ABSENCE, DAMAGE, QUOTA, START } from './outages.ts';
import { atText, changedText, type Parts, present, spanText } from './phrases.ts';
import { CLIENTS, CPU, MEMORY, NETWORK, PAUSES, TIMEOUTS } from './slowness.ts';
import { WAITS } from './waits.ts';
import { isNoCause, noCauseWords } from './without-cause.ts';

/** An election is beside the point if the data or the start is at fault. */
const WITHOUT_CHANGES = { ...DAMAGE, ...QUOTA, ...START, ...WAITS };
const SLOWNESS = { ...DISK, ...CPU, ...MEMORY, ...CLIENTS, ...PAUSES, ...NETWORK, ...TIMEOUTS, ...LOAD };
const CAUSES: Wording<CauseRuling, Parts, Case> = { ...WITHOUT_CHANGES, ...ABSENCE, ...SLOWNESS };

export interface CauseWords {
  /** A clause without figures or full stop. */
  readonly because: string;
  /** The sentences with its figures and the leader changes. */
  readonly detail: string | undefined;
  /** A last sentence, and the one that names the limit. A run may have no use for them. */
  readonly remark: string | undefined;
  readonly limit: string | undefined;
  readonly evidence: string[];
  readonly steps: string[];
  /** All of a diagnosis's answer. If `isClause`, it continues a sentence such as "Not the disk: ". */
  readonly text: string;
  readonly isClause: boolean;
}

export function causeWords(found: CauseRuling, context: Case): CauseWords {
  const parts = worded(CAUSES, found, context);
  const { because, extent = '', opening, limit } = parts;
  const changes = parts.omitsChanges === true || found.id in WITHOUT_CHANGES ? '' : changedText(context);
  const detail = parts.detail && `${parts.detail}${changes}.`;
  const clause = opening === 'capital' ? because.charAt(0).toUpperCase() + because.slice(1) : because;
  const first = `${opening === 'inconclusive' ? 'Inconclusive: ' : ''}${clause}${extent}${detail ? '' : changes}.`;
  const text = present([first, detail, parts.remark]).join(' ');
  const [evidence, steps] = [present(parts.evidence), present(parts.steps)];
  return {
    because,
    detail,
    remark: parts.remark || undefined,
    limit,
    evidence,
    steps,
    text,
    isClause: opening === undefined,
  };
}

export function explain(found: Explanation, whole: Case): Answer & { readonly isClause: boolean } {
  // Without a run, no rule blames a load generator or etcd itself.
  const [{ member, episode }, cause] = [found, found.cause as Answer['cause']];
  const { text, limit, evidence, steps, isClause } = isNoCause(found)
    ? { ...noCauseWords(found, episode ?? whole), limit: undefined, isClause: false }
    : causeWords(found, episode ?? whole);
  const when = episode === undefined ? '' : ` That was ${episodeText(episode)}.`;
  return { cause, member, text: text + when, evidence: present([limit, ...evidence]), steps, isClause };
}

function episodeText({ timeline, fromS }: NonNullable<Explanation['episode']>): string {
  return timeline.isUndated ? 'between the files' : `in the ${spanText(timeline)}${atText(timeline, fromS, 'from')}`;
}
