/** Reads and writes `activity-*.jsonl.gz` in the folder of a run. A replay can make it again, so a damaged file is none. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { parseJson } from '../../harness/core/input.ts';
import { stringifyJson } from '../../harness/core/json.ts';
import { writeFileAtomically } from './json-file.ts';

const MAX_BYTES = 256 * 2 ** 20;

const pathOf = (run: string, name: string): string => join(run, `activity-${name}.jsonl.gz`);

export function writeActivity(run: string, name: string, values: readonly unknown[]): void {
  writeFileAtomically(pathOf(run, name), gzipSync(values.map((value) => `${stringifyJson(value)}\n`).join('')));
}

/** Returns a function that parses one line, because most readers do not need the long one. */
export function readActivity(run: string, name: string): (line: number) => unknown {
  let lines: readonly string[] | undefined;
  return (line) => {
    try {
      lines ??= gunzipSync(readFileSync(pathOf(run, name)), { maxOutputLength: MAX_BYTES })
        .toString()
        .split('\n');
      return parseJson(lines[line] ?? '');
    } catch {
      return undefined;
    }
  };
}
