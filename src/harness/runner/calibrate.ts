/** Measures the ceiling of the load generator on this machine: its rate against a server that does nothing. */
import { execaNode } from 'execa';
import type { Clock } from '../../common/base/clock.ts';
import { OperationError } from '../../common/base/errors.ts';
import { composeProfile, parseProfile } from '../workload/index.ts';
import { compiledEntry } from '../../common/platform/process.ts';
import { CONNECT_DEFAULTS, Generators, START_AFTER_MS } from './generators.ts';
import type { ClientKind } from './client/index.ts';
import { sum } from '../results/stats/index.ts';

/** Time for V8 to optimize the generator's code. Source: assumed. */
const WARMUP_S = 0.5;
const DURATION_S = 2;

export interface Calibration {
  /** Puts of 256 bytes, sent by 1,000 clients that each wait for their answer. */
  readonly ceilingPerS: number;
  readonly cpuUsPerOp: number;
}

interface CalibrateOptions {
  readonly client: ClientKind;
  readonly clock: Clock;
  readonly workers?: number;
}

export async function calibrate({ client, clock, workers }: CalibrateOptions): Promise<Calibration> {
  const server = execaNode(compiledEntry('harness/runner/worker/null-server-process.js'), {
    stdio: ['ignore', 'ignore', 'inherit'],
    ipc: true,
    nodeOptions: [],
    detached: true,
    reject: false,
  });
  let generators: Generators | undefined;
  try {
    const port = await server.getOneMessage().catch(() => undefined);
    if (typeof port !== 'number') throw new OperationError('calibration failed: the null server did not start');
    generators = new Generators(clock, { workers });
    const connect = { ...CONNECT_DEFAULTS, client, endpoints: [`127.0.0.1:${port}`] };
    await generators.prepareLoad({ connect, profile: puts(), seed: 1, prefix: '/calibration' });
    await generators.run(clock.nowMs() + START_AFTER_MS);
    const { loads: reports } = await generators.finish();
    const measured = reports.flatMap(({ classes }) => classes).filter(({ phase }) => phase === 1);
    const requests = sum(reports, (report) => report.requests);
    return {
      ceilingPerS: sum(measured, ({ completed }) => completed) / DURATION_S,
      cpuUsPerOp: sum(reports, ({ cpuUs }) => cpuUs) / requests,
    };
  } finally {
    await generators?.quit();
    server.kill('SIGKILL');
    await server;
  }
}

function puts() {
  const written = {
    schemaVersion: 1,
    name: 'calibration',
    description: 'as many Puts as the generator can send',
    warmup: `${WARMUP_S}s`,
    phases: [{ name: 'calibrate', kind: 'hold', duration: `${DURATION_S}s` }],
    objects: { key: { resource: 'keys', size: '256B', entropy: 1 } },
    sources: [
      {
        name: 'puts',
        model: 'mixed',
        object: 'key',
        reads: 0,
        pick: 'sequential',
        arrivals: { kind: 'closed', clients: 1000 },
      },
    ],
  };
  return composeProfile(parseProfile(written, 'calibration'), () => undefined);
}
