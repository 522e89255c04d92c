/** Replaces the package with which LMDB searches node_modules for its addon. */
export { loadEmbeddedAddon as default } from '../common/platform/embedded-addon.ts';
