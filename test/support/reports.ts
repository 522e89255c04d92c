/** Reports as a reader sees them: without the markup and the spaces that only keep words on one line. */
import { projectText } from '../../src/common/platform/process.ts';
import { render } from '../../src/harness/jobs/reports.ts';
import type { Result } from '../../src/harness/results/result.ts';
import type { Probe, Run } from '../../src/harness/results/run/index.ts';

const SCRIPT = `<script type="module">${projectText('reports/templates/report.js')}</script>`;

/** Omits the report's own script, so that any other script is a fault. */
export async function pageOf(result: Result): Promise<string> {
  return (await render(result, 'html'))
    .replace(SCRIPT, '')
    .replaceAll(/<span class="whole">([^<]*)<\/span>/g, '$1')
    .replaceAll(/<span class="long">([^<]*)<\/span>/g, '$1')
    .replaceAll(/<code class="inline">([^<]*)<\/code>/g, '$1');
}

export async function markdownOf(result: Result): Promise<string> {
  return (await render(result, 'markdown')).replaceAll('\u00a0', ' ');
}

export const runsOf = (runs: readonly Run[]): Result => ({ schemaVersion: 1, kind: 'runs', runs });
export const probesOf = (probes: readonly Probe[]): Result => ({ schemaVersion: 1, kind: 'probes', probes });
