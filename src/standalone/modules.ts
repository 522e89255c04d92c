/**
 * Loads the CommonJS modules that the standalone executable embeds as assets. Node.js itself runs only one embedded script, and
 * parsing all code as one script would slow down every start. No code is read from the filesystem.
 */
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path/posix';
import { getAsset } from 'node:sea';
import { compileFunction } from 'node:vm';

type Require = (specifier: string) => unknown;

const modules = new Map<string, { exports: unknown }>();

/** `name` is a compiled entry point, such as `server/serve-process.js`, or a chunk that one imports. */
export function requireEmbedded(name: string): unknown {
  const loaded = modules.get(name);
  if (loaded !== undefined) return loaded.exports;
  // No file can exist below the executable, so a package that looks for its own files finds none.
  const filename = join(process.execPath, name);
  const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
  const run = compileFunction(getAsset(`modules/${name}`, 'utf8'), parameters, { filename });
  const module = { exports: {} };
  modules.set(name, module);
  run.call(module.exports, module.exports, requireFrom(name), module, filename, dirname(filename));
  return module.exports;
}

function requireFrom(parent: string): Require {
  const require: Require = (specifier) => {
    if (specifier.startsWith('.')) return requireEmbedded(join(dirname(parent), specifier));
    if (!isBuiltin(specifier)) return requireEmbedded(`packages/${specifier}.js`);
    const builtin = process.getBuiltinModule(specifier);
    return specifier.replace('node:', '') === 'module' ? { ...builtin, createRequire: () => require } : builtin;
  };
  return require;
}
