/** Checks of who can read the data. */
import { countOf } from '../../../results/run/index.ts';
import { lacking, outcome, unlessUnread, type CheckRule } from './check.ts';

export const certificates: CheckRule = {
  id: 'certificates',
  limit: 'certificateDays',
  check({ facts }, limit) {
    const ends = facts.endpoints
      .flatMap(({ member, certificateEndsAtMs }) =>
        certificateEndsAtMs === undefined ? [] : [{ member, days: (certificateEndsAtMs - facts.atMs) / 86_400_000 }],
      )
      .sort((a, b) => a.days - b.days);
    const [first] = ends;
    if (first === undefined) return undefined;
    const isGood = first.days >= limit;
    const when = first.days < 0 ? 'has expired' : `expires in ${countOf(Math.floor(first.days), 'day')}`;
    const text = `The certificate of ${first.member} ${when}${isGood ? '' : ': etcdmark runbook renew-certificates'}`;
    const withTls = facts.endpoints.filter(({ usesTls }) => usesTls);
    return unlessUnread(outcome(isGood, text), 'certificate', lacking(withTls, 'certificateEndsAtMs'));
  },
};

const SECURITY = 'etcd documentation, "Transport security model"';

export const plainHttp: CheckRule = {
  id: 'encrypted connections',
  source: SECURITY,
  check({ facts }) {
    if (facts.endpoints.length === 0) return undefined;
    const plain = facts.endpoints.filter(({ usesTls, isLoopback }) => !usesTls && !isLoopback);
    const local = facts.endpoints.filter(({ usesTls }) => !usesTls);
    const text =
      plain.length > 0
        ? `${names(plain)} ${plain.length === 1 ? 'sends' : 'send'} everything unencrypted over the network`
        : local.length > 0
          ? 'Plain HTTP, but only on this machine'
          : 'All members use TLS';
    return { ...outcome(plain.length === 0, text), isLimited: plain.length === 0 && local.length > 0 };
  },
};

export const openPort: CheckRule = {
  id: 'closed client port',
  source: SECURITY,
  check({ facts }) {
    const known = facts.endpoints.filter(({ acceptsAnybody }) => acceptsAnybody !== undefined);
    if (known.length === 0) return undefined;
    const open = known.filter(({ acceptsAnybody, isLoopback }) => acceptsAnybody === true && !isLoopback);
    if (open.length === 0 && known.some(({ acceptsAnybody }) => acceptsAnybody)) {
      return { ...outcome(true, 'Every user of this machine can connect without a certificate'), isLimited: true };
    }
    const text =
      open.length === 0
        ? 'No member answers others without a certificate'
        : `${names(open)} ${open.length === 1 ? 'answers' : 'answer'} everybody who reaches the port: set --client-cert-auth, or close it with a firewall`;
    return unlessUnread(outcome(open.length === 0, text), 'answer', lacking(facts.endpoints, 'acceptsAnybody'));
  },
};

export const encryption: CheckRule = {
  id: 'encryption at rest',
  source: 'Kubernetes documentation, "Encrypting data at rest"',
  check({ facts: { secretsAreEncrypted } }) {
    if (secretsAreEncrypted === undefined) return undefined;
    const text = secretsAreEncrypted
      ? 'Secrets are encrypted'
      : 'Secrets are stored as plain text: set --encryption-provider-config of kube-apiserver';
    return outcome(secretsAreEncrypted, text);
  },
};

function names(endpoints: readonly { readonly member: string }[]): string {
  return endpoints.map(({ member }) => member).join(', ');
}
