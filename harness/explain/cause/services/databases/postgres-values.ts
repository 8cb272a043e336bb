/** The values of PostgreSQL as text, whether they were sent as text or in binary form. */
import { Fields } from '../../../../environments/wire/postgres-frames.ts';

/** The numbers of the types in the table pg_type. */
const NUMBERS = new Set([20, 21, 23, 26, 700, 701, 1700]);
export const VOID = 2278;

export const isNumber = (type: number | undefined): boolean => NUMBERS.has(type ?? 0);

const EPOCH_MS = Date.UTC(2000, 0, 1);
const MS_PER_DAY = 86_400_000;

const asText = (bytes: Buffer): string => bytes.toString();

const BINARY: { readonly [type: number]: (bytes: Buffer) => string | number | bigint } = {
  16: (bytes) => (bytes.readUInt8() === 0 ? 'f' : 't'),
  19: asText,
  20: (bytes) => bytes.readBigInt64BE(),
  21: (bytes) => bytes.readInt16BE(),
  23: (bytes) => bytes.readInt32BE(),
  25: asText,
  26: (bytes) => bytes.readUInt32BE(),
  114: asText,
  700: (bytes) => Number(bytes.readFloatBE().toPrecision(7)),
  701: (bytes) => bytes.readDoubleBE(),
  1042: asText,
  1043: asText,
  1082: (bytes) => new Date(EPOCH_MS + bytes.readInt32BE() * MS_PER_DAY).toISOString().slice(0, 10),
  1114: timestamp,
  1184: (bytes) => `${timestamp(bytes)}+00`,
  1700: numeric,
  2950: (bytes) => bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
  3802: (bytes) => asText(bytes.subarray(1)),
};

/** A binary value of another type is shown by its bytes. */
export function valueText(bytes: Buffer, isBinary: boolean, type: number | undefined): string {
  if (!isBinary) return asText(bytes);
  try {
    const value = BINARY[type ?? 0]?.(bytes);
    if (value !== undefined) return String(value);
  } catch (error) {
    // The value is too short, or a time such as `infinity`.
    if (!(error instanceof RangeError)) throw error;
  }
  return `\\x${bytes.toString('hex')}`;
}

function timestamp(bytes: Buffer): string {
  const us = bytes.readBigInt64BE();
  const fraction = ((us % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const whole = new Date(EPOCH_MS + Number((us - fraction) / 1000n)).toISOString().slice(0, 19).replace('T', ' ');
  return `${whole}${`.${String(fraction).padStart(6, '0')}`.replace(/\.?0+$/, '')}`;
}

const SPECIAL: { readonly [sign: number]: string } = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' };

/** Its digits have the base 10,000, and `weight` is the exponent of the first one. */
function numeric(body: Buffer): string {
  const fields = new Fields({ body });
  const [size, weight, sign, scale] = [fields.int16(), fields.bytes(2).readInt16BE(), fields.int16(), fields.int16()];
  const digits = Array.from({ length: size }, () => fields.int16());
  const from = (first: number, length: number): string =>
    Array.from({ length }, (_, at) => String(digits[first + at] ?? 0).padStart(4, '0')).join('');
  const whole = from(0, Math.max(0, weight + 1)).replace(/^0+/, '') || '0';
  const fraction = from(weight + 1, Math.ceil(scale / 4)).slice(0, scale);
  return SPECIAL[sign] ?? `${sign === 0 ? '' : '-'}${whole}${fraction && `.${fraction}`}`;
}
