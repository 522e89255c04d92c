/** The options and examples of `etcdmark alerts`. */
import { UsageError } from '../../../common/base/errors.ts';
import { defineUsage } from '../usage.ts';
import { label } from '../../measure/setup/options/label-option.ts';
import { limitOption } from '../../measure/setup/limit-option.ts';
import { listOption, option, type ValueKind } from '../../measure/setup/options/options.ts';
import { oneOf } from '../../measure/setup/options/value-kinds.ts';
import { SUMMARIES } from '../summaries.ts';

/** Validates the pattern, because Prometheus rejects a whole rule file if one expression is invalid. */
const pattern: ValueKind<string> = {
  placeholder: 'REGEX',
  parse: (value, flag) => {
    try {
      new RegExp(value);
      return value;
    } catch {
      throw new UsageError(
        `${flag}: '${value}' is not a valid regular expression: use a pattern such as kube-etcd or '.*etcd'`,
      );
    }
  },
};

export const ALERTS_USAGE = defineUsage({
  name: 'alerts',
  summary: SUMMARIES.alerts,
  examples: [
    ['alerts > etcd-rules.yaml', 'Write a Prometheus rule file'],
    [
      'alerts --format prometheus-rule --rule-label release=monitoring',
      'Print a PrometheusRule for a kube-prometheus-stack release named monitoring',
    ],
    ['alerts --format grafana > etcd.json', 'Write a Grafana dashboard'],
  ],
  options: {
    format: option('--format', oneOf(['rules', 'prometheus-rule', 'grafana']), 'Output format', 'rules'),
    job: option('--job', pattern, 'Scrape job for etcd (default: any job with the word etcd in its name)'),
    labels: {
      ...listOption(
        '--rule-label',
        label,
        'Label that the Prometheus Operator uses to select the rule, such as release=monitoring',
      ),
      rules: [{ usedWith: ['--format prometheus-rule'] }, { with: '--json', ignores: ['--rule-label'] }],
    },
    limits: limitOption,
  },
});
