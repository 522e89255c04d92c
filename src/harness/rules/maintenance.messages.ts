/** Messages about maintenance times, and about the memory that keeps the database cached. */
import { type SlowRestart, STARTUP_DEADLINE_S } from './maintenance.ts';
import type { MemoryShortage } from './memory.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { formatBytes, formatCount } from '../base/format/figures.ts';
import type { Warning } from '../results/run/index.ts';
import { roughTimeText } from '../results/run/describe.ts';
import type { Maintenance } from '../results/run/maintenance.ts';

export const MAINTENANCE_ERROR_TEXT = 'maintenance model (measured: back-test on etcd 3.6.16)';

export function slowRestartWarning({ fileBytes, restartS, neededMibPerS }: SlowRestart): Warning {
  return warning(
    'slow-restart',
    `At a database size of ${formatBytes(fileBytes)}, a restart takes about ${roughTimeText(restartS)}, and kubeadm’s startup probe kills etcd after ${STARTUP_DEADLINE_S} s.`,
    neededMibPerS
      ? `Provision at least ${formatCount(neededMibPerS)} MiB/s, or extend the startup probe.`
      : 'Shrink the database, or extend the startup probe.',
  );
}

export function largeQuotaText(quotaBytes: number, { database, defragmentS, catchUpS }: Maintenance): string {
  const advisedBytes = DEFAULT_THRESHOLDS.quotaMax.value;
  return `The ${formatBytes(quotaBytes)} quota is above the ${formatBytes(advisedBytes)} that etcd recommends, and maintenance takes longer as the database grows. At ${formatBytes(database.fileBytes)}, a defragmentation pauses a member for about ${roughTimeText(defragmentS.value)}, and a new member takes about ${roughTimeText(catchUpS.value)} to catch up.`;
}

export function lowMemoryWarning({ databaseBytes, neededBytes, availableBytes, isLimit }: MemoryShortage): Warning {
  const [database, needed, available] = [databaseBytes, neededBytes, availableBytes].map((bytes) => formatBytes(bytes));
  return isLimit
    ? warning(
        'low-memory',
        `This container’s memory limit of ${available} is too low for a database of ${database}.`,
        `If etcd has the same limit, remove it or raise it to at least ${needed}.`,
      )
    : warning(
        'low-memory',
        `This host’s ${available} of memory is too little for a database of ${database}.`,
        `Use a host that can reserve ${needed} for etcd, because compactions stall writes once the database leaves the page cache.`,
      );
}

function warning(code: string, title: string, next: string): Warning {
  return { code, text: `${title} ${next}`, title, next };
}
