/**
 * Reports for people and CI systems. Nothing here measures or judges, and the same result gives the same bytes.
 *
 *   describe/  the content of each report, as the blocks in blocks.ts
 *   formats/   renders blocks as terminal text, Markdown and HTML; charts/ draws the HTML charts
 *   csv/       the main table of each result, for spreadsheets
 *   junit, prometheus-text, interval-log: files for other tools
 */
export { withHeadline } from './answer.ts';
export type { Format } from './blocks.ts';
export { workloadLine } from './describe/run/answer.ts';
export { probeLine } from './describe/disk/probe-summary.ts';
export type { TextOptions } from './formats/text.ts';
export { renderCsv } from './csv/render.ts';
export { renderJUnit } from './junit.ts';
export type { Progress } from './progress.ts';
export { render, renderText, type RenderOptions } from './render.ts';
export type { Result, ResultOf } from '../results/result.ts';
export { combineAdvice, buildSnippets, resolveRecommendations } from './describe/settings/settings.ts';
export { snippetText } from './describe/settings/snippets.ts';
export { planSettingsText, settingsWarning } from './describe/plan/settings.ts';
export { rerunLine } from './describe/disk/assessment-summary.ts';
