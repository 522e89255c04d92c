/** What other jobs may use of the gate. */
export { buildHistory } from './report/history-series.ts';
export { describeHistory } from './report/history.ts';
export { speedText } from './report/host-speed.ts';
