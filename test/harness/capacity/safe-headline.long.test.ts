/** A plan's headline and mark are safe to quote alone, and its purchases and limits hold when they are tried. */
import { describe, expect, it } from 'vitest';
import { formatMonth } from '../../../src/harness/format/figures.ts';
import { render } from '../../../src/harness/index.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const GIB = 2 ** 30;
const plan = (command: string) => planned(...command.split(' '));
const summary = async (result) =>
  (await render(result, 'text', { summary: true, width: 200 })).replaceAll(/\s+(• )?/g, ' ');
const row = ({ answer }, name) => answer.rows.find(({ resource }) => resource === name);
const action = ({ answer }, name) => answer.actions.find(({ id }) => id === name);
const deciding = ({ answer }) => answer.assumptions.filter(({ isDeciding }) => isDeciding).map(({ text }) => text);

const MORE_JOBS = '--nodes 150 --jobs 60 --what-if jobs=200 --instance m5.xlarge --disk gp3 --quota 2GiB';
const SHORT = '--nodes 800 --jobs 400 --instance m5.large --disk gp2 --quota 2GiB';

describe('the mark and the headline', () => {
  it('warn of a dated step, although the plan passes', async () => {
    const result = await plan(MORE_JOBS);
    expect([result.verdict, result.answer.state, result.reason]).toEqual(['pass', 'fits', 'ok']);
    expect(row(result, 'quotaBytes')).toMatchObject({ state: 'tight', needsOnlySetting: true });
    expect(await summary(result)).toMatch(
      /^! 150 nodes with 200 CI jobs \(60 jobs today\) fit at first, but need a larger quota by /,
    );
  });

  it('name every resource that is short', async () => {
    const result = await plan(SHORT);
    expect(result.text).toMatch(/are short of quota, IOPS.* and memory/);
    expect(await summary(result)).toMatch(
      /With 6 min jobs, the cluster is still short of.* The steps add \$[\d,]+ per/,
    );
  });

  it('give a new cluster its quota from the start', async () => {
    const result = await plan('--nodes 150 --jobs 300 --provider aws');
    expect(row(result, 'quotaBytes')).toMatchObject({ state: 'fits', has: 8 * GIB, basis: 'recommended' });
    expect(action(result, 'raise-quota')).toMatchObject({ day: result.horizon.from });
    expect(await summary(result)).toMatch(
      /^✓ For .* order 3 × \S+ \S+ hosts, each with a dedicated \d+ GiB gp3 volume, for about \$\d+ per month\. .*start etcd with a quota of 8 GiB/,
    );
  });

  it.each(['gcp', 'azure', 'metal'])('lead with the order on %s, although the disk needs a probe', async (provider) => {
    const result = await plan(`--nodes 300 --provider ${provider}`);
    expect(result.text).toMatch(/^For 300 nodes .*, the disk needs a probe first; then order 3 /);
  });

  it('give the IOPS to provision, so that the order fits as it is written', async () => {
    const { text, order } = await plan('--jobs 700 --provider aws');
    expect(text).toMatch(/With 6.min jobs, 3 × \S+ are enough \(\$\d+ per month\)\.$/);
    expect(text.replaceAll(/\s/g, ' ')).toContain(`gp3 volume at ${order.iops.toLocaleString('en')} IOPS`);
  });

  it('are followed by the free pages, which explain a size that does not grow', async () => {
    const result = await plan('--nodes 220 --database-size 3GiB --database-in-use 1GiB --quota 8GiB');
    expect(await summary(result)).toMatch(/Database: 3\sGiB now \(2\sGiB of it free pages\)/);
  });

  it('name the remedy of a full database, and the service that runs etcd', async () => {
    const full = await plan('--nodes 80 --database-size 1.9GiB --database-in-use 600MiB --quota 2GiB');
    expect(full.text).toMatch(
      /so etcd needs a compaction and defragmentation now\. 2\d\.\d% of the database is unexplained, so find out what it holds\. .* Assumes that etcd has raised its NOSPACE alarm and rejects writes\./,
    );
    expect((await plan('--nodes 80 --provider eks')).text).toMatch(/^80 nodes on EKS fit/);
  });

  it.each([
    ['--nodes 100 --database-size 6GB --database-in-use 6GB --quota 8GiB', /a smaller database by/],
    ['--nodes 500 --pods 20000 --growth 10% --months 36', /need more frequent compaction and a smaller database by/],
    [
      '--nodes 150 --distribution openshift --cpus 8 --memory 32GiB',
      /need hosts with more memory and vCPUs now \(estimated\)\. .* Assumes 2% growth per month \(to \d+ nodes\) and OpenShift’s host sizing\./,
    ],
    ['--nodes 50 --database-size 1.8GiB --database-in-use 1.7GiB --quota 2GiB', /and possibly a larger quota/],
    ['--nodes 200 --distribution openshift --instance m6i.2xlarge', /memory needs a measurement/],
    ['--nodes 100 --disk hdd,nfs', /none of these disks is sufficient/],
    ['--nodes 100 --jobs 400 --disk gp3,io2', /start etcd with a quota of 8.GiB/],
  ])('do not understate what %s needs', async (options, expected) => {
    expect((await plan(options)).text).toMatch(expected);
  });

  it('fail an etcd whose history fills its quota within a day', async () => {
    const result = await plan('--object routes=50000:2kB:200/s --quota 2GiB --auto-compaction-retention=0');
    expect([result.verdict, result.outlook.state]).toEqual(['fail', 'full']);
  });

  it('leave a host to order unknown beyond the published sizing', async () => {
    const result = await plan('--nodes 400 --provider aws --distribution openshift');
    expect(row(result, 'memoryBytes')).toMatchObject({ state: 'unknown', basis: 'recommended' });
    expect([result.verdict, result.reason]).toEqual(['inconclusive', 'measure-first']);
  });

  it('make the memory tight if it fits only with a lower snapshot count', async () => {
    const options =
      '--object jobs=1000:20kB:5/s --auto-compaction-retention 5m --disk gp3 --cpus 4 --memory 8GiB --growth 0';
    const result = await plan(`${options} --etcd-version 3.5`);
    expect(row(result, 'memoryBytes')).toMatchObject({ state: 'tight', needsOnlySetting: true });
    expect([result.verdict, result.host.verdict, result.host.shortfalls]).toEqual(['pass', 'pass', []]);
    expect(result.answer.actions.map(({ id }) => id)).toEqual(['snapshot-count']);
    expect(row(await plan(`${options} --etcd-version 3.6`), 'memoryBytes').state).toBe('fits');
  });

  it('give the reason of the row that fails, not of one that is unknown', async () => {
    const result = await plan('--nodes 40 --jobs 200 --disk gp2 --set system=tekton');
    expect([result.verdict, row(result, 'iops').state, result.reason]).toEqual(['fail', 'short', 'raise-disk']);
    expect(deciding(result)).toContain('The volumes have 100 GiB');
  });
});

