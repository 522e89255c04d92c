/** How long the steps of a runbook take. A runbook never measures the members' disks. */
import { ASSUMED_DISK, maintenanceSeconds, type Operation } from '../../../rules/maintenance.ts';
import type { MaintainedDatabase } from '../../../results/run/maintenance.ts';
import { diskSpeedText, roughTimeText } from '../../../results/run/describe.ts';
import type { ClusterMember, ClusterState } from './cluster-state.ts';

export const ASSUMED_SPEED_TEXT = diskSpeedText(ASSUMED_DISK);

export function memberDatabase({ status }: ClusterMember, { keys }: ClusterState): MaintainedDatabase {
  return { fileBytes: status?.databaseBytes ?? 0, inUseBytes: status?.inUseBytes, keys };
}

export function durationText(operation: Operation, database: MaintainedDatabase): string {
  const seconds = maintenanceSeconds(database, ASSUMED_DISK)[operation];
  // Below one second, the host's load matters more than the size.
  return seconds < 1 ? 'up to a second' : `about ${roughTimeText(seconds)}`;
}
