/** Messages for the cause of a missed limit. They reuse the diagnosis messages, with some run-specific overrides. */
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
    .map(({ code, because, evidence }) =>
      code === 'slo-below-fsync' ? `In addition, ${because}. ${evidence[0]}` : `Possible side effect: ${because}.`,
    );
  // A step that ends in a command gets no period, so that it can be pasted.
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
  const remedies = [
    neighbour && 'Give etcd a dedicated disk. To check whether that is sufficient, rerun without --neighbour',
    diskModel && 'Choose a faster disk: etcdmark disks',
    check!.id === 'wal-fsync' ? `Move ${names} to a faster, dedicated disk` : remedyText(check!.usualRemedy!),
  ];
  const remedy = present(remedies)[0];
  // Members sharing a disk overload it, so retrying with one member comes before replacing the disk.
  const isTriedAlone = sharing !== undefined && check!.id !== 'stall' && run.disk?.verdict !== 'fail';
  const where = isTriedAlone ? ` for the ${sharing} members that share it` : names === 'etcd' ? '' : ` on ${names}`;
  const cpuMs = isSlow ? Math.min(ms.cpu ?? 0, slowMs) : 0;
  return {
    because: `the disk ${checkNames(check!.id).fault}${where}${neighbour ? ` while ${neighbour} runs` : ''}`,
    evidence: present([
      `${checkText(check!)}.`,
      sharing !== undefined && `${sharedDiskText(sharing)}.`,
      cpuMs > (ms.wal ?? Infinity) &&
        `Slow requests also waited up to ${formatMs(cpuMs)} for CPU, so a faster disk alone may not be sufficient.`,
    ]),
    steps: present(isTriedAlone ? [alone, remedy && `If a single member also fails, ${clauseOf(remedy)}`] : [remedy]),
  };
}

function unexplained({ run: { server, target }, isSlow, ms }: MissedLimit): RunCause {
  const steps = present([
    server.walFsyncMs.count === 0 &&
      target.kind === 'endpoints' &&
      'Set --metrics-endpoints to the addresses where the members serve /metrics',
    isSlow
      ? 'The target may be overloaded. To find its max throughput, use etcdmark run with --find-knee'
      : 'Check the members’ logs for the time of the run',
  ]).slice(0, 1);
  const evidence = present([
    isSlow && ms.cpu === undefined && 'CPU contention can be measured only for members on this host.',
  ]);
  return { cause: 'unknown', because: 'the collected metrics do not explain the result', evidence, steps };
}
