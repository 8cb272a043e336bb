/**
 * Reads and writes stalls.json, which has the stack of each stalled thread of a run that is not valid. The history lacks them,
 * because the names depend on the tools of the machine, and a replay must give the same history everywhere.
 */
import { join } from 'node:path';
import { UserError } from '../../harness/core/errors.ts';
import { listOf, object, optional, text, whole } from '../shape.ts';
import { readJsonIfExists, writeFileAtomically } from './json-file.ts';

export interface Frame {
  /** The name of the program or library, and the address in it. */
  readonly program: string;
  readonly address: string;
  readonly function?: string;
  readonly file?: string;
  readonly line?: number;
  /** The source at this line, and for the innermost frame of the user's code also around it. */
  readonly excerpt?: { readonly firstLine: number; readonly lines: readonly string[] };
}

/** In the order of the stalls. Each begins with its innermost frame. */
export type Stacks = readonly (readonly Frame[])[];

const excerpt = optional(object({ firstLine: whole, lines: listOf(text) }));
const source = { function: optional(text), file: optional(text), line: optional(whole), excerpt };
const isFile = object({ stacks: listOf(listOf(object({ program: text, address: text, ...source }))) });

const pathOf = (run: string): string => join(run, 'stalls.json');

export function writeStalls(run: string, stacks: Stacks): void {
  const lists = stacks.map((frames) => `[\n${frames.map((frame) => JSON.stringify(frame)).join(',\n')}\n]`);
  writeFileAtomically(pathOf(run), `{"stacks":[${lists.join(',')}]}\n`);
}

/** Empty if the run has no such file. */
export function readStalls(run: string): Stacks {
  const file = readJsonIfExists(pathOf(run)) ?? { stacks: [] };
  if (isFile(file)) return (file as unknown as { stacks: Stacks }).stacks;
  throw new UserError(`${pathOf(run)}: expected the stacks of stalled threads; the file was damaged or edited`);
}
