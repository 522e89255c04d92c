import { expect, it } from 'vitest';
import { MemoryCluster } from '../../support/memory-cluster.ts';
import { MemberClient } from '../support/member-client.ts';

it('applies concurrent membership changes one at a time, and rejects none of them', () => {
  const cluster = new MemoryCluster(1);
  const services = cluster.elect();
  const client = new MemberClient(services, cluster.clock);
  const { id } = services.member.parts;
  const added = client.unary('memberAdd', { peerUrls: ['http://new:1'], isLearner: true });
  const updates = [2, 3, 4].map((port) => client.unary('memberUpdate', { id, peerUrls: [`http://own:${port}`] }));
  cluster.clock.advance(2000);
  expect([added, ...updates].map(({ failure }) => failure)).toEqual([undefined, undefined, undefined, undefined]);
  const urls = updates.map(({ answer }) => answer!.members.find((member) => member.id === id)!.peerUrls[0]);
  expect(urls.sort()).toEqual(['http://own:2', 'http://own:3', 'http://own:4']);
});
