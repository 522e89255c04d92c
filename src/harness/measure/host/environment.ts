/** Collects host information for Run and Probe documents. */
import { arch, availableParallelism, cpus, hostname, release, totalmem, type } from 'node:os';
import type { Environment } from '../../results/run/probe.ts';
import { cgroupLimits } from './cgroup-limits.ts';
import { hostTree, type Tree } from './tree.ts';

export function collectEnvironment(version: string, labels: readonly (readonly [string, string])[] = []): Environment {
  return {
    etcdmark: version,
    ...hostFacts(),
    ...(labels.length === 0 ? {} : { labels: Object.fromEntries(labels) }),
  };
}

export function hostFacts(tree: Tree = hostTree()): Omit<Environment, 'etcdmark'> {
  const osName = /^PRETTY_NAME="?([^"\n]*)/m.exec(tree.text('/etc/os-release') ?? '')?.[1];
  return {
    node: process.versions.node,
    kernel: `${type()} ${release()}`,
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cpuCount: availableParallelism(),
    memoryBytes: totalmem(),
    ...(osName === undefined ? {} : { os: osName }),
    arch: arch(),
    ...detectVirtualization(tree),
    hostName: hostname(),
    ...cgroupLimits(tree, totalmem()),
  };
}

/**
 * Reads the VM's vendor and product (null on bare metal) and the instance type. Amazon and Scaleway expose the instance
 * type through DMI; other clouds provide it only over the network.
 */
function detectVirtualization(tree: Tree): Pick<Environment, 'virtualization' | 'instanceType'> {
  const vendor = tree.text('/sys/class/dmi/id/sys_vendor')?.trim() ?? '';
  const product = tree.text('/sys/class/dmi/id/product_name')?.trim() ?? '';
  const isVirtual = /^flags\s*:.*\bhypervisor\b/m.test(tree.text('/proc/cpuinfo') ?? '');
  return {
    virtualization: isVirtual ? `${vendor} ${product}`.trim() || 'hypervisor' : null,
    ...(product !== '' && /^(Amazon EC2|Scaleway)$/.test(vendor) && { instanceType: product }),
  };
}
