/** The options and examples of `etcdmark disks`. */
import { listOption } from '../../measure/setup/options/options.ts';
import { diskModelName } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const DISKS_USAGE = defineUsage({
  name: 'disks',
  summary: SUMMARIES.disks,
  examples: [
    ['disks', 'List all built-in disk models'],
    ['disks gp3 io2:5000iops gp2:334GiB', 'Show specific models, with a size or provisioned IOPS'],
  ],
  options: {
    model: listOption('model', diskModelName, 'Disk models to show (default: all)'),
    details: { ...DETAILS_OPTION, help: 'Show the description and caveats of every model' },
  },
});
