/** TLS support: loading the certificate files from etcd's flags, opening client connections, and rejecting clients. */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isIP, type OnReadOpts } from 'node:net';
import {
  connect,
  createSecureContext,
  type ConnectionOptions,
  type DetailedPeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type SecureVersion,
  type Server as TlsServer,
  type TlsOptions,
  type TLSSocket,
} from 'node:tls';
import type * as Schema from '@peculiar/asn1-schema';
import type * as X509 from '@peculiar/asn1-x509';
import { asError, errorCode, errorMessage, OperationError, UsageError } from '../../base/errors.ts';
import type { Network } from '../../base/network.ts';
import { connectDuplex, remoteAddressOf } from './sockets.ts';

// ---------------------------------------------------------------- files

/** etcd's --cert-file, --key-file, --trusted-ca-file, --client-cert-auth, --client-crl-file, --cipher-suites, --tls-*-version. */
export interface ServerTlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  /** If set, every client must present a certificate signed by this CA. */
  readonly trustedCaFile?: string;
  readonly clientCertAuth?: boolean;
  readonly crlFile?: string;
  /** The allowed cipher suites, by their OpenSSL names. */
  readonly cipherSuites?: readonly string[];
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion;
  /** The certificate is self-signed, so other members cannot verify it. */
  readonly selfSigned?: boolean;
}

/** etcdctl's --cacert, --cert, --key, --insecure-skip-tls-verify. Without a CA file, the system's CAs are trusted. */
export interface ClientTlsFiles {
  readonly trustedCaFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly insecureSkipVerify?: boolean;
  /** An already loaded TLS context, used instead of the files. */
  readonly secureContext?: SecureContext;
  /** The name that the server's certificate must have, if it is not the endpoint's host. */
  readonly serverName?: string;
}

/** Throws OperationError if a file cannot be read or used. */
export function readServerTls(files: ServerTlsFiles): SecureContextOptions {
  // Only validate the revocation list here. It is read again for every connection.
  if (files.crlFile !== undefined) revokedSerials(files.crlFile);
  return checked(
    {
      cert: readPem(files.certFile),
      key: readPem(files.keyFile),
      ...(files.trustedCaFile === undefined ? {} : { ca: readPem(files.trustedCaFile) }),
      ...(files.cipherSuites === undefined ? {} : { ciphers: files.cipherSuites.join(':') }),
      minVersion: files.minVersion ?? 'TLSv1.2',
      ...(files.maxVersion === undefined ? {} : { maxVersion: files.maxVersion }),
    },
    files.certFile,
  );
}

/** The options of a server. Clients need a certificate if a CA file is given. Throws like `readServerTls`. */
export function serverTlsOptions(files: ServerTlsFiles): TlsOptions {
  if (files.clientCertAuth === true && files.trustedCaFile === undefined) {
    throw new UsageError('--client-cert-auth needs --trusted-ca-file');
  }
  const needsClientCert = files.trustedCaFile !== undefined;
  return { ...readServerTls(files), requestCert: needsClientCert, rejectUnauthorized: needsClientCert };
}

/**
 * Reads the certificates again before a handshake if their files have changed, as etcd does. While new files cannot be used, for
 * example because only the certificate was replaced and not yet the key, the old ones stay in use.
 */
export function followCertificates(server: TlsServer, files: ServerTlsFiles, onFailed: (error: Error) => void): void {
  const read = whenChanged([files.certFile, files.keyFile, files.trustedCaFile], () => readServerTls(files));
  // Prepended, so that the reload happens before the server's own listener starts the handshake.
  server.prependListener('connection', () => {
    try {
      const changed = read();
      if (changed !== undefined) server.setSecureContext(changed);
    } catch (error) {
      onFailed(asError(error));
    }
  });
}

