import { readFileSync } from 'node:fs';
import { probeResult } from '../../../../src/harness/rules/disk/probe.result.ts';
import type { RecordedTree } from '../../../../src/harness/measure/host/tree.ts';
import { volumeFacts } from '../../../../src/harness/measure/host/volume.ts';
import { type Observations } from '../../../../src/harness/rules/disk/warnings.ts';
import type { MeasuredProbe } from '../../../../src/harness/rules/disk/probe.ts';
import { longestProbedMs } from '../../../../src/harness/rules/disk/stored.ts';
import type { Probe } from '../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { exactly } from '../loaded.ts';

export function facts(name: string) {
  const url = new URL(`../../measure/host/fixtures/${name}.json`, import.meta.url);
  const tree = JSON.parse(readFileSync(url, 'utf8')) as RecordedTree;
  return volumeFacts(recordedTree(tree), tree.path);
}

export const counters = { reads: 0, readBytes: 0, writes: 2000, writtenBytes: 8e6, busyMs: 900, flushes: 1000 };

export function observed(name: string, changes: Partial<Observations> = {}): Observations {
  return {
    facts: facts(name),
    samples: 1000,
    bounded: true,
    medianUs: 900,
    clockStepUs: 0.05,
    cpuWaitShare: 0,
    stolenShare: 0,
    truncated: false,
    platform: 'linux',
    during: counters,
    syncs: 1000,
    before: { busyShare: 0, writesPerS: 0 },
    live: undefined,
    ...changes,
  };
}

export const traitsOf = (busyMs: number, idleMs = busyMs, bytesPerS = 1e8, iops = 50_000): Partial<Probe> => ({
  load: { name: 'mine', writesPerS: 300, bytesPerS: 1e6, writesPerChain: 1 },
  traits: {
    busySyncMs: { ...exactly(busyMs), min: busyMs },
    idleSyncMs: { ...exactly(idleMs), min: idleMs },
    idleMs: 50,
    bytesPerS,
    iops,
  },
});

const { checks: _checks, ...FAST } = buildProbe({ samples: 1000 });

/** What the control records on a host that is late for these shares of the time, for up to 210 ms at once. No call is split. */
export function lateHost(document, { cpuWaitShare, stolenShare }) {
  if (cpuWaitShare + stolenShare === 0) return document;
  const hostDelays = {
    wakeUpMs: exactly(5),
    longestPauseMs: 210,
    lateShare: cpuWaitShare + stolenShare,
    stealByCpu: [{ cpu: 0, share: stolenShare }],
    throttledShare: cpuWaitShare,
    longestCallMs: longestProbedMs(document),
    longestNetCallMs: longestProbedMs(document),
    split: { quiet: {}, net: {} },
    series: [],
  };
  return { ...document, hostDelays };
}

/** A minute on a fast disk, unless `changes` say otherwise. */
export function judged(changes: Partial<Probe> = {}, rest: Partial<MeasuredProbe> = {}): Probe {
  const { observations = observed('sata-ssd') } = rest;
  const document = lateHost({ ...FAST, ...changes, budgetMs: changes.budgetMs ?? 10 }, observations);
  const duration = { givenS: 60, flag: '--duration' };
  return probeResult({ document, observations, windows: [document], duration, ...rest });
}