describe('what a plan judges', () => {
  it.each([
    '--nodes 34 --quota 2GiB --cpus 2 --memory 8GiB',
    '--nodes 50 --database-size 63MiB',
    '--nodes 50 --instance n2-standard-4',
  ])('is neither a product nor a price for %s', async (options) => {
    const result = await plan(options);
    const text = await summary(result);
    expect(result.answer.rows.filter(({ basis }) => basis === 'recommended')).toEqual([]);
    expect(text).not.toMatch(/gp3|io2|pd-|\$|to order/);
    expect(text).toMatch(/Not checked The disk needs [\d,]+ IOPS/);
    expect(result.text).toMatch(/The disk (was|and the host were) not checked; (it needs|they need) [\d,]+ IOPS.*\.$/);
  });

  it('includes a volume if the user names a provider', async () => {
    expect(row(await plan('--nodes 50 --database-size 63MiB --provider aws'), 'iops').basis).toBe('recommended');
  });

  it('gives the need of an unchecked host as its row would', async () => {
    const options =
      '--object locks=10:300B:30/min --disk gp3 --auto-compaction-retention 1h --growth 0 --etcd-version 3.6';
    const { atHorizon } = row(await plan(`${options} --cpus 2 --memory 2GiB`), 'memoryBytes');
    expect((await plan(options)).answer.notChecked).toContainEqual({ resource: 'memoryBytes', need: atHorizon });
  });

  it('fits a volume to the quota in the row, and leaves a larger quota as advice', async () => {
    const result = await plan('--nodes 5 --disk gp3:10GiB --growth 0');
    expect([result.verdict, result.disks[0].verdict, result.answer.actions]).toEqual(['pass', 'pass', []]);
    expect(await summary(result)).toContain('Optional: 8 GiB, on a 20 GiB volume');
    expect((await plan('--nodes 5 --disk gp3:10GiB --growth 0 --quota 8GiB')).verdict).toBe('fail');
  });

  it('does not fail a small volume because a larger one is compared with it', async () => {
    expect((await plan('--nodes 100 --disk gp3:10GiB,io2:20GiB:3000iops')).order.disk).toMatch(/^gp3/);
  });

  it.each(['', ' --quota 2GiB'])('needs a larger volume only once the quota is raised%s', async (quota) => {
    const result = await plan(`--nodes 150 --jobs 200 --disk gp3:10GiB${quota}`);
    const [resize, raise] = result.answer.actions;
    expect([resize.id, raise.id]).toEqual(['upgrade-volume', 'raise-quota']);
    expect(resize.day.slice(0, 7)).toBe(raise.day.slice(0, 7));
    expect(resize.day > result.horizon.from).toBe(true);
  });

  it('needs the memory for the database before steps that are due later', async () => {
    const options = '--nodes 1000 --database-size 11GiB --database-in-use 9GiB --quota 16GiB --instance m6i.4xlarge';
    const growing = row(await plan(options), 'memoryBytes');
    expect(growing.today / row(await plan(`${options} --growth 0`), 'memoryBytes').today).toBeGreaterThan(0.95);
  });

  it('calls a quota tight if even the expected size does not fit', async () => {
    const result = await plan('--nodes 11 --jobs 257 --set system=tekton --set job-duration=8m --growth 1% --disk gp3');
    expect(row(result, 'quotaBytes').state).toBe('tight');
    expect(result.verdict).toBe('inconclusive');
    expect(result.text).toContain('object sizes and retention need a check');
  });
});