/** Client TLS for peer connections. Reading `secureContext` reloads the certificates if their files have changed. */
export function followedClientTls(files: ClientTlsFiles): { readonly secureContext: SecureContext } {
  let secureContext = readClientTls(files);
  const read = whenChanged([files.certFile, files.keyFile, files.trustedCaFile], () => readClientTls(files));
  return {
    get secureContext() {
      try {
        secureContext = read() ?? secureContext;
      } catch {
        // Keep the old certificates if reloading fails. If they are no longer valid, the connection's error says so.
      }
      return secureContext;
    },
  };
}

/** Calls `read` only if one of the files has changed since the last call. */
function whenChanged<T>(files: readonly (string | undefined)[], read: () => T): () => T | undefined {
  const stateOf = (): string =>
    files
      .map((file) => (file === undefined ? undefined : statSync(file, { throwIfNoEntry: false })))
      .map((stats) => `${stats?.ino}:${stats?.size}:${stats?.mtimeMs}`)
      .join();
  let seen = stateOf();
  return () => {
    const now = stateOf();
    if (now === seen) return undefined;
    seen = now;
    return read();
  };
}

/** Throws OperationError if a file cannot be read or used. */
export function readClientTls(files: ClientTlsFiles): SecureContext {
  if (files.certFile !== undefined && files.keyFile === undefined) throw new UsageError('--cert needs --key');
  if (files.keyFile !== undefined && files.certFile === undefined) throw new UsageError('--key needs --cert');
  const options = {
    ...(files.trustedCaFile === undefined ? {} : { ca: readPem(files.trustedCaFile) }),
    ...(files.certFile === undefined ? {} : { cert: readPem(files.certFile) }),
    ...(files.keyFile === undefined ? {} : { key: readPem(files.keyFile) }),
    minVersion: 'TLSv1.2' as const,
  };
  return createSecureContext(checked(options, files.certFile ?? files.trustedCaFile ?? 'TLS'));
}

function readPem(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new OperationError(`TLS: ${errorMessage(error)}`);
  }
}

/** Verifies that the certificate matches the key, before they replace a working pair. */
function checked<T extends SecureContextOptions>(options: T, path: string): T {
  try {
    createSecureContext(options);
    return options;
  } catch (error) {
    throw new OperationError(`TLS: ${path}: ${errorMessage(error)}`);
  }
}

// ---------------------------------------------------------------- client connections

/**
 * Returns a network that connects over TLS to servers that support HTTP/2. Reads the certificate files once, and throws
 * OperationError if they cannot be read or used.
 */
export function tlsNetwork(files: ClientTlsFiles): Pick<Network, 'connect'> {
  const secureContext = files.secureContext ?? readClientTls(files);
  return {
    connect: ({ host, port }, onConnected) =>
      connectDuplex((onread) => {
        const name = files.serverName ?? host;
        // Node passes `onread` to the socket, but its types do not have it.
        const options: ConnectionOptions & { onread: OnReadOpts } = {
          host,
          port,
          secureContext,
          ALPNProtocols: ['h2'],
          rejectUnauthorized: files.insecureSkipVerify !== true,
          // The server name indication must not be an IP address (RFC 6066). Node checks the certificate for the address.
          ...(isIP(name) === 0 ? { servername: name } : {}),
          onread,
        };
        const socket = connect(options);
        socket.setNoDelay(true);
        socket.on('secureConnect', () => {
          if (socket.alpnProtocol === 'h2') onConnected();
          else socket.destroy(new OperationError('the server supports TLS but not HTTP/2 (no ALPN h2)'));
        });
        return socket;
      }, explainTlsError),
  };
}

/** OpenSSL's text for a server without TLS is misleading: 'wrong version number'. */
function explainTlsError(error: Error): Error {
  const isPlain = errorCode(error) === 'EPROTO' && error.message.includes('wrong version number');
  return isPlain ? new OperationError('the client uses TLS, the server does not') : error;
}

// ---------------------------------------------------------------- rejected clients

export interface RejectedConnection {
  /** `host:port`. The port is 0 if the client is gone. */
  readonly remoteAddress: string;
  /** The server name that the client requested (SNI), or an empty string. */
  readonly serverName: string;
  readonly error: Error;
}

