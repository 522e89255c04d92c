/** Loads a command's options on demand, and its code only when it runs. */
import { UsageError } from '../../common/base/errors.ts';
import type { Command } from './command.ts';
import { type CommandName, SUMMARIES } from './summaries.ts';
import type { Usage } from './usage.ts';

/** A placeholder for `--help`. main.ts dispatches `serve` to the server, which parses etcd's flags. */
const serveCommand: Command = {
  name: 'serve',
  summary: SUMMARIES.serve,
  examples: [['serve --name m1 --data-dir /tmp/m1', 'Start a single-member cluster']],
  options: {},
  run: () => Promise.reject(new UsageError('serve must be the first argument: etcdmark serve [etcd flags]')),
};

export type CommandLoaders = Readonly<Record<string, () => Promise<Command>>>;

function lazily(loadUsage: () => Promise<Usage>, loadCommand: () => Promise<Command>): () => Promise<Command> {
  const run: Command['run'] = async (...call) => (await loadCommand()).run(...call);
  return async () => ({ ...(await loadUsage()), run });
}

export const COMMAND_LOADERS: Readonly<Record<CommandName, () => Promise<Command>>> = {
  assess: lazily(
    async () => (await import('./usage/assess.ts')).ASSESS_USAGE,
    async () => (await import('./commands/assess.ts')).assessCommand,
  ),
  probe: lazily(
    async () => (await import('./usage/probe.ts')).PROBE_USAGE,
    async () => (await import('./commands/probe.ts')).probeCommand,
  ),
  fleet: lazily(
    async () => (await import('./usage/fleet.ts')).FLEET_USAGE,
    async () => (await import('./commands/fleet.ts')).fleetCommand,
  ),
  run: lazily(
    async () => (await import('./usage/run.ts')).RUN_USAGE,
    async () => (await import('./commands/run.ts')).runCommand,
  ),
  disks: lazily(
    async () => (await import('./usage/disks.ts')).DISKS_USAGE,
    async () => (await import('./commands/disks.ts')).disksCommand,
  ),
  plan: lazily(
    async () => (await import('./usage/plan.ts')).PLAN_USAGE,
    async () => (await import('./commands/plan.ts')).planCommand,
  ),
  learn: lazily(
    async () => (await import('./usage/learn.ts')).LEARN_USAGE,
    async () => (await import('./commands/learn.ts')).learnCommand,
  ),
  gate: lazily(
    async () => (await import('./usage/gate.ts')).GATE_USAGE,
    async () => (await import('./commands/gate.ts')).gateCommand,
  ),
  diagnose: lazily(
    async () => (await import('./usage/diagnose.ts')).DIAGNOSE_USAGE,
    async () => (await import('./commands/diagnose.ts')).diagnoseCommand,
  ),
  backup: lazily(
    async () => (await import('./usage/backup.ts')).BACKUP_USAGE,
    async () => (await import('./commands/backup.ts')).backupCommand,
  ),
  runbook: lazily(
    async () => (await import('./usage/runbook.ts')).RUNBOOK_USAGE,
    async () => (await import('./commands/runbook.ts')).runbookCommand,
  ),
  alerts: lazily(
    async () => (await import('./usage/alerts.ts')).ALERTS_USAGE,
    async () => (await import('./commands/alerts.ts')).alertsCommand,
  ),
  compare: lazily(
    async () => (await import('./usage/compare.ts')).COMPARE_USAGE,
    async () => (await import('./commands/compare.ts')).compareCommand,
  ),
  profiles: lazily(
    async () => (await import('./usage/profiles.ts')).PROFILES_USAGE,
    async () => (await import('./commands/profiles.ts')).profilesCommand,
  ),
  report: lazily(
    async () => (await import('./usage/report.ts')).REPORT_USAGE,
    async () => (await import('./commands/report.ts')).reportCommand,
  ),
  advise: lazily(
    async () => (await import('./usage/advise.ts')).ADVISE_USAGE,
    async () => (await import('./commands/advise.ts')).adviseCommand,
  ),
  cluster: lazily(
    async () => (await import('./usage/cluster.ts')).CLUSTER_USAGE,
    async () => (await import('./commands/cluster.ts')).clusterCommand,
  ),
  completion: lazily(
    async () => (await import('./usage/completion.ts')).COMPLETION_USAGE,
    async () => (await import('./commands/completion.ts')).completionCommand,
  ),
  serve: () => Promise.resolve(serveCommand),
};

export function loadCommands(loaders: CommandLoaders = COMMAND_LOADERS): Promise<Command[]> {
  return Promise.all(Object.values(loaders).map((load) => load()));
}
