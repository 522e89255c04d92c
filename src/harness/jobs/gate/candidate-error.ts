/** The only gate error that depends on the commit under test. */
import { OperationError } from '../../../common/base/errors.ts';

/** The candidate cannot be started. Unlike other errors, this one may go away with the next commit. */
export class CandidateError extends OperationError {}
