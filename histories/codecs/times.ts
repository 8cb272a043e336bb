/**
 * Reads times in all their forms: whole numbers, fractions, digits in a string, and dates. `parseTime` gives values that
 * can be compared. Their unit shows only in the whole file, so a `Clock` turns them into nanoseconds at the end. The
 * unit changes the durations in an explanation, and never the order.
 */
import { excerptOf } from '../../harness/core/errors.ts';
import { malformed } from './decoded.ts';
import { type Guesses, wordsOf } from './doubts.ts';

/** In the unit of the file. A date is a bigint of nanoseconds since 1970. */
export type Instant = number | bigint;

const NUMBER = /^[-+]?(?:\d+[.,]?\d*|[.,]\d+)(?:e[-+]?\d+)?$/i;
/** ISO 8601 and RFC 3339, also as SQL, Python and Go print them: `2026-03-01 10:00:00.5 +0100 CET m=+0.1`. */
const DATE =
  /^(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(?:Z|UTC|GMT|([-+])(\d\d):?(\d\d)?(?: [A-Z]{3,5}|\[[\w/+-]+\])?)?(?: m=\S+)?$/i;

const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
/**
 * Other forms with only one meaning: `27.12.2026`, `27/Dec/2026` and `Dec 27, 2026`. With slashes and digits alone,
 * the day or the month may come first.
 */
const OTHER_DAYS = [
  /^(?<day>\d\d?)\. ?(?<month>\d\d?)\. ?(?<year>\d{4}),? +/,
  /^(?<year>\d{4})\.(?<month>\d\d?)\.(?<day>\d\d?)\.? +/,
  /^(?:[a-z]{3}, )?(?<day>\d\d?)[-/ ](?<month>[a-z]{3})[-/ ](?<year>\d{4}),?[ :]/i,
  /^(?<month>[a-z]{3}) (?<day>\d\d?), (?<year>\d{4}),? (?:@ )?/i,
];

function withIsoDay(text: string): string {
  for (const form of OTHER_DAYS) {
    const { day, month = '', year } = form.exec(text)?.groups ?? {};
    if (day === undefined) continue;
    const number = String(MONTHS.indexOf(month.toLowerCase()) + 1 || month);
    return text.replace(form, `${year}-${number.padStart(2, '0')}-${day.padStart(2, '0')} `);
  }
  return text;
}

/** Undefined if the value is no time. A comma is a decimal mark, and a date without a zone is in UTC. */
export function parseTime(value: unknown): Instant | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? value : undefined;
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? undefined : BigInt(value.getTime()) * 1_000_000n;
  if (typeof value !== 'string') return undefined;
  const text = value.trim();
  if (!NUMBER.test(text)) return parseDate(text);
  return parseTime(text.length > 15 && /^[-+]?\d+$/.test(text) ? BigInt(text) : Number(text.replace(',', '.')));
}

export const hasZone = (date: string): boolean => /:\d\d(?:[.,]\d+)? ?[-+ZUG]/i.test(date);

/** The text of a time that is a date. An `#inst` of EDN is parsed already, and is in UTC unless it names a zone. */
export function dateText(time: unknown): string | undefined {
  if (time instanceof Date) return time.toISOString();
  return typeof time === 'string' && time.includes(':') ? time : undefined;
}

/**
 * Returns a function that gets each date of a file, and refuses the file if only some have a zone. The others may be in
 * the local time of their writer, which cannot be compared with a zone.
 */
export function zoneGuard(file: string): (date: string, line: number) => void {
  let hasZones: boolean | undefined;
  return (date, line) => {
    hasZones ??= hasZone(date);
    if (hasZones === hasZone(date)) return;
    const expected = `expected a date ${hasZones ? 'with' : 'without'} a zone, like the first one, got ${excerptOf(date)}`;
    throw malformed(file, line, `${expected}: give all dates a zone, or none`);
  };
}

