/** Tracks how much of a probe's slow fsyncs and commits was lost to the host. */
import type { Delays } from '../../rules/disk/host-split.ts';
import { isHostPause } from '../../rules/disk/stalls.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { shareOfTime } from '../../base/stats/index.ts';

interface LongestCalls {
  /** The longest call that was just a host pause. */
  pauseMs: number;
  /** The longest of the other calls. */
  callMs: number;
  /** The longest of all calls, after subtracting the time that each lost to the host. */
  netCallMs: number;
}

export class CallLog {
  readonly #hostDelays: Delays;
  readonly #longest: LongestCalls = { pauseMs: 0, callMs: 0, netCallMs: 0 };
  #totalDurationMs = 0;
  #totalCpuWaitMs = 0;

  constructor(hostDelays: Delays) {
    this.#hostDelays = hostDelays;
  }

  add(endMs: number, durationMs: number, cpuWaitMs: number): void {
    this.#totalDurationMs += durationMs;
    // Shorter waits also occur on an idle host, behind the filesystem's own threads.
    if (cpuWaitMs >= DEFAULT_THRESHOLDS.queuedThreadDelay.value) this.#totalCpuWaitMs += cpuWaitMs;

    const longest = this.#longest;
    if (durationMs <= longest.netCallMs) return;
    const lostMs = Math.max(cpuWaitMs, this.#hostDelays.lateMs(endMs - durationMs, endMs));
    longest.netCallMs = Math.max(longest.netCallMs, durationMs - lostMs);
    if (isHostPause(durationMs, lostMs)) longest.pauseMs = Math.max(longest.pauseMs, durationMs);
    else longest.callMs = Math.max(longest.callMs, durationMs);
  }

  /** The fraction of the calls' time that their threads spent waiting for CPU. */
  cpuWaitShare(): number {
    return shareOfTime(this.#totalCpuWaitMs, Math.max(1, this.#totalDurationMs));
  }

  longest(): Readonly<LongestCalls> {
    return this.#longest;
  }
}
