/** Splits a long timeline into windows, because a short incident vanishes in the percentiles of a whole night. */
import type { Timeline } from '../../results/diagnosis/timeline.ts';

/** The rate window of etcd's published alerts. */
const EPISODE_S = 300;
const MAX_EPISODES = 144;
/** A cause and its effects can be logged several seconds apart. */
const MARGIN_S = 30;

export interface Episode {
  readonly fromT: number;
  readonly timeline: Timeline;
}

/** Returns windows that overlap by half. A short timeline is not split. */
export function splitIntoEpisodes(timeline: Timeline): Episode[] {
  const { durationS, observedS = durationS, samples, machine, events = [] } = timeline;
  const whole = { ...timeline, gaps: [] };
  const again = samples.filter(({ source }) => source === 'saved-again');
  const between = again.length === 0 ? [] : [{ fromT: 0, timeline: { ...whole, samples: again } }];
  if (durationS <= 2 * EPISODE_S) return between;
  const halfS = Math.max(EPISODE_S, observedS / MAX_EPISODES) / 2;
  const dated = samples.filter(({ source }) => source === undefined || source === 'prometheus');
  const halves = new Set([...dated, ...events].map(({ t }) => Math.floor(t / halfS)));
  const episodes = [...halves]
    .sort((a, b) => a - b)
    .map((half): Episode => {
      const fromT = half * halfS;
      const isWithin = (t: number, marginS = 0): boolean => t >= fromT - marginS && t < fromT + 2 * halfS + marginS;
      const part = {
        observedS: 2 * halfS,
        samples: dated.filter(({ t }) => isWithin(t)),
        machine: machine.filter(({ t }) => isWithin(t)),
        events: events.filter(({ t, kind }) => {
          // Failed scrapes are evaluated against the samples that follow them.
          if (kind === 'down' || kind === 'no-answer') return isWithin(t) && isWithin(t + halfS);
          return kind === 'peer-up' || isWithin(t, kind === 'slow-sync' || kind === 'planned-election' ? MARGIN_S : 0);
        }),
      };
      return { fromT, timeline: { ...whole, ...part } };
    });
  return [...between, ...episodes];
}
