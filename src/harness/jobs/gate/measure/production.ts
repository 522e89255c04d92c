/**
 * The clusters of gate/production. A CI runner has a fast disk and a loopback network, whereas in production a request's latency is
 * mostly the fsyncs and round trips that it waits for.
 */
import { statSync } from 'node:fs';
import { admit } from '../../../measure/cluster/admission.ts';
import { isUntraceable, type StartedSpec } from '../../../measure/cluster/index.ts';
import { SIDES, type Side } from '../../../results/gate.ts';
import { asClusters, BothSides, extractSideFailures, type SideLog, type SideOptions } from './both-sides.ts';

/** Assumed: AWS's default volume type, and the RTT between the zones of one region. */
const PRODUCTION = { diskModel: 'gp3', linkRttMs: 2 };

export class ProductionClusters {
  sides: BothSides;
  private readonly undelayed: BothSides;
  private readonly log: SideLog;
  private readonly candidate: StartedSpec;
  /** Whether the clusters have started before. All pairs must have the same delays. */
  private isSettled = false;

  /** The user's own disk models and RTT take precedence. */
  constructor(options: SideOptions, log: SideLog) {
    const clusters = asClusters(options);
    const specs = SIDES.map((side) => clusters[side] as StartedSpec);
    const create = (more: Pick<StartedSpec, 'diskModel'>): BothSides => {
      const specOf = (side: Side): StartedSpec => ({
        ...(clusters[side] as StartedSpec),
        linkRttMs: specs[0]!.linkRttMs ?? PRODUCTION.linkRttMs,
        ...more,
      });
      return new BothSides({ ...clusters, baseline: specOf('baseline'), candidate: specOf('candidate') }, log);
    };
    const hasOwnModel = specs.some(({ diskModel }) => diskModel !== undefined);
    if (!hasOwnModel) log.whyUndelayed ??= whyDelaysDiffer(specs);
    this.log = log;
    this.candidate = clusters.candidate as StartedSpec;
    this.undelayed = create({});
    this.sides = hasOwnModel || log.whyUndelayed ? this.undelayed : create({ diskModel: PRODUCTION.diskModel });
  }

  /**
   * If the clusters start only without the fsync delay, for example because tracing is forbidden, both do without it from then on.
   * A candidate that can be traced must start with the delay if the baseline does.
   */
  async open(): Promise<void> {
    try {
      await this.sides.open();
    } catch (error) {
      if (this.isSettled || this.sides === this.undelayed) throw error;
      const failures = extractSideFailures(error);
      const { fault, cause } = failures.find(({ fault }) => fault.side === 'baseline') ?? failures[0]!;
      if (fault.side === 'candidate' && !(await isUntraceable(this.candidate, cause))) throw error;
      await this.sides.close();
      await this.undelayed.open();
      this.sides = this.undelayed;
      this.log.whyUndelayed = 'message' in fault ? fault.message : fault.id;
    }
    this.isSettled = true;
  }

  interrupt(): void {
    this.sides.interrupt();
    this.undelayed.interrupt();
  }

  async close(): Promise<void> {
    await this.sides.close();
    await this.undelayed.close();
  }
}

/** A disk model adds to etcd only what the disk lacks, and has a tail only in the bundled server. */
function whyDelaysDiffer(specs: readonly StartedSpec[]): string | undefined {
  if (new Set(specs.map(({ kind }) => kind)).size > 1) return 'etcd and the bundled server would get different delays';
  const devices = specs.map(admit).map(({ dataRoot, walRoot = dataRoot }) => statSync(walRoot).dev);
  return new Set(devices).size > 1 ? 'the sides are on different disks, which would get different delays' : undefined;
}
