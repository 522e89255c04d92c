/** What an endpoint is, from the answers of scripted members. */
import { describe, expect, it } from 'vitest';
import { apiErrorFrom, GrpcCode } from '../../../../src/common/api/index.ts';
import { GIB } from '../../../../src/common/base/byte-units.ts';
import { EndpointError, parseEndpoint } from '../../../../src/harness/measure/cluster/control/index.ts';
import { MemberPin } from '../../../../src/harness/measure/cluster/control/member-pin.ts';
import { memberScraper } from '../../../../src/harness/measure/cluster/metrics/source.ts';
import { alarmsOf } from '../../../../src/harness/measure/cluster/running/alarms.ts';
import { databaseFromStatus } from '../../../../src/harness/measure/cluster/running/databases.ts';
import { askEndpoint } from '../../../../src/harness/measure/cluster/running/endpoint.ts';

const LIST = [1n, 2n, 3n].map((id) => ({ id, name: `m${id}`, clientUrls: [`http://m${id}:2379`], peerUrls: [] }));
const DOWN = 0n;

/** Each new connection reaches the next of `ids`. */
function scripted(address, ids, list = () => LIST) {
  const counts = { connections: 0 };
  const connect = () => {
    const memberId = ids[counts.connections++ % ids.length];
    const answer = async (rest) => {
      if (memberId === DOWN) throw new EndpointError(address, 'lost', 'closed the connection', true);
      return { header: { memberId, clusterId: 9n }, ...rest() };
    };
    return { status: () => answer(() => ({})), memberList: () => answer(() => ({ members: list() })) };
  };
  return { endpoints: [parseEndpoint(address)], at: connect, counts, ...connect() };
}

async function ask(...args) {
  const control = scripted(...args);
  const { kind, members } = await askEndpoint(control, false);
  return [kind, members.map(({ id }) => id).join(''), control.counts.connections];
}

describe('an endpoint', () => {
  it.each([
    ['a member’s own address needs one connection', 'm2:2379', [2n], ['voter', '2', 1]],
    ['a forwarded port is a voter', 'localhost:1', [2n], ['voter', '2', 9]],
    ['a balancer is asked until each member has answered', 'lb:1', [1n, 1n, 2n, 2n, 3n], ['balancer', '123', 5]],
    ['a member that is down costs a bounded number of connections', 'lb:1', [1n, DOWN, 3n], ['balancer', '13', 49]],
    ['nothing but dropped connections is unreachable', 'lb:1', [DOWN], ['unreachable', '', 1]],
  ])('%s', async (_, address, ids, expected) => {
    expect(await ask(address, ids)).toEqual(expected);
  });

  it('is a balancer even if all members advertise its address', async () => {
    const list = () => LIST.map((member) => ({ ...member, clientUrls: ['http://lb:1'] }));
    expect(await ask('lb:1', [1n, 2n, 3n], list)).toEqual(['balancer', '123', 5]);
  });

  it('is a learner if it refuses to list the members', async () => {
    const refuse = () => {
      throw apiErrorFrom(GrpcCode.FAILED_PRECONDITION, 'etcdserver: rpc not supported for learner');
    };
    expect(await ask('m4:2379', [4n], refuse)).toEqual(['learner', '4', 1]);
  });

  it('is a proxy or kine if it lists no ID, but may be a real member named kine', async () => {
    const listing = (name, id) => ask('db:2379', [7n], () => [{ name, id, clientUrls: ['http://db:2379'] }]);
    expect((await listing('kine', 7n))[0]).toBe('voter');
    expect((await listing('proxy-host', 0n))[0]).toBe('proxy');
    await expect(listing('kine', 0n)).rejects.toThrow(/^db:2379 is kine, .* etcdmark probe DIRECTORY$/);
  });
});

describe('a reading', () => {
  const metricsOf = (id) => Promise.resolve(`etcd_server_id{server_id="${id}"} 1\n`);

  it('does not count for a member whose ID it lacks', async () => {
    const scrape = memberScraper({ metricsUrl: '', id: 'a' });
    await expect(scrape(() => metricsOf('b'))).rejects.toThrow('another member');
    await expect(scrape(() => metricsOf('a'))).resolves.toContain('"a"');
  });

  it('is repeated behind a balancer until it has the right ID', async () => {
    const ids = ['b', 'c', 'a'];
    const scrape = memberScraper({ metricsUrl: '', id: 'a', isShared: true });
    await expect(scrape(() => metricsOf(ids.shift()))).resolves.toContain('"a"');
  });

  it('is repeated less often once the member was not found', async () => {
    const pin = new MemberPin('a');
    const connectionsUsed = async () => {
      let connections = 0;
      const request = { connect: () => () => connections++, send: async () => 'b', idOf: String, isDropped: Boolean };
      await expect(pin.ask(request)).rejects.toThrow('reached this member');
      return connections;
    };
    expect([await connectionsUsed(), await connectionsUsed()]).toEqual([24, 4]);
  });

  it.each([
    ['3.5.21', 0, undefined],
    ['3.6.5', 0, 2 * GIB],
    ['3.6.16', 16, 16],
    ['3.7.3', -1, -1],
  ])('of etcd %s with a quota of %d in its Status has the quota %s', (version, dbSizeQuota, quotaBytes) => {
    expect(databaseFromStatus({ version, dbSize: 1, dbSizeInUse: 1, dbSizeQuota }).quotaBytes).toBe(quotaBytes);
  });

  it('gives an alarm to the member that raised it, or to all if that is none of them', () => {
    const ids = ['a', 'b'];
    expect(ids.map((id) => alarmsOf(id, ids, ['memberID:11 alarm:NOSPACE ']))).toEqual([[], ['NOSPACE']]);
    expect(ids.map((id) => alarmsOf(id, ids, ['alarm:CORRUPT ']))).toEqual([['CORRUPT'], ['CORRUPT']]);
  });
});
