/** Finds out which member wrote a line. A file can hold several members, and a member several files. */
import { basename } from 'node:path';
import { definedOf } from '../../../common/base/defined.ts';
import { UsageError } from '../../../common/base/errors.ts';
import type { MemberInfo } from '../../judge/diagnosis/schema.ts';
import type { Identity } from './messages.ts';

export interface Writer extends Identity {
  readonly index: number;
  /** The host, or the file without the endings of its rotation. */
  readonly place: string;
  firstMs: number;
}

const MOST_WRITERS = 500;

export class Writers {
  readonly #all: Writer[] = [];
  readonly #current = new Map<string, Writer>();

  /** Most lines do not say who wrote them: they belong to the last one that did in this place. */
  of(place: string, { id, name, version, electionMs }: Identity, file: string): Writer {
    const fits = (one: Writer): boolean => agree(one.id, id) && agree(one.name, name);
    let writer = this.#current.get(place);
    if (writer === undefined || !fits(writer)) {
      writer = this.#all.find((one) => one.place === place && fits(one));
      if (writer === undefined) this.#all.push((writer = { index: this.#all.length, place, firstMs: Infinity }));
      if (writer.index >= MOST_WRITERS) {
        throw new UsageError(`--log ${file} makes over ${MOST_WRITERS} members: give the logs of one cluster`);
      }
      this.#current.set(place, writer);
    }
    writer.id ??= id;
    writer.name ??= name;
    writer.version = version ?? writer.version;
    writer.electionMs = electionMs ?? writer.electionMs;
    return writer;
  }

  /** The member of each writer, by its index. */
  members(startMs: number): MemberInfo[] {
    const members: MemberInfo[] = [];
    for (const writer of this.#all) {
      const { id, place } = writer;
      const same = this.#all.filter((one) => one === writer || (id !== undefined && one.id === id));
      const told = <Key extends keyof Identity>(key: Key): Identity[Key] => same.findLast((one) => one[key])?.[key];
      const names = [told('name'), basename(place), id, place];
      members.push(
        members[same[0]!.index] ?? {
          name: names.find((one) => one && members.every(({ name }) => name !== one)) ?? `${place} ${writer.index}`,
          endpoint: '',
          loggedFromT: (Math.min(...same.map(({ firstMs }) => firstMs)) - startMs) / 1_000,
          ...definedOf({ id, version: told('version'), electionMs: told('electionMs') }),
        },
      );
    }
    return members;
  }
}

function agree(a: string | undefined, b: string | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}

/** logrotate adds a number or a date. The kubelet numbers the logs of a container in the folder of its pod. */
export function placeOf(file: string): string {
  if (file === '-') return 'the member';
  return file.replace(/(?:(?:\/etcd)?\/\d+)?\.(?:log|txt|json)(?:[.-][\d-]+)?(?:\.gz)?$/, '') || file;
}
