/** Converts probe failures into actionable errors. */
import { DiskError } from '../../../common/base/disk.ts';
import { asError, errorMessage, OperationError } from '../../../common/base/errors.ts';
import { formatBytes } from '../../base/format/figures.ts';

interface FailedProbe {
  readonly path: string;
  readonly neededBytes: number;
  /** Whether the probe's directory still existed. */
  readonly directoryExists: boolean;
  /** The probe's directory, if it could not be removed. */
  readonly left: string | undefined;
}

/** Returns the error to throw: one line with the path, the cause and the fix. */
export function explainFailure(error: unknown, { path, neededBytes, directoryExists, left }: FailedProbe): Error {
  // Other errors are bugs of this program and keep their stack.
  if (directoryExists && !(error instanceof OperationError)) return asError(error);
  const rest = left === undefined ? '' : `; could not remove ${left}, which the next probe of this path will clean up`;
  const text = directoryExists
    ? causeText(error, formatBytes(neededBytes))
    : 'the directory was removed during the probe: use a directory that no other process deletes';
  return new OperationError(`${path}: ${text}${rest}`, { cause: error });
}

function causeText(error: unknown, needed: string): string {
  if (!(error instanceof DiskError)) return errorMessage(error);
  const at = `${error.code} in ${error.operation}`;
  switch (error.code) {
    case 'ENOSPC':
      return `the volume filled up during the probe (${at}): free ${needed}, or use --recipe fio-2300, which needs the least space`;
    case 'EDQUOT':
      return `the probe exceeded the disk quota (${at}): raise this user’s quota by ${needed}, or run as etcd’s user`;
    case 'EROFS':
      return `the filesystem became read-only during the probe (${at}): check the kernel log (dmesg) for errors`;
    case 'EIO':
      return `the device failed during the probe (${at}): check the kernel log (dmesg); etcd would also have stopped`;
    default:
      return error.message;
  }
}
