/** Maintenance times, as probes, assessments and plans show them. */
import { estimateMaintenance } from '../../rules/maintenance.result.ts';
import {
  ASSUMED_DISK,
  evictedCompactionS,
  filledTo,
  findSlowRestart,
  MAINTENANCE_ERROR,
  type Operation,
  TRANSFER_BYTES_PER_S,
} from '../../rules/maintenance.ts';
import { formatBytes, formatNumber } from '../../base/format/figures.ts';
import type { Probe, Sizing } from '../../results/run/index.ts';
import type { Maintenance } from '../../results/run/maintenance.ts';
import { diskSpeedText, roughTimeText } from '../../results/run/describe.ts';
import { slowRestartWarning } from '../../rules/maintenance.messages.ts';
import { type Blocks, type Item, list, paragraph, section, table } from '../blocks.ts';
import { joined } from './phrases.ts';

const OPERATIONS: readonly (readonly [Operation, string])[] = [
  ['restartS', 'Restart after a reboot'],
  ['defragmentS', 'Defragmentation pause'],
  ['catchUpS', 'New member catch-up'],
  ['restoreS', 'Restore from backup'],
];

/** The times for the database that a page's settings are sized for, on the probed disk if there is one. */
export function sizedMaintenance(sizing: Sizing | undefined, probe: Probe | undefined): Maintenance | undefined {
  const probed = probe?.maintenance;
  if (sizing === undefined || (probe && !probed)) return probed;
  if (probed && formatBytes(probed.database.fileBytes) === formatBytes(sizing.databaseBytes)) return probed;
  const database = { ...sizing.plannedDatabase, fileBytes: sizing.databaseBytes };
  return estimateMaintenance({ database, disk: probed?.disk ?? ASSUMED_DISK });
}

/** `later` is a column for a plan's horizon. */
export function maintenanceSection(
  maintenance: Maintenance | undefined,
  sizing: Sizing | undefined,
  later?: { readonly label: string; readonly times: Maintenance },
): Blocks {
  if (maintenance === undefined || sizing === undefined) return undefined;
  const { database, disk } = maintenance;
  const { fileBytes, inUseBytes = fileBytes } = database;
  const full = filledTo(database, sizing.quotaBytes);
  const columns = [
    { label: 'This database', times: maintenance },
    ...(later ? [later] : []),
    {
      label: 'Full quota',
      times: estimateMaintenance({ database: full, disk }),
    },
  ];
  // The summary has the warning if an earlier column misses the deadline.
  const [slow, ...earlier] = columns.map(({ times }) => findSlowRestart(times, sizing.isKubernetes)).reverse();
  const evictedS = evictedCompactionS(maintenance);
  const basis = [
    diskSpeedText(disk),
    inUseBytes < fileBytes && `A defragmentation copies only the ${formatBytes(inUseBytes)} in use.`,
    `The catch-up assumes ${formatNumber((8 * TRANSFER_BYTES_PER_S) / 1e9)} Gbit/s between members.`,
    `For a maintenance window, allow at least ${MAINTENANCE_ERROR} times as long.`,
    evictedS !== undefined &&
      `If the whole database is evicted from memory, the next compaction on this disk takes ${roughTimeText(evictedS)} or more, and writes can time out.`,
  ];
  return section(
    'Maintenance times',
    table({
      columns: ['Per member', ...columns.map(({ label }) => label)],
      rows: [
        ['Database size', ...columns.map(({ times }) => formatBytes(times.database.fileBytes))],
        ...OPERATIONS.map(([key, name]) => [name, ...columns.map(({ times }) => roughTimeText(times[key].value))]),
      ],
    }),
    paragraph(joined(basis, ' ')),
    slow && !earlier.some(Boolean) && list([{ mark: 'warning', text: slowRestartWarning(slow).text }]),
  );
}

/** The line for a summary. It needs a measured disk, and gives way to the warning about a slow restart. */
export function maintenanceNote(probe: Probe, sizing = probe.sizing): Item[] {
  const { database, warnings } = probe;
  const maintenance = sizedMaintenance(sizing, probe);
  if (!maintenance || maintenance.disk.isAssumed || !database?.isGiven) return [];
  if (warnings.some(({ code }) => code === 'slow-restart')) return [];
  const [restart, pause] = [maintenance.restartS, maintenance.defragmentS].map(({ value }) => roughTimeText(value));
  const about = maintenance.disk.mayBeBurst ? 'at least' : 'about';
  return [{ text: `A restart takes ${about} ${restart}, and a defragmentation ${about} ${pause}.` }];
}

/** Warns about the first of these databases that restarts too slowly. */
export function slowRestartText(all: readonly (Maintenance | undefined)[], sizing: Sizing): string | undefined {
  const [slow] = all.flatMap((times) => (times && findSlowRestart(times, sizing.isKubernetes)) ?? []);
  return slow && slowRestartWarning(slow).text;
}
