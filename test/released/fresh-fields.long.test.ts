/**
 * A call still prints every JSON field that a release printed for it, including optional fields.
 * With RECORD_RELEASE set to a built checkout, this file records that release's fields instead.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startCluster } from '../../src/harness/index.ts';
import type { CliOutcome } from '../support/cli.ts';
import { COMMANDS } from '../support/commands.ts';
import { hasSshd, startSshHosts } from '../support/ssh-hosts.ts';
import { keyedFieldsOf, missingFields, RELEASES } from './fields.ts';
import {
  expectRecordedFields,
  listRecordings,
  RECORDED,
  SHARED_CALLS,
  toArgv,
  VERDICT_EXIT_CODES,
  writeRecording,
} from './recordings.ts';
import { stableFields } from './unstable-fields.ts';

const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-fresh-fields-'));
afterAll(() => rmSync(scratch, { recursive: true }));

let endpoint: string;
let env: Record<string, string> | undefined;
beforeAll(async () => {
  const cluster = await startCluster({ members: 1 });
  const body = JSON.stringify({ key: btoa('/registry/pods/default/web'), value: btoa('pod') });
  await fetch(`${cluster.members[0]!.clientUrl}/v3/kv/put`, { method: 'POST', body });
  const hosts = hasSshd ? await startSshHosts(['node-1']) : undefined;
  [endpoint, env] = [cluster.endpoints[0]!, hosts?.env];
  return () => Promise.all([cluster.stop(), hosts?.stop()]);
});

async function runCall(checkout: string, release: string, call: string): Promise<CliOutcome> {
  const cwd = mkdtempSync(join(scratch, 'call-'));
  const argv = [resolve(checkout, 'dist/main.js'), ...toArgv({ release, call }, cwd, endpoint)];
  const running = execa(process.execPath, argv, { cwd, env, reject: false });
  // A cluster runs until it is interrupted.
  if (call.startsWith('cluster')) running.stdout.once('data', () => running.kill('SIGINT'));
  const { exitCode = -1, stdout, stderr } = await running;
  return { exitCode, stdout, stderr };
}

const allRecordings = readdirSync(RELEASES).flatMap(listRecordings);

it.for(Object.entries(SHARED_CALLS))(
  'the command in the test case %s still prints every JSON field that earlier releases printed',
  async ([name, command], { skip }) => {
    skip(command.startsWith('fleet') && !hasSshd, 'sshd is not installed');
    const call = `${command} --json --quiet`;
    const recordings = allRecordings.filter((recording) => recording.name === name);
    if (RECORDED === undefined) {
      expect(new Set(recordings.map((recording) => recording.call))).toEqual(new Set([call]));
      const outcome = await runCall(join(import.meta.dirname, '../..'), recordings[0]!.release, call);
      for (const recording of recordings) expectRecordedFields(recording, outcome);
      return;
    }
    const { checkout, release } = RECORDED;
    if (recordings.some((recording) => recording.release === release)) return;
    const { exitCode, stdout, stderr } = await runCall(checkout, release, call);
    skip(stderr.includes('unknown flag'), 'the call is newer than the release');
    expect(VERDICT_EXIT_CODES, stderr).toContain(exitCode);
    // To keep the files small, omit the fields that another release has recorded for the same call.
    const known = new Set(recordings.flatMap(({ fields }) => fields));
    const fields = stableFields(call, [...new Set(keyedFieldsOf(JSON.parse(stdout)))]);
    writeRecording({ release, name, call, exitCode, fields: fields.filter((field) => !known.has(field)).sort() });
  },
);

it('has a compatibility test case for every command that prints JSON', () => {
  const covered = Object.values(SHARED_CALLS).map((call) => call.split(' ')[0]);
  expect(COMMANDS.map(({ name }) => name).filter((name) => !covered.includes(name))).toEqual(['completion', 'serve']);
});

it('does not record a member ID as a code', () => {
  expect(keyedFieldsOf({ id: 'f62291f449a4362f' })).toEqual(['.id string']);
});

describe('missingFields', () => {
  const heartbeat = { setting: 'heartbeat-interval', settle: 'Measure the RTT.' };
  const quota = { setting: 'quota-backend-bytes', settle: 'Describe the cluster.' };
  const expected = keyedFieldsOf({ recommendations: [heartbeat, quota] });

  it('finds a field that vanished from only one list entry', () => {
    expect(missingFields(expected, { recommendations: [heartbeat, { ...quota, settle: null }] })).toEqual([
      '.recommendations[setting=quota-backend-bytes].settle string',
    ]);
  });

  it('allows new fields and a different order', () => {
    expect(missingFields(expected, { recommendations: [{ ...quota, cost: 'None.' }, heartbeat] })).toEqual([]);
  });

  it('accepts a field in any list entry if the expected JSON path does not select a specific entry', () => {
    expect(missingFields(['.recommendations[].settle string'], { recommendations: [quota] })).toEqual([]);
  });

  it('reports a renamed enum value, such as the ID of a recommended fix', () => {
    const before = keyedFieldsOf({ remedies: [{ id: 'smaller-objects' }] });
    expect(missingFields(before, { remedies: [{ id: 'fewer-objects' }] })).toEqual([
      '.remedies[].id = smaller-objects',
    ]);
  });
});
