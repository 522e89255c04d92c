/** TLS credentials for a @grpc/grpc-js channel. */
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, credentials } from '@grpc/grpc-js';
import type { TlsOptions } from './settings.ts';

/** Without `tls` the channel is not encrypted. A Unix socket has no `host`. */
export function createChannelSecurity(
  tls: TlsOptions | undefined,
  host = '',
): { credentials: ChannelCredentials; options: ChannelOptions } {
  if (tls === undefined) return { credentials: credentials.createInsecure(), options: {} };
  // grpc-js would send an IP address as SNI, which RFC 6066 forbids. The certificate is still checked against the address.
  const isAddress = isIP(host) !== 0;
  return {
    credentials: credentials.createSsl(tls.ca, tls.key, tls.cert, {
      ...(tls.insecureSkipVerify === true && { rejectUnauthorized: false }),
      ...(isAddress && {
        checkServerIdentity: (_name: string, cert: PeerCertificate) => checkServerIdentity(host, cert),
      }),
    }),
    options: isAddress ? { 'grpc.ssl_target_name_override': 'localhost' } : {},
  };
}
