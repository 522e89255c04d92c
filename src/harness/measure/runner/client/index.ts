/**
 * The load generator's etcd client. `lean` is used for measurements, and `grpc-js` is the standard client for
 * cross-checks.
 */
import { createSecureContext } from 'node:tls';
import type { Clock } from '../../../../common/base/clock.ts';
import { tcpNetwork, tlsNetwork } from '../../../../common/wire/index.ts';
import { withBackupLists } from './backup-lists.ts';
import { leanLoadClient } from './lean.ts';
import { withStreamedLists } from './streamed-lists.ts';
import type { LoadClient, LoadClientOptions } from './types.ts';

export { withOwnLeases } from './own-leases.ts';
export type { ChangedTtl, ListMethod, LoadCaller, LoadClient, LoadError, LoadWatch } from './types.ts';

export type ClientKind = 'lean' | 'grpc-js';

/** Connection options. Must be serializable, because the runner sends them to the generator processes. */
export interface ConnectOptions extends LoadClientOptions {
  readonly client: ClientKind;
  /** Lists try RangeStream before Range. */
  readonly streamsLists?: boolean;
}

export async function connectLoadClient(options: ConnectOptions, clock: Clock): Promise<LoadClient> {
  const plain = await connect(options, clock);
  const client = options.streamsLists ? withStreamedLists(plain, clock) : plain;
  return options.listed?.length ? withBackupLists(client, options.listed) : client;
}

async function connect(options: ConnectOptions, clock: Clock): Promise<LoadClient> {
  // Import lazily: grpc-js is larger than the rest of a load generator.
  if (options.client === 'grpc-js') return (await import('./grpc-js.ts')).grpcJsLoadClient(options);
  const { tls } = options;
  if (tls === undefined) return leanLoadClient(options, clock, tcpNetwork());
  // A Buffer that was sent between processes arrives as a Uint8Array, which Node's TLS does not accept.
  const pem = (part: Uint8Array | undefined): Buffer | undefined =>
    part === undefined ? undefined : Buffer.from(part);
  const secureContext = createSecureContext({ ca: pem(tls.ca), cert: pem(tls.cert), key: pem(tls.key) });
  const insecureSkipVerify = tls.insecureSkipVerify === true;
  return leanLoadClient(options, clock, tlsNetwork({ secureContext, insecureSkipVerify }));
}
