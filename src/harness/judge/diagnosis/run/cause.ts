/**
 * Why a run missed a limit. The rules of a diagnosis look at its slow seconds. They do not know the limit, so they get limits that
 * fit the time to explain, and what takes less than half of that time is no cause.
 */
import { clauseOf, fullVolumeText, type Reason, type RunCause } from '../../../results/run/index.ts';
import { causeWords } from '../../../report/wording/diagnosis/answer.ts';
import { capacity } from '../../capacity.ts';
import { DISK_METRICS } from '../../disk/members.ts';
import type { Case } from '../../evidence.ts';
import { ELECTIONS_METRIC, UNSEEN_METRIC } from '../../members.ts';
import { isNearQuota } from '../../quota.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../../thresholds.ts';
import { type Case as MemberCase, caseOf } from '../case.ts';
import { applyCauseRules, type CauseRule } from '../cause.ts';
import { absentMember } from '../causes/absence.ts';
import { floodingClient } from '../causes/clients.ts';
import { crawlingMembers, starvedMember } from '../causes/cpu.ts';
import { slowNetwork } from '../causes/network.ts';
import { pausedMember } from '../causes/pause.ts';
import { nearQuota, noSpace } from '../causes/quota.ts';
import { shortTimeouts } from '../causes/timeouts.ts';
import {
  addedLinks,
  CLOSER,
  distantGenerator,
  faultyDisk,
  lateGenerator,
  longSyncs,
  ownFault,
  shortOfCpu,
} from './causes.ts';
import { LATENCY_METRIC, timeSpent } from './time-spent.ts';
import { timelineOf } from './timeline.ts';

/** Undefined if the load met its limits, or if it is only unknown whether it did. */
export function causeOfRun(context: Case, reasons: readonly Reason[]): RunCause | undefined {
  const { run } = context;
  const isFull = isNearQuota(run.server.dbSizeBytes ?? 0, run.target.settings?.quotaBackendBytes ?? 0);
  const missed = reasons.filter((one) => isMiss(one) || (isFull && one.metric === 'partial'));
  if (missed.length === 0 || fullVolumeText(run) !== undefined) return undefined;
  const spent = timeSpent(run, missed);
  const { slowMs, isSlow, ms } = spent;
  const ofLoad = missed.filter(({ metric }) => !Object.values(DISK_METRICS).includes(metric));
  const explains = (waitMs = 0): boolean => isSlow && waitMs >= slowMs * DEFAULT_THRESHOLDS.dominantShare.value;
  const ofRun = { ...spent, run, missed, explains };
  const areListsSlow = Object.entries(run.operations).some(
    ([name, { serviceMs }]) => name.startsWith('list') && explains(serviceMs.p50 ?? 0),
  );
  const limits = isSlow ? limitsFor(slowMs, areListsSlow, DEFAULT_THRESHOLDS) : DEFAULT_THRESHOLDS;
  const caseIn = (samples = run.samples ?? []): MemberCase => ({
    ...caseOf(timelineOf(run, samples), limits),
    missesLimit: true,
  });
  const slowSeconds = caseIn([...spent.samples]);
  const by = (rule: CauseRule, own: Partial<RunCause> = {}, during = slowSeconds): RunCause | undefined => {
    const [found] = applyCauseRules([rule], during);
    if (found === undefined) return undefined;
    const { cause, member } = found;
    const { text, isClause, evidence, steps } = causeWords(found, during);
    const [first = '', ...figures] = text.split(/(?<=\.) /);
    const because = (isClause || first.startsWith(member!) ? first : clauseOf(first)).replace(/\.$/, '');
    return {
      cause,
      ...(member && cause !== 'quota' && { member }),
      because,
      // A run has a limit of its own, and does not see which member raised an alarm.
      evidence: [...figures, ...evidence].filter((one) => !/NOSPACE alarm/.test(one)),
      steps: [...steps],
      ...own,
    };
  };
  const isStarted = run.target.kind !== 'endpoints';
  const raise = `--quota-backend-bytes=${capacity(context)[0]!.recommended}`;
  const ofQuota = isStarted ? { steps: [`Start the members with a larger quota: --etcd-flag=${raise}`] } : {};
  const disk = faultyDisk(ofRun);
  // A disk that failed is a cause anyway, so half as much puts it first.
  const isDiskFirst = disk?.cause !== 'unknown' && (!isSlow || explains(2 * Math.max(ms.wal ?? 0, ms.apply ?? 0)));
  // A member that sends large lists also answers late.
  const flood = isSlow && by(floodingClient, { steps: [READ_LESS] });
  // What makes other things slow too comes before them.
  const [first = unexplained(context, isSlow), ...others] = [
    ofLoad.some(({ metric }) => !LATENCY_METRIC.test(metric)) && (by(noSpace, ofQuota) ?? by(nearQuota, ofQuota)),
    ofLoad.length > 0 && ownFault(ofRun),
    by(starvedMember) ?? (!flood && by(crawlingMembers)),
    ofLoad.length > 0 && !flood && !explains(ms.generator) && (by(absentMember) ?? by(pausedMember)),
    explains(ms.network) && (addedLinks(ofRun) ?? by(slowNetwork, { steps: [CLOSER] }, caseIn())),
    distantGenerator(ofRun),
    isDiskFirst && disk,
    flood,
    lateGenerator(ofRun),
    disk?.cause !== 'unknown' && disk,
    shortOfCpu(ofRun),
    disk ?? longSyncs(ofRun),
    missed.some(({ metric }) => metric === ELECTIONS_METRIC) && by(shortTimeouts),
  ].filter((one) => typeof one === 'object');
  const more = others.filter(({ cause }, i) => ![first, ...others.slice(0, i)].some((one) => one.cause === cause));
  const also = more.flatMap(({ cause, because }) =>
    cause === 'unknown' ? [] : `Also, ${because}. That can be a consequence.`,
  );
  return { ...first, evidence: [...first.evidence, ...also], steps: first.steps.map(sentenceOf) };
}

