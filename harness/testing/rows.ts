/**
 * Shortens the tables of slow suites for the gate of CI, which sets HARNESS_ROWS=few. Without that variable, all rows run.
 * A table keeps at least one row, so that no subject leaves the gate.
 */

const IS_SHORT = process.env.HARNESS_ROWS === 'few';

/** The seed of this test run: 1, unless the full run has drawn another one. */
export const SEED = Number(process.env.HARNESS_SEED ?? 1);

/** `inGate` chooses the rows of the gate, or is their number. Those are spread evenly, from the first one on. */
export function few<Row>(rows: readonly Row[], inGate: number | ((row: Row) => boolean) = 1): readonly Row[] {
  const kept = rows.filter((row, at) =>
    typeof inGate === 'number' ? (at * inGate) % rows.length < inGate : inGate(row),
  );
  if (kept.length === 0 && rows.length > 0) throw new RangeError('no row of this table would run in the gate');
  return IS_SHORT ? kept : rows;
}

/** A number of seeds, cases or seconds, and a smaller one for the gate. */
export const fewer = (count: number, inGate: number): number => (IS_SHORT ? inGate : count);
