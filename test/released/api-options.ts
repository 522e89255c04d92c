/** The types of the options in release c777666. types.long.test.ts compiles this file, to check that each option still has its type. */
import type * as api from 'etcdmark';

type Same<A, B> = [A, B] extends [B, A] ? true : false;
type Changed<Then, Now> = {
  [Name in keyof Then]-?: Same<Then[Name], Now[Name & keyof Now]> extends true ? never : Name;
}[keyof Then];
type None<Names extends never> = Names;

export type Unchanged = [
  None<Changed<ProbeOptions, api.ProbeOptions>>,
  None<Changed<RunOptions, api.RunOptions>>,
  None<Changed<AssessOptions, api.AssessOptions>>,
  None<Changed<GateOptions, api.GateOptions>>,
  None<Changed<Omit<PlanOptions, 'disk'>, api.PlanOptions>>,
  // It also takes probes.
  None<Exclude<PlanOptions['disk'], api.PlanOptions['disk']>>,
  None<Changed<DiagnoseOptions, api.DiagnoseOptions>>,
  None<Changed<ClusterOptions, api.ClusterOptions>>,
];

type Optional<Fields> = { readonly [Name in keyof Fields]?: Fields[Name] | undefined };
type OneOrMore = string | readonly string[];
type Named = OneOrMore | Readonly<Record<string, string | number>>;
/** With its unit: `30s`, `8ms`, `10/min`, `2%`. */
type Quantity = string;

interface Connection {
  endpoints: OneOrMore;
  cacert: string;
  cert: string;
  key: string;
  insecureSkipTlsVerify: boolean;
  user: string;
  metricsEndpoints: OneOrMore;
  etcdPrefix: string;
}

interface Prometheus {
  prometheus: string;
  since: Quantity;
  until: string;
  selector: string;
  prometheusTokenFile: string;
  prometheusUser: string;
  prometheusCacert: string;
}

interface Load extends Connection {
  duration: Quantity;
  rateScale: number;
  databaseSize: Quantity;
  seed: number;
  client: 'lean' | 'grpc-js';
  generators: number;
  allowKubernetes: boolean;
  allowCompaction: boolean;
  /** The directory in which to store the result and its reports. Without it nothing is stored. */
  output: string;
  label: Named;
  peerRttMs: number;
  peer: OneOrMore;
  members: number;
  etcd: string;
  dataRoot: string;
  diskModel: string;
  neighbour: string;
  liveEtcdAtRisk: boolean;
  etcdFlag: OneOrMore;
}

type ProbeOptions = Optional<{
  path: string;
  recipe: string;
  profile: string;
  budget: Quantity;
  duration: Quantity;
  rate: number;
  confidence: number;
  recordSizes: OneOrMore;
  projectRate: number;
  neighbour: OneOrMore;
  seed: number;
  liveEtcdAtRisk: boolean;
  fromFio: string;
  withFio: boolean;
  peer: OneOrMore;
  label: Named;
}>;

type RunOptions = Optional<Load> &
  Optional<{ nodes: number; pods: number; prefix: string; findKnee: boolean; slo: string }> &
  Optional<{ hosts: OneOrMore; executable: string }> &
  Optional<{ kubernetes: boolean; context: string; kubeconfig: string; namespace: string; image: string }> & {
    readonly profile: string;
  };

type AssessOptions = Optional<Load & { path: string; profile: OneOrMore; probeDuration: Quantity }>;

type GateOptions = { readonly baseline: string; readonly candidate: string } & Optional<{
  profile: OneOrMore;
  databaseSize: Quantity;
  allowFill: boolean;
  allowCompaction: boolean;
  timeBudget: Quantity;
  rules: string;
  accepted: string;
  releases: string;
  label: Named;
  seed: number;
  allowKubernetes: boolean;
}>;

type PlanOptions = Optional<Prometheus> &
  Optional<Connection> &
  Optional<{
    apiserver: string;
    snapshot: string;
    run: string;
    profile: string;
    nodes: number;
    pods: number;
    churn: Quantity;
    eventTtl: Quantity;
    object: Named;
    whatIf: string | Optional<{ nodes: number; pods: number }>;
    growth: Quantity;
    months: number;
    context: string;
    etcdVersion: string;
    peerRttMs: Quantity;
    prices: string;
    members: number;
    compactionInterval: Quantity;
    disk: OneOrMore;
  }>;

type DiagnoseOptions = Optional<
  Connection & Prometheus & { for: Quantity; log: OneOrMore; metrics: OneOrMore; offline: boolean; limit: Named }
>;

type ClusterOptions = Optional<{ members: number; port: number; dataDir: string; etcdFlag: OneOrMore }>;
