/** Says why the quota guard stopped a workload. */
import { isFreedByDefragmenting } from '../../../rules/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import type { Warning } from '../../../results/run/index.ts';
import { type CommandTarget, etcdmarkCommand } from '../../../results/commands.ts';
import { NO_ROOM } from '../../../results/run/faults.ts';
import type { Shortage } from './budget.ts';
import type { MemberSize, MemberVolume } from './member-size.ts';
import { findLimitingVolume, portionBytes } from './room.ts';

export function noRoomWarning(
  { size, isPortion }: Shortage,
  isPreload: boolean,
  target: CommandTarget | undefined,
): Warning {
  if (isPortion) return { code: NO_ROOM, text: 'Use smaller values, a lower rate or fewer clients.' };
  const less = isPreload ? 'fewer keys or smaller values' : 'smaller values, a lower rate or a shorter --duration';
  const volume = findLimitingVolume(size);
  if (volume) return { code: NO_ROOM, text: `Use ${less}, or free up space in ${volume.directory}.` };
  if (isFreedByDefragmenting(size)) {
    const text = `The file of ${size.member} is mostly free pages. To release them, run ${etcdmarkCommand('runbook defragment', target)}`;
    return { code: NO_ROOM, text };
  }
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

function freeSpaceText({ startFreeBytes, directory }: MemberVolume): string {
  return `the ${formatBytes(startFreeBytes)} of free space in ${directory}`;
}

/** `m3 has only 6 MiB for this run, half of its room below 80% of its 16 MiB quota` */
export function roomText(roomBytes: number, size: MemberSize): string {
  const { member, start } = size;
  const volume = findLimitingVolume(size);
  if (volume) {
    const room = roomBytes > 0 ? `only ${formatBytes(roomBytes)}` : 'no room';
    return `${member} has ${room} for a run, whose WAL and database writes must leave half of ${freeSpaceText(volume)}`;
  }
  if (roomBytes <= 0 && start === undefined) return `${member} has no room left below ${markText(size)}`;
  if (roomBytes <= 0)
    return `${member} has no room left for a run, which uses at most half of the room below ${markText(size)}`;
  return start === undefined
    ? `${member} has only ${formatBytes(roomBytes)} left below ${markText(size)}`
    : `${member} has only ${formatBytes(roomBytes)} for a run, which uses at most half of the room below ${markText(size)}`;
}

export function outOfRoomText({ size, isPortion }: Shortage): string {
  if (isPortion) {
    const portion = formatBytes(portionBytes(size));
    return `the workload writes over ${portion} between two checks of the room on ${size.member}, which is too fast for the room that is left`;
  }
  const volume = findLimitingVolume(size);
  if (volume) return `more writes to ${size.member} could use over half of ${freeSpaceText(volume)}`;
  return size.start === undefined
    ? `more writes could take the database of ${size.member} past ${markText(size)}`
    : `more writes could use over half of the room that ${size.member} had below ${markText(size)}`;
}
