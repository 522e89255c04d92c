/**
 * Remote operations: probes the disks of all members of a cluster, and starts load generators.
 *
 *   agent.ts         runs on each host and serves requests
 *   ssh.ts           starts agents over ssh (kubernetes.ts: in pods); channel.ts is the connection to an agent
 *   probe-fleet.ts   schedules the measurements
 *   probe-classes.ts probes StorageClasses instead of hosts; claims.ts explains PVC problems
 *   generators.ts    runs load generators on the hosts
 */
export { serveAgent } from './agent.ts';
export type { Agent, FleetEnvironment, StartedAgents } from './channel.ts';
export { renderClassJobs, renderManifests, type ClaimOptions } from './class-manifest.ts';
export type { Fleet, FleetHost } from '../results/fleet.ts';
export { placeGenerators } from './generators.ts';
export type { KubernetesOptions } from './job.ts';
export { startGeneratorPods, startOnNodes } from './kubernetes.ts';
export { admissionText, MOUNT, standaloneJob } from './manifest.ts';
export { parseNodeSelector } from './nodes.ts';
export { probeClasses } from './probe-classes.ts';
export { probeFleet } from './probe-fleet.ts';
export { readExecutable, startOverSsh, type AgentExecutable } from './ssh.ts';
export { watchDisk } from './watch-disk.ts';
