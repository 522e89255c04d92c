/** The entry point of a member's process. */
import { main } from './serve.ts';

process.exitCode = await main();
