/** What a single probe proves to a plan, and that both quote the same needs. */
import { beforeAll, describe, expect, it } from 'vitest';
import { parseModel, serializeModel } from '../../../src/common/disk-models/model-file.ts';
import { modelFromProbe } from '../../../src/harness/rules/disk/model.result.ts';
import { isCoveredByProbe } from '../../../src/harness/rules/planning/fit.ts';
import { describedLoad } from '../../../src/harness/jobs/plan/probed-load.ts';
import { fileSaver, planned } from '../jobs/plan/planned.ts';
import { limitedTo, virtualProbe } from './virtual-probe.ts';

const save = fileSaver();
const nodes = (count) => describedLoad({ profile: [], set: [], nodes: count }, {});
const jobs = (count) => describedLoad({ profile: [], set: [['jobs', String(count)]] }, {});
const probeOn = (iops, load) => virtualProbe({ disk: limitedTo(iops) }, { ...load, durationS: 60 });
const modelOf = (probe) => parseModel(serializeModel(modelFromProbe(probe, 'disk.json')), 'disk.json');
const planWith = (probe, ...words) => planned(`--disk=${save('disk.json', serializeModel(modelOf(probe)))}`, ...words);

describe('a probe of 100 nodes that passed on 1,100 IOPS', () => {
  let probe;
  const load = nodes(100).growing.loadAt(1);
  beforeAll(async () => (probe = await probeOn(1100, nodes(100))));

  it('records that load, and passes its plan', async () => {
    expect(modelOf(probe).volume.passedLoad).toMatchObject({ size: { unit: 'nodes', count: 100 }, isStrict: false });
    expect(isCoveredByProbe(modelOf(probe), load)).toBe(true);
    expect((await planWith(probe, '--nodes=100', '--months=0')).verdict).toBe('pass');
  });

  it.each([[['--nodes=110']], [['--nodes=100', '--database-size=1GiB', '--quota=8GiB']]])(
    'leaves %j to another probe',
    async (words) => {
      const { verdict, disks } = await planWith(probe, '--months=0', ...words);
      expect([verdict, disks[0].reason]).toEqual(['inconclusive', 'unknown-savings']);
    },
  );

  it('does not cover --strict-commits, or a volume below the minimum', () => {
    expect(isCoveredByProbe(modelOf(probe), { ...load, isStrict: true })).toBe(false);
    expect(isCoveredByProbe(modelOf({ ...probe, traits: { ...probe.traits, iops: 500 } }), load)).toBe(false);
  });

  it.each([
    ['failed', () => ({ checks: probe.checks.map((check) => ({ ...check, verdict: 'fail' })) })],
    ['was inconclusive', () => ({ checks: probe.checks.map((check) => ({ ...check, verdict: 'inconclusive' })) })],
    ['was interrupted', () => ({ partial: true })],
    ['was rate-limited', () => ({ traits: undefined })],
    ['had a constant rate', () => ({ load: { ...probe.load, name: undefined } })],
    ['had another budget', () => ({ budgetMs: 50 })],
    ['missed later in a search', () => ({ knee: { headroom: { missedFactor: 1 } } })],
  ])('would not count if it %s', (_, change) => {
    expect(modelOf({ ...probe, ...change() }).volume.passedLoad).toBeUndefined();
  });

  it('excuses rare slow fsyncs only up to its load, and never a stall', () => {
    const model = modelOf(probe);
    const quantiles = model.latency.tables[0].quantiles.map(({ q, us }) => ({ q, us: q < 0.999 ? us : 150_000 }));
    const spiky = { ...model, latency: { kind: 'measured', tables: [{ ratePerS: 1, quantiles }] } };
    expect([1, 2].map((factor) => isCoveredByProbe(spiky, nodes(100).growing.loadAt(factor)))).toEqual([true, false]);
    expect(isCoveredByProbe({ ...model, stalls: { everyS: 60, lengthMs: 2000 } }, load)).toBe(false);
  });
});

it.each([
  ['64 nodes', nodes(64), ['--nodes=40']],
  ['16 jobs', jobs(16), ['--jobs=10']],
  ['64 jobs', jobs(64), ['--jobs=40']],
])('a probe of %s covers its plan', async (_, load, words) => {
  const probe = await probeOn(1100, load);
  expect(modelOf(probe).volume.passedLoad.size).toMatchObject({ count: load.growing.size.count });
  expect((await planWith(probe, ...words)).verdict).toBe('pass');
});

it.each([
  [nodes(100), '--nodes=100'],
  [jobs(200), '--jobs=200'],
])('a failed probe quotes the need of its plan, and labels the worst case (%#)', async (load, size) => {
  const [check] = (await virtualProbe({ disk: limitedTo(400) }, load)).checks;
  const needOn = async (disk) =>
    (await planned(size, '--months=0', `--disk=${disk}`)).answer.rows.find(({ resource }) => resource === 'iops');
  expect(check.provision).toEqual({ iops: (await needOn('gp3')).today });
  expect(check.next).toContain(
    `worst case, without a burst allowance, it takes ${(await needOn('io1')).worstCase.today.toLocaleString('en')} IOPS`,
  );
});

it('reserves the memory of a plan with the snapshot count that it assumes', async () => {
  const { host } = await planned('--nodes=400', '--months=0', '--distribution=kubeadm');
  expect(nodes(400).plannedDatabase.reserveBytes).toBe(host.reserveBytes);
});
