import { afterAll, describe, expect, it } from 'vitest';
import { apiError } from '../../../../src/common/api/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { compareKeys } from '../../../../src/harness/measure/backup/compare.ts';
import { inspectBackup, type Inspection } from '../../../../src/harness/measure/backup/inspect.ts';
import { connectControl, type ControlClient } from '../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type StartedSpec } from '../../../../src/harness/measure/cluster/index.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

const options = { clock: realClock(), signal: new AbortController().signal };
const value = (text: string): Uint8Array => Buffer.from(text);

type Keys = Readonly<Record<string, string>>;

/** Writes one revision, so that different contents have the same revision. */
const write = (control: ControlClient, keys: Keys): Promise<unknown> =>
  control.txn({ success: Object.entries(keys).map(([key, text]) => ({ requestPut: { key, value: value(text) } })) });

async function backUp(control: ControlClient): Promise<Inspection> {
  const bytes = Buffer.concat(await Array.fromAsync(await control.snapshot({}), ({ blob }) => Buffer.from(blob)));
  const read = (into: Uint8Array, at: number): number => bytes.copy(into, 0, at);
  return inspectBackup({ read, sizeBytes: () => bytes.length }, true, options.signal);
}

function testComparison(specOf: () => StartedSpec): void {
  const stops: (() => unknown)[] = [];
  afterAll(() => Promise.all(stops.map((stop) => stop())));

  async function memberWith(keys: Keys): Promise<ControlClient> {
    const target = await startTarget(specOf(), options);
    const control = connectControl(target.connection);
    stops.push(
      () => control.close(),
      () => target.stop(),
    );
    await write(control, keys);
    return control;
  }

  it('finds a missing, an extra and a changed key, also if it may not hash', async () => {
    const [whole, fewer, changed] = await Promise.all([
      memberWith({ a: '1', b: '2' }),
      memberWith({ a: '1' }),
      memberWith({ a: '1', b: '3' }),
    ]);
    const [backup, smallBackup] = [await backUp(whole), await backUp(fewer)];
    const denied = ({ range }: ControlClient) => ({
      range,
      hashKV: () => Promise.reject(apiError('permissionDenied')),
    });
    for (const access of [(control: ControlClient) => control, denied]) {
      expect(await compareKeys(backup, access(whole), options)).toBeUndefined();
      expect(await compareKeys(backup, access(fewer), options)).toBe('the restored member has 1 of 2 keys');
      expect(await compareKeys(smallBackup, access(whole), options)).toMatch('a key that is not in the backup');
      expect(await compareKeys(backup, access(changed), options)).toBe('a restored key has a different value');
    }
    const withoutIndex = { range: fewer.range, hashKV: whole.hashKV };
    expect(await compareKeys(backup, withoutIndex, options)).toBe('the restored member has 1 of 2 keys');
  });

  it('confirms a backup with history at its revision, without reading a value', async () => {
    const control = await memberWith({ kept: '1', rewritten: '1', gone: '1', 'gone later': '1' });
    const { id } = await control.leaseGrant({ ttl: 3_600 });
    await control.put({ key: 'leased', value: value('1'), lease: id });
    await control.deleteRange({ key: 'gone' });
    const uncompacted = await backUp(control);
    const counting: Parameters<typeof compareKeys>[1] = {
      hashKV: control.hashKV,
      range: (request) => (request.countOnly ? control.range(request) : Promise.reject(new Error('read a value'))),
    };
    expect(await compareKeys(uncompacted, counting, options)).toBeUndefined();

    await write(control, { rewritten: '2' });
    await control.compact({ revision: 5, physical: true });
    const compacted = await backUp(control);
    await write(control, { rewritten: '3' });
    await control.deleteRange({ key: 'gone later' });
    const backup = await backUp(control);
    await control.leaseRevoke({ id });
    expect(await compareKeys(compacted, control, options)).toBeUndefined();
    expect(await compareKeys(backup, counting, options)).toBeUndefined();
    expect(await compareKeys({ ...backup, revision: 8 }, control, options)).toBe('the restored member has 2 of 3 keys');
  });
}

describe('comparing a backup with the bundled server', () => testComparison(() => ({ kind: 'bundled', members: 1 })));

describeWithPeers(['etcd'], 'comparing a backup with a real etcd', () =>
  testComparison(() => ({ kind: 'etcd', binary: peerPath('etcd'), members: 1 })),
);
