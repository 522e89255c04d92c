/** Adds the top-level `text` (the headline) and `reason` (a code for what decided the verdict) to a result. */
import { decidingResult } from './gate/rules/ranking.ts';
import { buildGrid } from '../rules/disk-grid.ts';
import { workloadReasons } from '../rules/assessment.ts';
import { planReason } from './plan/rules/reason.ts';
import { findSweeps, judgeSweeps } from '../rules/run/sweep.ts';
import { type Run, worstFirst } from '../results/run/index.ts';
import { addHeadline, OK, probeReason } from '../report/headline.ts';
import { describe } from './reports.ts';
import type { Result } from '../results/result.ts';

/** Keeps a stored `text` or `reason`. Profiles are printed in their file format and get neither. */
export function withHeadline<Of extends Result>(result: Of): Of {
  if (result.kind === 'profile') return result;
  return addHeadline<Of>(result, (own) => describe(own, {}), decidingReasonCode);
}

function decidingReasonCode(result: Result): string {
  if (!('verdict' in result) || result.verdict === undefined || result.verdict === 'pass') return OK;
  switch (result.kind) {
    case 'probe':
      return probeReason(result);
    case 'probes':
      return probeReason(worstFirst(result.probes)[0]!);
    case 'fleet': {
      const { probe } = worstFirst(result.hosts)[0]!;
      return probe ? probeReason(probe) : 'not-measured';
    }
    case 'run':
      return runReason(result);
    case 'runs':
      return judgeSweeps(findSweeps(result.runs) ?? []).reason;
    case 'disk-comparison': {
      const { isComplete, probe, offer, cells } = worstFirst(buildGrid(result).rows)[0]!;
      if (result.verdict !== 'fail' && (result.notMeasured || !isComplete)) return 'partial';
      if (offer?.reason && !cells.some(({ verdict }) => verdict === result.verdict)) return offer.reason;
      return probe?.verdict === result.verdict ? probeReason(probe) : runReason(worstFirst(cells)[0]!.run);
    }
    case 'assessment': {
      const { metric } = result.decision;
      return metric.startsWith('disk.') ? probeReason(result.runs[0]!.disk!) : metric;
    }
    case 'gate':
      if (result.partial && result.verdict !== 'fail') return 'partial';
      return decidingResult(result)?.metric ?? 'not-measured';
    case 'gates':
      return result.notMeasured.length > 0 && result.verdict !== 'fail'
        ? 'partial'
        : decidingReasonCode(worstFirst(result.documents)[0]!);
    case 'plan':
      return planReason(result);
    case 'diagnosis':
      return result.cause;
    case 'comparison':
      return result.verdict === 'fail' ? 'worse' : 'inconclusive';
    case 'gate-self-test':
      return result.verdict === 'fail' ? 'false-alarm' : 'inconclusive';
    case 'backup':
      return result.verdict === 'fail' ? 'bad-backup' : 'not-checked';
  }
}

function runReason(run: Run): string {
  if (run.disk?.verdict === run.verdict) return probeReason(run.disk);
  return workloadReasons(run)[0]?.metric ?? 'not-measured';
}