/** A command at the end gets no full stop, so that it can be pasted. */
function sentenceOf(step: string): string {
  return /\.$|: (etcdmark |--)/.test(step) ? step : `${step}.`;
}

const READ_LESS = 'Let clients read less: lists in small pages or from a cache, and fewer watches';

/** A figure of the load or of its members that was measured, and is beyond its limit. */
export function isMiss({ metric, verdict, doubt = '' }: Reason): boolean {
  const isOfLoad = /^(total|operations|server|watch)\./.test(metric) && metric !== UNSEEN_METRIC;
  return isOfLoad && (verdict === 'fail' || (verdict === 'inconclusive' && /^(cpu|generator|shared)/.test(doubt)));
}

function limitsFor(slowMs: number, areListsSlow: boolean, limits: Thresholds): Thresholds {
  const set = (name: keyof Thresholds, value: number): object => ({ [name]: { ...limits[name], value } });
  const halfMs = slowMs * limits.dominantShare.value;
  return {
    ...limits,
    // A read can need four round trips. Neither late timers nor four syncs must be mistaken for one.
    ...set('peerRttP99', Math.max(limits.generatorLag.value, halfMs / 4)),
    ...set('walFsyncHealthyP99', Math.max(limits.walFsyncHealthyP99.value, halfMs / 4)),
    // Of each second.
    ...set('cpuDenied', Math.min(limits.cpuDenied.value, (100 * halfMs) / 1_000)),
    // Large lists keep a member waiting too, so `shortOfCpu` looks at that later.
    ...set('processorWait', Infinity),
    // Assumed: lists that take that long themselves hold up others with a quarter of the bytes.
    ...set('clientBytesPerS', limits.clientBytesPerS.value / (areListsSlow ? 4 : 1)),
  };
}

function unexplained({ run: { server, target } }: Case, isSlow: boolean): RunCause {
  const isBlind = server.walFsyncMs.count === 0 && target.kind === 'endpoints';
  const step = isBlind
    ? 'Add --metrics-endpoints with the addresses at which the members serve /metrics'
    : isSlow
      ? 'If the load is simply too much, etcdmark run with --find-knee finds the highest rate that the target can take'
      : 'Look at the logs of the members at that time';
  return { cause: 'unknown', because: 'nothing that was measured explains it', evidence: [], steps: [step] };
}
