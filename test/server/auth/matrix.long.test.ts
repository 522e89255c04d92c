/** Who may send which request. The golden file is recorded from etcd 3.6.16. */
import { afterAll, describe, expect, it } from 'vitest';
import { METHODS } from '../../../src/common/api/index.ts';
import { expectGolden } from '../../support/golden.ts';
import { describeWithNewEtcd } from '../../support/peers.ts';
import { Workbench, type Program } from '../e2e/clusters/support/workbench.ts';
import { accessMatrix, ROWS } from './matrix.ts';

const GOLDEN = 'auth/access-matrix.txt';
const bench = new Workbench();
afterAll(() => bench.close());

async function matrixOf(program: Program): Promise<string> {
  const { endpoint } = await bench.member({ program, flags: ['--bcrypt-cost=4'] }, program);
  return accessMatrix(endpoint);
}

describe('the access matrix (which user may call which method)', () => {
  it('covers every method except RangeStream and AuthDisable', () => {
    const missing = Object.keys(METHODS).filter((name) => !ROWS.some(({ method }) => method === name));
    // etcd 3.6 has no RangeStream. test/conformance/range-stream.long.test.ts checks its permissions.
    expect(missing).toEqual(['rangeStream', 'authDisable']);
  });

  it('is the same on the bundled server as on etcd', async () => {
    expectGolden(GOLDEN, await matrixOf('bundled'));
  });
});

describeWithNewEtcd('etcd', () => {
  it('still allows and denies each method as recorded in the access matrix', async () => {
    expectGolden(GOLDEN, await matrixOf('etcd'));
  });
});
