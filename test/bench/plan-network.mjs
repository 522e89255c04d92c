// Compares the latency that a plan predicts from the peer RTT with that of three etcd members behind delayed links.
//
//   npm run bench -- plan-network [--etcd PATH] [--rtts-ms 20,33,45,65,80,140]
//
// 50 CI jobs run for 15 s at each RTT, with the plan's timeouts. The plan predicts two round trips for a write, and four for the slowest
// read. The rule for reads was derived from these runs, except those at 33 and 45 ms.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';

const { values: args } = parseArgs({
  options: {
    etcd: { type: 'string', default: process.env.ETCD ?? 'etcd' },
    'rtts-ms': { type: 'string', default: '20,33,45,65,80,140' },
  },
});

async function etcdmark(...words) {
  const main = join(import.meta.dirname, '../../dist/main.js');
  const { stdout, stderr } = await execaNode(main, [...words, '--jobs=50', '--members=3', '--json', '--quiet'], {
    reject: false,
  });
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

for (const rttMs of args['rtts-ms'].split(',')) {
  const { network, settings } = await etcdmark('plan', '--disk=gp3', `--peer-rtt-ms=${rttMs}`);
  const timeouts = settings
    .filter(({ setting }) => /heartbeat|election/.test(setting))
    .map(({ setting, recommended }) => `--${setting}=${recommended}`);
  const output = mkdtempSync(join(tmpdir(), 'etcdmark-network-'));
  const flags = [`--etcd=${args.etcd}`, `--link-rtt-ms=${rttMs}`, '--duration=15s', `--output=${output}`];
  const { total, operations } = await etcdmark('run', 'ci-200-jobs', ...flags, ...timeouts).finally(() =>
    rmSync(output, { recursive: true }),
  );
  const { p50, p99 } = total.responseMs;
  console.log(
    `RTT ${rttMs} ms: the plan predicts ${network.followerWriteMs} to ${network.slowestReadMs} ms (${network.verdict}); etcd has p50 ${p50.toFixed(0)} ms and p99 ${p99.toFixed(0)} ms`,
  );
  for (const [name, { responseMs }] of Object.entries(operations)) console.log(`  ${name}: p99 ${responseMs.p99} ms`);
  if (network.verdict === (p99 < network.limitMs ? 'fail' : 'pass')) process.exitCode = 1;
}
