/** A plan, and volumes that were probed against it. */
import { probeResult } from '../../../../src/harness/rules/disk/probe.result.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import type { Probe, Resources } from '../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { lateHost, observed } from '../../rules/disk/observations.ts';
import { planned } from './planned.ts';
import { plannedNeeds } from '../../../../src/harness/store/capacity-inputs.ts';

const OBSERVED = observed('aws-nitro-ebs');
export const PLAN = await planned('--nodes=300', '--disk=gp3');
export const NEEDS = plannedNeeds(PLAN);

/** A volume with fast syncs, as it is judged after a probe under the plan. */
export function probed(
  { sizeBytes, iops, mibPerS }: Resources,
  mountOptions: string[] = [],
  longestMs = 1,
  cpuWaitShare = 0,
): Probe {
  const syncs = latencyFromDurations([...Array<number>(6000).fill(1), longestMs]);
  const { path, volume, schemaVersion } = buildProbe();
  const document = {
    ...{
      schemaVersion,
      kind: 'probe' as const,
      path,
      volume,
      durationS: 60,
      confidence: 0.95,
      budgetMs: 10,
      warnings: [],
    },
    ...{ walFsyncMs: syncs, backendCommitMs: syncs, p99IntervalMs: [1, 1] as [number, number], plan: NEEDS },
    database: { sizeBytes: NEEDS.databaseBytes, isGiven: true, roomBytes: sizeBytes },
    traits: { busySyncMs: syncs, idleSyncMs: syncs, idleMs: 50, iops, bytesPerS: mibPerS * 2 ** 20 },
  };
  const facts = { ...OBSERVED.facts, mount: { filesystem: 'ext4', options: mountOptions } };
  const duration = { givenS: 60, flag: '--duration' };
  const observations = { ...OBSERVED, facts, cpuWaitShare };
  return probeResult({ document: lateHost(document, observations), observations, windows: [document], duration });
}
