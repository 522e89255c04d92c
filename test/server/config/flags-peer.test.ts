/** Compares the table of flags with `etcd --help`. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { findFlag, FLAGS } from '../../../src/server/config/flags.ts';
import { from, versionOfBinary } from '../../support/peer-version.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

/** Not in the table. */
const ELSEWHERE = new Set(['config-file', 'version', 'help']);

/** Flags whose defaults changed in 3.6. */
const CHANGED_DEFAULTS = new Set(['discovery-fallback', 'experimental-backend-bbolt-freelist-type', 'v2-deprecation']);
const hasTheirDefaults = from('3.6');

/** The default of each flag in the help, or undefined if it shows none. */
function listedFlags(): Map<string, string | undefined> {
  const help = execFileSync(peerPath('etcd'), ['--help'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
  const listed = new Map<string, string | undefined>();
  for (const [, name, initial] of help.matchAll(/^ +--([a-z0-9-]+)(?: '([^']*)')?/gm)) {
    if (!ELSEWHERE.has(name!)) listed.set(name!, initial);
  }
  return listed;
}

describeWithPeers(['etcd'], 'the flags of a real etcd', () => {
  it('are all known to the bundled server', () => {
    const listed = [...listedFlags().keys()];
    expect(listed.length).toBeGreaterThan(60);
    expect(listed.filter((name) => findFlag(name) === undefined)).toEqual([]);
  });

  it('have the default values that the bundled server assumes for the flags that it does not support', () => {
    const isNew = hasTheirDefaults(versionOfBinary(peerPath('etcd')));
    const wrong = [...listedFlags()].flatMap(([name, initial]) => {
      if (CHANGED_DEFAULTS.has(name) && !isNew) return [];
      const spec = FLAGS[findFlag(name)!];
      return 'refused' in spec && initial !== undefined && initial !== spec.initial
        ? [`--${name}: ${initial}, not ${spec.initial}`]
        : [];
    });
    expect(wrong).toEqual([]);
  });
});
