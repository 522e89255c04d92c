/** Makes a self-signed X.509 certificate like etcd's --auto-tls. `node:crypto` can sign but not write certificates. */
import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_kp_clientAuth,
  id_kp_serverAuth,
  KeyUsage,
  KeyUsageFlags,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509';

interface SelfSignedOptions {
  /** The names and IP addresses for which the certificate is valid. */
  readonly hosts: readonly string[];
  /** If set, the certificate has this common name and is also valid for client authentication. */
  readonly clientName?: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

const ORGANIZATION_NAME = '2.5.4.10';
const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';

/** Certificate and key as PEM. The key is an EC key on P-256. */
export function selfSignedCertificate(options: SelfSignedOptions): { readonly cert: string; readonly key: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const part = (type: string, utf8String: string): RelativeDistinguishedName =>
    new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value: new AttributeValue({ utf8String }) })]);
  const common = options.clientName === undefined ? [] : [part(COMMON_NAME, options.clientName)];
  const name = new Name([part(ORGANIZATION_NAME, 'etcd'), ...common]);
  const signatureAlgorithm = new AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    // The leading 1 keeps the serial number positive, and the 15 random bytes make it unique.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: name,
    validity: new Validity({ notBefore: new Date(options.notBeforeMs), notAfter: new Date(options.notAfterMs) }),
    subject: name,
    subjectPublicKeyInfo: AsnConvert.parse(publicKey.export({ type: 'spki', format: 'der' }), SubjectPublicKeyInfo),
    extensions: extensions(options),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), privateKey);
  const signatureValue = Uint8Array.from(signature).buffer;
  const certificate = new Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return {
    cert: new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString(),
    key: privateKey.export({ type: 'sec1', format: 'pem' }).toString(),
  };
}

function extensions({ hosts, clientName }: SelfSignedOptions): Extensions {
  const uses = clientName === undefined ? [id_kp_serverAuth] : [id_kp_serverAuth, id_kp_clientAuth];
  const { digitalSignature, keyEncipherment, keyCertSign, cRLSign } = KeyUsageFlags;
  const names = hosts.map((host) => new GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }));
  return new Extensions([
    // etcd's certificate has no keyCertSign. OpenSSL needs it to accept the certificate as --cacert.
    extension(id_ce_keyUsage, true, new KeyUsage(digitalSignature | keyEncipherment | keyCertSign | cRLSign)),
    extension(id_ce_extKeyUsage, false, new ExtendedKeyUsage(uses)),
    extension(id_ce_basicConstraints, true, new BasicConstraints({ cA: true })),
    extension(id_ce_subjectAltName, false, new SubjectAlternativeName(names)),
  ]);
}

function extension(extnID: string, critical: boolean, value: object): Extension {
  return new Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}
