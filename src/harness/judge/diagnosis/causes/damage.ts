/** Data that is corrupt, or a disk that refuses it. */
import { nameOfId, type CauseRule } from '../case.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import { directoryText, quoteText, runbookText } from './phrases.ts';

export const corruptData: CauseRule = {
  id: 'corrupt-data',
  source: 'etcd documentation, "Data Corruption"',
  check({ members, events, timeline }) {
    const alarmed = members.flatMap(
      ({ answered }) => answered.findLast(({ alarms }) => alarms?.includes('CORRUPT')) ?? [],
    )[0];
    const reports = ofKind(events, 'corrupt');
    const logged = reports.find(({ peer }) => peer !== undefined) ?? reports[0];
    if (alarmed === undefined && logged === undefined) return undefined;
    // The member that reports a difference need not be the one that is wrong. The id 0 means that etcd does not know which.
    const isDifference = alarmed !== undefined || /alarm|hash|corrupt cluster/i.test(logged?.text ?? '');
    const id = alarmed?.alarmedIds?.['CORRUPT'] ?? logged?.peer ?? '0';
    const member = id !== '0' ? nameOfId(timeline, id) : isDifference ? undefined : logged?.member;
    const effect = isDifference
      ? 'While the CORRUPT alarm is raised, etcd refuses all writes'
      : 'It cannot run with these files';
    const what = !isDifference && /\bwal(?:pb)?\b/i.test(logged?.text ?? '') ? 'WAL' : 'data';
    const info = timeline.members.find(({ name }) => name === (member ?? logged?.member)) ?? {};
    return {
      cause: 'corrupt',
      ...(member !== undefined && { member }),
      text: `The ${what} of ${member ?? 'a member'} is corrupt. ${effect}.`,
      evidence: logged === undefined ? [] : [quoteText(timeline, logged)],
      steps: [
        isDifference
          ? 'Keep a copy of the data directories, and compare the members: etcdctl endpoint hashkv --cluster'
          : `Keep a copy of ${directoryText(info)}`,
        `If a majority ${isDifference ? 'agrees' : 'is healthy'}, replace ${member ?? 'the member that differs'}: ${runbookText('replace-member', info)}`,
        `Otherwise restore a backup: ${runbookText('restore', info)}`,
      ],
    };
  },
};

export const failingDisk: CauseRule = {
  id: 'failing-disk',
  source: 'reported by the member',
  check({ events, timeline }) {
    const [first] = ofKind(events, 'disk-error');
    if (first === undefined) return undefined;
    const { member, text = '' } = first;
    const isFull = /no space left|quota/.test(text);
    return {
      cause: 'disk',
      member,
      isClause: true,
      text: `the disk of ${member} ${isFull ? 'was full' : 'failed to read or write'}.`,
      evidence: [quoteText(timeline, first)],
      steps: [
        isFull
          ? `Enlarge the volume of ${member}, or move other data away. Delete no file of etcd`
          : `Read the kernel log of ${member} for errors of the device: journalctl -k`,
      ],
    };
  },
};
