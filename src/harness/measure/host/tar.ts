/**
 * Streams the entries of a tar archive without writing to disk. The `tar` package decodes the headers. Its parser is not
 * used, because it drops sparse files and everything after the first of several concatenated archives.
 */
import { dirname, relative } from 'node:path/posix';
import { Header, Pax, type HeaderData } from 'tar/core';
import { MIB } from '../../../common/base/byte-units.ts';
import { ByteReader } from './byte-reader.ts';

export type TarEntry = { readonly name: string } & (
  | {
      readonly kind: 'file';
      readonly sizeBytes: number;
      /** Readable only until the next entry is requested. Holes are left out, but a file with nothing else yields one block of zeros. */
      readonly chunks: AsyncIterable<Buffer> | Iterable<Buffer>;
    }
  | { readonly kind: 'link'; readonly target: string }
  /** A pipe or a device. */
  | { readonly kind: 'special' }
  /** Stands for the entries that may be missing, because the archive does not end with its end marker. */
  | { readonly kind: 'lost' }
);

const BLOCK_BYTES = 512;
/** Source: the limit of the `tar` package. */
const MAX_METADATA_BYTES = MIB;
/** Source: PATH_MAX on Linux. */
export const MAX_PATH_LENGTH = 4_096;
/** The flag for a further block of a sparse map. Source: GNU tar manual, "Old GNU Format". */
const IS_EXTENDED_AT = { header: 482, extension: 504 };

const METADATA_TYPE = /ExtendedHeader$|Long(?:Link)?path$/i;
const TYPES_WITHOUT_FILE = ['Directory', 'GNUDumpDir', 'TapeVolumeHeader'];
const SPECIAL_TYPES = ['FIFO', 'CharacterDevice', 'BlockDevice'];

/** Yields every entry except directories. As in POSIX, an unknown type is a file. Throws if an entry is cut off. */
export async function* tarEntries(source: AsyncIterable<Buffer>): AsyncGenerator<TarEntry, void> {
  const reader = new ByteReader(source);
  let overrides: HeaderData = {};
  let paxText = '';
  for (;;) {
    const hasEndMarker = (await reader.skipZeros()) >= BLOCK_BYTES;
    const block = await reader.read(BLOCK_BYTES);
    if (block.length === 0 && hasEndMarker) return;
    const header = block.length === BLOCK_BYTES ? new Header(block, 0, overrides) : undefined;
    if (header?.cksumValid !== true) {
      yield { kind: 'lost', name: '' };
      return;
    }
    const { type, size: sizeBytes = 0 } = header;
    let isExtended = type === 'SparseFile' && Boolean(block[IS_EXTENDED_AT.header]);
    while (isExtended) isExtended = Boolean((await reader.read(BLOCK_BYTES))[IS_EXTENDED_AT.extension]);
    const start = reader.offset;

    if (METADATA_TYPE.test(type)) {
      if (sizeBytes > MAX_METADATA_BYTES) throw new Error('a header is too large');
      // Extended attributes and names need not be valid UTF-8, and PAX records have their length in bytes.
      const bytes = await reader.read(sizeBytes);
      const text = bytes.toString();
      if (type === 'NextFileHasLongPath') overrides.path = text.split('\0', 1)[0]!;
      else if (type === 'NextFileHasLongLinkpath') overrides.linkpath = text.split('\0', 1)[0]!;
      else if (type !== 'GlobalExtendedHeader') [overrides, paxText] = [Pax.parseBytes(bytes, overrides), text];
    } else {
      const name = /^\d+ GNU\.sparse\.name=(.+)/m.exec(paxText)?.[1] ?? overrides.path ?? header.path ?? '';
      const target = overrides.linkpath ?? header.linkpath ?? '';
      if (Math.max(name.length, target.length) > MAX_PATH_LENGTH) throw new Error('a path is too long');
      const isSparse = type === 'SparseFile' || paxText.includes(' GNU.sparse.');
      if (/^\d+ GNU\.sparse\.major=1$/m.test(paxText)) await skipSparseMap(reader, start + sizeBytes);
      [overrides, paxText] = [{}, ''];
      if (type === 'SymbolicLink') yield { kind: 'link', name, target };
      else if (type === 'Link') {
        // A file that was added twice is stored as a hard link to itself.
        if (target !== name) yield { kind: 'link', name, target: relative(dirname(`/${name}`), `/${target}`) };
      } else if (SPECIAL_TYPES.includes(type)) yield { kind: 'special', name };
      else if (!TYPES_WITHOUT_FILE.includes(type)) {
        const chunks = reader.chunks(start + sizeBytes);
        const isOneHole = isSparse && reader.offset === start + sizeBytes;
        yield { kind: 'file', name, sizeBytes, chunks: isOneHole ? [Buffer.alloc(BLOCK_BYTES)] : chunks };
        // A consumer that stopped early may still have a read in flight.
        await chunks.return();
      }
    }
    const isComplete = await reader.skipTo(start + Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES);
    if (!isComplete) throw new Error('the archive is truncated');
  }
}

/** The map has a line with the number of regions, and two lines for each. Source: GNU tar manual, "PAX Format, Version 1.0". */
async function skipSparseMap(reader: ByteReader, endOffset: number): Promise<void> {
  let linesLeft = 1 + 2 * parseInt((await reader.peek(BLOCK_BYTES)).toString('latin1', 0, BLOCK_BYTES));
  while (linesLeft > 0) {
    const lines = (await reader.read(BLOCK_BYTES)).toString('latin1').split('\n').length - 1;
    if (lines === 0 || reader.offset > endOffset) throw new Error('the map of a sparse file is corrupt');
    linesLeft -= lines;
  }
}
