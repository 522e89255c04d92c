// Adds tooltips and a shared cursor to the charts and copy buttons to code, and highlights the current section.
// The report is complete without this script.

const TOOLTIP_GAP_PX = 12;
const COPIED_MS = 2000;

const charts = [...document.querySelectorAll('svg[data-points]')].map(createChart);

function element(tag, className, textContent = '') {
  return Object.assign(document.createElement(tag), { className, textContent });
}

function clamp(value, min, max) {
  return Math.max(min, Math.min(max, value));
}

/** Reads the format of src/harness/report/charts/points.ts. */
function parsePoint(line) {
  const [geometry, ...texts] = line.split('\t');
  const [left, right, top, bottom, from, to] = geometry.split(' ').map(Number);
  return { left, right, top, bottom, from, to, texts };
}

function createChart(svg) {
  const [plot, figure] = [svg.parentElement, svg.closest('figure')];
  const points = svg.dataset.points.split('\n').filter(Boolean).map(parsePoint);
  const [cursor, tooltip] = [element('div', 'cursor'), element('div', 'tooltip')];
  const chart = { svg, plot, figure, points, cursor, tooltip, index: 0 };
  if (points.length === 0) return chart;
  plot.append(cursor, tooltip);
  plot.tabIndex = 0;
  plot.setAttribute('role', 'group');
  plot.setAttribute('aria-label', `${svg.querySelector('title').textContent}. Use the arrow keys to read the values.`);
  for (const type of ['pointerdown', 'pointermove'])
    plot.addEventListener(type, (event) => select(chart, nearestIndex(chart, event)));
  // A tooltip stays after a tap, because the finger covered it.
  plot.addEventListener('pointerleave', ({ pointerType }) => pointerType === 'mouse' && isActive(chart) && clear());
  plot.addEventListener('pointercancel', clear);
  plot.addEventListener('focus', () => select(chart, chart.index));
  plot.addEventListener('blur', () => isActive(chart) && clear());
  plot.addEventListener('keydown', (event) => moveByKey(chart, event));
  return chart;
}

function moveByKey(chart, event) {
  const count = chart.points.length;
  const steps = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1, Home: -count, End: count };
  const step = steps[event.key];
  if (!step || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  select(chart, clamp(chart.index + step * (event.shiftKey ? 10 : 1), 0, count - 1));
  chart.tooltip.scrollIntoView({ block: 'nearest' });
}

/** The number of screen pixels per unit of the drawing. 0 if the drawing is hidden. */
function zoom({ svg }) {
  return svg.getBoundingClientRect().width / svg.viewBox.baseVal.width;
}

function nearestIndex(chart, { clientX, clientY }) {
  const frame = chart.svg.getBoundingClientRect();
  const [x, y] = [clientX - frame.left, clientY - frame.top].map((px) => px / zoom(chart));
  const distances = chart.points.map(({ left, right, top, bottom }) =>
    Math.hypot(x - clamp(x, left, right), y - clamp(y, top, bottom)),
  );
  return distances.indexOf(Math.min(...distances));
}

/** Whether the reader is using this chart. The other charts of its timeline only follow it. */
function isActive({ plot }) {
  return plot.classList.contains('active');
}

function clear() {
  for (const { plot } of charts) plot.classList.remove('selected', 'active');
}

/** Shows a point, and the same moment in the other charts of its timeline. */
function select(chart, index) {
  if (isActive(chart) && chart.index === index) return;
  clear();
  chart.plot.classList.add('active');
  show(chart, index);
  const { timeline } = chart.figure.dataset;
  if (!timeline) return;
  const { from, to } = chart.points[index];
  const time = (from + to) / 2;
  for (const other of charts) {
    if (other === chart || other.figure.dataset.timeline !== timeline || zoom(other) === 0) continue;
    const match = other.points.findLastIndex((point) => point.from <= time && time <= point.to);
    if (match !== -1) show(other, match);
  }
}

