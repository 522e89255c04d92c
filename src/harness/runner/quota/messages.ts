/** Says why the quota guard stopped a workload. */
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { formatBytes } from '../../format/figures.ts';
import type { Warning } from '../../results/run/index.ts';
import { type CommandTarget, etcdmarkCommand } from '../../results/commands.ts';
import { NO_ROOM } from '../../results/run/faults.ts';
import type { MemberSize } from '../../cluster/index.ts';
import { quotaOf } from './budget.ts';

export function noRoomWarning(isPreload: boolean, target: CommandTarget | undefined): Warning {
  const less = isPreload ? 'fewer keys or smaller values' : 'smaller values, a lower rate or a shorter --duration';
  return {
    code: NO_ROOM,
    text: `Use ${less}. To remove old revisions from the database, run ${etcdmarkCommand('runbook recover-space', target)}`,
  };
}

export const UNGUARDED_WARNING: Warning = {
  code: 'unguarded-generator',
  text: 'A remote load generator is from an earlier release, which can fill the database before the run stops: use this version of etcdmark on every host.',
};

function markText(size: MemberSize): string {
  const share = `${100 * DEFAULT_THRESHOLDS.quotaFullShare.value}%`;
  const quota = formatBytes(quotaOf(size));
  return size.quotaBytes === undefined
    ? `${share} of the default ${quota} quota (the actual quota is unknown)`
    : `${share} of its ${quota} quota`;
}

export function noRoomText(neededBytes: number, roomBytes: number, size: MemberSize): string {
  const room = roomBytes > 0 ? `only ${formatBytes(roomBytes)}` : 'no room';
  return `the preload needs about ${formatBytes(neededBytes)}, but ${size.member} has ${room} left below ${markText(size)}`;
}

export function outOfRoomText(size: MemberSize): string {
  return `more writes could take the database of ${size.member} past ${markText(size)}`;
}
