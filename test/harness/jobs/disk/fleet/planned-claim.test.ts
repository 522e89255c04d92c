/** What `fleet probe --storage-class --plan` claims, as a kubectl sees it that refuses the Job. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { runCli } from '../../../../support/cli.ts';
import { fileSaver, planned } from '../../plan/planned.ts';

const save = fileSaver();
const KUBECTL = `#!/bin/sh
case "$*" in
  *create*) cat > "$0.job"; exit 1 ;;
  *) echo '{"items":[]}' ;;
esac
`;

afterEach(() => {
  vi.unstubAllEnvs();
});

async function claimed(plan: unknown): Promise<string | undefined> {
  const job = save('kubectl.job', '');
  vi.stubEnv('PATH', `${dirname(save('kubectl', KUBECTL))}:/usr/bin:/bin`);
  await runCli([
    'fleet',
    'probe',
    '--kubernetes',
    '--storage-class=a',
    '--plan',
    save('plan.json', JSON.stringify(plan)),
  ]);
  return /"storage":"(\w+)"/.exec(readFileSync(job, 'utf8'))?.[1];
}

it.each([
  [['--nodes=5', '--disk=pd-ssd:337GiB'], '337Gi'],
  [['--nodes=5', '--what-if=nodes=10', '--disk=hdd,gp3:50GiB'], '50Gi'],
  [['--nodes=5', '--disk=gp3:1GiB,gp3:40GiB'], '40Gi'],
  // No disk is chosen, so the data alone gives the size.
  [['--nodes=5', '--disk=hdd'], '20Gi'],
])('sizes the PVC according to the capacity plan for the flags %j', async (flags, size) => {
  expect(await claimed(await planned(...flags))).toBe(size);
});
