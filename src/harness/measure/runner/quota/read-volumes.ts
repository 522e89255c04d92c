/** Reads the free space on the volumes of a running cluster's members on this host. */
import type { RunningMember } from '../../cluster/running/read-members.ts';
import { type EtcdVolume, readFreeBytes } from '../../host/etcd-volumes.ts';
import { readClaimedBytes } from '../../host/space-budget.ts';
import { attempt } from '../../host/tree.ts';
import type { MemberSize, MemberVolume } from './member-size.ts';

type Members = readonly Pick<RunningMember, 'name' | 'volumes'>[];

/** Returns a function that adds a new reading of their volumes to members' sizes. `atStart` are from before the command's first write. */
export function volumeReader(members: Members, atStart: Members): (sizes: readonly MemberSize[]) => MemberSize[] {
  const onDevice = (of: Members, device: number): EtcdVolume[] =>
    of.flatMap(({ volumes = [] }) => volumes.filter((volume) => volume.device === device));
  // The path leads through the member's process, which can exit.
  const lastFreeBytes = new Map<number, number>();
  const read = ({ directory, path, device, freeBytes: firstBytes }: EtcdVolume): MemberVolume => {
    const freeBytes = attempt(() => readFreeBytes(path)) ?? lastFreeBytes.get(device) ?? firstBytes;
    lastFreeBytes.set(device, freeBytes);
    const stored = onDevice(members, device);
    return {
      directory,
      freeBytes: freeBytes - readClaimedBytes(device),
      startFreeBytes: onDevice(atStart, device)[0]?.freeBytes ?? firstBytes,
      wals: stored.filter(({ holds }) => holds === 'wal').length,
      copies: stored.length,
    };
  };
  return (sizes) => {
    const byDevice = new Map<number, MemberVolume>();
    return sizes.map((size) => {
      const { volumes = [] } = members.find(({ name }) => name === size.member) ?? {};
      const sized = volumes.filter(({ freeBytes }) => freeBytes < Infinity);
      return { ...size, volumes: sized.map((one) => byDevice.getOrInsertComputed(one.device, () => read(one))) };
    });
  };
}