function show(chart, index) {
  const { plot, figure, points, cursor, tooltip } = chart;
  const [left, right, top, bottom] = ['left', 'right', 'top', 'bottom'].map(
    (edge) => points[index][edge] * zoom(chart),
  );
  chart.index = index;
  plot.classList.add('selected');
  tooltip.setAttribute('aria-live', isActive(chart) ? 'polite' : 'off');
  tooltip.replaceChildren(...tooltipRows(figure, points[index].texts));
  setPx(cursor, { left, top, width: right - left, height: bottom - top });
  setPx(tooltip, tooltipPosition(chart, { left, right, top, bottom }));
}

/** Places the tooltip beside the selection, or below it if neither side has room. */
function tooltipPosition({ plot, tooltip }, { left, right, top, bottom }) {
  const maxLeft = plot.clientWidth - tooltip.offsetWidth;
  for (const px of [right + TOOLTIP_GAP_PX, left - TOOLTIP_GAP_PX - tooltip.offsetWidth])
    if (px >= 0 && px <= maxLeft) return { left: px, top };
  return { left: clamp((left + right - tooltip.offsetWidth) / 2, 0, maxLeft), top: bottom + TOOLTIP_GAP_PX / 2 };
}

function setPx({ style }, lengths) {
  for (const [name, px] of Object.entries(lengths)) style[name] = `${px}px`;
}

/** Labels the texts with the columns of the chart's table. Texts beyond the last column are phases and events. */
function tooltipRows(figure, [title, ...texts]) {
  const [, ...columns] = [...figure.querySelectorAll('thead th')].map((column) => column.textContent);
  const rows = texts.map((text, i) => {
    if (i >= columns.length) return element('p', 'event', text);
    if (text === '') return [];
    const row = element('p', 'reading');
    row.append(swatch(figure, columns[i]), element('span', '', columns[i]), element('b', '', text));
    return row;
  });
  return [element('b', 'title', title), ...rows.flat()];
}

/** Copies the legend's symbol for a column, if it has one. */
function swatch(figure, column) {
  const name = (text) => text.toLowerCase().replace(/\/s$/, '');
  const entry = [...figure.querySelectorAll('.legend li')].find((one) => name(one.textContent) === name(column));
  return entry?.querySelector('svg')?.cloneNode(true) ?? '';
}

/** Browsers offer the clipboard only to files and HTTPS. Elsewhere, the button selects the code. */
function addCopyButton(code) {
  const button = element('button', 'copy', 'Copy');
  button.setAttribute('aria-live', 'polite');
  button.addEventListener('click', async () => {
    try {
      await window.navigator.clipboard.writeText(code.textContent);
      button.textContent = 'Copied';
    } catch {
      window.getSelection().selectAllChildren(code);
      button.textContent = 'Selected';
    }
    window.setTimeout(() => (button.textContent = 'Copy'), COPIED_MS);
  });
  code.before(button);
}

function highlightSection() {
  const links = [...document.querySelectorAll('nav li a')];
  const isAtEnd = window.scrollY > 0 && window.scrollY + window.innerHeight >= document.body.scrollHeight - 1;
  const linePx = window.innerHeight / (isAtEnd ? 1 : 6);
  const current = links.findLast(
    ({ hash }) => document.getElementById(hash.slice(1)).getBoundingClientRect().top < linePx,
  );
  if (current?.getAttribute('aria-current') === 'true') return;
  for (const link of links) link.setAttribute('aria-current', link === current);
  const list = current?.closest('ul');
  list?.scrollTo(current.offsetLeft - (list.clientWidth - current.offsetWidth) / 2, 0);
}

document.querySelectorAll('pre > code').forEach(addCopyButton);
document.addEventListener('keydown', ({ key }) => key === 'Escape' && clear());
document.addEventListener('pointerdown', ({ target }) => target.closest('.active') || clear());
window.addEventListener('resize', clear);
window.addEventListener('scroll', highlightSection, { passive: true });
highlightSection();
