/**
 * The metadata of a call: an immutable list of names and values. Names are in lower case. The value of a name that ends in
 * `-bin` is bytes, which are sent as base64. Source: gRPC over HTTP/2, "Custom-Metadata".
 */
import { UsageError } from '../../base/errors.ts';

const NAME = /^[0-9a-z_.-]+$/;
const TEXT = /^[\x20-\x7e]*$/;

export class Metadata {
  static readonly empty = new Metadata([]);

  /** A flat list of alternating names and values, in wire format. */
  readonly fields: readonly string[];

  private constructor(fields: readonly string[]) {
    this.fields = fields;
  }

  /** Wraps received fields. The caller must not use the array any more. */
  static fromWire(fields: readonly string[]): Metadata {
    return fields.length === 0 ? Metadata.empty : new Metadata(fields);
  }

  /** Values are text, or bytes for a name that ends in `-bin`. Throws UsageError if gRPC does not allow a name or value. */
  static of(entries: Readonly<Record<string, string | Uint8Array>>): Metadata {
    let metadata = Metadata.empty;
    for (const [name, value] of Object.entries(entries)) metadata = metadata.with(name, value);
    return metadata;
  }

  /** A copy with one more entry at the end. */
  with(name: string, value: string | Uint8Array): Metadata {
    if (!NAME.test(name) || name.startsWith('grpc-')) {
      throw new UsageError(`metadata name ${JSON.stringify(name)} must match [0-9a-z_.-]+ and not start with grpc-`);
    }
    return new Metadata([...this.fields, name, toWireValue(name, value)]);
  }

  /** The first value of `name` as it was received, which is base64 for a `-bin` name. */
  get(name: string): string | undefined {
    const { fields } = this;
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  /** Every value of `name`, in order. */
  getAll(name: string): string[] {
    const values: string[] = [];
    for (const [key, value] of this) if (key === name) values.push(value);
    return values;
  }

  get size(): number {
    return this.fields.length / 2;
  }

  *[Symbol.iterator](): Generator<readonly [name: string, value: string]> {
    for (let i = 0; i < this.fields.length; i += 2) yield [this.fields[i]!, this.fields[i + 1]!];
  }
}

function toWireValue(name: string, value: string | Uint8Array): string {
  if (name.endsWith('-bin')) {
    if (typeof value === 'string') throw new UsageError(`metadata ${name}: the value of a -bin name must be bytes`);
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64').replace(/=+$/, '');
  }
  if (typeof value !== 'string')
    throw new UsageError(`metadata ${name}: the name of a value in bytes must end in -bin`);
  if (!TEXT.test(value) || value.trim() !== value) {
    throw new UsageError(`metadata ${name}: the value must be printable ASCII without outer spaces`);
  }
  return value;
}