describe('a headline that is quoted alone', () => {
  it.each([
    [
      '--nodes 600 --instance m5.xlarge --disk gp2:200GiB',
      /then more IOPS by (\w+ \d{4}) .*For the hosts, .*For the disk, .*Until \1, the current volume depends on its burst credits\./,
    ],
    ['--nodes 300 --disk gp2:100GiB --growth 10%', /^(?!.*Until).*need more IOPS now/],
    [
      '--nodes 90 --jobs 120 --instance m6i.2xlarge --quota 2GiB --set system=tekton',
      /even without growth, so object sizes and retention need a check now\. Then plan again; if the database [^.]+\. At the high estimate, only 37 jobs would fit\. The disk was not checked; it needs 1,900 IOPS by \w+ \d{4}\. Reserve [^,]+, with no container limit\. Alert on memory use\. .+ Assumes pruning of runs after 60 min \(off by default\)\.$/,
    ],
    ['--nodes 500 --jobs 600 --provider gke --growth 50%/year', /need less load by/],
    [
      '--jobs 500 --set system=tekton --provider aws',
      /could fill the 8 GiB quota even without growth, so [\w ]+ need a check first; then order/,
    ],
    [
      '--nodes 500 --provider aws',
      /per month\. Probe a volume before you use it, and start etcd with a quota of 8 GiB\. Reserve 4 GiB [^.]+\. Alert on memory use\. Assumes RKE2’s host sizing\.$/,
    ],
    ['--nodes 700 --provider azure --growth 0', /order 3 × Standard_D8s_v6 control-plane hosts/],
    [
      '--jobs 400 --disk gp3,io2',
      /on hosts such as m7i\.xlarge, .* Other workloads, or kube-apiserver on these hosts, may need more\. .* Assumes one-pod jobs of 20 s/,
    ],
    [
      '--nodes 500 --disk gp3,io2',
      /Use dedicated 20 GiB volumes, on control-plane hosts such as \S+, for about \$888 per month\./,
    ],
    [
      '--nodes 100 --jobs 350 --disk gp3,io2',
      /hosts such as m7i\.xlarge, .* With 6 min jobs, 3 × m7i\.large are enough/,
    ],
    [
      '--nodes 70 --jobs 250 --instance t3.large --disk gp2:100GiB',
      /are short of IOPS, and also need a lower Raft snapshot/,
    ],
    [
      '--nodes 150 --jobs 200 --disk gp3 --quota 2GiB',
      /Raise the quota only on volumes of 20 GiB or more\. The host was not checked; it needs 3 vCPUs and 13\.5 GiB of memory by \w+ \d{4} \(with the control plane\)\. Reserve 7\.5 GiB for etcd, [^.]+\. An optional lower Raft snapshot count saves 1\.5 GiB\./,
    ],
    [
      '--nodes 150 --jobs 200 --disk gp3:50GiB --quota 2GiB',
      /\(estimated\)\. First check the database’s size \(estimated at 1\.24 GiB today\)\. The host .* Assumes one-pod jobs of 20 s .* and no Job controller rate limit\./,
    ],
    [
      '--nodes 30 --jobs 40 --set system=argo --quota 8GiB',
      /Assumes pruning of runs after 60 min \(off by default\), typical object sizes \(yours [^)]+\), no other custom resources and that a job lasts 15 min\./,
    ],
    [
      '--nodes 30 --jobs 40 --set system=argo --disk gp3,io2',
      /Assumes pruning of runs after 60 min .* and that a job lasts 15 min/,
    ],
    [
      '--nodes 30 --jobs 40 --set system=argo --quota 8GiB --set keep-finished=1h --set job-duration=15m',
      /own data\. The disk and the host were not checked; they need a 20 GiB volume with 1,700 IOPS, 2 vCPUs and 7\.5 GiB of memory by .* Assumes typical object sizes [^.]+, no other custom resources and pruning of runs after 60 min/,
    ],
    ['--object configs=80000:2kB:40/s --provider aws', /and start etcd with auto-compaction\. Reserve/],
    ['--nodes 60 --what-if nodes=240 --disk pd-ssd:100GB', /the disk needs a probe before the change/],
    [
      '--object locks=20000:500B:300/s --quota 2GiB --auto-compaction-retention 1h',
      /short of quota \(fix: a shorter retention\)/,
    ],
    [
      '--nodes 250 --database-size 5GiB --quota 8GiB --growth 3%',
      /\. 96\.\d% of the database is unexplained, so find out/,
    ],
    [
      '--nodes 220 --jobs 120 --instance m5.large --disk gp3:20GiB --growth 5%',
      /snapshot count and hosts with more memory .* now/,
    ],
    [
      '--object keys=100000:5kB:1/s --quota 2GiB --growth 8%',
      /^The workload needs regular compaction now, then a larger quota by/,
    ],
    [
      '--nodes 5000 --provider aws',
      /5,000 nodes with any growth\. Start etcd with a quota of 8 GiB and a lower Raft snapshot count/,
    ],
    ['--database-size 7.9GiB --provider eks', /^(?!.*unexplained)/],
    ['--object keys=10000:50kB:20/s --auto-compaction-retention 24h --quota 2GiB', /^(?!.*maximum)/],
    ['--nodes 200 --provider aws --dedicated-host', /order 3 × \S+ hosts for etcd alone, each with/],
    ['--jobs 200 --disk nvme,gp3,io2', /gp3 is the cheapest .*\(modeled; nvme would need a probe\)/],
    [
      '--nodes 100 --jobs 150 --disk gp3 --instance m5.large',
      /^100 nodes with 150 CI jobs need a lower Raft snapshot count now, then hosts with more memory by/,
    ],
    ['--nodes 20 --jobs 500 --instance t3.medium --disk gp3', /now, then faster volumes by/],
    [SHORT, /choose m5\.4xlarge \(\$[\d,]+ more per month\): yours have 33% of the needed vCPUs\./],
    [
      '--nodes 900 --cpus 2 --memory 8GiB --growth 0',
      /Before you buy, plan from the cluster’s own data\. For the hosts, choose 8 vCPUs and 32 GiB: yours have 28% of the needed vCPUs\./,
    ],
    ['--nodes 100 --instance m6i.xlarge --growth 0', /The disk was not checked; it needs 1,600 IOPS\. /],
    ['--jobs 50 --quota 2GiB', /they need [^;]+ \(for etcd alone\)\. Reserve 3\.5 GiB for etcd/],
    ['--nodes 35 --disk gp3:120GiB:root', /^(?!.*idle).*Give etcd its own volume, or probe the root volume/],
    ['--nodes 900 --database-size 500MiB --cpus 2 --memory 8GiB', /^(?!.*own data)/],
    [
      '--nodes 140 --database-size 900MiB',
      /9\.5 to 21 GiB of memory by [^.]+\. A plan from a backup narrows that\. Reserve at least 4 GiB/,
    ],
    ['--nodes 750 --growth 5% --quota 2GiB', /Assumes 5% growth per month/],
    ['--nodes 100 --disk gp2:33GiB', /^(?!.*dedicated volume)/],
    ['--nodes 40 --instance t3.medium --disk gp3', /etcd 3\.5 and unlimited CPU credits\./],
    [
      '--nodes 30 --jobs 100 --disk pd-ssd,pd-balanced',
      /Probe pd-ssd first, because it costs the least\. If it passes, use dedicated 20 GiB volumes, .* \$223 per month\. Before you order, plan again with the probe’s result\. Start etcd with a quota of 8 GiB and a lower Raft/,
    ],
    ['--nodes 20 --instance m6i.large', /^(?!.*room)/],
    ['--nodes 1100 --database-size 1.5GiB --quota 2GiB', /\. 45\.\d% of the database is unexplained, so find out/],
    ['--nodes 500 --disk gp2:500GiB', /the disk may depend on its burst credits and needs a probe/],
    [
      '--nodes 20 --instance m5.xlarge --disk gp3',
      /measured\)\. To confirm, [^.]+\. The disk is modeled, so check it on a member’s host with etcdmark diagnose\. Reserve 1 GiB [^.]+\. Alert on memory use\. Assumes a dedicated volume and no custom resources\.$/,
    ],
    ['--nodes 50 --jobs 40 --set job-duration=1s --disk gp3 --quota 2GiB', /^(?!.*rate limit)/],
    ['--nodes 300 --jobs 50 --disk gp3 --instance m5.large --growth 0', /^(?!.*rate limit)/],
    ['--nodes 25 --disk nfs', /the disk nfs is probably too slow .* The election timeout should be at least 7\.7 s\./],
    ['--nodes 25 --disk nfs --election-timeout 10s', /^(?!.*timeout)/],
    ['--nodes 25 --disk hdd', /^(?!.*timeout)/],
    ['--nodes 150 --jobs 200 --disk gp3:10GiB', /Raise the quota only on volumes of 20 GiB or more/],
    ['--nodes 300 --disk gp2:33GiB', /For the disk, switch to gp3, which costs less\./],
    ['--nodes 500 --disk azure-p10', /For the disk, switch to azure-premium-v2\./],
    ['--nodes 500 --disk io2:50GiB:1000iops', /^(?!.*(switch|sufficient too))/],
    ['--nodes 300 --disk gp3,io2', /m7i\.2xlarge, .* Without growth, 3 × m7i\.xlarge are enough/],
    ['--nodes 300 --database-size 2.1GiB', /Assumes that the quota is 8 GiB\./],
    ['--jobs 200 --provider gcp', /^(?!.*are enough)/],
    [
      '--nodes 1200 --instance m6i.2xlarge --disk gp3',
      /more vCPUs by .* For the hosts, choose m6i\.4xlarge \(\$841 more per month\)/,
    ],
    ['--jobs 550 --distribution openshift --provider aws', /Assumes .*etcd 3\.5/],
    ['--nodes 50 --distribution openshift --provider aws', /^(?!.*etcd 3\.5)/],
    [
      '--object locks=5000:1kB:50/s --provider aws --auto-compaction-retention 1h',
      /start etcd with the given auto-compaction\./,
    ],
    ['--nodes 200 --provider gcp', /^(?!.*Probe a volume)/],
    [
      '--nodes 400 --database-size 2.5GiB --database-in-use 2.2GiB --quota 8GiB',
      /76\.\d% of the database is unexplained, so find out/,
    ],
    ['--nodes 55 --database-size 250MiB --quota 2GiB', /is unexplained, but the estimate includes it\./],
    ['--jobs 600 --disk gp3,io2', /Use dedicated 30 GiB volumes at 3,400 IOPS and 200 MiB\/s, on hosts/],
    ['--nodes 200 --disk gp2:80GiB', /^(?!.*Without growth).* burst credits/],
    ['--nodes 400 --jobs 700 --provider eks --growth 60%/year', /less load or a larger tier by/],
  ])('has what a reader needs to act on `%s`', async (options, expected) => {
    expect((await plan(options)).text.replaceAll('\u00a0', ' ')).toMatch(expected);
  });

  it('has the memory to reserve, also for a host that was not checked', async () => {
    const { text, host } = await plan('--nodes 300 --instance m6i.2xlarge --etcd-version 3.6');
    expect(text.replaceAll('\u00a0', ' ')).toContain(`Reserve ${host.reserveBytes / GIB} GiB for etcd`);
    expect((await plan('--nodes 300 --disk gp3')).text).toContain('Reserve');
    expect((await plan('--nodes 300 --provider eks')).text).not.toContain('Reserve');
  });

  it('names the volume that it chose for the user’s hosts', async () => {
    const options = '--nodes 100 --instance m6i.xlarge';
    const { text } = await plan(`${options} --disk io2`);
    expect(text).toMatch(
      /Each member needs a dedicated 20 GiB io2 volume at 1,600 IOPS \(\$3\d\d per month in total\)/,
    );
    const tried = await plan(`${options} --disk io2:20GiB:1600iops`);
    expect(tried.verdict).toBe('pass');
    expect(tried.text).not.toContain('Each member needs');
  });

  it('says which quota a measurement may call for, unless the cluster has it', async () => {
    const options = '--nodes 1100 --jobs 50 --set system=argo';
    expect((await plan(`${options} --quota 2GiB`)).text).toContain(
      'Then plan again; if the database needs it, raise the quota to 8 GiB, on volumes of 20 GiB or more.',
    );
    expect((await plan('--jobs 200 --set system=tekton --quota 8GiB')).text).not.toContain('raise the quota');
  });

  it.each([
    ['--nodes 800 --jobs 400 --disk gp2:100GiB', 'upgrade-volume'],
    ['--nodes 800 --jobs 400 --disk gp2:100GiB --database-size 1.9GiB --quota 2GiB', 'raise-quota'],
    ['--nodes 800 --jobs 400 --disk gp2:100GiB --database-size 1.99GiB', 'raise-quota'],
  ])('upgrades a volume that is too slow before a restart, unless the database is full: %s', async (options, first) => {
    const { answer, text } = await plan(options);
    const ids = answer.actions.map(({ id }) => id).filter((id) => ['upgrade-volume', 'raise-quota'].includes(id));
    expect([ids.length, ids[0]]).toEqual([2, first]);
    expect(text.includes('Before the other changes, switch to gp3')).toBe(first === 'upgrade-volume');
  });

  it.each([
    ['--disk gp2:20GiB', 'iops', true],
    ['--cpus 8 --memory 2GiB', 'memoryBytes', true],
    ['--cpus 8 --memory 8GiB', 'memoryBytes', false],
  ])('says if a cluster with %s is short before a change too', async (hardware, resource, isShort) => {
    const [today, resized] = [
      await plan(`--nodes 300 ${hardware} --growth 0`),
      await plan(`--nodes 300 ${hardware} --what-if nodes=1500`),
    ];
    expect([row(today, resource).state === 'short', row(resized, resource).state]).toEqual([isShort, 'short']);
    expect(resized.text.includes('Today’s cluster is already short of')).toBe(isShort);
    expect(/ \d\. Now: /.test(await summary(resized))).toBe(isShort);
  });

  it.each(['', ' --database-size 1GiB'])('turns compaction on before it upgrades a volume%s', async (size) => {
    const { answer, text } = await plan(`--nodes 800 --jobs 400 --disk gp2:100GiB --compaction-interval 0${size}`);
    expect(answer.actions.find(({ kind }) => kind !== 'measurement').id).toBe('auto-compact');
    expect(text).not.toContain('Before the other changes');
  });

  it.each([
    '--nodes 1500 --cpus 8 --memory 2GiB --what-if nodes=300',
    '--nodes 1500 --disk gp2:100GiB --what-if nodes=200 --growth 8%',
  ])('offers no steps for a smaller cluster as the fix for today’s: %s', async (options) => {
    const result = await plan(options);
    expect(result.answer.state).toBe('short');
    expect(result.text).not.toContain('fix that now');
    expect(result.text).toContain('Until the change, the cluster is short of');
  });

  it.each([
    [
      '--nodes 800 --jobs 400 --disk gp2:18GiB --compaction-interval 0 --database-size 1.5GiB --quota 2GiB',
      ['auto-compact', 'upgrade-volume', 'raise-quota'],
    ],
    [
      '--nodes 800 --disk gp2:100GiB --database-size 600MiB --quota 2GiB --what-if nodes=3000',
      ['upgrade-volume', 'raise-quota'],
    ],
    ['--nodes 800 --disk gp2:100GiB --database-size 1.7GiB --quota 2GiB', ['raise-quota', 'upgrade-volume']],
    [
      '--nodes 800 --jobs 400 --disk gp2:100GiB --compaction-interval 0 --database-size 1.5GiB --quota 2GiB',
      ['auto-compact', 'raise-quota', 'upgrade-volume'],
    ],
    [
      '--nodes 300 --disk gp2:10GiB --compaction-interval 0 --database-size 1.95GiB --quota 2GiB',
      ['upgrade-volume', 'auto-compact'],
    ],
    [
      '--object a=5000:10kB:30/s --auto-compaction-retention 72h --disk gp2:2GiB --quota 2GiB --database-size 1.5GiB',
      ['shorter-retention', 'upgrade-volume'],
    ],
    ['--nodes 800 --jobs 400 --disk gp2:500GiB', ['raise-quota', 'upgrade-volume']],
  ])('orders the steps of %s', async (options, expected) => {
    const { actions } = (await plan(options)).answer;
    expect(actions.map(({ id }) => id).filter((id) => expected.includes(id))).toEqual(expected);
  });

  it.each([
    ['--nodes 300 --compaction-interval 0 --quota 8GiB --what-if nodes=400', /1\. Now: turn on compaction/],
    [
      '--nodes 300 --disk gp2:10GiB --quota 2GiB --what-if nodes=3000',
      /1\. Now: change each volume.* 2\. Before the change: raise the quota/,
    ],
    ['--nodes 300 --jobs 200 --cpus 8 --memory 2GiB --what-if nodes=350', /so fix that now\..* 2\. Now: move to/],
    [
      '--nodes 800 --compaction-interval 0 --quota 2GiB --database-size 1.55GiB --what-if nodes=3000',
      /Now: raise the quota/,
    ],
    [
      '--nodes 300 --jobs 200 --cpus 8 --memory 2GiB --quota 2GiB --what-if nodes=3000',
      /Before the change: raise the quota.* Now: move to/,
    ],
  ])('does not let a step that today’s cluster needs wait for the change: %s', async (options, expected) => {
    expect(await summary(await plan(options))).toMatch(expected);
  });

  it.each([
    ['--nodes 100 --dedicated-host --cpus 2 --memory 1.625GiB --growth 0 --etcd-version 3.6', /Alert on memory use/],
    ['--nodes 350 --dedicated-host --cpus 2 --memory 4GiB --etcd-version 3.6', /Alert on memory use/],
  ])('asks for an alert on the hosts of %s', async (options, expected) => {
    expect((await plan(options)).text).toMatch(expected);
  });

  it.each([
    ['--nodes 300 --jobs 400 --instance m6i.4xlarge --disk gp3 --quota 8GiB', /Up to 4\d\d jobs fit .*limited by IOPS/],
    ['--nodes 300 --disk gp3 --quota 8GiB', /Assumes a dedicated 20 GiB volume/],
    ['--nodes 20 --disk gp2 --quota 8GiB', /Assumes a dedicated 100 GiB volume/],
    ['--nodes 20 --disk gp2 --quota 64GiB', /Assumes a dedicated 150 GiB volume/],
    ['--nodes 60 --database-size 3GB --disk gp3', /Assumes a dedicated \d+ GiB volume/],
    ['--nodes 120 --disk gp3:root --quota 8GiB', /20 GiB volumes/],
    ['--nodes 120 --disk ssd,nvme --quota 4GiB --cpus 4 --memory 16GiB', /^(?!.*10 GiB).*dedicated 20 GiB nvme/],
    ['--nodes 120 --dedicated-host --quota 4GiB', /\(for etcd alone\)\. Reserve/],
    ['--nodes 1000 --what-if nodes=100 --quota 8GiB --disk gp3', /\(with the control plane\)/],
    ['--nodes 1000 --what-if nodes=100 --quota 8GiB --cpus 16 --memory 64GiB', /After the change, reserve/],
    ['--nodes 60 --cpus 4 --memory 8GiB --disk nvme', /Assumes a disk of the kind “.*with power-loss protection”/],
    ['--nodes 300 --quota 8GiB', /they need a 20 GiB volume with 1,700 IOPS/],
    ['--nodes 200 --cpus 4 --memory 8GiB --dedicated-host --disk ssd', /dedicated volume.* hosts that run only etcd/],
    ['--jobs 200 --disk gp3,io2', /no Job controller rate limit.* With 6.min jobs, 3 × m7i\.large are enough/],
  ])('names what the pass of %s depends on', async (options, expected) => {
    expect((await plan(options)).text).toMatch(expected);
  });

  it('names the smaller hosts to move to if the assumed growth decides between them', async () => {
    const { text } = await plan('--nodes 100 --what-if nodes=1000 --cpus 16 --memory 16GiB --quota 2GiB');
    expect(text).toMatch(/choose 16 vCPUs and 64 GiB.*Without growth, .* 32 GiB is enough/);
  });

  it('does not let the date of a later need read as that of a shortage', async () => {
    const { text } = await plan('--nodes 400 --instance m6i.xlarge --disk gp2');
    expect(text).toMatch(/^400 nodes are already short of IOPS, and also need [^.]+ by /);
  });

  it('leaves out a distant job limit, and a volume size that a row or the default quota makes needless', async () => {
    const { text } = await plan('--nodes 300 --jobs 50 --instance m6i.4xlarge --disk gp3 --quota 2GiB');
    expect(text).not.toMatch(/jobs fit .*limited by|GiB volume/);
    expect((await plan('--nodes 300 --disk gp3:50GiB --quota 8GiB')).text).not.toContain('GiB volume');
  });

  it.each([
    ['--etcd-version 3.5 --memory 4GiB', true],
    ['--etcd-version 3.5 --memory 16GiB', false],
    ['--etcd-version 3.5 --memory 4GiB --distribution kubeadm', undefined],
    ['--etcd-version 3.6 --memory 4GiB', undefined],
  ])('names the default snapshot count as an assumption only if it is one: %s', async (options, isDeciding) => {
    const load = '--object entries=5000:10kB:30/s --auto-compaction-retention 5m --growth 0 --cpus 4';
    const { answer, text } = await plan(`${load} ${options}`);
    const assumption = answer.assumptions.find(({ id }) => id === 'snapshot-count');
    expect(assumption && Boolean(assumption.isDeciding)).toBe(isDeciding);
    expect(text.includes('that the snapshot count is 100,000')).toBe(isDeciding === true);
  });

  it.each([
    ['--nodes 60 --what-if nodes=2000', /1\. Before the change: raise the quota/],
    ['--nodes 60 --what-if nodes=1380', /fit at first.* 1\. By \w+ \d{4}: raise the quota/],
    ['--nodes 2000', /1\. By \w+ \d{4}: raise the quota/],
    [
      '--nodes 800 --database-size 600MiB --quota 2GiB --what-if nodes=2100',
      /could fill the 2 GiB quota even without growth.* 1\. Before the change: plan from/,
    ],
  ])('lets the quota wait only if the high estimate of a change fits it: %s', async (options, expected) => {
    expect(await summary(await plan(`${options} --disk gp3`))).toMatch(expected);
  });

  it('does not name the room of hosts that hold a full quota', async () => {
    const { text } = await plan('--nodes 100 --dedicated-host --cpus 4 --memory 32GiB --etcd-version 3.5');
    expect(text).not.toContain('a database above');
  });

  it.each([
    ['--nodes 100 --disk gp3', 'The disk is modeled, so probe an idle volume of this type.'],
    [
      '--nodes 100 --disk gp3 --quota 2GiB',
      'The disk is modeled, so check it on a member’s host with etcdmark diagnose.',
    ],
    [
      '--nodes 100 --disk gp3 --database-size 90MiB',
      'The disk is modeled, so check it on a member’s host with etcdmark diagnose.',
    ],
  ])('says how to check the modeled volume of %s, and probes none that is in use', async (options, expected) => {
    expect((await plan(options)).text).toContain(expected);
  });

  it('names the step to repeat, whose number depends on the other steps', async () => {
    const result = await plan(
      '--nodes 300 --disk gp2:10GiB --compaction-interval 0 --database-size 1.95GiB --quota 2GiB',
    );
    expect(action(result, 'raise-quota').text).toMatch(/Then compact and defragment again\.$/);
  });

  it.each([
    ['--provider aws', true],
    ['--cpus 2 --memory 2GiB', true],
    ['--cpus 8 --memory 32GiB', false],
  ])('says that a purchase allows for no growth: %s', async (options, isNamed) => {
    expect(/Assumes .*no growth/.test((await plan(`--nodes 350 --growth 0 ${options}`)).text)).toBe(isNamed);
  });

  it('names today’s shortage if the cluster fits only once it is smaller', async () => {
    const hardware = '--cpus 8 --memory 8GiB --growth 0';
    const today = await plan(`--nodes 1500 ${hardware}`);
    const smaller = await plan(`--nodes 1500 ${hardware} --what-if nodes=50`);
    expect(row(today, 'memoryBytes').state).toBe('short');
    expect(row(smaller, 'memoryBytes').state).toBe('fits');
    expect(row(smaller, 'memoryBytes').unmetNeedBeforeChange).toBeGreaterThanOrEqual(row(today, 'memoryBytes').today);
    expect(smaller.text).toContain('Until the change, the cluster is short of memory');
    expect((await plan(`--nodes 100 ${hardware} --what-if nodes=50`)).text).not.toContain('short of');
  });

  it('asks for no probe of a volume that is replaced, even if the database needs a measurement', async () => {
    const result = await plan('--nodes 120 --jobs 200 --set system=tekton --quota 2GiB --disk gp2:20GiB');
    expect([row(result, 'mibPerS').state, action(result, 'probe')]).toEqual(['unknown', undefined]);
    expect(result.text).not.toContain('probe');
  });

  it.each([
    ['--nodes 400 --instance m6i.xlarge --disk gp3', 'To do, after a check of the cluster’s own data 1.'],
    ['--nodes 400 --instance m6i.xlarge --disk gp3 --database-size 300MB', 'To do 1.'],
  ])('puts the same check before the steps of `%s`', async (options, title) => {
    expect(await summary(await plan(options))).toContain(title);
  });

  it('advises no defragmentation for live data that only a later step removes', async () => {
    const result = await plan(
      '--set system=tekton --jobs 300 --set job-duration=8m --set tasks=6 --set run-size=30kB --set keep-finished=24h --nodes 60 --instance m6i.xlarge --quota 8GiB',
    );
    expect(result.outlook.day > result.horizon.from).toBe(true);
    expect(action(result, 'shrink-file')).toBeUndefined();
    expect(action(result, 'larger-host').day).toBe(result.horizon.from);
  });

  it('asks a managed cluster only for data that the plan does not have', async () => {
    const measurement = async (options) => action(await plan(`--provider gke ${options}`), 'measure-database').command;
    expect(await measurement('--nodes 3000')).toBe('--database-size SIZE');
    const known = '--nodes 300 --what-if nodes=600 --database-size';
    expect(await measurement(`${known} 2.2GiB`)).toBe('--apiserver KUBECONFIG');
    expect((await plan(`--provider gke ${known} 3.5GiB --growth 0%`)).text).toMatch(
      /contents need a check before the change/,
    );
  });

  it('says that longer jobs would not avoid a step', async () => {
    const { text } = await plan('--nodes 350 --jobs 150 --instance m6i.xlarge --disk gp3:50GiB --quota 4GiB');
    expect(text).toMatch(/With 6.min jobs, the cluster still needs more vCPUs/);
  });

  it('explains in the summary why a setting is due before the date of its row', async () => {
    const result = await plan(
      '--nodes 120 --pods 4500 --instance m5.large --quota 2GiB --database-size 900MiB --database-in-use 500MiB',
    );
    expect(action(result, 'snapshot-count').day < row(result, 'memoryBytes').day).toBe(true);
    expect(await summary(result)).toContain('The needs in the table assume the lower snapshot count.');
  });

  it.each(['--cpus 8 --memory 4GiB', '--nodes 300 --instance m6i.large'])(
    'says that the reservation assumes a database that the steps shrink, with %s',
    async (host) => {
      const result = await plan(`--profile event-flood --set events-per-second=2500/s --quota 8GiB ${host}`);
      expect(result.host.reserveBytes).toBeLessThan(result.databaseBytes.value);
      expect(result.text).toMatch(/Once the database is smaller, (after the move, )?reserve/);
    },
  );

  it('names no reservation for a file that must be defragmented to fit the host', async () => {
    const result = await plan(
      '--nodes 100 --database-size 6GiB --database-in-use 0.3GiB --quota 8GiB --cpus 4 --memory 8GiB',
    );
    expect(result.host.reserveBytes).toBeGreaterThan(8 * GIB);
    expect(await summary(result)).not.toMatch(/reserve/i);
  });

  it('says how many vCPUs are for large lists, if they decide a host', async () => {
    const lists = ({ answer }) => answer.assumptions.find(({ id }) => id === 'large-lists');
    const order = await plan('--nodes 100 --profile event-flood --event-ttl 30m');
    const [, cpus] = /clients keep listing events \(up to (\d+) vCPUs\)/.exec(order.text)!;
    expect(row(order, 'cpus').atHorizon - Number(cpus)).toBeGreaterThan(0);
    expect(row(order, 'cpus').atHorizon - Number(cpus)).toBeLessThan(10);
    expect(lists(await plan('--profile event-flood --event-ttl 30m --cpus 16 --memory 64GiB')).isDeciding).toBe(true);
    expect(lists(await plan('--profile event-flood --event-ttl 30m --cpus 96 --memory 64GiB')).isDeciding).toBeFalsy();
    expect(lists(await plan('--profile event-flood --event-ttl 30m --provider eks'))).toBeUndefined();
    expect(lists(await plan('--profile event-flood --set events-per-second=20/s'))).toBeUndefined();
    const large = '--profile event-flood --nodes 2000 --set events-per-second=80/s';
    expect(lists(await plan(large)).isDeciding).toBeFalsy();
    expect(lists(await plan('--nodes 100 --jobs 2000'))).toBeUndefined();
  });

  it.each(['--cpus 192 --memory 64GiB --quota 8GiB', '--provider eks', '--nodes 100'])(
    'fails lists that outlast a compaction, with %s, until the event TTL is shorter',
    async (options) => {
      const flood = await plan(`--profile event-flood ${options}`);
      expect(flood.verdict).toBe('fail');
      expect(row(flood, 'listS')).toMatchObject({ state: 'short', has: 300, day: flood.horizon.from });
      expect(flood.text).toMatch(/Lists of events take too long to finish \(fix now: a shorter event TTL, fewer/);
      expect(action(flood, 'fewer-listed-events').day).toBe(flood.horizon.from);
      expect(row(flood, 'cpus')?.atHorizon ?? 0).toBeLessThan(8);
      expect((await plan(`--profile event-flood ${options} --event-ttl 10m`)).verdict).toBe('pass');
    },
  );

  it('names an event TTL only if the lists then finish', async () => {
    const options = '--profile event-flood --quota 8GiB';
    const { command } = action(await plan(options), 'fewer-listed-events');
    expect(command).toBe('--event-ttl=15m');
    expect(row(await plan(`${options} ${command}`), 'listS')).toBeUndefined();
    const heavy = `${options} --set events-per-second=900/s`;
    expect(row(await plan(`${heavy} ${command}`), 'listS').state).toBe('tight');
    const result = await plan(heavy);
    expect(action(result, 'fewer-listed-events').command).toBeUndefined();
    expect(result.text).toContain('(fix now: fewer events, or no full lists)');
  });

  it('leads with the lists that fail, before the rows that are only tight', async () => {
    const result = await plan('--profile event-flood --instance m6i.xlarge --disk gp3');
    expect(result.text).toMatch(/^Lists of events take too long .*; the workload needs a larger quota now/);
    expect((await plan('--profile event-flood')).answer.actions[0].id).toBe('fewer-listed-events');
  });

  it('suggests fewer lists before hosts that are bought for them', async () => {
    const advice = 'so first try listing less often';
    expect(await summary(await plan('--profile event-flood --event-ttl 15m --instance m6i.xlarge'))).toContain(advice);
    expect(await summary(await plan('--nodes 400 --instance m6i.xlarge'))).not.toContain(advice);
  });

  it.each(['--nodes 100 --set system=argo --jobs 500', '--nodes 1600'])(
    'does not say that %s fits today, if the quota is tight later and could be full already',
    async (options) => {
      const result = await plan(`${options} --quota 2GiB`);
      expect(row(result, 'quotaBytes').state).toBe('tight');
      expect(row(result, 'quotaBytes').worstCase.today).toBeGreaterThan(2.5 * GIB);
      expect(result.text).toContain('this load could fill the 2 GiB quota even without growth');
      expect(result.text).not.toContain('fit today');
      expect(await summary(result)).toMatch(/! Quota 2 GiB [\d.]+ GiB [\d.]+ to [\d.]+ GiB/);
    },
  );

  it('dates lists that only become too slow, and allows them the time of a longer history', async () => {
    const options = '--profile event-flood --cpus 192 --memory 64GiB --quota 8GiB --event-ttl 50m';
    const growing = await plan(options);
    expect(row(growing, 'listS').day > growing.horizon.from).toBe(true);
    expect(growing.text).toMatch(/take too long to finish from \w+.\d{4} /);
    expect(action(growing, 'fewer-listed-events').day).toBe(growing.horizon.from);
    expect(row(await plan(`${options} --growth 0%`), 'listS').state).toBe('tight');
    expect(row(await plan(`${options} --compaction-interval 30m`), 'listS')).toBeUndefined();
  });

  it('dates the step for tight lists by the day on which they lose their margin', async () => {
    const tight = await plan('--profile event-flood --provider eks --event-ttl 35m');
    expect(row(tight, 'listS').day > tight.horizon.from).toBe(true);
    expect([tight.verdict, action(tight, 'fewer-listed-events').day]).toEqual([
      'inconclusive',
      row(tight, 'listS').day,
    ]);
  });

  it('gives ci-200-jobs no job limit below the 200 jobs that fit', async () => {
    const { verdict, answer } = await plan('--profile ci-200-jobs --disk gp3 --quota 2.2GiB');
    expect([verdict, answer.jobLimit]).toEqual(['pass', undefined]);
  });

  it('gives ci-200-jobs a job limit that fits when it is set', async () => {
    const options = '--profile ci-200-jobs --disk gp3 --instance m6i.xlarge';
    const { jobs } = (await plan(options)).answer.jobLimit;
    for (const tried of [`--set jobs=${jobs}`, `--what-if jobs=${jobs}`]) {
      const { answer } = await plan(`${options} ${tried}`);
      expect(
        answer.rows.filter(({ state }) => state !== 'fits'),
        tried,
      ).toEqual([]);
    }
  });

  it('does not call the ordered hosts enough without growth, as if they were others', async () => {
    expect(await summary(await plan('--nodes 3000 --distribution openshift'))).toMatch(
      /Without growth, the hosts stay the same \(\$[\d,]+ per month\)\./,
    );
  });

  it.each(['2%', '5%/year', '4%'])('dates a full quota like the forecast, at a growth of %s', async (growth) => {
    const result = await plan(`--nodes 180 --provider eks --database-size 6.1GiB --growth ${growth} --months 96`);
    expect(row(result, 'quotaBytes')).toMatchObject({ state: 'short', day: result.outlook.forecast.full.value });
  });

  it('offers no larger tier that would be outgrown too', async () => {
    const { text } = await plan('--nodes 400 --jobs 700 --provider eks --growth 200%/year');
    expect(text.split('. ').filter((sentence) => sentence.includes('tier'))).toEqual([
      expect.stringMatching(/^A larger tier only postpones this/),
    ]);
  });

  it('names no hosts if no disk is sufficient, and only on condition if one needs a probe', async () => {
    expect((await plan('--jobs 400 --disk gp2:20GiB,gp2:30GiB')).text).not.toContain('hosts');
    expect((await plan('--jobs 400 --disk nvme,ssd')).text).toMatch(
      /Probe nvme first\. If it passes, use .* on hosts of/,
    );
  });
});

