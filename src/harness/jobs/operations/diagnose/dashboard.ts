/** The Grafana dashboard: etcd's own metrics with the alert thresholds, and a row for etcdmark's metrics. */
import type { Alert } from '../../../results/documents.ts';

const PANEL = { width: 12, height: 8 };
const DATASOURCE = { type: 'prometheus', uid: '${datasource}' };

/** Grafana sets this to at least four of the data source's scrape intervals. */
const WINDOW = '$__rate_interval';

const rate = (counter: string): string => `sum by (workload) (rate(${counter}[${WINDOW}]))`;
const quantile = (q: number, histogram: string, label: string): string =>
  `histogram_quantile(${q}, sum by (${label}, le) (rate(${histogram}_bucket[${WINDOW}])))`;

/** The panels for the series of `--metrics-listen` and `metrics.prom`, with their queries by legend. */
const OWN_PANELS: readonly { title: string; unit: string; queries: Record<string, string> }[] = [
  {
    title: 'Request rate',
    unit: 'reqps',
    queries: {
      '{{workload}} planned': rate('etcdmark_requests_planned_total'),
      '{{workload}} achieved': rate('etcdmark_requests_completed_total'),
    },
  },
  {
    title: 'Request latency',
    unit: 's',
    queries: {
      '{{workload}} p50': quantile(0.5, 'etcdmark_request_duration_seconds', 'workload'),
      '{{workload}} p99': quantile(0.99, 'etcdmark_request_duration_seconds', 'workload'),
    },
  },
  { title: 'Request errors', unit: 'reqps', queries: { '{{workload}}': rate('etcdmark_request_errors_total') } },
  {
    title: 'WAL fsync p99 during probes and workloads',
    unit: 's',
    queries: {
      '{{path}}{{workload}}': `${quantile(0.99, 'etcdmark_probe_fsync_duration_seconds', 'path')} or etcdmark_wal_fsync_p99_seconds`,
    },
  },
  {
    title: 'WAL fsync p99 of finished runs',
    unit: 's',
    queries: { '{{disk}} {{workload}} ({{source}})': 'etcdmark_result_wal_fsync_seconds{quantile="0.99"}' },
  },
  {
    title: 'Request latency p99 of finished runs',
    unit: 's',
    queries: { '{{disk}} {{workload}}': 'etcdmark_result_response_seconds{quantile="0.99"}' },
  },
];

function gridPosition(index: number, top = 0): Record<'x' | 'y' | 'w' | 'h', number> {
  return {
    x: (index % 2) * PANEL.width,
    y: top + Math.floor(index / 2) * PANEL.height,
    w: PANEL.width,
    h: PANEL.height,
  };
}

/** Builds the etcdmark row and its panels, placed below `panelsAbove` other panels. */
function ownRow(panelsAbove: number): object[] {
  const top = Math.ceil(panelsAbove / 2) * PANEL.height;
  const gridPos = { x: 0, y: top, w: 2 * PANEL.width, h: 1 };
  const panels = OWN_PANELS.map(({ title, unit, queries }, i) => ({
    id: panelsAbove + 2 + i,
    type: 'timeseries',
    title,
    datasource: DATASOURCE,
    gridPos: gridPosition(i, top + gridPos.h),
    targets: Object.entries(queries).map(([legendFormat, expr], j) => ({
      refId: 'AB'[j],
      expr,
      legendFormat,
      datasource: DATASOURCE,
    })),
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
  }));
  return [{ id: panelsAbove + 1, type: 'row', title: 'etcdmark', collapsed: false, gridPos, panels: [] }, ...panels];
}

/** Builds a Grafana dashboard with one panel per metric, and the alert thresholds as lines. */
export function dashboard(all: readonly Alert[]): object {
  const titles = [...new Set(all.map(({ title }) => title))];
  const etcdPanels = titles.map((title, i) => {
    const same = all.filter((alert) => alert.title === title);
    const { value, unit, text, comparison } = same[0]!;
    const isBelow = comparison !== '>';
    const steps = same
      .sort((a, b) => a.limit - b.limit)
      .map(({ limit, severity }) => ({
        value: limit,
        color: isBelow ? 'green' : severity === 'critical' ? 'red' : 'orange',
      }));
    return {
      id: i + 1,
      type: 'timeseries',
      title,
      description: text.replaceAll(/\{\{.*?\}\}/g, '…'),
      datasource: DATASOURCE,
      gridPos: gridPosition(i),
      targets: [{ refId: 'A', expr: value, legendFormat: '{{instance}} {{To}}', datasource: DATASOURCE }],
      fieldConfig: {
        defaults: {
          unit,
          min: 0,
          custom: { thresholdsStyle: { mode: 'line' } },
          thresholds: { mode: 'absolute', steps: [{ value: null, color: isBelow ? 'red' : 'green' }, ...steps] },
        },
        overrides: [],
      },
    };
  });
  return {
    uid: 'etcdmark',
    title: 'etcd',
    schemaVersion: 39,
    refresh: '1m',
    time: { from: 'now-3h', to: 'now' },
    templating: { list: [{ name: 'datasource', type: 'datasource', query: 'prometheus', label: 'Data source' }] },
    panels: [...etcdPanels, ...ownRow(etcdPanels.length)],
  };
}