interface TlsRejection {
  readonly crlFile?: string | undefined;
  /** An extra check for clients with a valid certificate. Return an error to reject the client. */
  readonly refuse?: (socket: TLSSocket) => Error | undefined;
  readonly onRejected: (connection: RejectedConnection) => void;
}

/**
 * Rejects clients that fail the handshake, present a revoked certificate or fail the `refuse` check. Call this before
 * adding other listeners: they still receive a rejected client's socket, but it is already destroyed.
 */
export function rejectClients(server: TlsServer, options: TlsRejection): void {
  const reject = (socket: TLSSocket, error: Error): void => {
    options.onRejected({ remoteAddress: remoteAddressOf(socket), serverName: requestedName(socket), error });
    socket.destroy();
  };
  server.on('tlsClientError', (error, socket) => reject(socket, error));
  server.on('secureConnection', (socket) => {
    const error = revocationError(socket, options.crlFile) ?? options.refuse?.(socket);
    if (error !== undefined) reject(socket, error);
  });
}

function requestedName(socket: TLSSocket): string {
  // Node's types omit that `servername` is `false` if the client sent no SNI name.
  const { servername } = socket as { servername?: string | false | null };
  return typeof servername === 'string' ? servername : '';
}

/**
 * Reads the revocation list for every connection, so changes apply at once. If it cannot be read, every client is
 * rejected.
 */
function revocationError(socket: TLSSocket, crlFile: string | undefined): Error | undefined {
  if (crlFile === undefined) return undefined;
  try {
    const serial = revokedSerialOf(socket, revokedSerials(crlFile));
    return serial === undefined ? undefined : new Error(`certificate ${serial} is revoked`);
  } catch (error) {
    return error as Error;
  }
}

/** Loads the ASN.1 libraries lazily. They take 80 ms to load, and are needed here only for a revocation list. */
const load = createRequire(import.meta.url);

/**
 * The serial numbers in a certificate revocation list (RFC 5280 section 5.1), in DER or PEM. Like etcd, this ignores the list's
 * signature and date, and a serial number revokes the certificates of every CA. Throws OperationError if the file is invalid.
 */
function revokedSerials(path: string): ReadonlySet<string> {
  const { AsnConvert } = load('@peculiar/asn1-schema') as typeof Schema;
  const { CertificateList } = load('@peculiar/asn1-x509') as typeof X509;
  const file = readPem(path);
  try {
    const { revokedCertificates = [] } = AsnConvert.parse(derOf(file), CertificateList).tbsCertList;
    return new Set(revokedCertificates.map(({ userCertificate }) => serialText(Buffer.from(userCertificate))));
  } catch {
    throw new OperationError(`TLS: ${path} is not a certificate revocation list`);
  }
}

/** The first revoked serial number in the client's certificate chain, in hexadecimal. */
function revokedSerialOf(socket: TLSSocket, revoked: ReadonlySet<string>): string | undefined {
  const seen = new Set<DetailedPeerCertificate>();
  // Walk the certificate chain up to the root, which is its own issuer. Node returns `{}` if there is no certificate.
  let certificate: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (certificate?.serialNumber !== undefined && !seen.has(certificate as DetailedPeerCertificate)) {
    if (revoked.has(withoutZeros(certificate.serialNumber))) return certificate.serialNumber;
    seen.add(certificate as DetailedPeerCertificate);
    certificate = certificate.issuerCertificate;
  }
  return undefined;
}

function derOf(file: Buffer): Buffer {
  const pem = /-----BEGIN X509 CRL-----([\s\S]*?)-----END X509 CRL-----/.exec(file.toString('latin1'));
  return pem === null ? file : Buffer.from(pem[1]!, 'base64');
}

function serialText(bytes: Buffer): string {
  return withoutZeros(bytes.toString('hex').toUpperCase());
}

function withoutZeros(hex: string): string {
  return hex.replace(/^0+/, '');
}
