/**
 * Detects RangeStream support by calling it. The version is unreliable: grpc-proxy lacks it in front of etcd 3.7, and
 * the bundled server has it.
 */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { connectLoadClient, type LoadError } from './client/index.ts';
import { buildConnectOptions } from './generators.ts';

/** Whether every endpoint supports RangeStream. Throws OperationError for any status other than OK and Unimplemented. */
export async function supportsRangeStream(
  target: Target,
  control: ControlClient,
  key: ByteString,
  clock: Clock,
): Promise<boolean> {
  const options = await buildConnectOptions(target, control);
  for (const endpoint of target.endpoints) {
    const client = await connectLoadClient({ ...options, endpoints: [endpoint], connections: 1 }, clock);
    const error = await new Promise<LoadError | undefined>((answered) => {
      client.call({ method: 'range', request: { key }, isStreamed: true }, 0, clock.nowMs(), { answered });
    });
    client.close();
    if (error?.code === 'UNIMPLEMENTED') return false;
    if (error !== undefined)
      throw new OperationError(
        `cannot check whether ${endpoint} supports RangeStream: ${error.code}: ${error.message}`,
      );
  }
  return true;
}
