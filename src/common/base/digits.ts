/** Adds thousands separators to a decimal number. The first call of `toLocaleString` loads locale data, which would slow every start. */
export function groupDigits(decimal: number | string): string {
  return String(decimal).replace(/(?<!\.\d*)\B(?=(\d{3})+(?!\d))/g, ',');
}
