/** The deprecated fields take two thirds of a plan's CPU time. A plan from here computes them when a test first reads one. */
import {
  REPLACED_IN_DISK,
  REPLACED_IN_NEEDS,
  REPLACED_IN_ORDER,
  REPLACED_IN_PLAN,
} from '../../../src/harness/results/plan-replaced.ts';

/** Reads `fields` from `whole()`. So does anything that lists the keys, such as a copy, a comparison or JSON, and anything after a change. */
function lazy(part, fields, whole) {
  let isChanged = false;
  const owner = (key) => (isChanged || key in fields ? whole() : part);
  const changed = () => {
    isChanged = true;
    return whole();
  };
  return new Proxy(
    {},
    {
      get: (_, key) => owner(key)[key],
      has: (_, key) => key in owner(key),
      ownKeys: () => Reflect.ownKeys(whole()),
      getOwnPropertyDescriptor: (_, key) => Reflect.getOwnPropertyDescriptor(whole(), key),
      set: (_, key, value) => Reflect.set(changed(), key, value),
      deleteProperty: (_, key) => Reflect.deleteProperty(changed(), key),
    },
  );
}

function lazyNeeds(needs, fields, whole) {
  const { order, disks } = needs;
  // These two also include the throughput to copy the database.
  const present =
    order.present && lazy(order.present, { growthFactor: true, lacks: true }, () => whole().order.present);
  const parts = {
    order: lazy(
      { ...order, ...(present && { present }) },
      { ...REPLACED_IN_ORDER, steps: true, byIops: true },
      () => whole().order,
    ),
    disks: disks.map((disk, i) => lazy(disk, REPLACED_IN_DISK, () => whole().disks[i])),
  };
  return lazy({ ...needs, ...parts }, { ...REPLACED_IN_NEEDS, ...fields }, whole);
}

/** `complete` returns `plan` with the deprecated fields. */
export function lazyPlan(plan, complete) {
  let completed;
  const whole = () => (completed ??= complete());
  const target = plan.target && lazyNeeds(plan.target, {}, () => whole().target);
  return lazyNeeds({ ...plan, ...(target && { target }) }, REPLACED_IN_PLAN, whole);
}
