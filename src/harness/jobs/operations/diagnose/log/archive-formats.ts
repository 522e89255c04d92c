/** Detects archives and compressed or encrypted files, so that a log inside one is never skipped silently. */
import { ZIP_START } from '../../../../measure/host/zip.ts';
import { TALOS_SUPPORT } from '../../../../results/diagnosis/talos.ts';
import type { SkipReason } from '../input-entries.ts';

/** The offset and the magic bytes of each format, in Latin-1. Source: the specifications of the formats. */
const SIGNATURES = [
  ['zip', 0, ZIP_START],
  ['tar', 257, 'ustar\0'],
  ['tar', 257, 'ustar  \0'],
  ['gzip', 0, '\x1f\x8b'],
  ['compress', 0, '\x1f\x9d'],
  ['xz', 0, '\xfd7zXZ\0'],
  ['zstd', 0, '\x28\xb5\x2f\xfd'],
  ['bzip2', 4, '1AY&SY'],
  ['lz4', 0, '\x04\x22\x4d\x18'],
  ['lzip', 0, 'LZIP\x01'],
  ['lzop', 0, '\x89LZO'],
  ['7z', 0, '7z\xbc\xaf\x27\x1c'],
  ['rar', 0, 'Rar!\x1a\x07'],
  ['age', 0, 'age-encryption.org/v1'],
  ['age', 0, '-----BEGIN AGE ENCRYPTED FILE-----'],
] as const;

type ArchiveFormat = (typeof SIGNATURES)[number][0];

/** Some formats have no magic bytes, and a damaged file may have lost them. */
export const ARCHIVE_EXTENSION = /\.(?:zip|tar|tgz|xz|txz|zst|bz2|lz4|lzma|br|7z|rar|age|gpg)$/i;

/** A V7 tar header has no magic bytes, only a name followed by octal numbers. */
const V7_TAR_HEADER = /^[^\0][^]{98}\0(?:[0-7 ]{6}[0-7 \0]{2}){3}[0-7 \0]{32}/;

/** `head` is the start of a file, after one layer of gzip has been removed. */
export function detectArchiveFormat(head: Buffer): ArchiveFormat | undefined {
  if (V7_TAR_HEADER.test(head.toString('latin1', 0, 156))) return 'tar';
  return SIGNATURES.find(([, at, magic]) => head.toString('latin1', at, at + magic.length) === magic)?.[0];
}

/** Matches bbolt's magic number, or the checksum record that opens a WAL file. Stored values can quote any log line. */
export function isEtcdDataFile(head: Buffer): boolean {
  return /^(?:.{32}edda0ced|0.0{12}[08].0804)/.test(head.toString('hex', 0, 20));
}

/** Source: systemd, "Journal File Format". */
export function isBinaryJournal(head: Buffer): boolean {
  return head.toString('latin1', 0, 8) === 'LPKSHHRH';
}

/** A journal stores short fields uncompressed, so these show whether etcd wrote to it. */
export const ETCD_JOURNAL_FIELD =
  /(?:_COMM|SYSLOG_IDENTIFIER|_SYSTEMD_UNIT|CONTAINER_NAME)=[\w.-]{0,100}(?:etcd|k3s|k0s)|etcdserver\//;

export const BINARY_JOURNAL: SkipReason = {
  why: 'is a binary systemd journal with entries from etcd',
  next: 'Replace the file with the output of journalctl --file FILE -o json, and try again.',
};

export const EXTRACT_STEP = 'Replace the file with its extracted contents, and try again.';

export function explainSkippedArchive(format: ArchiveFormat | undefined): SkipReason {
  if (format === 'age') {
    return {
      why: 'is encrypted with age, the default for Talos 1.14 support bundles',
      next: `Decrypt the file if you have the key, or save the logs again: ${TALOS_SUPPORT}`,
      isErrorIfAlone: true,
    };
  }
  if (format === 'zip' || format === 'tar') {
    return {
      why: `is a ${format} archive, which cannot be read from inside another archive`,
      next: 'Save the archive as a separate file, and pass that to --log.',
      isErrorIfAlone: format === 'zip',
    };
  }
  return {
    why: `is in an unsupported archive or compression format${format ? ` (${format})` : ''}`,
    next: EXTRACT_STEP,
    isErrorIfAlone: true,
  };
}
