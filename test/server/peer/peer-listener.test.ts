import type { PeerCertificate } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { isAllowed, type Caller } from '../../../src/server/peer/peer-listener.ts';

const caller = (subject: unknown, subjectaltname = '', authorized = true): Caller => ({
  authorized,
  getPeerCertificate: () => ({ subject, subjectaltname }) as PeerCertificate,
});
const commonNames = (...names: string[]) => ({ commonNames: names, hostnames: [] });
const hostnames = (...names: string[]) => ({ commonNames: [], hostnames: names });

describe('the allowlist for peer certificates', () => {
  it('accepts any peer if no allowed names are configured', () => {
    expect(isAllowed(caller({}, '', false), commonNames())).toBe(true);
  });

  it('matches only the last common name of a certificate that has several', () => {
    expect(isAllowed(caller({ CN: 'm2' }), commonNames('m1', 'm2'))).toBe(true);
    expect(isAllowed(caller({ CN: ['m9', 'm2'] }), commonNames('m2'))).toBe(true);
    expect(isAllowed(caller({ CN: ['m2', 'm9'] }), commonNames('m2'))).toBe(false);
    expect(isAllowed(caller({ CN: 'm3' }), commonNames('m1', 'm2'))).toBe(false);
    expect(isAllowed(caller({}), commonNames('m1'))).toBe(false);
  });

  it('matches allowed hostnames against subject alternative names, not the common name', () => {
    const named = caller({ CN: 'm1' }, 'DNS:a.example.org, DNS:*.b.example.org, IP Address:127.0.0.1');
    expect(isAllowed(named, hostnames('x.b.example.org'))).toBe(true);
    expect(isAllowed(named, hostnames('c.example.org', '127.0.0.1'))).toBe(true);
    expect(isAllowed(named, hostnames('m1'))).toBe(false);
  });

  it('refuses certificates that the CA has not signed', () => {
    expect(isAllowed(caller({ CN: 'm1' }, 'DNS:m1', false), commonNames('m1'))).toBe(false);
    expect(isAllowed(caller({ CN: 'm1' }, 'DNS:m1', false), hostnames('m1'))).toBe(false);
  });
});
