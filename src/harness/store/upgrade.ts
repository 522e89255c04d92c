/**
 * Upgrades results from earlier releases to the current shape on read, so that the rules handle only one shape. An
 * upgrade only adds fields and appends to lists, because `report --json` must return every stored value. Current
 * results are unchanged.
 */
import type { Result } from '../report/index.ts';
import type { Answer } from '../results/diagnosis/schema.ts';
import type { MeasuredHost } from '../results/fleet.ts';
import type { GateDocument } from '../results/gate.ts';
import type { Probe, Run } from '../results/run/index.ts';
import { upgradePlan } from './upgrade-plan.ts';
import { upgradedProbe } from './upgrade-probe.ts';
import { upgradeRun, withHeadroom } from './upgrade-run.ts';

export function upgradeResult<Stored extends Result>(result: Stored): Stored;
export function upgradeResult(result: Result): Result {
  switch (result.kind) {
    case 'run':
      return upgradeRunAndProbe(result);
    case 'runs':
      return { ...result, runs: result.runs.map(upgradeRunAndProbe) };
    case 'assessment':
      return {
        ...withDisk(result),
        runs: result.runs.map(upgradeRunAndProbe),
        ...(result.plan && { plan: upgradeResult(result.plan) }),
      };
    case 'disk-comparison':
      return {
        ...result,
        disks: result.disks.map((disk) => ({ ...disk, run: upgradeRunAndProbe(disk.run) })),
        ...(result.plan && { plan: upgradeResult(result.plan) }),
      };
    case 'probe':
      return withHistory(upgradedProbe(result));
    case 'probes':
      return { ...withHistory(result), probes: result.probes.map(upgradedProbe) };
    case 'fleet':
      return { ...result, hosts: result.hosts.map(upgradeHost) };
    case 'plan':
      // The earliest plans have neither an order nor inputs.
      return Object.hasOwn(result, 'order') ? upgradePlan(result) : result;
    case 'diagnosis':
      return withSplitText(result);
    case 'gate':
      return withCoverageIndex(result);
    case 'gate-self-test':
      return { ...result, documents: result.documents.map(withCoverageIndex) };
    default:
      return result;
  }
}

function upgradeHost<Host extends MeasuredHost>(host: Host): Host {
  return host.probe === undefined ? host : { ...host, probe: upgradedProbe(host.probe) };
}

function upgradeRunAndProbe(run: Run): Run {
  return withHeadroom(upgradeRun(withDisk(run)));
}

function withDisk<Holder extends { readonly disk?: Probe | undefined }>(holder: Holder): Holder {
  return holder.disk === undefined ? holder : { ...holder, disk: upgradedProbe(holder.disk) };
}

function withHistory<Holder extends { readonly kind: string; readonly history?: readonly Probe[] | undefined }>(
  holder: Holder,
): Holder {
  return holder.history === undefined ? holder : { ...holder, history: holder.history.map(upgradedProbe) };
}

/** Earlier releases stored a diagnosis's headline and detail only as one text. */
function withSplitText<Diagnosis extends Answer>(diagnosis: Diagnosis): Diagnosis {
  const [, headline = diagnosis.text, detail = ''] = /^(.+?\.) (.+)$/.exec(diagnosis.text) ?? [];
  return diagnosis.headline === undefined ? { ...diagnosis, headline, detail } : diagnosis;
}

/** Finds the coverage note, whose index earlier releases did not store. */
function withCoverageIndex<Gate extends Pick<GateDocument, 'notes' | 'coverageNoteIndex'>>(gate: Gate): Gate {
  const index = gate.notes.findIndex((note) => note.startsWith('Covered: '));
  return index === -1 ? gate : { ...gate, coverageNoteIndex: gate.coverageNoteIndex ?? index };
}
