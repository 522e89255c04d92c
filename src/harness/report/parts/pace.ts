/** Describes how long a rollout or a job takes, and what the bottleneck is. */
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatSeconds,
  formatPercent,
} from '../../base/format/figures.ts';
import { DEFAULT_CONTROLLER_QPS, type JobsPace, type Pace, type RolloutPace } from '../../workload/index.ts';
import { joined, roughly } from './phrases.ts';

/** Returns an empty string if the workload has no rollout and no jobs. */
export function paceSummary({ rollout, jobs }: Pace): string {
  return joined([rollout && rolloutText(rollout), jobs && jobsText(jobs)], ' ');
}

/** The summary, with the caveat that a full report adds. */
export function paceText(pace: Pace): string {
  return joined([paceSummary(pace), pace.jobs && rateLimitText(pace.jobs)], ' ');
}

function rateLimitText({ neededQps, controllerQps }: JobsPace): string | undefined {
  if (controllerQps !== undefined || neededQps <= DEFAULT_CONTROLLER_QPS) return undefined;
  return `That takes ${formatCount(Math.ceil(neededQps))} requests/s from the Job controller. At its default rate limit, jobs wait and etcd gets less load. To model that, add --set controller-qps=${DEFAULT_CONTROLLER_QPS}.`;
}

/** Says how much of a rollout the workload covers. Returns an empty string if it covers exactly one rollout. */
export function coverageText({ rollout }: Pace): string {
  const share = roughly(rollout?.sentShare ?? 1);
  if (share === 1) return '';
  return share < 1
    ? `The workload covers the first ${formatPercent(share)} of the rollout. Omit --duration to run all of it.`
    : `The workload runs the rollout ${formatNumber(share)} times.`;
}

export function notIncludedText(leavesOut: string | undefined): string {
  return leavesOut === undefined ? '' : `Not included in the profile itself: ${leavesOut.replace(/\.$/, '')}.`;
}

function rolloutText(rollout: RolloutPace): string {
  const { change, durationS, readyS, decidedBy } = rollout;
  const replicas = `${pluralize(rollout.replicas, 'replica')} each`;
  const [total, ready] = [formatSeconds(roughly(durationS)), formatSeconds(roughly(readyS))];
  const duration = `${decidedBy === undefined ? 'at least' : 'about'} ${total}`;
  const sentences = [
    change === 'new'
      ? `Rolling out ${pluralize(rollout.deployments, 'new Deployment')} (${replicas}) takes ${duration}.`
      : `Rolling out a new image to ${pluralize(rollout.deployments, 'Deployment')} (${replicas}) takes ${duration}.`,
    ready !== total && `All Deployments are ready after ${ready}.`,
    bottleneckText(rollout),
  ];
  return joined(sentences, ' ');
}

function bottleneckText({ decidedBy, controllerQps, leastReadyS, etcdWriteMs = 0 }: RolloutPace): string {
  const limit = `${formatCount(controllerQps)} requests/s`;
  const latency = formatMs(etcdWriteMs);
  switch (decidedBy) {
    case 'controllers':
      return `The bottleneck is the controller rate limit (${limit}), not etcd (mean write latency ${latency}).`;
    case 'etcd':
      return `The bottleneck is etcd (mean write latency ${latency}). The controller rate limit (${limit}) would allow all Deployments to be ready after ${formatSeconds(roughly(leastReadyS))}.`;
    case 'neither':
      return `The time is spent in kubectl, kube-apiserver and pod startup. Neither etcd nor the controller rate limit (${limit}) is the bottleneck.`;
    case undefined:
      return `This estimate assumes a controller rate limit of ${limit}. Only a run that completes without errors shows whether etcd keeps up.`;
  }
}

function jobsText({ atOnce, perS, jobS, lifeS, neededQps, pipeline }: JobsPace): string {
  const jobs = `${pluralize(atOnce, 'concurrent job')} (${formatSeconds(lifeS)} each)`;
  const sentences = [
    perS >= 1
      ? `With ${jobs}, jobs start and finish at ${formatNumber(perS)}/s.`
      : `With ${jobs}, one job starts and one finishes every ${formatSeconds(1 / perS)}.`,
    pipeline &&
      `Each job stores a pipeline run (${formatBytes(pipeline.runBytes)}) and ${pluralize(pipeline.tasks, 'task')} (${formatBytes(pipeline.taskBytes)} each) with their pods, and is deleted ${formatSeconds(pipeline.keptS)} after it finishes.`,
    lifeS > jobS &&
      `The Job controller’s rate limit (${formatCount(neededQps)} requests/s) slows the jobs down. Without it, each job takes ${formatSeconds(jobS)}.`,
  ];
  return joined(sentences, ' ');
}
