/** Why a run missed a limit, in words: those of a diagnosis, unless a run has better ones. */
import { definedOf } from '../../../common/base/defined.ts';
import type { MissedLimit } from '../../judge/diagnosis/case.ts';
import type { CauseRuling } from '../../judge/diagnosis/cause.ts';
import type { RunCauses } from '../../judge/run/cause.ts';
import { sharingMembers } from '../../results/run/describe.ts';
import { clauseOf, formatMs, type RunCause } from '../../results/run/index.ts';
import { causeWords } from '../diagnosis/answer.ts';
import { CLOSER } from '../diagnosis/load.ts';
import { namesText, present } from '../diagnosis/phrases.ts';
import { checkNames, checkText, remedyText, sharedDiskText } from '../disk-checks.ts';

type Words = Pick<RunCause, 'because' | 'evidence' | 'steps'>;

export function wordedCause({ causes, context }: RunCauses, largerQuotaBytes: number): RunCause {
  const all = causes.map((found) => {
    const { because, detail, evidence, steps } = causeWords(found, context);
    const words = {
      because,
      evidence: present([detail, ...evidence]),
      steps,
      ...forRun(found, context.miss, largerQuotaBytes),
    };
    const member = found.cause === 'quota' ? undefined : found.member;
    return { cause: found.cause, code: found.id, ...definedOf({ member }), ...words };
  });
  const [first = unexplained(context.miss), ...others] = all;
  const isNew = ({ cause }: RunCause, i: number): boolean => all.findIndex((one) => one.cause === cause) === i + 1;
  const also = others
    .filter((one, i) => one.code === 'slo-below-fsync' || (one.cause !== 'unknown' && isNew(one, i)))
    .map(
      ({ code, because, evidence }) =>
        `Also, ${because}. ${code === 'slo-below-fsync' ? evidence[0] : 'That can be a consequence.'}`,
    );
  // A command at the end gets no full stop, so that it can be pasted.
  const steps = first.steps.map((step) => (/\.$|: (etcdmark |--|go )/.test(step) ? step : `${step}.`));
  return { ...first, evidence: [...first.evidence, ...also], steps };
}

function forRun(
  found: CauseRuling,
  { run, isSlow, slowMs, ms }: MissedLimit,
  largerQuotaBytes: number,
): Partial<Words> {
  const { target } = run;
  const alone = remedyText('shared', { hasLinks: target.links !== undefined });
  if (found.cause === 'quota' && target.kind !== 'endpoints') {
    const flag = `--quota-backend-bytes=${largerQuotaBytes}`;
    return { steps: [`Start the members with a larger quota: --etcd-flag=${flag}`] };
  }
  if (found.id === 'slow-network') return { steps: [CLOSER] };
  if (found.id !== 'slow-disk') return {};
  const { check } = found.disk;
  const [sharing, { neighbour, diskModel }] = [sharingMembers(run), target];
  const slow = [found.disk, ...found.others].flatMap((one) => (one.check?.id === check!.id && one.check.member) || []);
  const names = slow.length === 0 || sharing ? 'etcd' : namesText(slow);
  const what = checkNames(check!.id).fault + (neighbour ? ` beside ${neighbour}` : '');
  const remedies = [
    neighbour && 'Give etcd a disk of its own. To see whether that is enough, run this again without --neighbour',
    diskModel && 'Choose a faster disk: etcdmark disks',
    check!.id === 'wal-fsync'
      ? `Move the data of ${names} to a faster disk that nothing else uses`
      : remedyText(check!.usualRemedy!),
  ];
  const remedy = present(remedies)[0];
  // Several members on one disk say little about it, so a better disk is only the second step.
  const isTriedAlone = sharing !== undefined && check!.id !== 'stall' && run.disk?.verdict !== 'fail';
  const which = slow.length > 1 && !sharing ? `${what} on ${names}` : `of ${names} ${what}`;
  const cpuMs = isSlow ? Math.min(ms.cpu ?? 0, slowMs) : 0;
  return {
    because: `the disk ${isTriedAlone ? `${what} for the ${sharing} members that share it` : which}`,
    evidence: present([
      `${checkText(check!)}.`,
      sharing !== undefined && `${sharedDiskText(sharing)}.`,
      cpuMs > (ms.wal ?? Infinity) &&
        `A slow request also waited up to ${formatMs(cpuMs)} for a CPU, so a faster disk alone may not be enough.`,
    ]),
    steps: present(
      isTriedAlone ? [alone, remedy && `If one member misses the limit too, ${clauseOf(remedy)}`] : [remedy],
    ),
  };
}

function unexplained({ run: { server, target }, isSlow, ms }: MissedLimit): RunCause {
  const steps = present([
    server.walFsyncMs.count === 0 &&
      target.kind === 'endpoints' &&
      'Add --metrics-endpoints with the addresses at which the members serve /metrics',
    isSlow
      ? 'If the load is simply too much, etcdmark run with --find-knee finds the highest rate that the target can take'
      : 'Look at the logs of the members at that time',
  ]).slice(0, 1);
  const evidence = present([
    isSlow && ms.cpu === undefined && 'Waits for a CPU are seen only for members of this machine.',
  ]);
  return { cause: 'unknown', because: 'nothing that was measured explains it', evidence, steps };
}
