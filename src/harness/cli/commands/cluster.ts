/** `etcdmark cluster`: runs a local cluster of bundled members until it is interrupted. */
import { once } from 'node:events';
import { EXIT } from '../../../common/platform/process.ts';
import { clusterTask } from '../../jobs/benchmark/cluster-task.ts';
import { withHeadline } from '../../jobs/headline.ts';
import { defineCommand } from '../command.ts';
import { print } from '../print.ts';
import { CLUSTER_USAGE } from '../usage/cluster.ts';

export const clusterCommand = defineCommand({
  ...CLUSTER_USAGE,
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
