/** The host's rows, and the host to move to or to order. */
import { findInstanceTypes, instancePricePerMonth } from '../../../common/disk-models/index.ts';
import { type Action, gaugeState } from '../../judge/plan/answer.ts';
import type { Use } from '../../judge/plan/gauges.ts';
import { hostNeed, lacksEvidence, memoryNeed } from '../../judge/plan/host.ts';
import { instanceSize } from '../../judge/plan/instance.ts';
import { needsShorterWal } from '../../judge/sizing.ts';
import type { Answer } from '../../results/plan-answer.ts';
import { limitedDisk } from '../limits/hardware.ts';
import type { AnswerContext, Part } from './context.ts';
import { earliestDay, type Finding, highest, isLacking, type Meter, readMeter } from './meter.ts';

/** Undefined if the user has a host, or if the size of the control plane is unknown. */
export function chooseSharedHost({ plan, hardware, host, question }: AnswerContext): Answer['sharedHost'] {
  const needed = plan.host?.controlPlane;
  if (host.isGiven || needed === undefined || question.nodes === undefined) return undefined;
  const { machine, sustained } = hardware.needs.order;
  const size = {
    cpus: Math.max(host.cpus, instanceSize(needed.cpus)),
    memoryBytes: Math.max(host.memoryBytes, instanceSize(needed.memoryBytes)),
  };
  const diskName = limitedDisk(hardware)!.volume.name;
  const [found] = machine?.instance ? findInstanceTypes(machine.provider, { ...sustained!, ...size }, diskName) : [];
  if (found === undefined) return size;
  const { name: type, cpus, memoryBytes } = found;
  const price = instancePricePerMonth(found, hardware.prices);
  return { cpus, memoryBytes, type, ...(price !== null && { pricePerMonth: hardware.members * price }) };
}

/** `instance` has the rows of the instance's disk limits, which need the same action as its memory. */
export function answerHost(context: AnswerContext, instance: readonly Finding[], shared: Answer['sharedHost']): Part {
  const { hardware, host, forecast } = context;
  const { axes, needs } = hardware;
  const sharing = host.isGiven ? host.sharing : shared && host.controlPlane;
  const { cpus, memoryBytes } = shared ?? host;
  const isUnknown = (use: Use): boolean => sharing !== undefined && lacksEvidence(use, sharing);
  const memory = highest(axes, (use) => memoryNeed(use, sharing, memoryBytes));
  const basis = host.isGiven ? 'current' : 'recommended';
  const meters: Meter[] = [
    {
      resource: 'memoryBytes',
      has: memoryBytes,
      basis,
      // Beyond a published sizing, its last row is only a lower bound.
      need: (factor) => (memory(factor) <= memoryBytes && axes.growth(factor).some(isUnknown) ? null : memory(factor)),
      state: (use) => (host.isGiven ? gaugeState(host.gauges.memory, use) : isUnknown(use) ? 'unknown' : 'fits'),
    },
    {
      resource: 'cpus',
      has: cpus,
      basis,
      need: highest(axes, (use) => hostNeed(use, sharing).cpus),
      state: (use) => (host.isGiven ? gaugeState(host.gauges.cpu, use) : 'fits'),
    },
  ];
  // A user who has a volume or a database, but names no host, is not asked to buy one.
  const isNew = needs.order.present === undefined && needs.order.disk !== null && !needs.order.sizing.isMeasured;
  const findings = host.isGiven || isNew ? meters.map((meter) => readMeter(meter, axes, forecast)) : [];
  const measure = findings.length > 0 && axes.growth(axes.horizon).some(isUnknown);
  const actions: Action[] = [
    ...listSettings(context, findings[0]),
    ...(measure ? [{ id: 'measure-control-plane', resource: 'memoryBytes', day: forecast.today } as const] : []),
    ...listMoves(context, [...findings, ...instance].filter(isLacking)),
  ];
  return { findings, actions };
}

/** The lower snapshot count is an action only if a row depends on it. */
function listSettings({ plan, hardware, forecast }: AnswerContext, memory: Finding | undefined): Action[] {
  const { sizing } = hardware.needs.order;
  if (sizing.replacedSnapshotCount === undefined) return [];
  const step = { id: 'snapshot-count', needed: sizing.snapshotCount, day: forecast.today } as const;
  if (plan.host!.needsSnapshotCount && memory) return [{ ...step, resource: 'memoryBytes', saves: 'memory' }];
  return needsShorterWal(sizing) ? [{ ...step, resource: 'sizeBytes', saves: 'disk space' }] : [];
}

function listMoves({ plan, hardware, host }: AnswerContext, lacking: readonly Finding[]): Action[] {
  if (lacking.length === 0) return [];
  const { next, fitsDefragmented } = plan.host!;
  const due = { resource: lacking[0]!.row.resource, day: earliestDay(lacking) };
  if (fitsDefragmented) return [{ id: 'shrink-file', ...due }];
  const priceOf = ({ type: name = '', cpus }: { type?: string | undefined; cpus: number }): number =>
    instancePricePerMonth({ name, cpus }, hardware.prices) ?? NaN;
  const added = hardware.members * (priceOf(next!) - priceOf(host));
  return [
    {
      id: 'larger-host',
      lacks: lacking.map(({ row }) => row.resource),
      to: next!,
      addedPrice: Number.isNaN(added) ? undefined : added,
      ...due,
    },
  ];
}
