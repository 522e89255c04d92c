/** Charts in an HTML page, as panels in a grid of two columns. */
import { type Chart, COLOR, draw, type LegendEntry } from '../charts/draw.ts';
import { html, type Html, trusted } from '../html.ts';
import { tableHtml } from './page-table.ts';
import { prose } from './page-text.ts';

export interface Panel {
  readonly chart: Chart;
  readonly id: string;
  /** Panels with the same value share a cursor. */
  readonly timelineId: string | undefined;
}

/** Two points show no shape, so a table says as much in less room. */
const MIN_POINTS = 3;

export function isWorthDrawing({ points }: Chart): boolean {
  return points('wide').length >= MIN_POINTS;
}

/** Places consecutive charts in pairs. Of an odd number, the first gets a whole row. */
export async function chartsHtml(panels: readonly Panel[]): Promise<Html> {
  const canPair = !panels.some(({ chart }) => chart.isFullWidth);
  const figures: Html[] = [];
  for (const [i, panel] of panels.entries())
    figures.push(await panelHtml(panel, canPair && i >= panels.length % 2 ? 'half' : 'wide'));
  return html`<div class="charts">${figures}</div>`;
}

/** A chart with its explanation, its legend and a table of its data. */
async function panelHtml({ chart, id, timelineId }: Panel, width: 'wide' | 'half'): Promise<Html> {
  const { title, caption, legend, table } = chart;
  const entries = legend.map((entry) => html`<li>${trusted(swatch(entry))}<span>${prose(entry.label)}</span></li>`);
  return html`<figure class="chart" id="${id}" ${timelineId && html`data-timeline="${timelineId}"`}>
    <figcaption>
      <h4>${prose(title)}</h4>
      <p>${prose(caption)}</p>
    </figcaption>
    <div class="plot ${width}">${trusted(await draw(chart, width, id))}</div>
    <div class="plot narrow">${trusted(await draw(chart, 'narrow', id))}</div>
    <ul class="legend">
      ${entries}
    </ul>
    <details>
      <summary>Data table: ${prose(title)}</summary>
      ${tableHtml(table, title)}
    </details>
  </figure>`;
}

/** Legend swatches include dashes and letters, so that they do not rely on color. */
function swatch({ mark, colorName, dash = [], letter }: LegendEntry): string {
  const open = '<svg class="swatch" viewBox="0 0 28 12" width="28" height="12" aria-hidden="true">';
  const fill = COLOR[colorName];
  switch (mark) {
    case 'line':
      return `${open}<path d="M1,6H27" fill="none" stroke="${fill}" stroke-width="2.5" stroke-dasharray="${dash.join(',')}"/></svg>`;
    case 'area':
      return `${open}<rect x="6" y="1" width="16" height="10" rx="2" fill="${fill}"/></svg>`;
    case 'circle':
      return `${open}<circle cx="14" cy="6" r="5" fill="${fill}"/></svg>`;
    case 'dot':
      return `${open}<path d="M14,1L20,11H8Z" fill="${fill}"/></svg>`;
    case 'letter':
      return `<b class="letter" aria-hidden="true">${letter ?? ''}</b>`;
  }
}
