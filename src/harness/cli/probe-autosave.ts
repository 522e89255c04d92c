/** Saves the results of probes that may finish unattended: long probes, and those whose terminal has closed. */
import type { Probe } from '../results/run/index.ts';
import { addToHistory, partialProbeWriter } from '../jobs/disk/probe-history.ts';
import type { TaskContext } from '../measure/setup/context.ts';

const AUTOSAVE_DIRECTORY = 'reports/probes';

export interface ProbeAutosaver {
  readonly soFar: (probe: Probe) => void;
  /**
   * Replaces the partial results with the final ones. `forceSave` forces a save, for a command that ended before it could store its own
   * result. Never throws, because the user did not ask for these files.
   */
  readonly end: (probes: readonly Probe[], forceSave?: boolean) => Promise<void>;
}

export function createProbeAutosaver(
  { progress, signal }: Pick<TaskContext, 'progress' | 'signal'>,
  directory: string = AUTOSAVE_DIRECTORY,
): ProbeAutosaver {
  const write = partialProbeWriter(directory, (news) => progress.note(news));
  let stored: Promise<void> | undefined;
  return {
    soFar(probe) {
      stored = Promise.resolve(stored).then(() => write(probe));
    },
    async end(probes, forceSave = false) {
      await stored;
      if (probes.length === 0 || (stored === undefined && !forceSave && signal.reason !== 'SIGHUP')) return;
      await addToHistory(directory, probes).then(
        (files) => progress.note(`wrote ${files.join(', ')}`),
        () => progress.note(`cannot save the result in ${directory}: run etcdmark from a writable directory`),
      );
    },
  };
}
