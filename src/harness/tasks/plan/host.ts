/** The options that describe the host of a plan. */
import { UsageError } from '../../../common/base/errors.ts';
import { findInstanceType, INSTANCE_FAMILIES, type InstanceType } from '../../../common/disk-models/instance-types.ts';
import { DISTRIBUTION_IDS } from '../../host/distributions.ts';
import { grouped, option, toggle, type ValueKind, withRules } from '../options/options.ts';
import { bytesSuchAs, oneOf, wholeNumber } from '../options/value-kinds.ts';

const instanceType: ValueKind<InstanceType> = {
  placeholder: 'TYPE',
  parse: (value, flag) => {
    const found = findInstanceType(value);
    if (found !== undefined) return found;
    throw new UsageError(
      `${flag}: unknown instance type '${value}': describe the host with --cpus and --memory instead, as in --cpus 4 --memory 16GiB. The known families are ${INSTANCE_FAMILIES.join(', ')}`,
    );
  },
};

/** A smaller value has the wrong unit. */
const MIN_HOST_BYTES = 128e6;

const bytes = bytesSuchAs('16GiB');
const hostMemory: ValueKind<number> = {
  ...bytes,
  parse: (value, flag) => {
    const parsed = bytes.parse(value, flag);
    if (parsed < MIN_HOST_BYTES)
      throw new UsageError(`${flag}: '${value}' is too small for a host: check the unit, as in 8GiB`);
    return parsed;
  },
};

const incomplete = (): string => 'a host needs both --cpus and --memory: write --cpus 4 --memory 16GiB';

export const HOST_OPTIONS = grouped('Your host', {
  instance: withRules(option('--instance', instanceType, 'Instance type of each member, such as m6i.large'), {
    overrides: ['--cpus', '--memory'],
    when: (_, presetFlags) => !presetFlags.includes('--instance'),
    error: (flag) => `--instance and ${flag} cannot be combined: remove one of them`,
  }),
  cpus: withRules(
    option('--cpus', wholeNumber(1, 4096, 'write the number of vCPUs, such as 4'), 'vCPUs of each host, with --memory'),
    { overrides: ['--instance'] },
    {
      requires: ['--memory'],
      error: incomplete,
    },
  ),
  memory: withRules(option('--memory', hostMemory, 'Memory of each host, such as 8GiB'), {
    requires: ['--cpus'],
    error: incomplete,
  }),
  dedicatedHost: toggle('--dedicated-host', 'The host runs only etcd, without kube-apiserver'),
  distribution: option(
    '--distribution',
    oneOf(DISTRIBUTION_IDS, 'NAME'),
    `Use this distribution’s host sizes and snapshot count: ${DISTRIBUTION_IDS.join(', ')}`,
  ),
});
