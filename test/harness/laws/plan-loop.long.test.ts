/** Applies a plan's steps on their due date, and plans again. The second plan asks for nothing more, and never for less. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MONTH_S } from '../../../src/harness/rules/estimate/growth.ts';
import { render } from '../../../src/harness/index.ts';
import type { Plan } from '../../../src/harness/results/plan.ts';
import { planned } from '../jobs/plan/planned.ts';

const GIB = 2 ** 30;
const optional = <Value>(...values: Value[]) => fc.constantFrom<Value | undefined>(undefined, ...values);

type Flags = Record<string, string | number | undefined>;

interface State {
  readonly nodes?: number;
  /** The objects of an application without Kubernetes. */
  readonly app?: { count: number; perS: number };
  readonly fileBytes?: number;
  readonly inUseShare?: number;
  readonly flags: Flags;
}

const nodes = fc.integer({ min: 3, max: 1500 });
const managed = fc.record({ provider: fc.constantFrom('eks', 'gke', 'aks') });
const fileBytes = fc.noBias(fc.integer({ min: 1, max: 95 })).map((tenths) => (tenths * GIB) / 10);
const own = {
  provider: fc.constantFrom('aws', 'gcp', 'azure', 'metal'),
  quota: optional(2 * GIB, 4 * GIB, 8 * GIB, 16 * GIB),
  'heartbeat-interval': optional(100, 250),
  'election-timeout': optional(2500, 5000),
};
const retention = optional<Flags>(
  { 'auto-compaction-retention': '0' },
  { 'auto-compaction-retention': '30m' },
  { 'auto-compaction-retention': 24 },
  { 'auto-compaction-mode': 'revision', 'auto-compaction-retention': 2_500_000 },
);
const clusters = fc.oneof(
  fc.record({ nodes, fileBytes: fc.option(fileBytes, { nil: undefined }), flags: fc.oneof(fc.record(own), managed) }),
  fc.record({ fileBytes, flags: managed }),
  fc.record({
    app: fc.record({ count: fc.constantFrom(8, 5_000, 400_000), perS: fc.constantFrom(0.5, 20, 200) }),
    fileBytes: fc.option(fileBytes, { nil: undefined }),
    flags: fc.tuple(fc.record(own), retention).map(([a, b]) => ({ ...a, ...b })),
  }),
);
const states = fc
  .tuple(clusters, optional(0.02, 0.6, 0.97, 1), optional('0', '5%', '30%/year'), optional(0, 1, 12, 36))
  .map(([cluster, inUseShare, growth, months]): State => ({
    ...cluster,
    inUseShare,
    flags: { ...cluster.flags, growth, months },
  }));

function toArguments({ nodes, app, fileBytes, inUseShare, flags }: State): string[] {
  const all = {
    ...flags,
    nodes,
    object: app && `app=${Math.floor(app.count)}:5kB:${app.perS.toFixed(4)}/s`,
    'database-size': fileBytes && `${Math.ceil(fileBytes)}B`,
    'database-in-use': fileBytes && inUseShare && `${Math.ceil(inUseShare * fileBytes)}B`,
  };
  return Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
}

/** The options of `plan` for the settings that it prints. */
const OPTION_NAMES: Flags = {
  'quota-backend-bytes': 'quota',
  'etcd-compaction-interval': 'compaction-interval',
  eventTtl: 'event-ttl',
};