function parseDate(text: string): bigint | undefined {
  const found = DATE.exec(text) ?? DATE.exec(withIsoDay(text));
  if (found === null) return undefined;
  const [
    ,
    year,
    month,
    day,
    hour = '',
    minute,
    second = '00',
    fraction = '0',
    sign = '+',
    hours = '00',
    minutes = '00',
  ] = found;
  const time = `${hour.padStart(2, '0')}:${minute}:${second}.${fraction.slice(0, 9)}`;
  try {
    const { epochNanoseconds } = Temporal.Instant.from(`${year}-${month}-${day}T${time}${sign}${hours}:${minutes}`);
    // Temporal reads a leap second as the second before it, which would put 23:59:60.1 before 23:59:59.9.
    return second === '60' ? epochNanoseconds + 1_000_000_000n : epochNanoseconds;
  } catch {
    // The calendar has no such day or hour.
    return undefined;
  }
}

const UNITS: readonly (readonly [name: RegExp, nanoseconds: number])[] = [
  [/^(?:ns|nanos?|nanoseconds)$/, 1],
  [/^(?:us|µs|μs|micros?|microseconds)$/, 1e3],
  [/^(?:ms|millis?|milliseconds)$/, 1e6],
  [/^(?:s|secs?|seconds)$/, 1e9],
];

/** The nanoseconds in the unit with which the name of a field ends, as in `time_ms` or `Start (s)`. */
export function unitOfField(name: string): number | undefined {
  const last = wordsOf(name).at(-1) ?? '';
  return UNITS.find(([unit]) => unit.test(last))?.[1];
}

/** The years 2001 to 2100, one year and one day, in seconds. */
const [FIRST_EPOCH, LAST_EPOCH, YEAR, DAY] = [1e9, 4.1e9, 3.2e7, 86_400];

/** Gets all times of a file, and then converts each. */
export class Clock {
  /** The nanoseconds in one unit of the file, if the file names it. */
  unitNs: number | undefined;
  #earliest: Instant = Number.POSITIVE_INFINITY;
  #latest: Instant = Number.NEGATIVE_INFINITY;
  #hasFractions = false;

  add(instant: Instant): void {
    if (instant < this.#earliest) this.#earliest = instant;
    if (instant > this.#latest) this.#latest = instant;
    if (typeof instant === 'number' && !Number.isInteger(instant)) this.#hasFractions = true;
  }

  /** It is a doubt if the earliest and the latest time are of the same day, but in different units since 1970. */
  doubtUnits(guesses: Guesses): void {
    const [earliest, latest] = [Number(this.#earliest), Number(this.#latest)];
    const units = [1, 1e3, 1e6].find((one) => earliest >= FIRST_EPOCH * one && earliest <= LAST_EPOCH * one);
    if (units === undefined || ![1e3, 1e6, 1e9].some((more) => Math.abs(latest / more - earliest) < DAY * units))
      return;
    const subject = 'the times, which seem to be in different units';
    guesses.choose({ name: 'units', subject, meanings: { same: 'all times have one unit' }, isUnread: true });
  }

  /** Whole nanoseconds from 0 stay as they are. All other times are counted from the earliest one. */
  converter(): (instant: Instant) => number {
    const [earliest, latest] = [this.#earliest, this.#latest];
    if (earliest > latest) return Number;
    const isLarge = latest > Number.MAX_SAFE_INTEGER || earliest < Number.MIN_SAFE_INTEGER;
    // Rounding fractions of nanoseconds would make different times equal.
    const named = this.unitNs === 1 && this.#hasFractions ? undefined : this.unitNs;
    let scale = isLarge ? 1 : (named ?? this.#likelyUnit());
    if (scale === 1 && !isLarge && !this.#hasFractions && earliest >= 0) return Number;
    // A history holds 104 days of nanoseconds. A longer one is shown as if it were shorter.
    while ((Number(latest) - Number(earliest)) * scale > Number.MAX_SAFE_INTEGER / 2) scale /= 1_000;
    if (!isLarge) return (instant) => Math.round((Number(instant) - Number(earliest)) * scale);
    const whole = (instant: Instant): bigint => (typeof instant === 'bigint' ? instant : BigInt(Math.round(instant)));
    const origin = whole(earliest);
    return (instant) => Math.round(Number(whole(instant) - origin) * scale);
  }

  #likelyUnit(): number {
    const [earliest, latest] = [Number(this.#earliest), Number(this.#latest)];
    const perSecond = [1, 1e3, 1e6].find(
      (units) => earliest >= FIRST_EPOCH * units && latest <= LAST_EPOCH * units && latest - earliest < YEAR * units,
    );
    if (perSecond !== undefined) return 1e9 / perSecond;
    return this.#hasFractions ? 1e9 : 1;
  }
}
