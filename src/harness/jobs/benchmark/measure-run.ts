/** Runs a workload and builds the judged result. */
import { definedOf } from '../../../common/base/defined.ts';
import { runResult } from '../../rules/run/run.result.ts';
import { removalError, volumeFault } from '../../measure/cluster/index.ts';
import { pauseCounter, startControl } from '../../measure/host/control.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import {
  type Facts,
  schemaWarning,
  type Knee,
  type Probe,
  type Run,
  RUN_SCHEMA_VERSION,
} from '../../results/run/index.ts';
import { measuredPace } from '../../measure/runner/measured-pace.ts';
import { type RunProfileOptions, runProfile } from '../../measure/runner/run-profile.ts';
import type { RunParts } from '../../measure/runner/summarize.ts';
import { saturationEvidence } from '../../rules/load.messages.ts';
import { fitProfile } from '../../workload/index.ts';

/** Run options, plus the metadata that the Run document stores with the measurement. */
export interface MeasureRunOptions extends RunProfileOptions {
  /** The command line, without passwords. */
  readonly command: string;
  readonly environment: Run['environment'];
  readonly facts: Facts;
  readonly disk?: Probe | undefined;
  readonly knee?: Knee | undefined;
  /** Called every minute with the partial Run. */
  readonly onPartial?: ((run: Run) => Promise<void>) | undefined;
}

/** Runs a profile and returns the complete Run document, with verdict and recommendations. */
export async function measureRun(options: MeasureRunOptions): Promise<Run> {
  const { clock, onPartial } = options;
  const startedAt = new Date(clock.wallMs()).toISOString();
  const toRun = (parts: RunParts): Run => buildRun(parts, startedAt, options);
  // A probed or simulated disk must not be blamed for the host's pauses. Shorter delays can come from the workload itself.
  const control = (options.disk?.hostDelays ?? options.target.diskModel) ? await startControl() : undefined;
  const readPausedS = control && pauseCounter(control, DEFAULT_THRESHOLDS.walFsyncHealthyP99.value);
  try {
    return toRun(await runProfile({ ...options, readPausedS }, onPartial && ((parts) => onPartial(toRun(parts)))));
  } finally {
    await control?.stop();
  }
}

function buildRun(parts: RunParts, startedAt: string, options: MeasureRunOptions): Run {
  const { command, environment, facts, disk, knee, profile, seed, target } = options;
  const { saturation, ...generator } = parts.generator;
  const hasFailed = parts.total.errors > 0 || target.failure() !== undefined;
  const volumeError = hasFailed ? volumeFault(target) : removalError(target);
  const judged = runResult({
    schemaVersion: RUN_SCHEMA_VERSION,
    kind: 'run',
    id: `${startedAt.slice(0, 19).replaceAll(':', '-')}Z-${profile.name}-${seed}`,
    startedAt,
    command,
    environment,
    ...parts,
    generator: { ...generator, ...(generator.saturated && { because: saturation.map(saturationEvidence) }) },
    ...measuredPace(fitProfile(profile, options), parts, facts),
    ...(volumeError === undefined
      ? {}
      : { warnings: [{ code: volumeError.warningCode, text: volumeError.message }, ...parts.warnings] }),
    ...definedOf({ disk, knee }),
    ...(Object.keys(facts).length === 0 ? {} : { facts }),
  });
  const fault = schemaWarning(judged);
  return fault === undefined ? judged : { ...judged, warnings: [...(judged.warnings ?? []), fault] };
}
