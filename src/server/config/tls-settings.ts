/** Reads the TLS flags: files, protocol versions, cipher suites, and which members may connect. */
import { getCiphers, type SecureVersion } from 'node:tls';
import { OperationError } from '../../common/base/errors.ts';
import type { ServerTlsFiles } from '../../common/wire/transport/tls.ts';

/** TLS restrictions for all ports. Unset fields use OpenSSL's defaults. */
export interface TlsLimits {
  /** Cipher suite names in OpenSSL's notation. */
  readonly cipherSuites?: readonly string[];
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion;
}

/** Go does not let anyone choose the cipher suites of TLS 1.3. --cipher-suites only affects TLS 1.2. */
const TLS13_SUITES = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'];

const VERSIONS: Readonly<Record<string, SecureVersion>> = { 'TLS1.2': 'TLSv1.2', 'TLS1.3': 'TLSv1.3' };

/** Throws OperationError for combinations that etcd refuses. */
export function tlsLimits(suites: string, min: string, max: string): TlsLimits {
  const minVersion = version('tls-min-version', min);
  const maxVersion = version('tls-max-version', max);
  if (minVersion === 'TLSv1.3' && maxVersion === 'TLSv1.2') {
    throw new OperationError('min version (TLS1.3) is greater than max version (TLS1.2)');
  }
  const named = suites.split(',').filter((suite) => suite !== '');
  if (named.length > 0 && minVersion === 'TLSv1.3') {
    throw new OperationError('cipher suites cannot be configured when only TLS1.3 is enabled');
  }
  const cipherSuites = [...named.map(openSslName), ...(maxVersion === 'TLSv1.2' ? [] : TLS13_SUITES)];
  return {
    ...(named.length === 0 ? {} : { cipherSuites }),
    // TLS 1.2 is already the default minimum.
    ...(minVersion === undefined || minVersion === 'TLSv1.2' ? {} : { minVersion }),
    ...(maxVersion === undefined ? {} : { maxVersion }),
  };
}

function version(flag: string, text: string): SecureVersion | undefined {
  if (text === '') return undefined;
  const known = Object.hasOwn(VERSIONS, text) ? VERSIONS[text] : undefined;
  if (known === undefined)
    throw new OperationError(`--${flag}: unexpected TLS version "${text}"; use TLS1.2 or TLS1.3`);
  return known;
}

/** Turns Go's `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` into OpenSSL's `ECDHE-RSA-AES128-GCM-SHA256`. */
function openSslName(suite: string): string {
  if (TLS13_SUITES.includes(suite)) return suite;
  const name = suite
    .replace(/^TLS_(RSA_WITH_)?/, '')
    .replace('_WITH_', '_')
    .replace('_CBC_', '_')
    .replace(/AES_(\d+)/, 'AES$1')
    .replace(/(CHACHA20_POLY1305)(_SHA256)?$/, '$1')
    .replaceAll('_', '-');
  if (!suite.startsWith('TLS_') || !getCiphers().includes(name.toLowerCase())) {
    throw new OperationError(`--cipher-suites: unexpected TLS cipher suite "${suite}"`);
  }
  return name;
}

/** The TLS flags of one port. Flags that are not set are empty. */
export interface TlsFlags {
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile: string;
  readonly crlFile: string;
  readonly clientCertAuth: boolean;
  /** Whether to generate a self-signed certificate if none is configured. */
  readonly isAuto: boolean;
}

/** Undefined if the port has no certificate. Throws OperationError if a file is missing. */
export function tlsFiles(prefix: '' | 'peer-', flags: TlsFlags, limits: TlsLimits): ServerTlsFiles | undefined {
  const { certFile, keyFile, trustedCaFile, crlFile, clientCertAuth, isAuto } = flags;
  if (certFile === '' && keyFile === '') {
    if (clientCertAuth && !isAuto)
      throw new OperationError(`--${prefix}client-cert-auth needs --${prefix}cert-file and --${prefix}key-file`);
    return undefined;
  }
  if (certFile === '' || keyFile === '') {
    throw new OperationError(`--${prefix}cert-file and --${prefix}key-file must be set together`);
  }
  if (clientCertAuth && trustedCaFile === '') {
    throw new OperationError(`--${prefix}client-cert-auth needs --${prefix}trusted-ca-file`);
  }
  // As in etcd, clients must show a certificate if a trusted CA is set.
  return {
    certFile,
    keyFile,
    ...(trustedCaFile === '' ? {} : { trustedCaFile }),
    ...(crlFile === '' ? {} : { crlFile }),
    clientCertAuth: clientCertAuth || trustedCaFile !== '',
    ...limits,
  };
}

/** The client certificate for outgoing peer connections, if it differs from the peer port's certificate. */
export interface DialCertificate {
  readonly certFile: string;
  readonly keyFile: string;
}

export function dialCertificate(certFile: string, keyFile: string): DialCertificate | undefined {
  if ((certFile === '') !== (keyFile === '')) {
    throw new OperationError('--peer-client-cert-file and --peer-client-key-file must be set together');
  }
  return certFile === '' ? undefined : { certFile, keyFile };
}

/**
 * A peer's certificate must match one of these names. If both lists are empty, any certificate from the CA is accepted.
 */
export interface AllowedPeers {
  readonly commonNames: readonly string[];
  readonly hostnames: readonly string[];
}

/** Throws OperationError if both are set, as etcd does. */
export function allowedPeers(commonNames: string, hostnames: string): AllowedPeers {
  const names = (text: string): string[] => text.split(',').filter((name) => name !== '');
  const allowed = { commonNames: names(commonNames), hostnames: names(hostnames) };
  if (allowed.commonNames.length > 0 && allowed.hostnames.length > 0) {
    throw new OperationError('--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive');
  }
  return allowed;
}