describe('the lower snapshot count', () => {
  const ids = ({ answer }) => answer.actions.map(({ id }) => id);

  it.each([
    ['--nodes 370 --jobs 90', true],
    ['--nodes 500', undefined],
    ['--nodes 300 --growth 8%', undefined],
  ])('is no step for %s, whose larger host comes first and is large enough without it', async (load, onlySetting) => {
    const result = await plan(`${load} --disk gp3 --instance m5.xlarge`);
    expect(row(result, 'memoryBytes').needsOnlySetting).toBe(onlySetting);
    expect(ids(result)).toEqual(['larger-host']);
    expect(result.text).toMatch(
      /need hosts with more vCPUs (now|by \w+ \d{4})(, and would| \(estimated\)).* For the hosts, choose m5\.\dxlarge /,
    );
    expect(ids(await plan(`${load} --disk gp3 --instance ${result.host.next.type}`))).toEqual([]);
  });

  it('is due when the host runs out of memory without it, and not before', async () => {
    const options = '--nodes 50 --jobs 40 --disk gp3 --instance m5.large --growth 8%';
    const result = await plan(options);
    const { day } = action(result, 'snapshot-count');
    expect([result.horizon.from < day, day < action(result, 'larger-host').day]).toEqual([true, true]);
    const months = Math.floor((Date.parse(day) - Date.parse(result.horizon.from)) / (31 * 86_400_000));
    expect(ids(await plan(`${options} --months ${months}`))).toEqual([]);
    expect(ids(await plan(`${options} --months ${months + 2}`))).toContain('snapshot-count');
  });

  it('stays a step if the larger host has no more memory', async () => {
    const result = await plan('--nodes 280 --jobs 100 --cpus 2 --memory 16GiB --growth 6% --months 12');
    expect(ids(result)).toEqual(['larger-host', 'snapshot-count']);
  });

  const LARGE_VALUES = '--object keys=2000:100kB:5/s --auto-compaction-retention 5m --growth 8% --cpus 4';

  it('is due with a raise of the quota, if the volume that the raise names assumes it', async () => {
    const result = await plan(`${LARGE_VALUES} --quota 2GiB --memory 128GiB`);
    expect(action(result, 'snapshot-count').day).toBe(action(result, 'raise-quota').day);
    expect(result.text).toContain('a larger quota and a lower Raft snapshot count (to save disk space)');
  });

  it('is due on the first of the days on which the volume and the memory need it', async () => {
    const dueDay = async (hardware) =>
      action(await plan(`${LARGE_VALUES} --quota 8GiB ${hardware}`), 'snapshot-count').day;
    const forSpace = await dueDay('--memory 128GiB --disk gp3:25GiB');
    expect(forSpace < (await dueDay('--memory 44GiB'))).toBe(true);
    expect(await dueDay('--memory 44GiB --disk gp3:25GiB')).toBe(forSpace);
  });

  it('comes before the reservation that assumes it', async () => {
    const result = await plan(`${LARGE_VALUES} --quota 8GiB --memory 44GiB`);
    expect(await summary(result)).toContain(
      `With the lower snapshot count, reserve ${result.host.reserveBytes / GIB} GiB for etcd`,
    );
  });

  it('is not assumed by the reservation or an unchecked host, unless it is a step', async () => {
    const options = '--nodes 115 --jobs 100 --disk gp3:50GiB';
    const result = await plan(`${options} --cpus 4 --memory 16GiB`);
    const { reserveBytes, untunedReserveBytes } = result.host;
    expect(ids(result)).toEqual([]);
    expect(await summary(result)).toContain(`Reserve ${untunedReserveBytes / GIB} GiB for etcd`);
    const need = row(result, 'memoryBytes').atHorizon;
    const unchecked = await plan(options);
    const memory = unchecked.answer.notChecked.find(({ resource }) => resource === 'memoryBytes');
    expect(memory.need).toBe(need);
    expect(ids(await plan(`${options} --cpus 4 --memory ${memory.tunedNeed / GIB}GiB`))).toEqual(['snapshot-count']);
    expect((await render(unchecked, 'markdown')).replaceAll('\u00a0', ' ')).toContain(
      `Memory: Reserve ${untunedReserveBytes / GIB} GiB for etcd`,
    );
    const tight = await plan(`${options} --cpus 4 --memory 8.5GiB`);
    expect(await summary(tight)).toContain(`With the lower snapshot count, reserve ${reserveBytes / GIB} GiB for etcd`);
  });
});

