/**
 * Replaces each compiled file of src/harness/vendor with a bundle of what it exports, and writes the licenses beside it. The packages
 * are then needed only for development.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** The distinct license and notice texts of the packages that contain these modules. */
function readLicenses(moduleIds) {
  const packages = new Set(moduleIds.flatMap((id) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? []));
  const files = [...packages].flatMap((directory) =>
    readdirSync(directory).flatMap((name) => (/^(LICENSE|NOTICE)/i.test(name) ? join(directory, name) : [])),
  );
  return [...new Set(files.map((file) => readFileSync(file, 'utf8')))].join('\n\n');
}

for (const source of readdirSync(at('src/harness/vendor'))) {
  const target = at(`dist/harness/vendor/${basename(source, '.ts')}`);
  const build = await rolldown({ input: at(`src/harness/vendor/${source}`), platform: 'node', tsconfig: false });
  const { output } = await build.write({ file: `${target}.js`, comments: false, minify: true });
  writeFileSync(`${target}.LICENSE`, readLicenses(output[0].moduleIds));
}
