/** The entry point of a member's process. */
import { main } from './serve.ts';

// No top-level await, because the standalone executable runs this file as CommonJS.
void main().then((exitCode) => (process.exitCode = exitCode));
