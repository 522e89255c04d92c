/** The summaries of ordinary plans and of those that releases stored, so that a change shows in a diff. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { readResult, render } from '../../../../../src/harness/index.ts';
import { runCli } from '../../../../support/cli.ts';
import { expectGolden } from '../../../../support/golden.ts';

const PLANS = {
  order: '--nodes 500 --provider aws',
  'order-probe': '--nodes 200 --provider gcp',
  'order-metal': '--nodes 120 --jobs 300 --set job-duration=6m --provider metal',
  'order-tekton': '--nodes 150 --jobs 400 --set job-duration=4m --set system=tekton --provider aws',
  'order-none': '--nodes 4000 --pods 3000000 --growth 0 --provider aws',
  fits: '--nodes 120 --database-size 120MiB --quota 8GiB --instance m6i.xlarge --disk gp3:50GiB --label prod',
  'fits-managed': '--nodes 300 --provider eks',
  'fits-unchecked': '--nodes 50 --database-size 63MiB --growth 0',
  'fits-probe': '--nodes 3 --cpus 2 --memory 4GiB --distribution k3s --disk nvme',
  'fits-growth': '--nodes 120 --database-size 120MiB --quota 2GiB --growth 35MiB/month --label prod',
  'fits-quota': '--nodes 100 --database-size 1900MiB',
  readme: '--nodes 400 --instance m6i.xlarge --disk gp3',
  lacks: '--nodes 800 --jobs 400 --instance m5.xlarge --disk gp3:20GiB --quota 2GiB',
  'lacks-iops': '--nodes 300 --disk gp2:33GiB --quota 8GiB',
  'lacks-later': '--nodes 350 --database-size 1.4GiB --quota 2GiB --growth 3% --disk gp3',
  'lacks-what-if': '--nodes 100 --what-if nodes=500 --instance m6i.large --disk gp3',
  'lacks-already': '--nodes 300 --what-if nodes=1500 --cpus 8 --memory 2GiB',
  'lacks-faults': '--nodes 50 --disk hdd --peer-rtt-ms 150 --growth 0',
  disks: '--jobs 200 --disk nvme,ssd,gp3,io2',
  'disks-quota': '--jobs 400 --disk gp3,io2 --quota 2GiB',
  'disks-none': '--nodes 50 --disk hdd,io2:100iops',
  emergency: '--nodes 80 --database-size 1.95GiB --database-in-use 600MiB --quota 2GiB',
  'emergency-history': '--object routes=50000:2kB:200/s --quota 2GiB --auto-compaction-retention 0',
};

it.each(Object.entries(PLANS))('prints the summary %s', async (name, flags) => {
  const clock = { ...realClock(), wallMs: () => Date.UTC(2027, 0, 2) };
  const { stdout } = await runCli(['plan', ...flags.split(' ')], { clock });
  expectGolden(`plans/${name}.txt`, `$ etcdmark plan ${flags}\n${stdout}`);
});

const RELEASED = join(import.meta.dirname, '../../../../golden/released');

it.each([...globSync('*/plan*.json', { cwd: RELEASED }), '../../harness/jobs/plan/cases/plan-without-order.json'])(
  'renders the stored %s',
  async (name) => {
    const plan = await readResult(join(RELEASED, name));
    // Charts are slow to draw, so only one release of each shape gets its page.
    const formats = /9c4d3be|e355009|829534e|without/.test(name)
      ? (['text', 'html'] as const)
      : (['markdown'] as const);
    for (const format of formats)
      expect((await render(plan, format)).replaceAll(/<script[^]*/g, '')).not.toMatch(/NaN|undefined|Infinity/);
  },
);

it('keeps the headline of a plan without rows, and warns if its volume is too small for its quota', async () => {
  const text = await render(await readResult(join(RELEASED, 'c5cdba9/plan.json')), 'text', { summary: true });
  expect(text.replaceAll(/\s+/g, ' ')).toMatch(/^✓ Keep it: gp3 .* minimum volume is too small for its 8 GiB quota/);
});
