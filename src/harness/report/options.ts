/** Options that control how a result is rendered. */

export interface ReportOptions {
  /** On a terminal, prints a probe as one line for scripts, plus any output that its flags request. */
  readonly brief?: boolean;
  /** On a terminal, prints only the verdict, the checks and the next step. */
  readonly summary?: boolean;
  /** On a terminal, prints each of several probes or disk models in full. */
  readonly details?: boolean;
  /** Where the result is stored, for the commands that the report suggests. */
  readonly resultPath?: string | undefined;
  /** A peer RTT that the recommendations use, but that the stored result lacks. */
  readonly peerRttMs?: number | undefined;
  /** The URL of each run's report, for an assessment to link to. */
  readonly links?: readonly string[] | undefined;
}
