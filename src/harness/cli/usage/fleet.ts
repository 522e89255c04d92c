/** The options and examples of `etcdmark fleet`. */
import { DISTRIBUTIONS } from '../../measure/host/distributions.ts';
import { option, required } from '../../measure/setup/options/options.ts';
import { text, wholeNumber, oneOf } from '../../measure/setup/options/value-kinds.ts';
import { subcommandName } from '../group.ts';
import { defineGroupUsage, defineUsage } from '../usage.ts';
import { FLEET_PROBE_USAGE } from './fleet-probe.ts';

export const WATCH_USAGE = defineUsage({
  name: 'fleet watch',
  summary: 'Measure fsync latency on a local disk once per second and export it to Prometheus',
  examples: [['fleet watch /var/lib/etcd', 'Serve metrics on port 9980 until interrupted']],
  options: {
    path: option('path', text('PATH'), 'Directory on the disk to monitor', DISTRIBUTIONS.systemd.dataDirectory),
    port: option('--port', wholeNumber(0, 65_535), 'Metrics port', '9980'),
  },
});

export const AGENT_USAGE = defineUsage({
  name: 'fleet agent',
  summary: 'Run the remote agent (internal; started automatically)',
  examples: [['fleet agent', 'Read requests from standard input, as when started over ssh']],
  options: {},
});

export const CLEAN_USAGE = defineUsage({
  name: 'fleet clean',
  summary: 'Remove the temporary directories of a probe when its pod terminates',
  examples: [['fleet clean /parent/etcdmark-probe', 'Run as a sidecar and clean up on SIGTERM']],
  options: { path: option('path', text('PATH'), 'Working directory of the probe') },
});

const SUBCOMMANDS = [FLEET_PROBE_USAGE, WATCH_USAGE, AGENT_USAGE, CLEAN_USAGE];

export const FLEET_USAGE = defineGroupUsage({
  name: 'fleet',
  summary: FLEET_PROBE_USAGE.summary,
  examples: [FLEET_PROBE_USAGE.examples[0]!, ...WATCH_USAGE.examples],
  argument: {
    action: required(
      option(
        'action',
        oneOf(SUBCOMMANDS.map(subcommandName)),
        'probe (test the disks of several hosts) or watch (export fsync metrics)',
      ),
    ),
  },
  subcommands: SUBCOMMANDS,
});
