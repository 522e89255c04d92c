/** How a result is shown. */

export interface ReportOptions {
  /** On a terminal, a probe is one line for scripts, and what its flags asked for. */
  readonly brief?: boolean;
  /** On a terminal: only the answer, its checks and the next step. */
  readonly summary?: boolean;
  /** On a terminal, each of several probes or disk models is shown in full. */
  readonly details?: boolean;
  /** For an assessment: the address of the page about each run. */
  readonly links?: readonly string[] | undefined;
}
