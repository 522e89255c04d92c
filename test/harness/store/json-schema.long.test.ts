/** What releases have stored and printed is valid by the JSON Schemas once it is read, and has an answer for scripts. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { SCHEMA_KINDS } from '../../../src/harness/results/kinds.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { runCli } from '../../support/cli.ts';

const RELEASES = join(import.meta.dirname, '../../golden/released');
const stored = readdirSync(RELEASES, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.json'))
  .map((name) => JSON.parse(readFileSync(join(RELEASES, name), 'utf8')) as object);
const printed = JSON.parse(
  gunzipSync(readFileSync(join(import.meta.dirname, 'printed-by-087bb78.json.gz'))).toString(),
) as object[];
const results = [...stored, ...printed] as { kind?: string; verdict?: string }[];

it.each(SCHEMA_KINDS)(
  'the JSON Schema for %s accepts results from earlier releases, but not an empty result',
  async (kind) => {
    const { stdout } = await runCli(['report', '--schema', kind]);
    const schema = z.fromJSONSchema(JSON.parse(stdout) as z.core.JSONSchema.JSONSchema);
    expect(schema.safeParse({ schemaVersion: 1, kind }).success).toBe(false);
    for (const result of results.filter((one) => one.kind === kind)) {
      const withAnswer = withHeadline(parseResult(JSON.stringify(result), kind)) as { text?: string; reason?: string };
      expect(schema.safeParse(JSON.parse(JSON.stringify(withAnswer))).error).toBeUndefined();
      expect(withAnswer.text).toMatch(/\w/);
      expect(withAnswer.reason === 'ok').toBe((result.verdict ?? 'pass') === 'pass');
    }
  },
);
