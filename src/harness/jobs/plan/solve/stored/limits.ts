/** When a cluster reaches a limit of Kubernetes or etcd, or the one that a search measured on its disk. */
import { lacksMargin } from '../../rules/check.ts';
import { diskState } from '../../../../rules/planning/disk-state.ts';
import { kubernetesRule } from '../../rules/other-rules.ts';
import { maxDatabaseBytes } from '../../../../rules/sizing.ts';
import type { Plan } from '../../../../results/plan.ts';
import { grow, monthsToScale } from '../../../../rules/estimate/growth.ts';
import { expectedDatabaseBytes } from '../../../../rules/estimate/needs.ts';
import { findScale } from '../search.ts';
import type { Setups } from '../solve.ts';

/** The limit that any workload exceeds first within the horizon, if no step frees space. */
export function findExceededLimit({ subject, timeline, current, sizing }: Setups): Plan['beyond'] {
  const { workloads, horizon, forecast } = subject;
  const most = maxDatabaseBytes(sizing);
  const isTooLarge = (month: number): boolean =>
    workloads.some(({ cluster, overhead }) => expectedDatabaseBytes(grow(cluster, horizon, month), overhead) > most);
  const exceeded: NonNullable<Plan['beyond']>[] = [];
  const check = timeline.checks([kubernetesRule], current).find(lacksMargin);
  if (check) {
    const day = timeline.firstDay([kubernetesRule], current, lacksMargin)!;
    exceeded.push({ figure: check.resource === 'pods' ? 'pods' : 'nodes', most: check.has!, day });
  }
  if (isTooLarge(horizon.months))
    exceeded.push({ figure: 'databaseBytes', most, day: forecast.dueDay(forecast.firstMonth(isTooLarge)) });
  return exceeded.sort((a, b) => a.day.localeCompare(b.day))[0];
}

/** Returns undefined unless the plan is for one disk, which has a measured limit. */
export function findMeasuredLimit({ subject, target }: Setups): Plan['measuredLimit'] {
  const { options, horizon, forecast } = subject;
  const [disk, other] = options.disks;
  const limit = other ? undefined : disk?.volume?.limit;
  if (limit?.isStrict !== Boolean(options.isStrict)) return undefined;
  // This field describes the search alone. The disk's verdict has the probe's objection, and the doubt about short trials.
  const { objection, probe: _probe, ...searched } = disk!;
  const model = objection?.kind === 'load' ? { ...searched, objection } : searched;
  const size = findScale(subject, target, (demand) => {
    const { basis, ruling } = diskState(model, demand.disk());
    return basis !== 'measured' || ruling.verdict !== 'pass';
  });
  const { text, isLowerBound, resource, conditions } = limit;
  const isUnknown = size === 0 || (isLowerBound && (size ?? 1) < 1);
  const day = isUnknown ? null : forecast.distantDay(monthsToScale(horizon, size ?? Infinity));
  return { text, isLowerBound, resource, conditions, growthFactor: size === 0 ? null : size, day };
}
