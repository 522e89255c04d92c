/** The options and examples of `etcdmark cluster`. */
import { LOCAL_CLUSTER_OPTIONS } from '../../measure/setup/targets/options.ts';
import { defineUsage } from '../usage.ts';
import { SUMMARIES } from '../summaries.ts';

export const CLUSTER_USAGE = defineUsage({
  name: 'cluster',
  summary: SUMMARIES.cluster,
  examples: [
    ['cluster --members 3', 'Start three members on free ports, with temporary data directories'],
    ['cluster --members 1 --port 2379', 'Start one member on the default etcd ports, 2379 and 2380'],
    ['cluster --etcd-flag=--data-dir=./data', 'Keep the data for the next start'],
    ['cluster --etcd-flag=--heartbeat-interval=250', 'Pass an etcd flag to every member'],
  ],
  options: LOCAL_CLUSTER_OPTIONS,
});
