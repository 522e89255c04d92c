// Measures the CPU time that the leader of a real etcd with TLS needs for a write, from which a plan takes its CPUs.
//
//   npm run bench -- plan-cpu [WRITES_PER_S...]
//
// Three members get updates of 3 kB, as many reads, and two watches. Needs `npm run peers` (or ETCD=path), and an idle machine.
import process from 'node:process';
import { ETCD, etcdmark } from './support/etcdmark.mjs';
import { savedProfile } from './support/planned-profile.mjs';

const rates = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [20, 200, 600, 1200];

for (const writesPerS of rates) {
  const phases = [{ name: 'load', kind: 'hold', duration: '10s' }];
  const profile = savedProfile({ writesPerS, readsPerS: writesPerS, valueBytes: 3000, phases });
  const { samples, total } = await etcdmark('run', profile, '--etcd', ETCD, '--members', '3', '--tls');
  const cpus = [...new Set(samples.map(({ member }) => member))].map((name) => {
    const own = samples.filter(({ member }) => member === name).flatMap(({ metrics }) => metrics.cpuPercent ?? []);
    return own.toSorted((a, b) => a - b)[own.length >> 1] / 100;
  });
  console.log(`${Math.round(total.ratePerS / 2)} writes/s: ${Math.max(...cpus).toFixed(2)} CPUs in the busiest member`);
}
