/** The first argument of a child process of the standalone executable. The name of a module and its V8 flags follow. */
export const EMBEDDED_ENTRY = '--embedded-entry';