describe('the lower snapshot count of a new cluster', () => {
  it('comes before larger hosts, so that a lighter load does not cost more', async () => {
    const options = '--nodes 140 --jobs 100 --provider aws';
    const light = await plan(`${options} --set job-duration=6m`);
    expect([light.answer.sharedHost.type, action(light, 'snapshot-count').resource]).toEqual([
      'm7i.large',
      'memoryBytes',
    ]);
    expect(light.answer.sharedHost.pricePerMonth).toBeLessThanOrEqual(
      (await plan(options)).answer.sharedHost.pricePerMonth,
    );
    const tried = await plan('--nodes 140 --jobs 100 --set job-duration=6m --instance m7i.large --disk gp3');
    expect(tried.answer.actions.map(({ id }) => id)).toEqual(['snapshot-count']);
  });

  it('is no step if the hosts would be the same', async () => {
    expect(action(await plan('--nodes 400 --provider aws'), 'snapshot-count')).toBeUndefined();
  });
});

describe('a plan for OpenShift, which has no setting for the snapshot count', () => {
  const LOAD = '--nodes 20 --jobs 300 --growth 0';

  it.each(['--provider aws', '--cpus 4 --memory 16GiB'])(
    'neither asks for one nor assumes it with %s',
    async (hosts) => {
      const result = await plan(`${LOAD} ${hosts} --distribution openshift`);
      expect(await render(result, 'text')).not.toMatch(/snapshot.count/);
      expect(result.host.reserveBytes).toBe((await plan(`${LOAD} ${hosts} --quota 8GiB`)).host.untunedReserveBytes);
    },
  );

  it('needs a volume that holds the longer WAL', async () => {
    const options = '--nodes 50 --object big=1000:500kB:600/min --disk gp3:30GiB --distribution openshift';
    const result = await plan(options);
    expect([row(result, 'sizeBytes').state, result.text]).toEqual(['short', expect.stringContaining('etcd 3.5')]);
    expect(row(await plan(`${options} --etcd-version 3.6`), 'sizeBytes').state).toBe('fits');
  });
});

