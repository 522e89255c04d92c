/**
 * Option types of the public API. Each option is a flag in camelCase; see `etcdmark COMMAND --help` for its meaning and
 * default.
 */
import type { JobProgress } from '../base/progress/progress.ts';
import type { ResultOf } from '../results/result.ts';
import type { Probe } from '../results/run/index.ts';
import type { ASSESS_OPTIONS } from './disk/assess-options.ts';
import type { LOCAL_CLUSTER_OPTIONS } from '../measure/setup/targets/options.ts';
import type { DIAGNOSE_OPTIONS } from './operations/options.ts';
import type { GATE_OPTIONS } from './gate/options.ts';
import type { OptionTable, Values } from '../measure/setup/options/options.ts';
import type { PLAN_OPTIONS } from './plan/options.ts';
import type { PROBE_OPTIONS } from './disk/probe-options.ts';
import type { RUN_OPTIONS } from './benchmark/options.ts';

type Optional<Fields> = { readonly [Name in keyof Fields]?: Fields[Name] | undefined };
type OneOrMore = string | readonly string[];
type Named = OneOrMore | Readonly<Record<string, string | number>>;
/** A number with its unit: `30s`, `8ms`, `10/min`, `2%`. */
type Quantity = string;

export interface TaskProgress extends JobProgress {
  /** A one-off message, such as a warning or the result of a step. */
  readonly note?: string;
}

export interface TaskOptions {
  /** Cancels the call, which cleans up and then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: TaskProgress) => void) | undefined;
}

/** Maps option table keys to API names, where the two differ. */
interface ApiNames {
  durationS: 'duration';
  probeDurationS: 'probeDuration';
  databaseBytes: 'databaseSize';
  enduranceBytes: 'endurance';
  budgetS: 'timeBudget';
  searchS: 'searchTime';
  sinceS: 'since';
  untilMs: 'until';
  ratePerS: 'rate';
  projectedRatePerS: 'projectRate';
  neighbours: 'neighbour';
  limits: 'limit';
}

/** Options whose API type differs from the parsed value that the task receives. */
type ApiTypes = Record<
  'duration' | 'probeDuration' | 'databaseSize' | 'timeBudget' | 'searchTime' | 'since' | 'until',
  Quantity
> &
  Record<'endurance' | 'churn' | 'eventTtl' | 'growth' | 'compactionInterval' | 'databaseInUse' | 'memory', Quantity> &
  Record<'endpoints' | 'metricsEndpoints' | 'peer' | 'hosts' | 'recordSizes', OneOrMore> & {
    plan: string | ResultOf<'plan'>;
    disk: string | Probe | readonly (string | Probe)[];
  } & Record<'label' | 'set' | 'object' | 'limit' | 'prometheusHeader', Named> & {
    whatIf: string | Optional<{ nodes: number; pods: number; jobs: number }>;
    heartbeatInterval: number | string;
    electionTimeout: number | string;
    jobs: number | string;
    quota: number | string;
    autoCompactionRetention: number | string;
  };

type ApiName<Key> = Key extends keyof ApiNames ? ApiNames[Key] : Key;
type ApiValue<Value> = Value extends boolean | number | string
  ? Value
  : Value extends readonly unknown[]
    ? OneOrMore
    : string;

/** Derives the API options from an option table. `Own` overrides types for one task. */
type ApiOptions<Table extends OptionTable, Own = unknown, Special = ApiTypes & Own> = TaskOptions &
  Optional<{
    [Key in keyof Table as ApiName<Key>]: ApiName<Key> extends keyof Special
      ? Special[ApiName<Key>]
      : ApiValue<NonNullable<Values<Table>[Key]>>;
  }>;

export type ProbeOptions = ApiOptions<typeof PROBE_OPTIONS, { path: string; recipe: string; profile: string }>;
/** Options for `run`. The result and its reports are stored only if `output` names a directory. */
export type RunOptions = ApiOptions<typeof RUN_OPTIONS, { neighbour: string; profile: string }>;
export type AssessOptions = ApiOptions<typeof ASSESS_OPTIONS, { neighbour: string }>;
export type GateOptions = ApiOptions<typeof GATE_OPTIONS> & { readonly baseline: string; readonly candidate: string };
export type PlanOptions = ApiOptions<typeof PLAN_OPTIONS, { peerRttMs: Quantity; profile: string }>;
export type DiagnoseOptions = ApiOptions<Omit<typeof DIAGNOSE_OPTIONS, 'durationS'>> & Optional<{ for: Quantity }>;
export type ClusterOptions = ApiOptions<typeof LOCAL_CLUSTER_OPTIONS>;
