/**
 * Reads the member list from the JSON values in a database's `members` bucket. Source: etcd,
 * server/etcdserver/api/membership.
 */
import { byteStringFrom } from '../../../common/base/bytes.ts';
import { readBolt, type BoltReader } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';

export interface StoredMember {
  /** Hexadecimal member ID. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

interface MemberJson {
  readonly name?: string;
  readonly peerURLs?: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

/** Returns an empty list if the database cannot be read. */
export function membersInDirectory(dataDirectory: string): StoredMember[] {
  try {
    const file = nodeDisk().open(`${dataDirectory}/member/snap/db`, 'read');
    try {
      return storedMembers(readBolt(file));
    } finally {
      file.close();
    }
  } catch {
    return [];
  }
}

/** Throws BoltDamage. */
export function storedMembers(bolt: BoltReader): StoredMember[] {
  return [...bolt.entries('members')].map(({ key, value }) => {
    const {
      name = '',
      peerURLs: peerUrls = [],
      clientURLs: clientUrls = [],
      isLearner = false,
    } = JSON.parse(Buffer.from(value).toString('utf8')) as MemberJson;
    return { id: byteStringFrom(key), name, peerUrls, clientUrls, isLearner };
  });
}
