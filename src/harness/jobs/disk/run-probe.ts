/** Measures a volume and judges the result. */
import { existsSync } from 'node:fs';
import { OperationError } from '../../../common/base/errors.ts';
import { probeResult } from '../../rules/disk/probe.result.ts';
import {
  measureProbe,
  probedDirectory,
  type ProbeEnvironment,
  type ProbeOptions,
  type ProbeProgress,
} from '../../measure/probe/index.ts';
import type { Probe } from '../../results/run/index.ts';

export type JudgedEnvironment = Omit<ProbeEnvironment, 'onPartial'> & {
  readonly onPartial?: ((soFar: Probe) => void) | undefined;
};

export async function runProbe(
  options: ProbeOptions,
  { onPartial, ...environment }: JudgedEnvironment,
): Promise<Probe> {
  const measured = await measureProbe(options, {
    ...environment,
    onPartial: onPartial && ((soFar) => onPartial(probeResult(soFar))),
  });
  // The signal can also arrive in a step after the judged one.
  const isInterrupted = environment.signal?.aborted === true;
  return probeResult(isInterrupted ? { ...measured, document: { ...measured.document, partial: true } } : measured);
}

/**
 * Probes volumes sequentially, because they often share a controller, a network or burst credits. All paths are validated first. A signal
 * skips the remaining ones. With `onFailure`, an error on one path does not stop the others.
 */
export async function runProbes(
  paths: readonly string[],
  options: Omit<ProbeOptions, 'path'>,
  environment: Omit<JudgedEnvironment, 'onProgress'> & {
    readonly onProgress?: (progress: ProbeProgress, pathIndex: number) => void;
  },
  onFailure?: (error: OperationError) => void,
  probe = runProbe,
): Promise<Probe[]> {
  for (const path of paths) probedDirectory(path);
  const existing = paths.filter((path) => existsSync(path));
  const probes: Probe[] = [];
  for (const [i, path] of paths.entries()) {
    if (i > 0 && environment.signal?.aborted === true) break;
    const onProgress = (progress: ProbeProgress): void => environment.onProgress?.(progress, i);
    try {
      probes.push(
        await probe({ ...options, path, mustExist: existing.includes(path) }, { ...environment, onProgress }),
      );
    } catch (error) {
      if (onFailure === undefined || !(error instanceof OperationError)) throw error;
      onFailure(error);
    }
  }
  return probes;
}
