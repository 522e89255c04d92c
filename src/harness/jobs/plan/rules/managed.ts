/** Managed Kubernetes services, whose users can choose neither etcd's disk nor its settings. */
import { GIB } from '../../../../common/base/byte-units.ts';
import type { ManagedProvider } from '../../../results/plan.ts';

interface ManagedService {
  readonly title: string;
  readonly quotaBytes: number;
  /** The limit as its vendor writes it. GB is read as 10^9 bytes, the lower of its two meanings. */
  readonly documented: string;
  readonly source: string;
  /** The quota of the service's larger tiers. */
  readonly largestQuotaBytes?: number;
  /** Users can set the event TTL. */
  readonly hasEventTtl?: boolean;
}

export const MANAGED_SERVICES: Readonly<Record<ManagedProvider, ManagedService>> = {
  eks: {
    title: 'EKS',
    quotaBytes: 8 * GIB,
    documented: '8 GiB',
    // Source: AWS Containers blog, "Amazon EKS introduces Provisioned Control Plane".
    largestQuotaBytes: 16e9,
    hasEventTtl: true,
    source:
      'AWS, EKS user guide, undated copy, read 2026-12: https://docs.aws.amazon.com/eks/latest/userguide/clusters.html',
  },
  gke: {
    title: 'GKE',
    quotaBytes: 6e9,
    documented: '6 GB',
    source:
      'Google, limits of large GKE clusters, 2026-10: https://cloud.google.com/kubernetes-engine/docs/concepts/planning-large-clusters',
  },
  aks: {
    title: 'AKS',
    quotaBytes: 8e9,
    documented: '8 GB',
    source:
      'Microsoft, troubleshooting etcd in AKS, 2026-07: https://github.com/MicrosoftDocs/SupportArticles-docs/blob/02f2cd5a0ed4/support/azure/azure-kubernetes/create-upgrade-delete/troubleshoot-apiserver-etcd.md',
  },
};

export function isManagedProvider(name: string | undefined): name is ManagedProvider {
  return name !== undefined && Object.hasOwn(MANAGED_SERVICES, name);
}
