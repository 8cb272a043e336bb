/**
 * Creates the session of a command: decides about colours and line width, and sends output to stdout or stderr.
 */

import { hasReport } from '../../histories/store.ts';
import { stringifyJson } from '../core/json.ts';
import { styleOf } from '../report/layout.ts';
import { rowsOf } from '../report/screen.ts';
import type { TestResult } from '../runner/result.ts';
import type { Session } from './command.ts';
import type { Io, Output } from './io.ts';

/** Columns. Longer lines are hard to read. This is also the width if the output is not a terminal. */
const MAX_WIDTH = 80;
const MIN_WIDTH = 40;
const MAX_COUNTED_ROWS = 60;

export function sessionOf(
  io: Io,
  options: { readonly isJson: boolean; readonly isPlain: boolean; readonly isVerbose: boolean },
): Session {
  const { isJson, isPlain, isVerbose } = options;
  let rows = 0;
  const write = (output: Output, text: string): void => {
    // Measuring is slow for long texts, and nothing more fits after them anyway.
    if (rows < MAX_COUNTED_ROWS) rows += rowsOf(text.slice(0, MAX_COUNTED_ROWS * MAX_WIDTH), widthOf(io));
    output.write(`${text}\n`);
  };
  return {
    io,
    isJson,
    isVerbose,
    rowsUsed: () => rows,
    style: styleOf(!isPlain && isColoured(io)),
    width: widthOf(io),
    print: (text) => {
      if (!isJson) write(io.stdout, text);
    },
    printJson: (value) => {
      if (isJson) io.stdout.write(`${stringifyJson(value)}\n`);
    },
    warn: (text) => write(io.stderr, text),
  };
}

/**
 * The width of lines: COLUMNS if it is set, otherwise the width of the terminal. Shells do not export COLUMNS, so if it
 * is set here, the user wants it.
 */
export const columnsOf = ({ env, stdout }: Io): number | undefined =>
  /^[1-9]\d*$/.test(env.COLUMNS ?? '') ? Number(env.COLUMNS) : stdout.columns;

export const widthOf = (io: Io): number => Math.min(MAX_WIDTH, Math.max(MIN_WIDTH, columnsOf(io) ?? MAX_WIDTH));

/**
 * NO_COLOR turns colours off unless it is empty (see no-color.org). FORCE_COLOR turns them on, for CI logs that show
 * colours.
 */
function isColoured({ env, stdout }: Io): boolean {
  if ((env.NO_COLOR ?? '') !== '') return false;
  if ((env.FORCE_COLOR ?? '') !== '') return env.FORCE_COLOR !== '0';
  return stdout.isTTY && env.TERM !== 'dumb';
}

export const isReported = ({ run }: TestResult): boolean => run !== null && hasReport(run);
