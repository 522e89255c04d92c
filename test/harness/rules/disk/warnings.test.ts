import { describe, expect, it } from 'vitest';
import { probeWarnings, type Observations } from '../../../../src/harness/rules/disk/warnings.ts';
import { exactly, timed } from '../loaded.ts';
import { counters, facts, judged, observed } from './observations.ts';

const codes = (name: string, changes?: Partial<Observations>) =>
  probeWarnings(observed(name, changes)).map(({ id }) => id);
const passes = (name: string, changes?: Partial<Observations>) =>
  judged({}, { observations: observed(name, changes) }).verdict === 'pass';
const ofSlowDisk = (observations: Observations) =>
  judged({ walFsyncMs: timed(1000, 100, 30) }, { observations }).verdict;

describe('the warnings of a disk probe', () => {
  it('are empty for a normal disk', () => {
    expect(codes('aws-nitro-ebs')).toEqual([]);
    expect(codes('sata-ssd')).toEqual([]);
  });

  it.each([
    ['tmpfs', 'memory', { medianUs: 2 }],
    ['docker-overlay', 'overlay', {}],
    ['nfs', 'network-filesystem', {}],
    ['nvme-luks-lvm', 'no-barrier', {}],
    ['sata-ssd', 'implausible', { medianUs: 5 }],
    ['aws-nitro-ebs', 'too-fast', { medianUs: 120 }],
    ['sata-ssd', 'no-flush', { during: { ...counters, flushes: 3 } }],
    ['sata-ssd', 'coarse-clock', { clockStepUs: 1000 }],
  ] as const)('on %s, the warning %s prevents a pass', (name, code, changes) => {
    expect(codes(name, changes)).toContain(code);
    expect(passes(name, changes)).toBe(false);
  });

  it.each([
    ['loop-file', 'loop', {}],
    ['cgroup-v1', 'cgroup-limit', { reachedLimits: facts('cgroup-v1').limits }],
    ['cgroup-v1', 'virtual-disk', {}],
    ['md-raid1-hdd', 'rotational', { medianUs: 300 }],
    ['sata-ssd', 'fast-cache', { medianUs: 50 }],
    ['sata-ssd', 'too-few-samples', { bounded: false }],
    ['sata-ssd', 'busy-device', { before: { busyShare: 0.5, writesPerS: 3 } }],
    ['sata-ssd', 'busy-device', { before: { busyShare: 0, writesPerS: 300 } }],
    ['sata-ssd', 'cpu-wait', { cpuWaitShare: 0.3 }],
    ['sata-ssd', 'truncated', { truncated: true }],
    ['sata-ssd', 'not-linux', { platform: 'darwin' }],
    ['sata-ssd', 'live-etcd', { live: { evidence: 'process 7' } }],
  ] as const)('on %s, the warning %s still allows a pass', (name, code, changes) => {
    expect(codes(name, changes)).toContain(code);
    expect(passes(name, changes)).toBe(true);
  });

  it('include swap, huge pages and the CPU governor', () => {
    expect(codes('nvme-luks-lvm')).toEqual(expect.arrayContaining(['swap', 'huge-pages', 'cpu-governor']));
  });

  it('ignore missing flushes on a write-through disk and on an old kernel', () => {
    expect(codes('vmware-thin', { during: { ...counters, flushes: 0 } })).not.toContain('no-flush');
    expect(codes('sata-ssd', { during: { ...counters, flushes: undefined } })).not.toContain('no-flush');
  });

  it.each([
    [{ cpuWaitShare: 0.3 }, 30, 'cpu-wait', ['cpu-wait']],
    [{ cpuWaitShare: 0.3 }, 200, 'cpu-wait', ['cpu-wait']],
    [{ cpuWaitShare: 0.3 }, 230, undefined, ['some-cpu-wait']],
    [{ stolenShare: 0.051 }, 30, 'steal-time', ['steal-time']],
    [{ stolenShare: 0.049 }, 30, undefined, ['steal-time']],
    [{ cpuWaitShare: 0.1, stolenShare: 0.2 }, 200, 'steal-time', ['cpu-wait', 'steal-time']],
  ])(
    'let CPU contention of %j excuse only moderately slow fsyncs (%d ms, reason for doubt: %s)',
    (lost, slowMs, doubt, warnings) => {
      const probe = judged({ walFsyncMs: timed(1000, 100, slowMs) }, { observations: observed('sata-ssd', lost) });
      expect([probe.verdict, probe.checks[0]!.doubt]).toEqual([doubt ? 'inconclusive' : 'fail', doubt]);
      expect(probe.warnings.map(({ code }) => code)).toEqual(warnings);
    },
  );

  it('do not prevent slow fsyncs on tmpfs from failing', () => {
    expect(ofSlowDisk(observed('tmpfs'))).toBe('fail');
  });
});

const ssd = facts('sata-ssd');
const network = { facts: { ...ssd, class: { name: 'gp3', storage: 'network' } } };
const mounted = (option: string) => ({ facts: { ...ssd, mount: { filesystem: 'ext4', options: [option] } } });
const liveSync = (ms: number) => ({ live: { evidence: '', walFsyncMs: exactly(ms) } });

it.each<[string, Partial<Observations>, Partial<Observations>]>([
  ['implausible', { medianUs: 10 }, { medianUs: 9.9 }],
  ['fast-cache', { medianUs: 100 }, { medianUs: 99 }],
  ['no-flush', { during: { ...counters, flushes: 100 } }, { during: { ...counters, flushes: 99 } }],
  ['coarse-clock', { clockStepUs: 90 }, { clockStepUs: 91 }],
  ['cpu-wait', { cpuWaitShare: 0.05 }, { cpuWaitShare: 0.051 }],
  ['steal-time', { stolenShare: 0.01 }, { stolenShare: 0.011 }],
  ['busy-device', { before: { busyShare: 0.1, writesPerS: 50 } }, { before: { busyShare: 0.11, writesPerS: 0 } }],
  ['busy-device', { before: undefined }, { before: { busyShare: 0, writesPerS: 51 } }],
  ['too-fast', { ...network, medianUs: 150 }, { ...network, medianUs: 149 }],
  ['no-barrier', mounted('barrier=1'), mounted('barrier=0')],
  [
    'live-etcd-differs',
    { live: { evidence: '', verdict: 'inconclusive' } },
    { live: { evidence: '', verdict: 'fail' } },
  ],
  ['live-etcd-stalled', liveSync(899), liveSync(900)],
  ['unfinished', {}, { unfinishedStep: 'a' }],
])('the warning %s appears only if its condition is met (%#)', (code, ...sides) => {
  const warns = (changes: Partial<Observations>) =>
    probeWarnings(observed('sata-ssd', changes)).some((one) => one.id === code);
  expect(sides.map(warns)).toEqual([false, true]);
});

it.each(['gpfs', 'beegfs', 'afs'])('does not pass the network filesystem %s', (filesystem) => {
  const observations = observed('nfs', { facts: { ...facts('nfs'), mount: { filesystem, options: [] } } });
  expect(judged({}, { observations }).checks?.[0]).toMatchObject({
    verdict: 'inconclusive',
    doubt: 'network-filesystem',
  });
});
