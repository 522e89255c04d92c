/** The options of ordinary plans, the same for the same seed. */
import { seededRandom } from '../../../../../src/common/base/random.ts';

export function seededPlans(seed: number, count: number): string[] {
  const random = seededRandom(seed);
  const pick = (words) => words.split(' ')[Math.floor(random.float() * words.split(' ').length)];
  const maybe = (chance, text) => (random.float() < chance ? text : '');

  const nodes = () => `--nodes ${pick('3 10 20 30 50 80 120 200 300 400 500 800 1000 2000 3000')}`;
  const jobs = () =>
    `--jobs ${pick('20 50 100 200 300 500 1000')} ${maybe(0.3, `--set system=${pick('tekton argo')}`)} ${maybe(0.3, `--set job-duration=${pick('1m 6m 15m')}`)}`;
  const load = () => [nodes, nodes, nodes, jobs, () => `${nodes()} ${jobs()}`][Math.floor(random.float() * 5)]();
  const host = () =>
    random.float() < 0.6
      ? `--instance ${pick('t3.medium m5.large m5.xlarge m6i.large m6i.xlarge m6i.2xlarge m6i.4xlarge')}`
      : pick('2:4 2:8 4:8 4:16 8:32 16:64').replace(/(\d+):(\d+)/, '--cpus $1 --memory $2GiB');
  const disk = (host) =>
    `--disk ${pick(host.includes('--instance') ? 'gp3 gp3 gp3:20GiB gp3:100GiB gp3:50GiB:6000iops gp2:100GiB gp3:root io2' : 'nvme ssd nvme:400GB pd-ssd:100GiB pd-balanced:50GiB azure-p30 ceph-rbd:20GiB hdd')}`;
  const quota = () => `--quota ${pick('2GiB 2GiB 4GiB 8GiB')}`;
  const database = () => {
    const [mib, quotaGiB] = pick('150:2 500:2 1000:2 1500:2 1900:2 1000:8 3000:4 3000:8 6000:8').split(':');
    return `--database-size ${mib}MiB ${maybe(0.5, `--database-in-use ${Math.round(mib * pick('0.3 0.6 0.9'))}MiB`)} ${maybe(0.7, `--quota ${quotaGiB}GiB`)}`;
  };
  const hardware = (own = host()) => `${own} ${maybe(0.85, disk(own))} ${maybe(0.15, '--dedicated-host')}`;
  const growth = () =>
    `${maybe(0.3, `--growth ${pick('0% 10%/year 30%/year 5%')}`)} ${maybe(0.1, `--months ${pick('12 36')}`)}`;
  const setup = () =>
    `${maybe(0.25, `--distribution ${pick('kubeadm kubeadm k3s rke2 openshift talos')}`)} ${maybe(0.15, `--etcd-version ${pick('3.5 3.6')}`)} ${maybe(0.08, '--members 5')} ${maybe(0.08, `--peer-rtt-ms ${pick('1 5 20 45')}`)}`;

  const order = () => `${load()} ${maybe(0.75, `--provider ${pick('aws aws aws gcp azure metal')}`)} ${setup()}`;
  const own = () => `${load()} ${hardware()} ${maybe(0.5, quota())} ${setup()}`;
  const measured = () => `${nodes()} ${database()} ${maybe(0.6, hardware())} ${setup()}`;
  const whatIf = (size = nodes()) =>
    `${size} ${hardware()} --what-if nodes=${Math.min(5000, pick('2 3') * size.split(' ')[1])}`;
  const disks = () =>
    `${load()} --disk ${pick('nvme,ssd,gp3,io2 gp3,io2 gp2:100GiB,gp3 pd-balanced,pd-ssd nvme,ssd,hdd')}`;
  const managed = () =>
    `--provider ${pick('eks gke aks')} ${random.float() < 0.5 ? load() : `--database-size ${pick('1GiB 3GiB 5GiB')}`}`;
  const profile = () =>
    `--profile ${pick('event-flood kubectl-apply-storm lease-churn')} ${maybe(0.5, nodes())} ${maybe(0.5, hardware())}`;
  const KINDS = [
    order,
    own,
    measured,
    own,
    disks,
    order,
    own,
    whatIf,
    measured,
    own,
    order,
    managed,
    own,
    disks,
    profile,
  ];
  return Array.from({ length: count }, (_, i) =>
    `${KINDS[i % KINDS.length]()} ${growth()}`.trim().replaceAll(/ +/g, ' '),
  );
}
