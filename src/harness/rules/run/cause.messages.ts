/** Messages for the cause of a missed limit. They reuse the diagnosis messages, with some run-specific overrides. */
import { definedOf } from '../../../common/base/defined.ts';
import type { MissedLimit } from '../diagnosis/context.ts';
import type { CauseRuling } from '../diagnosis/cause.ts';
import type { RunCauses } from './cause.ts';
import { membersSharingDisk } from '../../results/run/describe.ts';
import { uncapitalize, formatMs } from '../../base/format/figures.ts';
import type { RunCause } from '../../results/run/index.ts';
import { causeWords } from '../diagnosis/answer.messages.ts';
import { REDUCE_DISTANCE_STEP } from '../diagnosis/load.messages.ts';
import { namesText, nonEmptyTexts } from '../diagnosis/phrases.messages.ts';
import { checkNames, checkText, remedyText, sharedDiskText } from '../disk/checks.messages.ts';
import { expiredLeasesCause } from './leases.messages.ts';

type Words = Pick<RunCause, 'because' | 'evidence' | 'steps'>;

export function describeCause({ causes, context, silence }: RunCauses, largerQuotaBytes: number): RunCause {
  const timeline = { ...context.timeline, target: context.miss.run.target.access };
  const all = causes.map((found) => {
    const { because, detail, evidence, steps } = causeWords(found, { ...context, timeline });
    const words = {
      because,
      evidence: nonEmptyTexts([detail, ...evidence]),
      steps,
      ...runSpecificWords(found, context.miss, largerQuotaBytes),
    };
    const member = found.cause === 'quota' ? undefined : found.member;
    return { cause: found.cause, code: found.id, ...definedOf({ member }), ...words };
  });
  const { run, isSlow } = context.miss;
  const [likeliest = unexplained(context.miss, silence), ...others] = all;
  // Expired leases explain failed requests, but not slow ones.
  const first =
    run.leases?.expired && likeliest.cause === 'unknown' && !isSlow ? expiredLeasesCause(run.leases) : likeliest;
  const isNew = ({ cause }: RunCause, i: number): boolean => all.findIndex((other) => other.cause === cause) === i + 1;
  const also = others
    .filter((other, i) => other.code === 'slo-below-fsync' || (other.cause !== 'unknown' && isNew(other, i)))
    .map(({ code, because, evidence }) =>
      code === 'slo-below-fsync' ? `In addition, ${because}. ${evidence[0]}` : `Possible side effect: ${because}.`,
    );
  // A step that ends in a command gets no period, so that it can be pasted.
  const steps = first.steps.map((step) => (/\.$|: (etcdmark |etcdctl |env -u |--|go )/.test(step) ? step : `${step}.`));
  return { ...first, evidence: [...first.evidence, ...also], steps };
}

function runSpecificWords(
  found: CauseRuling,
  { run, isSlow, slowMs, ms }: MissedLimit,
  largerQuotaBytes: number,
): Partial<Words> {
  const { target } = run;
  const singleMemberStep = remedyText('shared', { hasLinks: target.links !== undefined });
  if (found.cause === 'quota' && target.kind !== 'endpoints') {
    const flag = `--quota-backend-bytes=${largerQuotaBytes}`;
    return { steps: [`Start the members with a larger quota: --etcd-flag=${flag}`] };
  }
  if (found.id === 'slow-network') return { steps: [REDUCE_DISTANCE_STEP] };
  if (found.id !== 'slow-disk') return {};
  const { check } = found.disk;
  const sharing = membersSharingDisk(run);
  const { neighbour, diskModel } = target;
  const slow = [found.disk, ...found.others].flatMap(
    (entry) => (entry.check?.id === check!.id && entry.check.member) || [],
  );
  const names = slow.length === 0 || sharing ? 'etcd' : namesText(slow);
  const remedies = [
    neighbour && 'Give etcd a dedicated disk. To check whether that is sufficient, rerun without --neighbour',
    diskModel && 'Choose a faster disk: etcdmark disks',
    check!.id === 'wal-fsync' ? `Move ${names} to a faster, dedicated disk` : remedyText(check!.defaultRemedy!),
  ];
  const remedy = nonEmptyTexts(remedies)[0];
  // Members sharing a disk overload it, so retrying with one member comes before replacing the disk.
  const shouldRetryAlone = sharing !== undefined && check!.id !== 'stall' && run.disk?.verdict !== 'fail';
  const where = shouldRetryAlone ? ` for the ${sharing} members that share it` : names === 'etcd' ? '' : ` on ${names}`;
  const cpuMs = isSlow ? Math.min(ms.cpu ?? 0, slowMs) : 0;
  return {
    because: `the disk ${checkNames(check!.id).fault}${where}${neighbour ? ` while ${neighbour} runs` : ''}`,
    evidence: nonEmptyTexts([
      `${checkText(check!)}.`,
      sharing !== undefined && `${sharedDiskText(sharing)}.`,
      cpuMs > (ms.wal ?? Infinity) &&
        `Slow requests also waited up to ${formatMs(cpuMs)} for CPU, so a faster disk alone may not be sufficient.`,
    ]),
    steps: nonEmptyTexts(
      shouldRetryAlone
        ? [singleMemberStep, remedy && `If a single member also fails, ${uncapitalize(remedy)}`]
        : [remedy],
    ),
  };
}

function unexplained({ run: { server }, isSlow, ms }: MissedLimit, silence: RunCauses['silence']): RunCause {
  if (silence !== undefined) {
    return {
      cause: 'unknown',
      because: `the leader was silent${silence.ms > 0 ? ` for ${formatMs(silence.ms)}` : ''}, which triggered an election`,
      evidence: ['The metrics do not show whether its process, its disk or the network stalled.'],
      steps: ['Check the members’ logs for the time of the run'],
    };
  }
  const steps = nonEmptyTexts([
    Boolean(server.unseenMembers?.length) &&
      'Set --metrics-endpoints to the addresses where the members serve /metrics',
    isSlow
      ? 'The target may be overloaded. To find its max throughput, use etcdmark run with --find-knee'
      : 'Check the members’ logs for the time of the run',
  ]).slice(0, 1);
  const evidence = nonEmptyTexts([
    isSlow && ms.cpu === undefined && 'CPU contention can be measured only for members on this host.',
  ]);
  return { cause: 'unknown', because: 'the collected metrics do not explain the result', evidence, steps };
}
