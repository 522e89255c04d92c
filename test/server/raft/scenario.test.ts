/** Replays test/golden/raft/*.txt. UPDATE_GOLDEN=1 records the current output. Read it before you commit it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { rerun } from './scenario.ts';

const FOLDER = new URL('../../golden/raft/', import.meta.url);

describe('scripted raft scenarios', () => {
  const files = readdirSync(FOLDER).filter((name) => name.endsWith('.txt'));

  it('finds at least one recorded scenario', () => expect(files.length).toBeGreaterThan(0));

  it.each(files)('runs %s and produces the recorded output', (name) => {
    const path = new URL(name, FOLDER);
    const recorded = readFileSync(path, 'utf8');
    const now = rerun(recorded);
    if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(path, now);
    else expect(now).toBe(recorded);
  });
});
