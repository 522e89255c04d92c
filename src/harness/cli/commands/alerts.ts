/** `etcdmark alerts`: prints Prometheus rules or a Grafana dashboard with etcdmark's limits. */
import { EXIT } from '../../../common/platform/process.ts';
import { alerts } from '../../jobs/operations/diagnose/alerts.ts';
import { dashboard } from '../../jobs/operations/diagnose/dashboard.ts';
import { prometheusRuleText, rulesText } from '../../report/formats/prometheus-rules.ts';
import { withHeadline } from '../../jobs/headline.ts';
import { defineCommand, jsonText } from '../command.ts';
import { ALERTS_USAGE } from '../usage/alerts.ts';

export const alertsCommand = defineCommand({
  ...ALERTS_USAGE,
  run: ({ format, job, labels, limits, json, quiet }, { stdout, stderr }) => {
    if (!json && format === 'prometheus-rule' && labels.length === 0 && !quiet) {
      stderr.write(
        'kube-prometheus-stack ignores these rules unless you add --rule-label release=NAME (find the release name with helm list -A)\n',
      );
    }
    const all = alerts(limits, job);
    const texts = {
      rules: () => rulesText(all),
      'prometheus-rule': () => prometheusRuleText(all, labels),
      grafana: () => jsonText(dashboard(all)),
    };
    stdout.write(json ? jsonText(withHeadline({ schemaVersion: 1, kind: 'alerts', alerts: all })) : texts[format]());
    return Promise.resolve(EXIT.done);
  },
});
