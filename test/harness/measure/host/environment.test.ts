import { hostname } from 'node:os';
import { describe, expect, it } from 'vitest';
import { LABEL_OPTION } from '../../../../src/harness/measure/setup/options/label-option.ts';
import { cgroupLimits, throttledSeconds } from '../../../../src/harness/measure/host/cgroup-limits.ts';
import { EnvironmentSchema } from '../../../../src/harness/results/run/probe.ts';
import { collectEnvironment, hostFacts } from '../../../../src/harness/measure/host/environment.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const GIB = 2 ** 30;
const files = (tree: Record<string, string>) => recordedTree({ files: tree, links: {} });

describe('hostFacts', () => {
  it('match the schema of a benchmark result', () => {
    expect(() => EnvironmentSchema.parse({ etcdmark: '0.1.0', ...hostFacts() })).not.toThrow();
  });

  it('name the hypervisor of a virtual machine only', () => {
    const flags = (more: string) => ({ '/proc/cpuinfo': `processor\t: 0\nflags\t\t: fpu vme ${more}\n` });
    expect(hostFacts(files(flags(''))).virtualization).toBeNull();
    expect(hostFacts(files(flags('hypervisor'))).virtualization).toBe('hypervisor');
    const cloud = { '/sys/class/dmi/id/sys_vendor': 'Amazon EC2\n', '/sys/class/dmi/id/product_name': 'm6i.large\n' };
    expect(hostFacts(files({ ...flags('hypervisor'), ...cloud })).virtualization).toBe('Amazon EC2 m6i.large');
  });

  it('include the host name, and the instance type only if DMI reports it', () => {
    const vendor = (sys_vendor: string, product_name: string) =>
      files({
        '/sys/class/dmi/id/sys_vendor': `${sys_vendor}\n`,
        '/sys/class/dmi/id/product_name': `${product_name}\n`,
      });
    expect(hostFacts(vendor('Amazon EC2', 'm5.metal'))).toMatchObject({
      hostName: hostname(),
      instanceType: 'm5.metal',
    });
    expect(hostFacts(vendor('QEMU', 'Standard PC (i440FX + PIIX, 1996)'))).not.toHaveProperty('instanceType');
  });

  it('include the labels that the user passed', () => {
    const labels = LABEL_OPTION.read(['rack=3', 'note=a=b']);
    expect(collectEnvironment('0.1.0', labels).labels).toEqual({ rack: '3', note: 'a=b' });
    expect(() => LABEL_OPTION.read(['rack'])).toThrow("--label: 'rack' is not NAME=VALUE, such as rack=3");
  });
});

describe('cgroup limits', () => {
  it('are the lowest CPU and memory limits of the cgroup and its ancestors', () => {
    const read = files({
      '/proc/self/cgroup': '0::/kubepods/pod1/c1\n',
      '/sys/fs/cgroup/kubepods/pod1/c1/cpu.max': 'max 100000\n',
      '/sys/fs/cgroup/kubepods/pod1/cpu.max': '150000 100000\n',
      '/sys/fs/cgroup/kubepods/cpu.max': '400000 100000\n',
      '/sys/fs/cgroup/kubepods/pod1/c1/memory.max': `${2 * GIB}\n`,
      '/sys/fs/cgroup/kubepods/pod1/memory.max': 'max\n',
      '/sys/fs/cgroup/kubepods/memory.max': `${GIB}\n`,
    });
    expect(cgroupLimits(read, 8 * GIB)).toEqual({ cpuLimit: 1.5, memoryLimitBytes: GIB });
  });

  it('are read from cgroup v1', () => {
    const read = files({
      '/proc/self/cgroup': '5:memory:/docker/x\n3:cpu,cpuacct:/docker/x\n1:name=systemd:/y\n',
      '/sys/fs/cgroup/cpu/docker/x/cpu.cfs_quota_us': '50000\n',
      '/sys/fs/cgroup/cpu/docker/x/cpu.cfs_period_us': '100000\n',
      '/sys/fs/cgroup/cpu/docker/cpu.cfs_quota_us': '-1\n',
      '/sys/fs/cgroup/memory/docker/x/memory.limit_in_bytes': `${GIB}\n`,
      // cgroup v1 writes this number for 'no limit'.
      '/sys/fs/cgroup/memory/docker/memory.limit_in_bytes': '9223372036854771712\n',
    });
    expect(cgroupLimits(read, 8 * GIB)).toEqual({ cpuLimit: 0.5, memoryLimitBytes: GIB });
  });

  it('report how long a process was throttled in cgroup v1 and v2', () => {
    const v2 = { '/proc/7/cgroup': '0::/a\n', '/sys/fs/cgroup/a/cpu.stat': 'nr_throttled 3\nthrottled_usec 1500000\n' };
    const v1 = {
      '/proc/7/cgroup': '0::/b\n3:cpu,cpuacct:/\n',
      '/sys/fs/cgroup/cpu/cpu.stat': 'throttled_time 2000000000\n',
    };
    const byParent = { ...v2, '/proc/7/cgroup': '0::/a/b\n', '/sys/fs/cgroup/a/b/cpu.stat': 'throttled_usec 0\n' };
    expect([v2, v1, byParent, {}].map((tree) => throttledSeconds(files(tree), 7))).toEqual([1.5, 2, 1.5, undefined]);
  });

  it('are null if unset or above the host capacity', () => {
    const none = { cpuLimit: null, memoryLimitBytes: null };
    expect(cgroupLimits(files({}), GIB)).toEqual(none);
    const roomy = { '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': `${4 * GIB}\n` };
    expect(cgroupLimits(files(roomy), GIB)).toEqual(none);
  });
});
