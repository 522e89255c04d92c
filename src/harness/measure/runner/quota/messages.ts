/** Says why the quota guard stopped a workload. */
import { isFreedByDefragmenting } from '../../../rules/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import type { Warning } from '../../../results/run/index.ts';
import { type CommandTarget, etcdmarkCommand } from '../../../results/commands.ts';
import { NO_ROOM } from '../../../results/run/faults.ts';
import type { MemberSize } from './member-size.ts';

/** `size` is that of the member without room. */
export function noRoomWarning(size: MemberSize, isPreload: boolean, target: CommandTarget | undefined): Warning {
  if (isFreedByDefragmenting(size)) {
    const text = `The file of ${size.member} is mostly free pages. To release them, run ${etcdmarkCommand('runbook defragment', target)}`;
    return { code: NO_ROOM, text };
  }
  const less = isPreload ? 'fewer keys or smaller values' : 'smaller values, a lower rate or a shorter --duration';
  const compact = size.start === undefined ? '' : ', or add --allow-compaction';
  const recover = isPreload
    ? ` To remove old revisions from the database, run ${etcdmarkCommand('runbook recover-space', target)}`
    : '';
  return { code: NO_ROOM, text: `Use ${less}${compact}.${recover}` };
}

function markText({ quotaBytes, isQuotaGiven }: MemberSize): string {
  const share = `${100 * DEFAULT_THRESHOLDS.quotaFullShare.value}%`;
  const quota = formatBytes(quotaBytes);
  return isQuotaGiven ? `${share} of the ${quota} from --quota` : `${share} of its ${quota} quota`;
}

/** `m3 has only 6 MiB for this run, half of its room below 80% of its 16 MiB quota` */
export function roomText(roomBytes: number, size: MemberSize): string {
  const { member, start } = size;
  if (roomBytes <= 0 && start === undefined) return `${member} has no room left below ${markText(size)}`;
  if (roomBytes <= 0)
    return `${member} has no room left for a run, which uses at most half of the room below ${markText(size)}`;
  return start === undefined
    ? `${member} has only ${formatBytes(roomBytes)} left below ${markText(size)}`
    : `${member} has only ${formatBytes(roomBytes)} for a run, which uses at most half of the room below ${markText(size)}`;
}

export function outOfRoomText(size: MemberSize): string {
  return size.start === undefined
    ? `more writes could take the database of ${size.member} past ${markText(size)}`
    : `more writes could use over half of the room that ${size.member} had below ${markText(size)}`;
}
