/**
 * The error of a monotonic clock as a function of true time. The patched vDSO (vdso.ts) computes it at each reading,
 * because an offset that changes in steps would make a slow clock go backward.
 */

/** In the order in which they are stored, each in 8 bytes. All zero is a correct clock. */
export const SLOPE_FIELDS = ['offsetNs', 'sinceNs', 'untilNs', 'rate'] as const;
export const SLOPE_BYTES = 8 * SLOPE_FIELDS.length;

/** The error is `offsetNs` at `sinceNs`, and grows by `rate` / 2^32 per nanosecond until `untilNs`. */
export type Slope = { readonly [field in (typeof SLOPE_FIELDS)[number]]: bigint };

export const TRUE_CLOCK: Slope = { offsetNs: 0n, sinceNs: 0n, untilNs: 0n, rate: 0n };

const FOR_EVER = 2n ** 62n;

export function errorAt({ offsetNs, sinceNs, untilNs, rate }: Slope, nowNs: bigint): bigint {
  return offsetNs + ((((nowNs < untilNs ? nowNs : untilNs) - sinceNs) * rate) >> 32n);
}

/**
 * Continues `slope` at another rate. With 0 ppm the error shrinks as fast as it grew, until it is gone. It must not
 * stay: the kernel compares deadlines with true time, so each wait of a JVM would be wrong by it for ever.
 */
export function nextSlope(slope: Slope, ppm: number, nowNs: bigint): Slope {
  const offsetNs = errorAt(slope, nowNs);
  const rate = BigInt(Math.trunc((ppm / 1e6) * 2 ** 32));
  if (rate !== 0n) return { offsetNs, sinceNs: nowNs, untilNs: FOR_EVER, rate };
  if (slope.untilNs !== FOR_EVER) return slope;
  // At half of its speed or more, so that a clock that ran twice as fast does not stand still.
  const back = offsetNs > 0n ? -min(abs(slope.rate), 2n ** 31n) : abs(slope.rate);
  return { offsetNs, sinceNs: nowNs, untilNs: nowNs + (abs(offsetNs) << 32n) / abs(back), rate: back };
}

const abs = (n: bigint): bigint => (n < 0n ? -n : n);
const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

export function encodeSlope(slope: Slope): Buffer {
  const bytes = Buffer.alloc(SLOPE_BYTES);
  for (const [i, field] of SLOPE_FIELDS.entries()) bytes.writeBigInt64LE(slope[field], 8 * i);
  return bytes;
}

export function decodeSlope(bytes: Buffer): Slope {
  const at = (field: keyof Slope): bigint => bytes.readBigInt64LE(8 * SLOPE_FIELDS.indexOf(field));
  return { offsetNs: at('offsetNs'), sinceNs: at('sinceNs'), untilNs: at('untilNs'), rate: at('rate') };
}
