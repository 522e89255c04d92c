/** The arguments and the setup that all workloads of a command share. */
import type { TaskContext } from '../../measure/setup/context.ts';
import { withLiveMetrics } from './metrics-listen.ts';
import type { LOAD_OPTIONS } from '../../measure/setup/load-options.ts';
import type { OptionTable, Values } from '../../measure/setup/options/options.ts';
import { resolveEtcd } from '../../measure/setup/targets/released-etcd.ts';
import {
  configureMembers,
  loadMemberSettings,
  warnIfRefused,
  type WithBackup,
} from '../../measure/setup/targets/started-members.ts';
import { targetSpec, type WithMemberEnv } from '../../measure/setup/targets/target-options.ts';
import type { YOUR_CLUSTER } from '../../measure/setup/options/your-cluster.ts';
import { parseImage } from '../../measure/host/config/read-file.ts';
import { givenTimeouts, timeoutFlags } from '../../measure/setup/options/timeout-options.ts';

/** Workload options. `output` is optional because the API, unlike the commands, stores runs only on request. */
export type LoadArguments<Table extends OptionTable = typeof LOAD_OPTIONS & typeof YOUR_CLUSTER> = Omit<
  Values<Table>,
  'output'
> & {
  readonly output: string | undefined;
} & WithBackup &
  WithMemberEnv;

/** Runs `task` with the setup that every workload needs: the metrics endpoint, and the members' binary and settings. */
export function withLoadSetup<Arguments extends LoadArguments, Outcome>(
  args: Arguments,
  context: TaskContext,
  task: (args: Arguments, context: TaskContext) => Promise<Outcome>,
): Promise<Outcome> {
  return withLiveMetrics(args.metricsListen, context, async (live) =>
    task({ ...args, ...(await resolveMembers(args, context)) }, { ...live, firstReading: {} }),
  );
}

/** Replaces a configuration file with its settings, and a version with its binary. */
async function resolveMembers(args: LoadArguments, context: TaskContext): Promise<Partial<LoadArguments>> {
  const etcdFlag = [...timeoutFlags(givenTimeouts(args), args.configFile !== undefined), ...args.etcdFlag];
  const given = args.endpoints === undefined ? targetSpec({ ...args, etcdFlag }, context) : undefined;
  if (given === undefined || given.kind === 'endpoints') return {};
  const { spec, file } = loadMemberSettings(given, context);
  // Only the bundled server simulates all of a disk model, so an image tag does not replace it.
  const named = args.etcd ?? (args.diskModel === undefined ? parseImage(file?.image).version : undefined);
  const binary = named && (await resolveEtcd(named, args, context));
  const loaded = { spec: binary ? ({ ...spec, kind: 'etcd', binary } as const) : spec, file };
  const { flags = [], env } = await configureMembers(loaded, context);
  await warnIfRefused(loaded, context);
  return { etcd: binary ?? args.etcd, etcdFlag: [...flags], memberEnv: env, configFile: undefined };
}
