/** Says why the quota guard stopped a workload. */
import { isFreedByDefragmenting } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { formatBytes } from '../../format/figures.ts';
import type { Warning } from '../../results/run/index.ts';
import { type CommandTarget, etcdmarkCommand } from '../../results/commands.ts';
import { NO_ROOM } from '../../results/run/faults.ts';
import type { MemberSize } from './member-size.ts';

/** `size` is that of the member without room. */
export function noRoomWarning(size: MemberSize, isPreload: boolean, target: CommandTarget | undefined): Warning {
  const { member, quotaOrigin } = size;
  if (isFreedByDefragmenting(size)) {
    const text = `The file of ${member} is mostly free pages. To release them, run ${etcdmarkCommand('runbook defragment', target)}`;
    return { code: NO_ROOM, text };
  }
  const less = isPreload ? 'fewer keys or smaller values' : 'smaller values, a lower rate or a shorter --duration';
  const use = quotaOrigin === 'assumed' ? `If ${member} has a larger quota, add --quota. Otherwise, use` : 'Use';
  return {
    code: NO_ROOM,
    text: `${use} ${less}. To remove old revisions from the database, run ${etcdmarkCommand('runbook recover-space', target)}`,
  };
}

export const UNGUARDED_WARNING: Warning = {
  code: 'unguarded-generator',
  text: 'A remote load generator is from an earlier release, which can fill the database before the run stops: use this version of etcdmark on every host.',
};

function markText({ quotaBytes, quotaOrigin }: MemberSize): string {
  const share = `${100 * DEFAULT_THRESHOLDS.quotaFullShare.value}%`;
  const quota = formatBytes(quotaBytes);
  if (quotaOrigin === 'given') return `${share} of the ${quota} from --quota`;
  return quotaOrigin === 'assumed' ? `${share} of its assumed ${quota} quota` : `${share} of its ${quota} quota`;
}

export function noRoomText(neededBytes: number, roomBytes: number, size: MemberSize): string {
  const room = roomBytes > 0 ? `only ${formatBytes(roomBytes)}` : 'no room';
  const reserve = roomBytes > 0 ? ', after a reserve for rewritten pages' : '';
  return `the preload needs about ${formatBytes(neededBytes)}, but ${size.member} has ${room} left below ${markText(size)}${reserve}`;
}

export function outOfRoomText(size: MemberSize): string {
  return `more writes could take the database of ${size.member} past ${markText(size)}`;
}
