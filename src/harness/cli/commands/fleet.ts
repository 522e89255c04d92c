/** `etcdmark fleet`: the probe command, and the subcommands that run on the hosts. */
import { existsSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { UsageError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { probeResult, withMemoryWarning } from '../../rules/disk/probe.result.ts';
import { serveAgent } from '../../measure/remote/agent.ts';
import { watchDisk } from '../../jobs/disk/fleet/watch-disk.ts';
import { collectEnvironment } from '../../measure/host/environment.ts';
import { removeStaleDirectories, removeIfUnused } from '../../measure/host/temp-directory.ts';
import { defineCommand } from '../command.ts';
import { defineGroup } from '../group.ts';
import { fleetProbeCommand } from './fleet-probe.ts';
import { FLEET_USAGE, WATCH_USAGE, AGENT_USAGE, CLEAN_USAGE } from '../usage/fleet.ts';

const watchCommand = defineCommand({
  ...WATCH_USAGE,
  runsUntilStopped: true,
  ignoresJson: true,
  run: async ({ path, port }, { signal, progress }) => {
    const onListening = (at: number): void =>
      progress.note(`monitoring ${path}; metrics are at http://localhost:${at}/metrics`);
    await watchDisk({ path, port, disk: nodeDisk(), signal, onListening });
    return EXIT.done;
  },
});

const agentCommand = defineCommand({
  ...AGENT_USAGE,
  runsUntilStopped: true,
  ignoresJson: true,
  run: async (_, { clock, signal, version }) => {
    // Remove executables left behind by killed agents.
    removeStaleDirectories(tmpdir());
    const environment = collectEnvironment(version);
    // In a container, the agent is PID 1 or the child of the image's init, and cannot see the host's processes.
    const isContainer = process.pid === 1 || process.ppid === 1;
    await serveAgent({
      input: process.stdin,
      output: process.stdout,
      clock,
      signal,
      environment,
      isContainer,
      // The memory limit of an agent's pod is not that of etcd.
      probeResult: (measured) => withMemoryWarning(probeResult(measured), { memoryBytes: totalmem() }),
    });
    // A coordinator that was refused can keep the input open, which would keep this process alive.
    process.stdin.destroy();
    return EXIT.done;
  },
});

/** Runs as the sidecar of a probe pod, which Kubernetes terminates last. */
const cleanCommand = defineCommand({
  ...CLEAN_USAGE,
  runsUntilStopped: true,
  ignoresJson: true,
  run: async ({ path: dir }, { clock, signal, progress }) => {
    if (!dir)
      throw new UsageError('no directory given: run etcdmark fleet clean PATH with the working directory of the probe');
    if (existsSync(`${dir}/member`))
      throw new UsageError(`${dir} contains etcd data: pass the working directory of the probe instead`);
    progress.note(`waiting for SIGTERM or Ctrl-C before removing etcdmark's temporary directories from ${dir}`);
    // A signal handler alone does not keep the process alive.
    while (!signal.aborted) await pause(clock, 3_600_000, signal);
    for (const path of removeIfUnused(dir)) progress.note(`kept ${path}: in use, or not created by etcdmark`);
    return EXIT.done;
  },
});

export const fleetCommand = defineGroup(FLEET_USAGE, [fleetProbeCommand, watchCommand, agentCommand, cleanCommand]);
