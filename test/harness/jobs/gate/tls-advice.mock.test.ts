/** The advice to add --tls is given only if following it makes the gate measure. */
import { expect, it, vi } from 'vitest';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, findPeer } from '../../../support/peers.ts';
import { fileSaver } from '../plan/planned.ts';

vi.mock('../../../../src/harness/jobs/gate/measure/measure.ts', async (original) => ({
  ...(await original()),
  measureGate: ({ candidate }) => Promise.reject(new UsageError(`measures [${candidate.flags.join(' ')}]`)),
}));

const save = fileSaver();
const CIPHERS = '--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
let files = 0;

function gate(added: string, ...flags: string[]) {
  const side = (text: string): string => `${findPeer('etcd')} config=${save(`${++files}.txt`, `--max-wals=3 ${text}`)}`;
  const sides = [`--baseline=${side('')}`, `--candidate=${side(added)}`];
  return runCli(['gate', ...sides, '--profile=gate/one-writer', '--live-etcd-at-risk', ...flags]);
}

describeWithPeers(['etcd'], 'a gate between two files', () => {
  it('advises --tls for a TLS setting, and then measures that setting', async () => {
    expect(await gate(CIPHERS)).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('To test cipher-suites, add --tls'),
    });
    const { stderr } = await gate(CIPHERS, '--tls');
    expect([stderr.includes(CIPHERS), stderr.includes('add --tls')]).toEqual([true, false]);
  });

  it('gives that advice before it measures other settings', async () => {
    expect((await gate(`${CIPHERS} --max-snapshots=3`)).stderr).toMatch(/add --tls[^]*measures/);
  });

  it('does not advise --tls for a difference that stays untested', async () => {
    expect(await gate('--wal-dir=/mnt/wal')).toMatchObject({
      exitCode: 3,
      stdout: expect.not.stringContaining('--tls'),
    });
  });
});
