/** The one error of a gate that depends on the commit under test. */
import { OperationError } from '../../common/base/errors.ts';

/** The candidate cannot be started. Unlike other errors, that may be over with the next commit. */
export class CandidateError extends OperationError {}