describe('the vCPUs of a shared host', () => {
  const cpusFor = async (options) => row(await plan(`--nodes 100 --growth 0 --memory 64GiB ${options}`), 'cpus');

  // A real control plane and its etcd used 1.3 CPUs at 18 Jobs/s, so two cannot run 40.
  it('cover the control plane’s work for CI jobs', async () => {
    expect(await cpusFor('--jobs 800 --cpus 2')).toMatchObject({ state: 'tight', today: 4 });
    expect((await cpusFor('--jobs 800 --cpus 4')).state).toBe('fits');
    expect((await cpusFor('--jobs 200 --cpus 2')).state).toBe('fits');
  });

  it('do not apply to a dedicated host', async () => {
    expect((await cpusFor('--jobs 800 --cpus 2 --dedicated-host')).state).toBe('fits');
  });

  it('are not blamed on a published sizing that is lower', async () => {
    const { text } = await plan('--nodes 300 --jobs 1200 --growth 0 --cpus 2 --memory 64GiB');
    expect([text.includes('more vCPUs'), text.includes('RKE2')]).toEqual([true, false]);
  });
});

describe('the body of a report', () => {
  const details = async (options) =>
    (await render(await plan(options), 'text', { width: 200 })).replaceAll(/\s+/g, ' ');

  it('forecasts the quota of the row, and labels the optional one', async () => {
    const text = await details('--nodes 120 --disk gp3');
    expect(text).toMatch(/stays below 80% of the 2 GiB quota through/);
    expect(text).toContain('Optional quota, full');
  });

  it('does not mark a sufficient disk as unknown because the database is', async () => {
    const text = await details('--nodes 60 --jobs 100 --set system=tekton --quota 2GiB --disk gp3');
    expect([text.includes('✓ gp3'), text.includes('? gp3')]).toEqual([true, false]);
    expect(text).toContain('This is needed only if the database is larger than estimated');
  });

  it('lists the probe of an order before its settings, and claims no observation', async () => {
    const text = await details('--object sessions=200000:1kB:150/s --provider gcp');
    expect(text).toMatch(/1\. Now: probe .* 2\. At setup: enable auto-compaction/);
    expect(text).not.toContain('observed');
  });

  it('asks for no probe, and shows no minimum above the need, just because the database is unknown', async () => {
    const options = '--nodes 60 --jobs 250 --set system=argo --disk gp2:100GiB';
    expect((await plan(options)).answer.actions.map(({ id }) => id)).toEqual(['upgrade-volume', 'measure-database']);
    expect(await details(options)).toMatch(/Volume 10 GiB 4\.\d+ GiB 100 GiB/);
  });

  it('says first that a setting is optional, unless it is a step', async () => {
    const options = '--nodes 120 --jobs 100 --disk gp3 --quota 2GiB --cpus 4';
    expect(await details(`${options} --memory 16GiB`)).toMatch(/Quota Optional: raise .* Snapshots Optional: set/);
    expect(await details(`${options} --memory 8GiB`)).toContain('Snapshots Set --snapshot-count');
  });

  it('lists the rate limit of the Job controller only if the jobs exceed its default', async () => {
    const assumes = async (options) =>
      (await details(`--nodes 50 ${options}`)).includes('The Job controller has no rate limit');
    const cases = ['--jobs 58', '--jobs 57', '--jobs 200 --set controller-qps=50', '--jobs 5000 --set system=argo'];
    expect(await Promise.all(cases.map(assumes))).toEqual([true, false, false, false]);
  });

  it('questions the retention of finished runs only if it is assumed', async () => {
    const options = '--nodes 30 --jobs 40 --set system=argo --quota 8GiB';
    expect(await details(options)).toContain('check that keep-finished matches');
    expect(await details(`${options} --set keep-finished=2h`)).not.toContain('check that keep-finished matches');
  });

  it('ends with the contents of a database that is mostly unexplained', async () => {
    expect(await details('--nodes 55 --database-size 900MiB')).toMatch(/Next step See what fills .*--snapshot/);
  });

  it('does not promise that the steps are enough before the pipelines are measured', async () => {
    const options =
      '--nodes 60 --jobs 300 --set system=tekton --set job-duration=6m --set keep-finished=24h --quota 8GiB';
    expect(await details(options)).toContain('If the assumptions hold, the steps make the quota last');
  });

  it('says that the quota’s row is for the database before the steps that free space', async () => {
    const options = '--nodes 80 --database-size 1.9GiB --database-in-use 600MiB';
    expect(await details(`${options} --quota 2GiB`)).toContain('row shows the need without the steps');
    expect(await details('--nodes 150 --jobs 200 --quota 2GiB')).not.toContain('row shows the need without the steps');
  });

  it('has one probe command', async () => {
    expect((await details('--nodes 200 --provider gcp')).match(/etcdmark probe /g)).toHaveLength(1);
  });
});

