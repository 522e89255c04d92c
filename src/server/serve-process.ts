/** The entry point of a member's process. */
import { EXIT } from '../common/platform/process.ts';
import { main } from './serve.ts';

// A member whose event loop runs empty before it has stopped has failed.
process.exitCode = EXIT.operationError;
// No top-level await, because the standalone executable runs this file as CommonJS.
void main().then((exitCode) => (process.exitCode = exitCode));
