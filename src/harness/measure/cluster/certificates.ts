/** Sets up mutual TLS for started members as kubeadm does, with separate trust for clients and peers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TlsOptions } from './control/index.ts';

export interface MemberTls {
  readonly flags: readonly string[];
  readonly client: TlsOptions;
  readonly peer: TlsOptions;
}

/** A restored backup may have authentication enabled, in which case etcd uses the common name as the user name. */
const USER = 'root';
const DAY_MS = 24 * 3_600_000;
/** Longer than any run. */
const VALID_DAYS = 365;

/** Each certificate is its own CA. `dir` must be readable only by its owner. */
export async function makeCertificates(dir: string, wallMs: number): Promise<MemberTls> {
  // Imported only if needed, because loading the library takes 80 ms.
  const { selfSignedCertificate } = await import('../../../common/wire/transport/self-signed.ts');
  const make = (purpose: 'client' | 'peer'): Omit<MemberTls, 'peer'> => {
    const { cert, key } = selfSignedCertificate({
      hosts: ['127.0.0.1'],
      clientName: purpose === 'client' ? USER : purpose,
      // Backdate the certificate, in case the clock is set back during a run.
      notBeforeMs: wallMs - DAY_MS,
      notAfterMs: wallMs + VALID_DAYS * DAY_MS,
    });
    const [certFile, keyFile] = [join(dir, `${purpose}.crt`), join(dir, `${purpose}.key`)];
    writeFileSync(certFile, cert, { mode: 0o600 });
    writeFileSync(keyFile, key, { mode: 0o600 });
    const flags = [
      `cert-file=${certFile}`,
      `key-file=${keyFile}`,
      `trusted-ca-file=${certFile}`,
      'client-cert-auth=true',
    ];
    return {
      flags: flags.map((flag) => (purpose === 'peer' ? `--peer-${flag}` : `--${flag}`)),
      client: { ca: Buffer.from(cert), cert: Buffer.from(cert), key: Buffer.from(key) },
    };
  };
  const [clientTls, peerTls] = [make('client'), make('peer')];
  return { flags: [...clientTls.flags, ...peerTls.flags], client: clientTls.client, peer: peerTls.client };
}
