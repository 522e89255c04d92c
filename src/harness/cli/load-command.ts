/** Loads commands lazily, because loading all of them takes as long as running most of them. */
import { UsageError } from '../../common/base/errors.ts';
import type { Command } from './command.ts';
import { type CommandName, SUMMARIES } from './summaries.ts';

/** A placeholder for `--help`. main.ts dispatches `serve` to the server, which parses etcd's flags. */
const serveCommand: Command = {
  name: 'serve',
  summary: SUMMARIES.serve,
  examples: [['serve --name m1 --data-dir /tmp/m1', 'Start a single-member cluster']],
  options: {},
  run: () => Promise.reject(new UsageError('serve must be the first argument: etcdmark serve [etcd flags]')),
};

export type CommandLoaders = Readonly<Record<string, () => Promise<Command>>>;

export const COMMAND_LOADERS: Readonly<Record<CommandName, () => Promise<Command>>> = {
  assess: async () => (await import('./commands/assess.ts')).assessCommand,
  probe: async () => (await import('./commands/probe.ts')).probeCommand,
  fleet: async () => (await import('./commands/fleet.ts')).fleetCommand,
  run: async () => (await import('./commands/run.ts')).runCommand,
  disks: async () => (await import('./commands/disks.ts')).disksCommand,
  plan: async () => (await import('./commands/plan.ts')).planCommand,
  learn: async () => (await import('./commands/learn.ts')).learnCommand,
  gate: async () => (await import('./commands/gate.ts')).gateCommand,
  diagnose: async () => (await import('./commands/diagnose.ts')).diagnoseCommand,
  backup: async () => (await import('./commands/backup.ts')).backupCommand,
  runbook: async () => (await import('./commands/runbook.ts')).runbookCommand,
  alerts: async () => (await import('./commands/alerts.ts')).alertsCommand,
  compare: async () => (await import('./commands/compare.ts')).compareCommand,
  profiles: async () => (await import('./commands/profiles.ts')).profilesCommand,
  report: async () => (await import('./commands/report.ts')).reportCommand,
  advise: async () => (await import('./commands/advise.ts')).adviseCommand,
  cluster: async () => (await import('./commands/cluster.ts')).clusterCommand,
  completion: async () => (await import('./commands/completion.ts')).completionCommand,
  serve: () => Promise.resolve(serveCommand),
};

export function loadCommands(loaders: CommandLoaders = COMMAND_LOADERS): Promise<Command[]> {
  return Promise.all(Object.values(loaders).map((load) => load()));
}
