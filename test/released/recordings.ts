/** The files in each release's `fields` directory. Each has a call, its exit code, and the JSON paths, types and codes that it printed. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import type { CliOutcome } from '../support/cli.ts';
import { missingFields, RELEASES } from './fields.ts';
import { isMeasurement, stableFields } from './unstable-fields.ts';

const SHORT = '--duration 1s --live-etcd-at-risk';
const SHORT_LOAD = `--profile event-flood --rate-scale 0.05 --members 1 --generators 1 ${SHORT} --output SCRATCH`;
const SHORT_GATE = '--profile gate/one-writer --time-budget 1s';

/** The calls to record for every release, by file name. To change a call that has been recorded, add it under a new name. */
export const SHARED_CALLS: Readonly<Record<string, string>> = {
  'plan-run': 'plan --run ../9d54da1/run --disk gp3',
  'plan-nodes': 'plan --nodes 100 --disk gp3',
  'plan-profile': 'plan --profile event-flood --disk gp3',
  'plan-object': 'plan --object secrets=40000:5kB:10/min --disk gp3',
  'plan-quota': 'plan --nodes 100 --quota 2GiB --disk gp3',
  'plan-jobs': 'plan --set jobs=300 --disk gp3',
  'plan-unexplained': 'plan --nodes 100 --database-size 7GiB --quota 8GiB --disk gp3',
  'plan-host': 'plan --nodes 400 --instance m6i.large --disk gp3',
  'plan-large': 'plan --nodes 5000 --disk gp3',
  'plan-managed-size': 'plan --provider eks --database-size 7GiB',
  'advise-run': 'advise ../2722733/run',
  'advise-assessment': 'advise ../2722733/assess',
  'advise-assessment-with-nodes': 'advise ../9d54da1/assess',
  run: `run ${SHORT_LOAD}`,
  assess: `assess SCRATCH --probe-duration 1s ${SHORT_LOAD}`,
  probe: `probe SCRATCH ${SHORT}`,
  'probe-fio-jobs': 'probe --from-fio ../../fio/fio-two-jobs.json',
  'fleet-probe': `fleet probe SCRATCH --hosts node-1 --duration 1s`,
  'disk-list': 'disks',
  'disk-model': 'disks gp3',
  'run-dry': 'run ci-200-jobs --nodes 100 --dry-run',
  'learn-live': 'learn --endpoints ETCD --for 1s --output SCRATCH/learned.yaml',
  'gate-bundled': `gate --baseline bundled --candidate bundled ${SHORT_GATE}`,
  'gate-self-test': `gate --baseline bundled --self-test 1 ${SHORT_GATE}`,
  'diagnose-log': 'diagnose --offline --log ../2722733/inputs/etcd.log',
  'diagnose-live': 'diagnose --endpoints ETCD --for 2s',
  'backup-check': 'backup check ../2722733/snapshot.db.gz',
  'runbook-list': 'runbook',
  'runbook-defragment': 'runbook defragment --endpoints ETCD',
  'alert-list': 'alerts',
  'compare-runs': 'compare ../9c4d3be/run ../2722733/run',
  'profile-list': 'profiles',
  'profile-steady-state': 'profiles show steady-state',
  'profile-check': 'profiles check event-flood',
  'report-runs': 'report ../9c4d3be/run ../2722733/run',
  'report-history': 'report ../2722733/gate-history.jsonl',
  'local-cluster': 'cluster --members 1',
};

const checkout = process.env['RECORD_RELEASE'];
/** The built checkout whose fields and types the tests record, instead of checking them. */
export const RECORDED = checkout
  ? { checkout, release: execFileSync('git', ['rev-parse', 'HEAD'], { cwd: checkout, encoding: 'utf8' }).slice(0, 7) }
  : undefined;

/** The exit codes for pass, inconclusive and fail. */
export const VERDICT_EXIT_CODES = [0, 3, 99];

export interface Recording {
  readonly release: string;
  readonly name: string;
  readonly call: string;
  readonly exitCode: number;
  readonly fields: readonly string[];
}

export function listRecordings(release: string): Recording[] {
  const directory = join(RELEASES, release, 'fields');
  return (existsSync(directory) ? readdirSync(directory) : []).map((file) => {
    const [call, exit, ...fields] = readFileSync(join(directory, file), 'utf8').trim().split('\n');
    return { release, name: basename(file, '.txt'), call: call!, exitCode: Number(exit!.split(' ')[1]), fields };
  });
}

/** Never overwrites a file. */
export function writeRecording({ release, name, call, exitCode, fields }: Recording): void {
  const directory = join(RELEASES, release, 'fields');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${name}.txt`), [call, `exit ${exitCode}`, ...fields, ''].join('\n'), { flag: 'wx' });
}

/** Input paths are relative to the release's directory. `SCRATCH` stands for a writable directory, and `ETCD` for an endpoint. */
export function toArgv({ release, call }: Pick<Recording, 'release' | 'call'>, scratch: string, etcd = ''): string[] {
  const input = /^\.\.\/.+|^(?:run|assess)$|[\w/-]+(?:\.\w+)*\.(?:json|yaml|txt|log|zip|gz)\b/g;
  const [command, ...args] = call.split(' ');
  const expand = (arg: string): string =>
    /^(SCRATCH|ETCD)/.test(arg)
      ? arg.replace(/^ETCD/, etcd).replace(/^SCRATCH/, scratch)
      : arg.replaceAll(input, (path) => join(RELEASES, release, path));
  return [command!, ...args.map(expand)];
}

/** New fields are allowed, and a measurement may end with any verdict. */
export function expectRecordedFields({ release, call, exitCode, fields }: Recording, outcome: CliOutcome): void {
  expect(isMeasurement(call) ? VERDICT_EXIT_CODES : [exitCode], outcome.stderr).toContain(outcome.exitCode);
  const missing = missingFields(stableFields(call, fields), JSON.parse(outcome.stdout));
  expect.soft(missing, `Release ${release} printed these fields for "${call}"`).toEqual([]);
}
