/** Saves the results of probes that may finish unattended: long probes, and those whose terminal has closed. */
import type { Probe } from '../results/run/index.ts';
import { addToHistory, partialProbeWriter } from '../store/probe-history.ts';
import type { TaskContext } from '../tasks/context.ts';

const UNWATCHED_DIRECTORY = 'reports/probes';

export interface ProbeKeeper {
  readonly soFar: (probe: Probe) => void;
  /**
   * Replaces the partial results with the final ones. `isAllThereIs` forces a save, for a command that ended before it could store its own
   * result. Never throws, because the user did not ask for these files.
   */
  readonly end: (probes: readonly Probe[], isAllThereIs?: boolean) => Promise<void>;
}

export function probeKeeper(
  { progress, signal }: Pick<TaskContext, 'progress' | 'signal'>,
  directory: string = UNWATCHED_DIRECTORY,
): ProbeKeeper {
  const write = partialProbeWriter(directory, (news) => progress.note(news));
  let stored: Promise<void> | undefined;
  return {
    soFar(probe) {
      stored = Promise.resolve(stored).then(() => write(probe));
    },
    async end(probes, isAllThereIs = false) {
      await stored;
      if (probes.length === 0 || (stored === undefined && !isAllThereIs && signal.reason !== 'SIGHUP')) return;
      await addToHistory(directory, probes).then(
        (files) => progress.note(`wrote ${files.join(', ')}`),
        () => progress.note(`cannot save the result in ${directory}: run etcdmark from a writable directory`),
      );
    },
  };
}
