/** The rules that get a row only if they do not fit: Kubernetes' limits, the load that a run sustained, and the network. */
import { type Check, compareAmounts, type Demand, NO_AMOUNTS, type Setup } from './check.ts';
import { KUBERNETES_LIMITS, wholeCount } from '../../../rules/planning/limits.ts';

/** The limit that the cluster is nearest to. Clusters do run beyond it, so it sets no minimum. */
export function kubernetesRule(_: Setup, { limited }: Demand): Check {
  const { nodes, pods } = KUBERNETES_LIMITS;
  const resource = limited.pods / pods > limited.nodes / nodes ? 'pods' : 'nodes';
  return { resource, basis: 'limit', ...compareAmounts(KUBERNETES_LIMITS[resource], 0, wholeCount(limited[resource])) };
}

export function testedLoadRule({ testedLoad }: Setup, { scale }: Demand): Check | undefined {
  if (testedLoad === undefined) return undefined;
  const fault = scale > testedLoad ? ({ state: 'unknown', measure: 'load' } as const) : undefined;
  return { ...NO_AMOUNTS, resource: 'runLoad', basis: 'probed', has: testedLoad, need: () => scale, fault };
}

export function networkRule({ network }: Setup): Check | undefined {
  if (network === undefined || network.verdict === 'pass') return undefined;
  const check = { ...NO_AMOUNTS, resource: 'networkMs', basis: 'current', need: () => network.limitMs } as const;
  return network.verdict === 'fail'
    ? { ...check, has: network.followerWriteMs, fault: { state: 'short' } }
    : { ...check, has: network.slowestReadMs, fault: { state: 'unknown', measure: 'network' } };
}

export const OTHER_RULES = [kubernetesRule, testedLoadRule, networkRule];