/** The state after the steps, if any unexplained space is live data. Undefined if the options cannot describe a step. */
function applySteps(
  { outlook, horizon, growthPerMonth, file, managed, settings }: Plan,
  state: State,
): State | undefined {
  const elapsedMonths = (Date.parse(outlook.day ?? horizon.from) - Date.parse(horizon.from)) / 1000 / MONTH_S;
  const growth = (1 + growthPerMonth) ** elapsedMonths;
  const flags: Flags = { ...state.flags, months: Math.max(0, Math.floor(horizon.months - elapsedMonths)) };
  for (const { setting, recommended } of settings.slice(0, 2)) flags[setting] = recommended;
  // A file over the default quota shows that the quota is larger, which a defragmented one no longer does.
  if (!managed && state.fileBytes! > 2 * GIB) flags.quota ??= settings[2]!.recommended;
  let appFactor = growth;
  let unexplainedBytes = growth * (file?.unexplainedBytes ?? 0);
  let fileBytes = outlook.beforeBytes ?? file!.fileBytes;
  let usedBytes = fileBytes - (elapsedMonths > 0 ? 0 : file!.freeBytes);
  for (const { id, text, command = '', savesBytes, leavesBytes, isUpperBound } of outlook.steps) {
    if (id === 'larger-tier' || id === 'disarm') continue;
    if (leavesBytes !== undefined) {
      fileBytes = usedBytes = leavesBytes + (isUpperBound ? unexplainedBytes : 0);
      continue;
    }
    // Removed objects stay removed in a later compaction.
    if (id === 'find-objects') unexplainedBytes -= Math.min(savesBytes, unexplainedBytes);
    if (state.app && (id === 'fewer-objects' || id === 'fewer-writes'))
      appFactor *= 1 - Number(/(\d+)%/.exec(text)![1]) / 100;
    else if (id === 'move-events' || (id !== 'find-objects' && !command.includes('='))) return undefined;
    for (const [, name, value] of command.matchAll(/(\w[\w-]+)=(\S+)/g)) flags[OPTION_NAMES[name!] ?? name!] = value;
    // A new retention lets etcd compact the old history itself.
    if (id === 'shorter-retention' || id === 'auto-compact')
      usedBytes = Math.min(usedBytes, growth * (file!.liveBytes + file!.unexplainedBytes));
    else usedBytes -= savesBytes;
    if (managed || text.endsWith('defragment again.')) fileBytes = usedBytes;
  }
  // Steps that are taken in time keep the file just below the threshold.
  if (elapsedMonths > 0) fileBytes *= 0.999;
  return {
    nodes: state.nodes && Math.floor(growth * state.nodes),
    app: state.app && { count: appFactor * state.app.count, perS: appFactor * state.app.perS },
    fileBytes: state.fileBytes && fileBytes,
    inUseShare: outlook.steps.length === 0 ? state.inUseShare : Math.min(1, Math.max(1, usedBytes) / fileBytes),
    flags,
  };
}

async function checkedPlan(state: State): Promise<Plan> {
  const plan = await planned(...toArguments(state));
  const { steps, day, beforeBytes, afterBytes } = plan.outlook;
  expect(await render(plan, 'markdown')).not.toMatch(/NaN|undefined|Infinity/);
  const isDue = ['full', 'outgrows'].includes(plan.outlook.state);
  expect([steps.length > 0, day !== undefined, afterBytes! <= beforeBytes!]).toEqual([isDue, isDue, isDue]);
  expect(steps.filter(({ command }) => /runbook|disarm/.test(command ?? '')).length).toBeLessThan(2);
  for (const { setting, recommended } of plan.settings.slice(0, 3))
    expect(recommended).toBeGreaterThanOrEqual(Number(state.flags[OPTION_NAMES[setting] ?? setting] ?? 0));
  return plan;
}

it('recommends no further changes once a capacity plan’s recommendations are applied', async () => {
  const examples: [State][] = [
    [{ nodes: 100, fileBytes: 3 * GIB, flags: { quota: 8 * GIB, growth: '10%', disk: 'gp3' } }],
    [{ nodes: 400, fileBytes: 6.5 * GIB, flags: { growth: '0', disk: 'gp3' } }],
    [
      {
        app: { count: 400_000, perS: 0.5 },
        fileBytes: 7.5 * GIB,
        inUseShare: 0.02,
        flags: { 'auto-compaction-mode': 'revision', 'auto-compaction-retention': 2_500_000, months: 1 },
      },
    ],
    [{ fileBytes: 6 * GIB, inUseShare: 5.8 / 6, flags: { provider: 'aks', months: 1 } }],
    [{ app: { count: 400_000, perS: 200 }, flags: { quota: 2 * GIB, 'auto-compaction-retention': '0', growth: '0' } }],
    [
      {
        app: { count: 400_000, perS: 20 },
        fileBytes: 6.7 * GIB,
        inUseShare: 0.97,
        flags: { quota: 4 * GIB, 'auto-compaction-retention': '30m', growth: '30%/year', months: 12 },
      },
    ],
  ];
  let loops = 0;
  const property = fc.property(states, async (state) => {
    const first = await checkedPlan(state);
    const next = applySteps(first, state);
    if (next === undefined) return;
    const second = await checkedPlan(next);
    const calls = [
      toArguments(state).join(' '),
      ...first.outlook.steps.map(({ text }) => text),
      toArguments(next).join(' '),
    ];
    expect(
      second.outlook.steps.map(({ text }) => text),
      calls.join('\n'),
    ).toEqual([]);
    expect(second.settings.slice(0, 2).map(({ recommended }) => recommended)).toEqual(
      first.settings.slice(0, 2).map(({ recommended }) => recommended),
    );
    if (first.outlook.steps.length > 0) loops++;
  });
  await fc.assert(property, { numRuns: 32, examples, endOnFailure: true });
  expect(loops).toBeGreaterThan(examples.length);
});
