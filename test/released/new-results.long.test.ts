/** What is measured today has every field that a release has stored. released.long.test.ts checks the fields that judging adds to a run. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, it } from 'vitest';
import type { ResultOf } from '../../src/harness/report/index.ts';
import type { Probe, Run } from '../../src/harness/results/run/index.ts';
import { runProbeWithKnee } from '../../src/harness/tasks/disk/probe-knee.ts';
import { describedLoad } from '../../src/harness/tasks/disk/probed-load.ts';
import { limitedTo, virtualProbe } from '../harness/laws/virtual-probe.ts';
import { runCli } from '../support/cli.ts';
import { filesIn, lostFields, readJson, RELEASES, without } from './fields.ts';
import { OF_PROBES_MACHINE, OF_RUNS_MACHINE } from './unstable-fields.ts';

const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-new-results-'));
afterAll(() => rmSync(scratch, { recursive: true }));

const stored = readdirSync(RELEASES).flatMap((release) => filesIn(join(RELEASES, release), '.json').map(readJson));
const storedRuns = (stored as Run[]).filter(({ kind }) => kind === 'run');
const storedProbes = [
  ...(stored as Probe[]).filter(({ kind }) => kind === 'probe'),
  ...storedRuns.flatMap(({ disk, workloadProbe }) => [disk ?? [], workloadProbe ?? []].flat()),
];

const JUDGED = ['cause', 'reasons', 'findings', 'recommendations', 'phases[].bottleneck'];

/** Which requests a short run happens to send is chance, so all count as one. */
function withOneOperation(run: Run): unknown {
  const isByOperation = (key: string, value: unknown): value is object =>
    (key === 'operations' || key === 'completed') && typeof value === 'object' && value !== null;
  return JSON.parse(
    JSON.stringify({ ...run, disk: undefined, workloadProbe: undefined }, (key, value: unknown) =>
      isByOperation(key, value) ? Object.values(value) : value,
    ),
  );
}

async function made<Result>(command: string, ...more: string[]): Promise<Result> {
  const { stdout, stderr, exitCode } = await runCli([...command.split(' '), ...more, '--json', '--quiet']);
  expect([0, 3, 99], stderr).toContain(exitCode);
  return JSON.parse(stdout) as Result;
}

it('new results of the run, assess and probe commands have every field that an earlier release stored', async () => {
  const at = (name: string): string => join(RELEASES, '9c4d3be', name);
  const backup = join(scratch, 'snapshot.db');
  writeFileSync(backup, gunzipSync(readFileSync(at('snapshot.db.gz'))));
  // Other tests run members on this disk.
  const output = ['--output', join(scratch, 'runs'), '--live-etcd-at-risk'];
  const run = await made<Run>(
    'run kubectl-apply-storm --set deployments=5 --members 2 --tls --link-rtt-ms 2 --duration 4s --generators 1 --strict-commits --label rack=3',
    ...['--snapshot', backup, ...output],
  );
  const assessment = await made<ResultOf<'assessment'>>(
    'assess --nodes 10 --members 1 --profile event-flood --profile lease-churn --set events-per-second=100 --duration 1s --rate-scale 0.05 --probe-duration 1s',
    ...[scratch, ...output],
  );
  // A workload without Kubernetes gets a retention, and one with lists names their method.
  const plain = await made<ResultOf<'assessment'>>(
    'assess --members 1 --profile lease-churn --duration 1s --rate-scale 0.05 --probe-duration 1s',
    ...['--profile', join(RELEASES, '876e679/profiles/rates.yaml'), scratch, ...output],
  );
  const listing = await made<Run>(
    'run steady-state --nodes 5 --members 1 --duration 3s --heartbeat-interval 250 --election-timeout 2500',
    ...['--etcd-flag=--backend-batch-limit=1000', '--etcd-flag=--snapshot-count=10000', ...output],
  );
  const jobs = describedLoad({ profile: [], set: [['jobs', '100']] }, {});
  // Only a probe of ten seconds or more compacts, and times the traits of the disk.
  const probes = [
    assessment.disk,
    plain.disk,
    await made<Probe>('probe --duration 12s --live-etcd-at-risk --label=rack=3', scratch),
    // A real host may never be quiet, a real disk may never fail, and a search depends on both.
    await virtualProbe({ disk: () => 20 }, { durationS: 12 }),
    await virtualProbe({}, { ...jobs, durationS: 3, searchS: 5 }, runProbeWithKnee),
    await virtualProbe({ disk: limitedTo(900) }, jobs, runProbeWithKnee),
  ];
  for (const flags of [
    ['--plan', at('plan.json'), '--strict-commits', '--endurance=600TB'],
    ['--profile', join(at('profiles'), 'parameters.yaml'), '--set=writes=50/s', '--database-size=100MB'],
    ['--nodes=50'],
    ['--jobs=100', '--strict-host'],
    ['--recipe=together', '--neighbour=log-writer'],
    ...['fio-2300', 'backend', 'ladder', 'sustained'].map((recipe) => [`--recipe=${recipe}`]),
  ]) {
    probes.push(await made<Probe>('probe --duration 1s --live-etcd-at-risk', scratch, ...flags));
  }

  const lostOfRuns = lostFields(
    storedRuns.map(withOneOperation),
    [run, listing, ...assessment.runs, ...plain.runs].map(withOneOperation),
  );
  expect.soft(without([...OF_RUNS_MACHINE, ...JUDGED], lostOfRuns)).toEqual([]);
  expect.soft(without(OF_PROBES_MACHINE, lostFields(storedProbes, probes))).toEqual([]);
  // A release stored only the runs of an assessment. These are the other fields that it printed.
  expect(Object.keys(assessment)).toEqual(
    expect.arrayContaining(['schemaVersion', 'kind', 'verdict', 'decision', 'disk', 'runs', 'text', 'reason']),
  );
}, 900_000);
