/** `etcdmark cluster`: runs a local cluster of bundled members until it is interrupted. */
import { once } from 'node:events';
import { EXIT } from '../../../common/platform/process.ts';
import { clusterTask, LOCAL_CLUSTER_OPTIONS } from '../../tasks/targets/cluster.ts';
import { withHeadline } from '../../report/index.ts';
import { defineCommand } from '../command.ts';
import { print } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const clusterCommand = defineCommand({
  name: 'cluster',
  summary: SUMMARIES.cluster,
  examples: [
    ['cluster --members 3', 'Start three members on free ports, with temporary data directories'],
    ['cluster --members 1 --port 2379', 'Start one member on the default etcd ports, 2379 and 2380'],
    ['cluster --etcd-flag=--data-dir=./data', 'Keep the data for the next start'],
    ['cluster --etcd-flag=--heartbeat-interval=250', 'Pass an etcd flag to every member'],
  ],
  options: LOCAL_CLUSTER_OPTIONS,
  runsUntilStopped: true,
  run: async (args, context) => {
    const { signal, stdout, log } = context;
    const { stop, ...cluster } = await clusterTask(args, context);
    try {
      // Print a single line, so that a script can parse it while the cluster runs.
      if (args.json) stdout.write(`${JSON.stringify(withHeadline(cluster))}\n`);
      else await print(cluster, args, context);
      if (!signal.aborted) await once(signal, 'abort');
      log.info('stopping the members');
      return EXIT.done;
    } finally {
      await stop();
    }
  },
});
