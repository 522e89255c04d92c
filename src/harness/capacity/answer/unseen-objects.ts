/** The memory for objects or writes that no source has seen. That is a worst case, so it makes a row unknown, and leads to no purchase. */
import { type Action, worstState } from '../../judge/plan/answer.ts';
import type { Gauge, MemoryUse, Use } from '../../judge/plan/gauges.ts';
import { memoryToReserve, withUnseenData } from '../../judge/plan/instance.ts';
import type { State } from '../../results/plan-terms.ts';
import type { PlanParts } from '../parts.ts';
import { readAmounts, readRow, type Row } from './row.ts';

type Move = Extract<Action, { id: 'larger-host' }>;

function worstNeed({ need }: Gauge, use: Use): number {
  const untuned = { ...use.untuned, memory: () => withUnseenData(use.untuned.memory()) };
  return need!({ ...use, memory: () => withUnseenData(use.memory()), untuned });
}

function fitsOnlyWithoutUnseen(gauge: Gauge, use: Use, hostBytes: number): boolean {
  return gauge.need!(use) <= hostBytes && worstNeed(gauge, use) > hostBytes;
}

/** The row of the memory, which is unknown if it fits only without that memory. */
export function readMemoryRow(memory: Gauge, basis: Row['basis'], parts: PlanParts): Row {
  const isOpen = (use: Use): boolean => fitsOnlyWithoutUnseen(memory, use, memory.has);
  const state = (use: Use): State => worstState([memory.state(use), isOpen(use) ? 'unknown' : 'fits']);
  const row = readRow({ ...memory, state }, basis, parts);
  const hasRange = row.state === 'unknown' && parts.hardware.axes.ends().some(isOpen);
  return hasRange ? { ...row, worstCase: readAmounts((use) => worstNeed(memory, use), parts) } : row;
}

/** What the unseen data adds to etcd's peak memory at most, through the horizon. */
export function unseenMemoryBytes({ hardware: { axes } }: PlanParts): number {
  const addedBytes = (memory: MemoryUse): number => memoryToReserve(withUnseenData(memory)) - memoryToReserve(memory);
  return Math.max(...axes.ends().map((use) => addedBytes(use.memory())));
}

/** Asks for a backup if the hosts fit only without that memory, before or after a move to larger ones. */
export function listContentsActions({ hardware, forecast }: PlanParts, row: Row, move: Move | undefined): Action[] {
  const gauges = [row.gauge!, row.tunedGauge ?? row.gauge!];
  const isOpen = (use: Use): boolean =>
    gauges.some((gauge) => fitsOnlyWithoutUnseen(gauge, use, move?.to.memoryBytes ?? row.has!));
  const isOpenBeforeMove = move !== undefined && row.worstCase !== undefined && row.day! < move.day;
  const needsBackup = isOpenBeforeMove || hardware.axes.ends().some(isOpen);
  return needsBackup ? [{ id: 'measure-contents', resource: 'memoryBytes', day: forecast.today }] : [];
}
