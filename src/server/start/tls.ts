/** A member's self-signed certificates, and the client certificate that it presents to its peers. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import type { Logger } from '../../common/platform/log.ts';
import { followedClientTls } from '../../common/wire/transport/tls.ts';
import type { ServerTlsFiles } from '../../common/wire/transport/tls.ts';
import type { MemberConfig } from '../config/member-config.ts';
import type { MemberUrl } from '../config/values.ts';

const YEAR_MS = 365 * 24 * 3_600_000;

/**
 * For --auto-tls and --peer-auto-tls: makes missing certificates and adds them to the configuration. They are stored in the
 * data directory, as in etcd. `nowMs` is Unix time.
 */
export async function withAutoTls(config: MemberConfig, nowMs: number, log: Logger): Promise<MemberConfig> {
  const selfSigned = async (
    purpose: 'client' | 'peer',
    urls: readonly MemberUrl[],
    given: ServerTlsFiles | undefined,
  ): Promise<ServerTlsFiles> => {
    if (given !== undefined) {
      log.warn(`ignoring ${purpose} auto TLS since certs given`);
      return given;
    }
    const directory = join(config.dataDir, 'fixtures', purpose);
    const notAfterMs = nowMs + config.selfSignedValidityYears * YEAR_MS;
    const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') };
    if (!existsSync(files.certFile) || !existsSync(files.keyFile)) {
      // Imported only if needed, because loading the library takes 80 ms.
      const { selfSignedCertificate } = await import('../../common/wire/transport/self-signed.ts');
      const made = selfSignedCertificate({ hosts: urls.map(({ host }) => host), notBeforeMs: nowMs, notAfterMs });
      save(directory, files, made);
      log.warn('automatically generate certificates', {
        'certificate-validity-bound-not-after': new Date(notAfterMs).toISOString(),
        path: files.certFile,
      });
    }
    return { ...files, ...config.tlsLimits, selfSigned: true };
  };
  const clientUrls = [...config.listenClientUrls, ...config.listenClientHttpUrls];
  return {
    ...config,
    clientTls: config.clientAutoTls ? await selfSigned('client', clientUrls, config.clientTls) : config.clientTls,
    peerTls: config.peerAutoTls ? await selfSigned('peer', config.listenPeerUrls, config.peerTls) : config.peerTls,
  };
}

function save(
  directory: string,
  files: { readonly certFile: string; readonly keyFile: string },
  made: { readonly cert: string; readonly key: string },
): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(files.certFile, made.cert);
    writeFileSync(files.keyFile, made.key, { mode: 0o600 });
  } catch (error) {
    throw new OperationError(`cannot save a certificate in ${directory}: ${errorMessage(error)}`);
  }
}

/**
 * TLS options for outgoing peer connections. They use the peer port's CA and, unless a client certificate is
 * configured, its certificate. Undefined if the peer port does not use TLS.
 */
export function peerClientTls(
  config: Pick<MemberConfig, 'peerTls' | 'peerDialCertificate'>,
): ConnectionOptions | undefined {
  const { peerTls } = config;
  if (peerTls === undefined) return undefined;
  const { certFile, keyFile } = config.peerDialCertificate ?? peerTls;
  const { trustedCaFile, selfSigned } = peerTls;
  const followed = followedClientTls({ certFile, keyFile, ...(trustedCaFile !== undefined && { trustedCaFile }) });
  // Use Object.assign, because a spread would lose the getter that returns the latest certificates.
  return selfSigned === true ? Object.assign(followed, { rejectUnauthorized: false }) : followed;
}
