/**
 * Replaces self-scheduling sources with plain ones that have the same mean rates, and whose operations can start at any
 * time.
 */
import { toPodSource } from './jobs-model.ts';
import type { Source } from './models.ts';
import { EXTRA_POD_WRITES } from './pod-model.ts';
import type { Profile } from './profile.ts';
import { rolloutObjectNames, getCachedRollout, type RolloutSource } from './rollout-model.ts';

export function withPlainSources(profile: Profile): Profile {
  const objects = { ...profile.objects };
  const sources = profile.sources.flatMap((source): Source[] => {
    if (source.model !== 'rollout') return [source.model === 'jobs' ? toPodSource(source) : source];
    for (const name of [source.object, source.replicaSetObject]) {
      objects[name] = { ...objects[name]!, preload: objects[name]!.count };
    }
    return plainRollout(source);
  });
  return { ...profile, objects, sources };
}

function plainRollout(source: RolloutSource): Source[] {
  const { counts } = getCachedRollout(source);
  const { pods, events } = counts;
  const common = (resource: keyof typeof counts, perRound: number) =>
    ({
      name: `${source.name}-${resource}`,
      object: rolloutObjectNames(source)[resource],
      pace: source.pace,
      arrivals: { kind: 'poisson', rate: perRound * source.arrivals.rate },
    }) as const;
  return [
    { model: 'update', pick: 'round-robin', ...common('deployments', counts.deployments.writes) },
    { model: 'update', pick: 'round-robin', ...common('replicasets', counts.replicasets.writes) },
    {
      model: 'pod',
      ...common('pods', pods.created),
      // Subtract the pod's creation and deletion too.
      statusWrites: Math.max(0, Math.round(pods.writes / pods.created) - EXTRA_POD_WRITES - 2),
      events: Math.round(events.writes / pods.created),
      eventObject: source.eventObject,
      eventLease: source.eventLease,
      bindAfter: 0,
      statusEvery: 0,
      runFor: 0,
    },
  ];
}