describe('a guess that decides', () => {
  it('is the job duration, with the result for longer jobs', async () => {
    const result = await plan(MORE_JOBS);
    expect(result.answer.guess).toMatchObject({ input: 'job-duration', tried: 360, open: [] });
    expect(result.text).toMatch(
      /Assumes one-pod jobs of 20.s .*\. With 6.min jobs, everything fits through \w+ \d{4}\.$/,
    );
    expect((await summary(result)).match(/With 6 min jobs/g)).toHaveLength(1);
    const given = await plan(`${MORE_JOBS} --set job-duration=6m`);
    expect([given.answer.guess, given.answer.actions]).toEqual([undefined, []]);
  });

  it('names a row without an amount in a clause of its own', async () => {
    const result = await plan(MORE_JOBS);
    const open = [
      { resource: 'cpus', state: 'tight' },
      { resource: 'nodes', state: 'tight' },
    ];
    const guess = { ...result.answer.guess, open };
    expect(await summary({ ...result, answer: { ...result.answer, guess } })).toContain(
      'the cluster still needs more vCPUs, and the cluster exceeds Kubernetes’ limits',
    );
  });

  it('is the growth, which even a long summary keeps beside the vendor’s sizing', async () => {
    const options = '--nodes 98 --distribution openshift --instance n2-standard-8 --disk pd-ssd:100GB';
    const result = await plan(options);
    expect(action(result, 'larger-host').text).toContain('n2-standard-16');
    expect(result.answer.guess.input).toBe('growth');
    expect(await summary(result)).toMatch(
      /Assumes a dedicated volume, 2% growth per month \(to \d+ nodes\) and OpenShift’s host sizing/,
    );
    expect((await plan(`${options} --growth 2%`)).answer.guess).toBeUndefined();
  });

  it('is not shown if the answer is the same without it', async () => {
    expect((await plan('--nodes 800 --disk hdd --months 1')).answer.guess).toBeUndefined();
  });
});

