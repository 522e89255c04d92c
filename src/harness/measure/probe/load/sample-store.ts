/**
 * Keeps samples in time order with limited memory. When it is full, it drops every second sample, and from then on keeps only every
 * second, then every fourth new one, and so on. This preserves the distribution and the order.
 */
interface SampleStore {
  add(value: number, atMs: number): void;
  values: number[];
  atMs: number[];
}

export function sampleStore(capacity = 1 << 20): SampleStore {
  let stride = 1;
  let seen = 0;
  return {
    values: [],
    atMs: [],
    add(value, atMs) {
      if (seen++ % stride !== 0) return;
      if (this.values.length === capacity) {
        this.values = this.values.filter((_, i) => i % 2 === 0);
        this.atMs = this.atMs.filter((_, i) => i % 2 === 0);
        stride *= 2;
      }
      this.values.push(value);
      this.atMs.push(atMs);
    },
  };
}
