import { execFileSync } from 'node:child_process';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { OperationError } from '../../../../src/common/base/errors.ts';
import { freePorts, consecutivePorts, type PortRange } from '../../../../src/harness/measure/cluster/ports.ts';
import { compiledEntry } from '../../../../src/common/platform/process.ts';

/** So few ports that every attempt can hit a used one. The range belongs to this process and is below that of other tests. */
const from: PortRange = { first: 10_000 + 8 * (process.pid % 600), last: 10_007 + 8 * (process.pid % 600) };

/** The ports that another process gets from the same range, or its error message. */
function elsewhere(count: number): number[] | string {
  const script = `
    import { freePorts } from ${JSON.stringify(compiledEntry('harness/measure/cluster/ports.js').href)};
    const ports = await freePorts(${count}, ${JSON.stringify(from)}).catch((error) => error.message);
    process.stdout.write(JSON.stringify(ports));`;
  return JSON.parse(execFileSync(process.execPath, ['--input-type=module', '--eval', script], { encoding: 'utf8' })) as
    number[] | string;
}

it('never returns a port that is in use or already allocated, even by another process', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(from.first, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const given = [...(await freePorts(3, from)), ...(await freePorts(2, from)), ...elsewhere(2)];
  expect(given.sort()).toEqual([1, 2, 3, 4, 5, 6, 7].map((i) => from.first + i));
  // The ports of the other process are free again, because it has ended.
  expect(await freePorts(2, from)).toHaveLength(2);
  await expect(freePorts(1, from)).rejects.toThrow(OperationError);
  expect(elsewhere(1)).toBe(`no free port found between ${from.first} and ${from.last} after 200 attempts`);
});

it('returns a requested port if it is free, and throws if it is in use', async () => {
  const [first] = (await freePorts(1, { first: 9_000, last: 9_900 })) as [number];
  expect(await consecutivePorts(first, 1)).toEqual([first]);
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(first, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  await expect(consecutivePorts(first, 1)).rejects.toThrow(`port ${first} is not available`);
});
