/** Checks of certificates, encryption and access. */
import { membersLacking, passesIf, type CheckRule } from './check.ts';

export const certificates: CheckRule<'certificates', { member: string; days: number; hasExpired: boolean }> = {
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
    const withTls = facts.endpoints.filter(({ usesTls }) => usesTls);
    const outcome = passesIf(first.days >= limit, membersLacking(withTls, 'certificateEndsAtMs'));
    return { ...outcome, ...first, needed: limit, hasExpired: first.days < 0 };
  },
};

const SECURITY = 'etcd documentation, "Transport security model"';

export const plainHttp: CheckRule<'encrypted connections', { exposed: string[] }> = {
  id: 'encrypted connections',
  source: SECURITY,
  check({ facts }) {
    if (facts.endpoints.length === 0) return undefined;
    const plain = facts.endpoints.filter(({ usesTls }) => !usesTls);
    const exposed = plain.filter(({ isLoopback }) => !isLoopback).map(({ member }) => member);
    return { ...passesIf(exposed.length === 0), exposed, isLimited: exposed.length === 0 && plain.length > 0 };
  },
};

export const openPort: CheckRule<'closed client port', { exposed: string[] }> = {
  id: 'closed client port',
  source: SECURITY,
  check({ facts }) {
    if (facts.endpoints.every(({ acceptsAnybody }) => acceptsAnybody === undefined)) return undefined;
    const open = facts.endpoints.filter(({ acceptsAnybody }) => acceptsAnybody);
    const exposed = open.filter(({ isLoopback }) => !isLoopback).map(({ member }) => member);
    if (exposed.length === 0 && open.length > 0) return { verdict: 'pass', exposed, isLimited: true };
    return { ...passesIf(exposed.length === 0, membersLacking(facts.endpoints, 'acceptsAnybody')), exposed };
  },
};

export const encryption: CheckRule<'encryption at rest'> = {
  id: 'encryption at rest',
  source: 'Kubernetes documentation, "Encrypting data at rest"',
  check: ({ facts }) => facts.secretsAreEncrypted !== undefined && passesIf(facts.secretsAreEncrypted),
};
