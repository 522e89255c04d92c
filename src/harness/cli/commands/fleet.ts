/** `etcdmark fleet`: work on the hosts of a cluster. Besides the probe, these are the programs that run on the hosts. */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { UsageError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { probeResult } from '../../assemble/probe.ts';
import { serveAgent, watchDisk } from '../../fleet/index.ts';
import { DISTRIBUTIONS } from '../../host/distributions.ts';
import { environmentOf } from '../../host/environment.ts';
import { sweep, vacate } from '../../host/own-folder.ts';
import { oneOf, option, required, text, wholeNumber } from '../../tasks/options.ts';
import { defineCommand } from '../command.ts';
import { defineGroup, wordOf } from '../group.ts';
import { fleetProbeCommand } from './fleet-probe.ts';

const watchCommand = defineCommand({
  name: 'fleet watch',
  summary: 'Sync once a second on a disk of this host, and export the latencies to Prometheus',
  examples: [['fleet watch /var/lib/etcd', 'Until Ctrl-C, with the metrics on port 9980']],
  options: {
    path: option('path', text('PATH'), 'A directory on the disk', DISTRIBUTIONS.systemd.dataDirectory),
    port: option('--port', wholeNumber(0, 65_535), 'The port for the metrics', '9980'),
  },
  run: async ({ path, port }, { signal, progress }) => {
    const onListening = (at: number): void => progress.note(`watching ${path}: http://localhost:${at}/metrics`);
    await watchDisk({ path, port, disk: nodeDisk(), signal, onListening });
    return EXIT.done;
  },
});

const agentCommand = defineCommand({
  name: 'fleet agent',
  summary: 'The part of etcdmark that runs on the other hosts; you never need to start it',
  examples: [['fleet agent', 'As fleet probe starts it over ssh; it reads its orders from the standard input']],
  options: {},
  run: async (_, { clock, signal, version }) => {
    // The programs of agents that were killed.
    sweep(tmpdir());
    const environment = environmentOf(version);
    // The first process of a container sees no others.
    const isContainer = process.pid === 1;
    await serveAgent({
      input: process.stdin,
      output: process.stdout,
      clock,
      signal,
      environment,
      isContainer,
      probeResult,
    });
    return EXIT.done;
  },
});

/** The sidecar of a probe's pod, which Kubernetes ends last. */
const cleanCommand = defineCommand({
  name: 'fleet clean',
  summary: 'Remove the temporary folders of a probe when its pod ends',
  examples: [['fleet clean /parent/etcdmark-probe', 'As the sidecar of the pod; it waits for SIGTERM']],
  options: { path: option('path', text('PATH'), 'The folder in which the probe works') },
  run: async ({ path: folder }, { clock, signal, progress }) => {
    if (!folder) throw new UsageError('fleet clean removes the files of a probe when its pod ends: name their folder');
    if (existsSync(`${folder}/member`))
      throw new UsageError(`${folder} holds data of etcd: name the probe's own folder`);
    progress.note(`waiting for SIGTERM or Ctrl-C, to remove etcdmark's temporary folders from ${folder}`);
    // A signal alone does not keep a process running.
    while (!signal.aborted) await pause(clock, 3_600_000, signal);
    for (const path of vacate(folder)) progress.note(`kept ${path}: it is in use, or etcdmark did not make it`);
    return EXIT.done;
  },
});

const SUBCOMMANDS = [fleetProbeCommand, watchCommand, agentCommand, cleanCommand];

export const fleetCommand = defineGroup({
  name: 'fleet',
  summary: fleetProbeCommand.summary,
  examples: [fleetProbeCommand.examples[0]!, ...watchCommand.examples],
  argument: {
    action: required(option('action', oneOf(SUBCOMMANDS.map(wordOf)), 'probe, or watch for metrics of this disk')),
  },
  subcommands: SUBCOMMANDS,
});
