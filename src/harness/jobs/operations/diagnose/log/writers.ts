/** Attributes log lines to members. One file can contain several members, and one member can span several files. */
import { basename } from 'node:path';
import { definedOf } from '../../../../../common/base/defined.ts';
import { UsageError } from '../../../../../common/base/errors.ts';
import { DISTRIBUTIONS, type DistributionId } from '../../../../measure/host/distributions.ts';
import type { MemberInfo } from '../../../../results/diagnosis/schema.ts';
import type { Identity } from './messages.ts';

/** Where a line was found. */
export interface LineLocation {
  readonly file: string;
  /** The file name without its rotation suffix, or the section name. */
  readonly place: string;
  /** The host or pod that the line names. */
  readonly origin?: string | undefined;
  /** The node whose directory contains the file. */
  readonly node?: string | undefined;
  /** The distribution, as inferred from the program or directory name. */
  readonly runBy?: DistributionId | undefined;
}

export interface Writer extends Identity, LineLocation {
  readonly index: number;
  firstMs: number;
  lines: number;
  /** For each other writer, how many of this writer's lines it had already logged. */
  readonly repeated: Map<number, number>;
}

const MAX_WRITERS = 500;
/** k3s and RKE2 name a member after its host, plus this suffix. */
const RANCHER_NAME_SUFFIX = /-[\da-f]{8}$/;

export class Writers {
  readonly #all: Writer[] = [];
  readonly #current = new Map<string, Writer>();

  /** Most lines do not name their author, so they are attributed to the last writer identified in the same place. */
  of(location: LineLocation, identity: Identity): Writer {
    const { id, name, version, electionMs, heartbeatMs } = identity;
    const key = locationKey(location);
    const fits = (candidate: Writer): boolean => agree(candidate.id, id) && agree(candidate.name, name);
    let writer = this.#current.get(key);
    if (writer === undefined || !fits(writer)) {
      writer = this.#all.find((candidate) => locationKey(candidate) === key && fits(candidate));
      if (writer === undefined) {
        writer = { ...location, index: this.#all.length, firstMs: Infinity, lines: 0, repeated: new Map() };
        this.#all.push(writer);
      }
      if (writer.index >= MAX_WRITERS) {
        throw new UsageError(
          `with --log ${location.file}, the logs cover more than ${MAX_WRITERS} members: pass the logs of one cluster only`,
        );
      }
      this.#current.set(key, writer);
    }
    writer.id ??= id;
    writer.name ??= name;
    writer.hasOldLog ??= identity.hasOldLog;
    writer.version = version ?? writer.version;
    writer.heartbeatMs = heartbeatMs ?? writer.heartbeatMs;
    writer.electionMs = electionMs ?? writer.electionMs;
    writer.distribution ??= location.runBy ?? identity.distribution;
    writer.dataDirectory = identity.dataDirectory ?? writer.dataDirectory;
    writer.walDirectory = identity.walDirectory ?? writer.walDirectory;
    return writer;
  }

  /** Whether two writers could be the same member, given what is known so far. */
  canBeSame(a: Writer, index: number): boolean {
    const b = this.#all[index]!;
    return (
      agree(a.id, b.id) &&
      agree(a.name, b.name) &&
      agree(a.node, b.node) &&
      (a.file !== b.file || agree(a.origin, b.origin))
    );
  }

  /** Finds the member that another program refers to: the one on the same host, or else the one with the closest file path. */
  nearestTo(location: LineLocation): Writer {
    if (location.node !== undefined) return this.of(location, {});
    const { file, origin, runBy } = location;
    const shared = (path: string): number => [...`${file}\0`].findIndex((char, i) => char !== path[i]);
    const hostAliases = (candidate: Writer): unknown[] => [
      candidate.origin,
      candidate.name,
      candidate.name?.replace(RANCHER_NAME_SUFFIX, ''),
      candidate.name?.replace(RANCHER_NAME_SUFFIX, '').split('.')[0],
      candidate.place.replace(/^etcd-/, ''),
    ];
    const named = this.#all.find((candidate) => origin !== undefined && hostAliases(candidate).includes(origin));
    // A server never reports on another server's etcd.
    const isElsewhere = (candidate: Writer): boolean =>
      candidate.runBy === undefined ? RANCHER_NAME_SUFFIX.test(candidate.name ?? '') : candidate.origin !== undefined;
    const near = this.#all.filter(
      (candidate) => runBy === undefined || origin === undefined || !isElsewhere(candidate),
    );
    const writer = named ?? near.toSorted((a, b) => shared(b.file) - shared(a.file))[0] ?? this.of(location, {});
    writer.distribution ??= runBy;
    return writer;
  }

