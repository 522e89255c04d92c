/** The options and examples of `etcdmark probe`. */
import { option } from '../../measure/setup/options/options.ts';
import { text, wholeNumber } from '../../measure/setup/options/value-kinds.ts';
import { PROBE_OPTIONS } from '../../jobs/disk/probe-options.ts';
import { defineUsage } from '../usage.ts';
import { writes, outputFile, DETAILS_OPTION, REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const PROBE_USAGE = defineUsage({
  name: 'probe',
  summary: SUMMARIES.probe,
  examples: [
    ['probe /var/lib/etcd', 'Qualify one disk (exit code 0: pass, 99: fail, 3: inconclusive)'],
    ['probe /var/lib/etcd --find-knee', 'Find how many CI jobs this disk sustains'],
    ['probe --nodes 300 --database-size 4GB .', 'Check latency and free space for a given cluster size'],
    ['probe /mnt/etcd --plan plan.json --require-mount', 'Verify a new volume against the output of plan --json'],
    ['probe /mnt/a /mnt/b', 'Compare and rank two disks'],
    ['probe --recipe fio-2300 --with-fio .', 'Run the standard fio test for etcd, and compare with fio itself'],
    ['probe --recipe together .', 'Test with competing I/O (image pulls, logs, defragmentation)'],
    ['probe --recipe ladder --report disk.html .', 'Find the maximum fsync rate, and write an HTML report'],
    ['probe --peer 10.0.0.2:2380 --peer 10.0.0.3:2380 .', 'Also measure peer RTT, and recommend timeouts'],
  ],
  options: {
    ...PROBE_OPTIONS,
    turn: option(
      '--turn',
      wholeNumber(0, 100),
      'Delay the start by N probe durations, to stagger hosts that start together',
      '0',
    ),
    details: DETAILS_OPTION,
    history: writes(
      'directory',
      option('--history', text('DIRECTORY'), 'Save the result in this directory, and show the disk’s earlier results'),
    ),
    report: REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
    saveModel: outputFile('--save-model', 'Write a disk model for plan --disk or --disk-model to this new file'),
    recordFacts: {
      ...outputFile('--record-facts', 'Write the disk’s /proc and /sys data to this new file, without probing'),
      rules: [{ ignoresAllBut: ['path'] }],
    },
  },
  common: [
    '--duration',
    '--nodes',
    '--find-knee',
    '--plan',
    '--require-mount',
    '--details',
    '--report',
    '--save-model',
  ],
});
