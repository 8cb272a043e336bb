/** Turns the operations of rows into events, in the order of their timeline, which makes them well-formed. */
import type { Op } from '../../op.ts';
import type { Decoded } from '../decoded.ts';
import type { Operation, Translation } from './cells.ts';
import type { Timeline } from './timeline.ts';

/** `reasonOf` gives the text of a failure. */
export function eventsOf(
  timeline: Timeline,
  operationOf: Translation['operation'],
  reasonOf?: (row: number) => string | undefined,
): Decoded {
  const { lineOf, answerLineOf } = timeline.rows;
  const history = new Array<Op>(2 * timeline.rows.length);
  let length = 0;
  let lines = new Int32Array(2 * timeline.rows.length);
  const append = (op: Op, row: number): void => {
    if (op.index === lines.length) lines = Int32Array.from({ length: 2 * op.index }, (_, at) => lines[at] ?? 0);
    lines[op.index] = op.type === 'invoke' ? lineOf(row) : answerLineOf(row);
    history[length++] = timeline.rows.paired?.lacksTimes ? { ...op, time: op.index } : op;
  };
  const foundValues = new Set<number>();
  timeline.play<Operation>({
    operations(row, isOpen) {
      const operation = operationOf(row, isOpen);
      return operation.also === undefined ? [operation] : [operation, operation.also];
    },
    call({ f, input, hasFound }, row, process, time) {
      if (hasFound) foundValues.add(length);
      append({ index: length, time, process, type: 'invoke', f, value: input }, row);
    },
    complete({ f, type, output: value }, row, process, time) {
      const [index, error] = [length, type === 'ok' ? undefined : reasonOf?.(row)];
      append(
        error === undefined
          ? { index, time, process, type, f, value }
          : ({ index, time, process, type, f, value, error } as Op),
        row,
      );
      return type !== 'info';
    },
  });
  history.length = length;
  return { history, warnings: [], lineOf: lineIn(lines), facts: { foundValues } };
}

/** Outside of `eventsOf`, so that the function does not keep the table in memory. */
const lineIn = (lines: Int32Array) => (index: number) => lines[index] ?? 1;
