/** The entry point of each worker thread in the standalone executable. The fragment of its URL names the thread's module. */
import { requireEmbedded } from './modules.ts';

requireEmbedded(new URL(import.meta.url).hash.slice(1));
