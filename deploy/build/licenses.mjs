import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the license and notice texts of the packages in a bundle's output, each after the names of the packages that have it. */
export function readLicenses(output) {
  const moduleIds = output.flatMap((chunk) => chunk.moduleIds ?? []);
  const packages = new Set(moduleIds.flatMap((id) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? []));
  const namesByText = new Map();
  for (const directory of [...packages].sort()) {
    const { name, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    const files = readdirSync(directory).filter((file) => /^(LICEN[CS]E|NOTICE)/i.test(file));
    const text = files.map((file) => readFileSync(join(directory, file), 'utf8')).join('\n') || `License: ${license}`;
    namesByText.set(text, [...(namesByText.get(text) ?? []), name]);
  }
  return [...namesByText].map(([text, names]) => `== ${names.join(', ')} ==\n\n${text.trim()}\n`).join('\n');
}
