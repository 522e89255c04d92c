/** Adds the maintenance times to a probe. They never change its verdict. */
import { definedOf } from '../../common/base/defined.ts';
import { findSlowRestart, MAINTENANCE_ERROR, maintenanceSeconds, type Operation, probedSpeed } from './maintenance.ts';
import type { Probe } from '../results/run/index.ts';
import type { Maintenance, MaintenanceBasis } from '../results/run/maintenance.ts';
import { MAINTENANCE_ERROR_TEXT, slowRestartWarning } from './maintenance.messages.ts';

export function estimateMaintenance(basis: MaintenanceBasis): Maintenance {
  const { restartS, defragmentS, catchUpS, restoreS } = maintenanceSeconds(basis.database, basis.disk);
  const withRange = (value: number): Maintenance[Operation] => ({
    value,
    low: value / MAINTENANCE_ERROR,
    high: value * MAINTENANCE_ERROR,
    because: [MAINTENANCE_ERROR_TEXT],
  });
  return {
    restartS: withRange(restartS),
    defragmentS: withRange(defragmentS),
    catchUpS: withRange(catchUpS),
    restoreS: withRange(restoreS),
    ...basis,
  };
}

export function withMaintenance(probe: Probe): Probe {
  if (probe.database === undefined) return probe;
  const { sizeBytes: fileBytes, planned } = probe.database;
  const database = { fileBytes, ...definedOf({ inUseBytes: planned?.inUseBytes, keys: planned?.keys }) };
  const maintenance = estimateMaintenance({ database, disk: probedSpeed(probe) });
  const slow = findSlowRestart(maintenance, probe.sizing?.isKubernetes ?? true);
  return { ...probe, maintenance, warnings: [...probe.warnings, ...(slow ? [slowRestartWarning(slow)] : [])] };
}
