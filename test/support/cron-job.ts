/** The command and the variables of the container in deploy/backup-check.yaml. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

const manifest = parse(readFileSync(join(import.meta.dirname, '../../deploy/backup-check.yaml'), 'utf8'));
const [{ command, args, env }] = manifest.spec.jobTemplate.spec.template.spec.containers;

export const CRON_JOB: { readonly command: readonly string[]; readonly env: Readonly<Record<string, string>> } = {
  command: [...command, ...args],
  env: Object.fromEntries(env.map(({ name, value }) => [name, value])),
};