  /** Whether etcd logged anything on this host or in this place. */
  has(host: string): boolean {
    return this.#current.has(host);
  }

  /** Returns the member of each writer, indexed like the writers. */
  members(startMs: number): MemberInfo[] {
    const members: MemberInfo[] = [];
    const firsts: number[] = [];
    for (const writer of this.#all) {
      const earlier = this.#all.find((candidate) => candidate.index < writer.index && this.#isSame(writer, candidate));
      firsts.push(earlier === undefined ? writer.index : firsts[earlier.index]!);
    }
    for (const writer of this.#all) {
      const same = this.#all.filter(({ index }) => firsts[index] === firsts[writer.index]);
      const lastKnown = <Key extends keyof Identity>(key: Key): Identity[Key] =>
        same.findLast((candidate) => candidate[key])?.[key];
      const id = lastKnown('id');
      const place = writer.origin ?? writer.place;
      const names = [same.find(({ node }) => node)?.node, lastKnown('name'), basename(place), id, place];
      const distribution = lastKnown('distribution');
      const dataDirectory = lastKnown('dataDirectory') ?? (distribution && DISTRIBUTIONS[distribution].dataDirectory);
      const firstMs = Math.min(...same.map((candidate) => candidate.firstMs));
      members.push(
        members[firsts[writer.index]!] ?? {
          name:
            names.find((alias) => alias && members.every(({ name }) => name !== alias)) ?? `${place} ${writer.index}`,
          endpoint: '',
          loggedFromT: firstMs === Infinity ? 0 : (firstMs - startMs) / 1_000,
          ...definedOf({
            id,
            version: lastKnown('version'),
            hasOldLog: lastKnown('hasOldLog'),
            electionMs: lastKnown('electionMs'),
            heartbeatMs: lastKnown('heartbeatMs'),
          }),
          ...definedOf({ distribution, dataDirectory, walDirectory: lastKnown('walDirectory') }),
        },
      );
    }
    return members;
  }

  /** Two writers are the same member if they share an ID, or one's lines are mostly duplicates of the other's. */
  #isSame(writer: Writer, earlier: Writer): boolean {
    if (writer.id !== undefined && writer.id === earlier.id) return true;
    const repeated = writer.repeated.get(earlier.index) ?? 0;
    return 2 * repeated > Math.min(writer.lines, earlier.lines) && this.canBeSame(writer, earlier.index);
  }
}

function locationKey({ node, origin, place }: LineLocation): string {
  return node ?? origin ?? place;
}

function agree(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}

/** The kubelet writes pod logs to `NAMESPACE_POD_UID/etcd/N.log`, and symlinks them as `POD_NAMESPACE_etcd-ID.log`. */
const POD_LOG_PATH = /(?:^|\/)(?:[^/_]+_([^/_]+)_[\da-f-]+\/etcd\/\d+|([^/_]+)_[^/_]+_etcd-[\da-f]+)\.log[^/]*$/;
/** The path of etcd's logs in an OpenShift must-gather. */
const MUST_GATHER_PATH = /\/pods\/([^/]+)\/etcd\/etcd\/logs\//;

/** Extracts the name of the etcd pod from a log file's path. */
export function extractPodName(file: string): string | undefined {
  return (POD_LOG_PATH.exec(file) ?? MUST_GATHER_PATH.exec(file))?.slice(1).find(Boolean);
}

/** Strips the extension from a path, along with the number or date that logrotate appends. */
export function normalizeLogPath(file: string): string {
  if (file === '-') return 'the member';
  return (
    extractPodName(file) ??
    (file.replace(/(?:(?:\/etcd)?\/\d+)?\.(?:log|txt|json|csv)(?:[.-][\d-]+)?(?:\.gz)?$/, '') || file)
  );
}
