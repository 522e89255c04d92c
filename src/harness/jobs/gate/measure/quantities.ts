/** Gives equal quantities one spelling. Each field takes only its own program's units, so an invalid unit stays a difference. */
import { parseGoDurationMs } from '../../../../common/base/duration.ts';

const powers = (base: number, units: string): [string, number][] =>
  units.split(' ').map((unit, i) => [unit, base ** (i + 1)]);
const BYTES: [string, number][] = [['B', 1], ...powers(1024, 'KiB MiB GiB TiB')];

/** Source: Kubernetes' Quantity, Talos' VolumeConfig, Go's package runtime, and systemd.resource-control(5). */
const UNITS: readonly (readonly [field: RegExp, factors: ReadonlyMap<string, number>])[] = [
  [
    /resources?[.-](requests|limits)|\.(sizeLimit|capacity\.storage)$|(kube|system)-?reserved[.\]]|(kube|system)-reserved$|eviction-?(hard|soft)(?!-?grace)/i,
    new Map([['m', 0.001], ...powers(1000, 'k M G T P'), ...powers(1024, 'Ki Mi Gi Ti Pi')]),
  ],
  [/\.provisioning\.m(in|ax)Size$/, new Map([...BYTES, ...powers(1000, 'KB MB GB TB')])],
  [/^GOMEMLIMIT$/, new Map(BYTES)],
  [/^Memory(Min|Low|High|Max|Limit)$/, new Map(powers(1024, 'K M G T'))],
];
const DURATION_FIELD = /(interval|ttl|timeout|period|retention)(\]|\]\.value)?$/i;
/** A whole value, or one in a list such as `cpu=500m,memory=1Gi`. */
const QUANTITY = /(?<=^|[=<])((?:\d+(?:\.\d+)?|\.\d+)(?:e\d+)?)([a-z]*)(?=,|$)/gi;
/** The decimal digits that a double holds exactly. */
const EXACT_DIGITS = 15;

export function canonicalValue(name: string, value: string): string {
  if (/^(true|false)$/i.test(value)) return value.toLowerCase();
  const ms = DURATION_FIELD.test(name) ? parseGoDurationMs(value) : undefined;
  if (ms !== undefined && /[smh]$/.test(value)) return `${ms}ms`;
  const factors = UNITS.find(([field]) => field.test(name))?.[1];
  if (factors === undefined) return value;
  return value.replace(QUANTITY, (written, number: string, unit: string) => {
    const factor = unit === '' ? 1 : factors.get(unit);
    return factor === undefined ? written : (Number(number) * factor).toPrecision(EXACT_DIGITS);
  });
}
