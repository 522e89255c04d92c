/** Counts the control's delays by whether the probe had I/O in flight when they began. */
import type { WakeUp } from '../host/control.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import type { Onsets } from '../../results/run/host-delays.ts';
import { firstTrue } from '../../base/stats/index.ts';

export interface OnsetLog {
  /** Adds the next wake-up. It counts as without I/O until a call covers it. */
  add(wakeUp: WakeUp): void;
  readonly addIo: (startMs: number, endMs: number) => void;
  counts(): Onsets;
}

/** Consecutive wake-ups: how many were due during I/O, and their delays. */
interface Group {
  duringIo: number;
  delays: number;
}

/** Covers a minute, after which a call counts as hung. */
const KEPT_WAKE_UPS = 30_000;
/** About 20 ms of running time. */
const GROUP_SIZE = 10;

export function onsetLog(limitMs: number): OnsetLog {
  const recent: { readonly dueMs: number; readonly weight: number; readonly group: Group; isDuringIo: boolean }[] = [];
  const all = { wakeUps: 0, delays: 0 };
  const duringIo = { wakeUps: 0, delays: 0 };
  /** The sum of each group's delays times its wake-ups during I/O. */
  let nearbyIo = 0;
  return {
    add({ dueMs, wokeMs }) {
      const delayMs = wokeMs - dueMs;
      // Squaring keeps many harmless delays from hiding a few long ones.
      const weight = delayMs < DEFAULT_THRESHOLDS.lateWakeUp.value ? 0 : Math.min(1, delayMs / limitMs) ** 2;
      const group = all.wakeUps++ % GROUP_SIZE === 0 ? { duringIo: 0, delays: 0 } : recent.at(-1)!.group;
      all.delays += weight;
      group.delays += weight;
      nearbyIo += weight * group.duringIo;
      if (recent.push({ dueMs, weight, group, isDuringIo: false }) > 2 * KEPT_WAKE_UPS) recent.splice(0, KEPT_WAKE_UPS);
    },
    addIo(startMs, endMs) {
      const indexAt = (atMs: number): number => firstTrue(0, recent.length, (i) => recent[i]!.dueMs >= atMs);
      for (const wakeUp of recent.slice(indexAt(startMs), indexAt(endMs))) {
        if (wakeUp.isDuringIo) continue;
        wakeUp.isDuringIo = true;
        duringIo.wakeUps += 1;
        duringIo.delays += wakeUp.weight;
        wakeUp.group.duringIo += 1;
        nearbyIo += wakeUp.group.delays;
      }
    },
    counts: () => ({
      duringIo: duringIo.delays,
      withoutIo: Math.max(0, all.delays - duringIo.delays),
      ioShare: duringIo.wakeUps / all.wakeUps || 0,
      nearbyIoShare: Math.min(1, nearbyIo / GROUP_SIZE / all.delays) || 0,
    }),
  };
}
