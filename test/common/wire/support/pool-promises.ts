import type { CallOptions, OutgoingMessage, PreparedMethod } from '../../../../src/common/wire/grpc/client-call.ts';
import type { ClientPool } from '../../../../src/common/wire/index.ts';

/** `ClientPool.unary` as a promise, which resolves to a copy of the response or rejects with GrpcError. */
export function callUnary(
  pool: ClientPool,
  method: PreparedMethod,
  message: OutgoingMessage,
  options?: CallOptions,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    pool.unary(method, message, options, (error, response) => {
      if (error === undefined) resolve(Buffer.from(response));
      else reject(error);
    });
  });
}

/** Resolves when every connection of the pool is ready. */
export function whenReady(pool: ClientPool): Promise<void> {
  return new Promise((resolve) => pool.onceReady(resolve));
}