describe('a purchase', () => {
  it.each(['--nodes 300 --disk gp2:33GiB', '--nodes 4 --jobs 280 --growth 5% --instance m5.4xlarge --disk gp2:100GiB'])(
    'is gp3 at its own price for %s',
    async (options) => {
      const result = await plan(options);
      const { text, addedPricePerMonth } = action(result, 'upgrade-volume');
      expect(text).toMatch(/^Change each volume to \d+ GiB of gp3 with/);
      const changed = await plan(options.replace(/gp2\S+/, result.order.volume));
      expect(addedPricePerMonth).toBeCloseTo(changed.disks[0].pricePerMonth - result.disks[0].pricePerMonth);
      expect(changed.disks[0].verdict).toBe('pass');
      expect(action(result, 'probe')).toBeUndefined();
    },
  );

  it('names a product for an Azure tier', async () => {
    const result = await plan('--nodes 500 --disk azure-p10');
    expect(action(result, 'upgrade-volume').text).toMatch(/ of azure-/);
    const { answer } = await plan(`--nodes 500 --disk ${result.order.volume}`);
    expect(answer.rows.filter(({ state }) => state === 'tight' || state === 'short')).toEqual([]);
  });

  it('is no tier that is probably too slow', async () => {
    const prices = 'currency: EUR\ndisks: { azure-p20: { perVolume: 1 }, azure-premium-v2: { perVolume: 50 } }';
    const { order } = await plan(`--nodes 500 --disk azure-p10 --prices ${save('prices.yaml', prices)}`);
    expect(order.volume).toMatch(/^azure-premium-v2/);
  });

  it('keeps the durability of io2', async () => {
    expect((await plan('--nodes 500 --disk io2:50GiB:1000iops')).order.volume).toMatch(/^io2:/);
  });
});

describe('a limit', () => {
  it('of jobs holds as the cluster is', async () => {
    const { jobs } = (await plan(MORE_JOBS)).answer.jobLimit;
    const tried = (count, quota) => plan(MORE_JOBS.replace('jobs=200', `jobs=${count}`).replace('2GiB', quota));
    expect((await tried(jobs, '2GiB')).answer.actions).toEqual([]);
  });

  it('of jobs does not depend on the number asked about, and needs no setting', async () => {
    const asked = (jobs) =>
      plan(`--nodes 150 --jobs 60 --what-if jobs=${jobs} --instance m5.xlarge --disk gp3:20GiB --quota 8GiB`);
    const { jobs } = (await asked(200)).answer.jobLimit;
    expect((await asked(430)).answer.jobLimit.jobs).toBe(jobs);
    expect((await asked(jobs)).answer.actions).toEqual([]);
  });

  it('of --what-if nodes is in the headline if most of the database stays as it is', async () => {
    const result = await plan('--nodes 200 --what-if nodes=800 --database-size 1GiB --quota 4GiB');
    expect(result.text).toMatch(/Assumes that 8\d.*% of the database does not grow with the change/);
    expect([result.verdict, result.reason]).toEqual(['inconclusive', 'measure-first']);
  });

  it('of --what-if nodes lists what it does not scale', async () => {
    const result = await plan('--nodes 50 --pods 1500 --object secrets=5000:10kB --what-if nodes=200 --growth 0');
    expect(deciding(result)).toEqual([expect.stringMatching(/^The change adds no .*secrets/)]);
  });
});

it('names the default duration of a pipeline’s jobs, because shorter ones store more', async () => {
  const options = '--nodes 30 --jobs 100 --set system=argo --provider aws';
  expect((await plan(options)).text).toMatch(/Assumes .*that a job lasts 15 min/);
  expect((await plan(`${options} --set job-duration=20m`)).text).not.toMatch(/a job lasts/);
});

it('says that only a setting is needed without growth, rather than more memory', async () => {
  const options = '--nodes 50 --jobs 200 --set system=tekton --set job-duration=8m --instance m6i.xlarge --quota 8GiB';
  expect(await summary(await plan(options))).toContain('Without growth, a lower snapshot count is still needed.');
  expect(row(await plan(`${options} --growth 0%`), 'memoryBytes').needsOnlySetting).toBe(true);
});

it.each([
  ['--nodes 140 --jobs 350 --provider eks', true, true],
  ['--nodes 140 --jobs 350 --provider aws', true, false],
  ['--nodes 140 --jobs 350 --quota 8GiB --instance t3.small', true, false],
  ['--nodes 140 --database-size 200MiB --quota 2GiB', false, false],
])('says what the estimate for %s leaves out', async (options, hasPlainJobs, omitsCustomResources) => {
  const { text } = await plan(options);
  expect([text.includes('one-pod jobs of 20'), text.includes('no custom resources')]).toEqual([
    hasPlainJobs,
    omitsCustomResources,
  ]);
});

it('gives both dates of a row that is tight before it is short', async () => {
  const result = await plan('--nodes 1100 --jobs 200 --instance m6i.xlarge --disk gp3:50GiB --quota 8GiB');
  const month = formatMonth(row(result, 'memoryBytes').day);
  expect(await summary(result)).toMatch(new RegExp(`Host memory .{0,30} now .* then short: host memory from ${month}`));
  expect(result.text).toContain(`would otherwise run out of memory in ${month}`);
  expect(await render(result, 'html')).toMatch(new RegExp(`Short from ${month}.{0,80}tight now`));
});

it.each([
  ['c6i.2xlarge', 1100, 'm7i.4xlarge'],
  ['c6i.large', 150, 'c6i.xlarge'],
  ['r6i.large', 1100, 'r6i.4xlarge'],
])('leaves the family of %s with %i nodes only if memory would take needless vCPUs', async (type, nodes, next) => {
  expect((await plan(`--nodes ${nodes} --instance ${type} --disk gp3 --quota 8GiB`)).host.next.type).toBe(next);
});

it('does not deny custom resources that were given', async () => {
  const { text } = await plan('--nodes 100 --quota 8GiB --object widgets.example.com=5000:10kB');
  expect(text).toContain('Assumes no other custom resources.');
});

it.each([
  ['', 'object sizes and retention need a check'],
  [' --set keep-finished=24h', 'object sizes need a check'],
])('asks to check the retention of runs only if it is assumed:%s', async (retention, expected) => {
  expect((await plan(`--nodes 30 --jobs 350 --set system=tekton --quota 8GiB${retention}`)).text).toContain(expected);
});
