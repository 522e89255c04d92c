/** The summaries of ordinary plans, so that a change of the model shows in a diff. */
import { expect, it } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { runCli } from '../../support/cli.ts';
import { expectGolden } from '../../support/golden.ts';

const CI = '--nodes 120 --jobs 300 --set job-duration=6m';
const PLANS = {
  '3-k3s': '--nodes 3 --cpus 2 --memory 4GiB --distribution k3s --disk nvme',
  '10-burstable': '--nodes 10 --instance t3.medium --disk gp3',
  '24-aws': '--nodes 24 --provider aws',
  '50-openshift': '--nodes 50 --instance m5.xlarge --distribution openshift --disk gp3',
  '60-large-database': '--nodes 60 --database-size 3GB --quota 8GiB --growth 4% --disk gp3',
  '100-known-database': '--nodes 100 --database-size 950MB --database-in-use 600MB --disk gp3',
  '120-instance': `${CI} --instance m6i.large --disk gp3,io2`,
  '120-vm': `${CI} --cpus 4 --memory 8GiB --provider metal`,
  '120-tekton': `${CI} --set system=tekton --instance m6i.large --disk gp3,io2`,
  '120-short-jobs': '--nodes 120 --jobs 300 --disk gp3',
  '200-gcp': '--nodes 200 --provider gcp',
  '250-azure': '--nodes 250 --provider azure',
  '300-eks': '--nodes 300 --provider eks',
  '400-readme': '--nodes 400 --instance m6i.xlarge --disk gp3 --label prod-eu',
  '500-what-if': '--nodes 100 --what-if nodes=500 --instance m6i.large --disk gp3',
  '800-dedicated': '--nodes 800 --instance m6i.large --dedicated-host --disk gp3',
  '1500-default-quota': '--nodes 1500 --quota 2GiB --disk gp3',
  '2000-small-host': '--nodes 2000 --cpus 2 --memory 2GiB --disk gp3',
  '3000-shared': '--nodes 3000 --growth 0 --instance m7i.xlarge --disk gp3',
  '5000-aws': '--nodes 5000 --growth 0 --provider aws',
};

it.each(Object.entries(PLANS))('prints the summary %s', async (name, flags) => {
  const clock = { ...realClock(), wallMs: () => Date.UTC(2027, 0, 2) };
  const { stdout } = await runCli(['plan', ...flags.split(' ')], { clock });
  const hasSeveralDisks = /^ +Disk +(IOPS|WAL fsync p99)/m.test(stdout);
  expect(stdout.trimEnd().split('\n').length, stdout).toBeLessThanOrEqual(hasSeveralDisks ? 45 : 30);
  expectGolden(`plans/${name}.txt`, `$ etcdmark plan ${flags}\n${stdout}`);
});
