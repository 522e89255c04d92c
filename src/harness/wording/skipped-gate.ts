/** Messages for a gate that measured nothing, because its two files leave the sides identical. */
export const SKIPPED_TEXTS = {
  pass: 'Both files give etcd identical tuning settings, so there is nothing to measure.',
  inconclusive: 'The sides are identical, except for differences that the gate cannot test.',
  disk: 'Disk latency was not sampled, because nothing was measured.',
} as const;
