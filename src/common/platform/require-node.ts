/** Throws if Node.js is too old. Import it first, because some dependencies fail with obscure errors as they load. */
import { OperationError } from '../base/errors.ts';
import { nodeVersionError } from './node-version.ts';

const message = nodeVersionError();
if (message !== undefined) throw new OperationError(message);
