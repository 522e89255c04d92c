/** Streams the files of a zip archive without writing to disk. */
import { constants } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { Entry, ZipFile } from 'yauzl';

export const ZIP_START = 'PK\x03\x04';

/** The records after the list of files, including those of zip64. Source: PKWARE APPNOTE, 4.3.14 to 4.3.16. */
const MAX_END_RECORD_BYTES = 56 + 20 + 22;

export interface ZippedFile {
  /** Directory names end with a slash. */
  readonly name: string;
  /** The uncompressed size. A file that decompresses to more is corrupt. */
  readonly sizeBytes: number;
  /** False if the file is encrypted or uses an unsupported compression method. */
  readonly isReadable: boolean;
  /** The contents of a symbolic link are its target. */
  readonly isLink: boolean;
  chunks(): AsyncGenerator<Buffer>;
}

export interface Zip {
  readonly fileCount: number;
  files(): AsyncGenerator<ZippedFile>;
  /** Whether the list of files covers only a part of the archive, as in two concatenated ones. Call after `files`. */
  hasUnlistedData(): boolean;
  close(): void;
}

export async function openZip(path: string): Promise<Zip> {
  const { default: yauzl } = await import('yauzl');
  // Decoding the names would refuse absolute paths, which do no harm here.
  const zip = await yauzl.openPromise(path, { autoClose: false, decodeStrings: false });
  return {
    fileCount: zip.entryCount,
    async *files(): AsyncGenerator<ZippedFile> {
      for await (const entry of zip.eachEntry()) {
        yield {
          name: String(entry.fileName).replaceAll('\\', '/'),
          sizeBytes: entry.uncompressedSize,
          isReadable: entry.canDecodeFileData(),
          isLink: ((entry.externalFileAttributes >>> 16) & constants.S_IFMT) === constants.S_IFLNK,
          chunks: () => checkedChunks(zip, entry),
        };
      }
    },
    hasUnlistedData: () => zip.fileSize - Number(zip.readEntryCursor) - zip.comment.length > MAX_END_RECORD_BYTES,
    close: () => zip.close(),
  };
}

async function* checkedChunks(zip: ZipFile, entry: Entry): AsyncGenerator<Buffer> {
  let checksum = 0;
  for await (const chunk of (await zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
    checksum = crc32(chunk, checksum);
    yield chunk;
  }
  if (checksum !== entry.crc32) throw new Error('CRC mismatch');
}
