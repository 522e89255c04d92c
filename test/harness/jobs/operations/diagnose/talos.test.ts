/** Support bundles and kernel logs of Talos, and what a green answer covers. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { zipOf } from '../../../../support/zip.ts';
import { casePath, caseText, fromFiles, offline, START_MS, zap } from './support.ts';

const BUNDLE = readdirSync(casePath('talos-bundle'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.log'))
  .map((name) => ({ name, text: readFileSync(join(casePath('talos-bundle'), name), 'utf8') }));

const etcdLog = (node: string, text: string) => ({ name: `${node}/service-logs/etcd.log`, text });
const quiet = (fromS: number, toS: number) => zap(fromS, 'compact tree index') + zap(toS, 'compact tree index');

function dmesg(node: string, atS: number) {
  const line = (afterS: number, state: string) =>
    `user: warning: [${new Date(START_MS + 1000 * (atS + afterS)).toISOString()}]: [talos] service[etcd]${state}\n`;
  const text = line(0, '(Starting): Starting service') + line(8, '(Running): Health check successful');
  return { name: `${node}/dmesg.log`, text };
}

describe('a support bundle', () => {
  it.each([
    ['as a directory', () => offline({ log: casePath('talos-bundle') })],
    ['as a zip', () => fromFiles('log', zipOf(BUNDLE))],
    [
      'as a zip with a top-level directory',
      () => fromFiles('log', zipOf(BUNDLE.map((one) => ({ ...one, name: `./support/${one.name}` })))),
    ],
  ])(
    'is read %s, and the diagnosis names the nodes and suggests a probe that needs no shell on them',
    async (_, diagnosed) => {
      const { cause, member, members, steps } = await diagnosed();
      expect([cause, member]).toEqual(['disk', '192.0.2.13']);
      expect(members.map(({ name }) => name)).toEqual(['192.0.2.11', '192.0.2.12', '192.0.2.13']);
      expect(steps[0]).toMatch(/: etcdmark fleet probe --kubernetes$/);
    },
  );

  it.each([
    ['write /var/lib/etcd/member/wal/0.wal: input/output error', 'talosctl dmesg'],
    ['listen tcp :2380: bind: address already in use', 'talosctl netstat'],
    ['listen tcp 192.0.2.9:2380: bind: cannot assign requested address', 'talosctl get addresses'],
    ['member count is unequal', 'talosctl etcd members'],
    ['etcdserver: mvcc: database space exceeded', 'etcdmark runbook recover-space --distribution talos'],
  ])('with the error "%s", suggests %s', async (error, command) => {
    const log = quiet(0, 60) + zap(70, 'failed to start etcd', { level: 'fatal', error });
    expect((await fromFiles('log', zipOf([etcdLog('cp-1', log)]))).steps.join()).toContain(command);
  });

  const whole = zipOf(BUNDLE);
  const withFlippedByte = Buffer.from(whole).fill(whole[80]! ^ 1, 80, 81);
  const huge = ['a', 'b'].map((name) => ({ name, text: 'x', sizeBytes: 3 * 2 ** 30 }));
  it.each([
    ['is truncated', whole.subarray(0, -30), /is a truncated or corrupt zip archive/],
    ['has a flipped byte', withFlippedByte, /cannot be read/],
    [
      'unpacks to more than its declared size',
      zipOf([{ ...BUNDLE[0]!, sizeBytes: 10 }]),
      /cannot be read: too many bytes/,
    ],
    ['is too large', zipOf(huge), /over the limit of 4 GiB/],
    ['has no etcd log', zipOf([{ name: 'a.txt', text: 'hello' }]), /has no etcd log in its 1 file/],
  ])('is refused if it %s', async (_, zip, message) => {
    await expect(fromFiles('log', zip)).rejects.toThrow(message);
  });
});

it('reports a successful etcd start from a Talos kernel log alone, but stays inconclusive', async () => {
  const { cause, text } = await fromFiles('log', caseText('log-talos-good-start.log'));
  expect(cause).toBe('unknown');
  expect(text).toContain('etcd on 192.0.2.11 became ready after 8 s');
});

describe('a passing diagnosis', () => {
  const spanOf = ({ text }: { text: string }) => /^No problems found.* in ([^.]+)\./.exec(text)?.[1];

  it('covers only the time range of the etcd log', async () => {
    const diagnosis = await offline({ log: casePath('talos-short-etcd-log') });
    expect(spanOf(diagnosis)).toBe('60 min');
    expect(diagnosis.evidence[0]).toMatch(/^The data for 192.0.2.11 covers only 60 min of 72 h/);
  });

  it('reports the shortest time range of any member, excluding gaps between files', async () => {
    const long = etcdLog('cp-1', quiet(0, 36_000));
    expect(spanOf(await fromFiles('log', zipOf([long, etcdLog('cp-2', quiet(1, 1201))])))).toBe('20 min');
    const apart = [0, 36_000].map((atS, i) => ({ name: `m1.log.${i}`, text: quiet(atS, atS + 600) }));
    expect(spanOf(await fromFiles('log', zipOf(apart)))).toBe('20 min');
  });

  it('does not cover a node whose etcd log is empty, and asks for that log', async () => {
    const files = [etcdLog('cp-1', quiet(0, 600)), dmesg('cp-2', 0), etcdLog('cp-2', '')];
    const { text, evidence } = await fromFiles('log', zipOf(files));
    expect(text).toMatch(/^No problems found on cp-1 in 10 min/);
    expect(evidence).toContain('Incomplete data: add the etcd log of cp-2.');
  });

  it('reports no time range if only the kernel log has timestamps', async () => {
    const undated = etcdLog('cp-1', '{"level":"info","caller":"mvcc/index.go:214","msg":"compact tree index"}\n');
    const alone = await fromFiles('log', zipOf([undated]));
    expect(alone.text).toMatch(/^No problems found in the saved data\./);
    expect((await fromFiles('log', zipOf([undated, dmesg('cp-1', 0)]))).text).toBe(alone.text);
  });

  it('never extends its time range because of a kernel log', () =>
    fc.assert(
      fc.property(
        fc.integer({ min: 60, max: 20_000 }),
        fc.array(fc.tuple(fc.constantFrom('cp-1', 'cp-2'), fc.integer({ min: -500_000, max: 500_000 })), {
          maxLength: 2,
        }),
        async (lengthS, boots) => {
          const own = etcdLog('cp-1', quiet(0, lengthS));
          const others = [...new Map(boots)].map(([node, atS]) => dmesg(node, atS));
          const [alone, wider] = [
            await fromFiles('log', zipOf([own])),
            await fromFiles('log', zipOf([own, ...others])),
          ];
          expect(spanOf(wider)).toBe(spanOf(alone));
          const verdicts = ({ checks }: typeof alone) => checks.map(({ verdict }) => verdict);
          expect(verdicts(wider)).toEqual(verdicts(alone));
        },
      ),
      { numRuns: 15 },
    ));
});
