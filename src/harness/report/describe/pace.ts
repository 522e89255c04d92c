/** How long a rollout or a job takes, and what decides that. */
import {
  countOf,
  formatBytes,
  formatCount,
  formatMs,
  formatNumber,
  formatSeconds,
  formatShare,
} from '../../results/run/index.ts';
import { DEFAULT_CONTROLLER_QPS, type JobsPace, type Pace, type RolloutPace } from '../../workload/index.ts';
import { joined, roughly } from './parts.ts';

/** Empty if the load has neither. */
export function paceText({ rollout, jobs }: Pace): string {
  return joined([rollout && rolloutText(rollout), jobs && jobsText(jobs)], ' ');
}

/** The part of a rollout that a load covers. Empty if that is all of it, once. */
export function coverageText({ rollout }: Pace): string {
  const share = roughly(rollout?.sentShare ?? 1);
  if (share === 1) return '';
  return share < 1
    ? `The load is the first ${formatShare(share)} of the rollout; leave out --duration for all of it.`
    : `The load repeats the rollout: ${formatNumber(share)} times in all.`;
}

export function leftOutText(leavesOut: string | undefined): string {
  return leavesOut === undefined ? '' : `This load leaves out ${leavesOut.replace(/\.$/, '')}.`;
}

function rolloutText(rollout: RolloutPace): string {
  const { deployments, replicas, change, durationS, readyS, leastReadyS, decidedBy, etcdWriteMs = 0 } = rollout;
  const what =
    change === 'new' ? countOf(deployments, 'new Deployment') : `a new image to ${countOf(deployments, 'Deployment')}`;
  const [whole, ready] = [formatSeconds(roughly(durationS)), formatSeconds(roughly(readyS))];
  const time = `${decidedBy === undefined ? 'at least' : 'about'} ${whole}${ready === whole ? '' : `; all are ready after ${ready}`}`;
  const limit = `${formatCount(rollout.controllerQps)} requests a second`;
  const write = `${formatMs(etcdWriteMs)} for a write`;
  const why = {
    controllers: `The controllers’ limit of ${limit} decides that, not etcd, which takes ${write}.`,
    etcd: `etcd decides that, with ${write}: at the controllers’ limit of ${limit}, all could be ready after ${formatSeconds(roughly(leastReadyS))}.`,
    neither: `Neither etcd nor the controllers’ limit of ${limit} decides that, but kubectl, kube-apiserver and the start of the pods.`,
    unknown: `That is with the controllers’ limit of ${limit}. Only a run that ends without errors tells whether etcd keeps up.`,
  }[decidedBy ?? 'unknown'];
  return `The rollout of ${what} of ${countOf(replicas, 'replica')} takes ${time}. ${why}`;
}

function jobsText({ atOnce, perS, jobS, lifeS, neededQps, controllerQps, pipeline }: JobsPace): string {
  const rate = perS >= 1 ? `${formatNumber(perS)} a second` : `one every ${formatSeconds(1 / perS)}`;
  const sentences = [
    `With ${countOf(atOnce, 'job')} of ${formatSeconds(lifeS)} at a time, jobs start and end at a rate of ${rate}.`,
    pipeline &&
      `Each is a run of ${formatBytes(pipeline.runBytes)} with ${countOf(pipeline.tasks, 'task')} of ${formatBytes(pipeline.taskBytes)} and their pods, and is deleted ${formatSeconds(pipeline.keptS)} after its end.`,
    lifeS > jobS &&
      `The Job controller’s limit of ${formatCount(neededQps)} requests a second decides that: without it, a job takes ${formatSeconds(jobS)}.`,
    controllerQps === undefined &&
      neededQps > DEFAULT_CONTROLLER_QPS &&
      `For that the Job controller needs ${formatCount(Math.ceil(neededQps))} requests a second. If it has its default limit, add --set controller-qps=${DEFAULT_CONTROLLER_QPS}.`,
  ];
  return sentences.filter(Boolean).join(' ');
}
