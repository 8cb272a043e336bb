/** Reads and checks the node names of `harness maelstrom test`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { UserError } from '../core/errors.ts';
import { nodeNamesProblem } from '../definitions/maelstrom/maelstrom-file.ts';
import type { Values } from './config.ts';

/** As in Jepsen, the names of three flags add up in this order. Undefined if none of them is given. */
export function namedNodes(values: Values, cwd: string): readonly string[] | undefined {
  const file = values.text('nodes-file');
  const given = Object.entries({
    '--nodes-file': file === undefined ? [] : namesIn(file, cwd),
    '--nodes': values.commaList('nodes'),
    '--node': [...values.list('node'), ...values.list('n')],
  }).filter(([, some]) => some.length > 0);
  if (given.length === 0) return undefined;
  const [flags, names] = [given.map(([flag]) => flag), given.flatMap(([, some]) => some)];
  if (values.has('node-count')) throw new UserError(`--node-count and ${flags[0]} both name the nodes: give only one`);
  if (/^\d+$/.test(names.join()))
    throw new UserError(`${flags[0]} takes names here, as in Maelstrom: write --node-count ${names}`);
  const problem = nodeNamesProblem(names);
  if (problem !== undefined) throw new UserError(`${flags.join(' and ')}: ${problem}`);
  return names;
}

function namesIn(file: string, cwd: string): readonly string[] {
  let text: string;
  try {
    text = readFileSync(resolve(cwd, file), 'utf8').trim();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UserError(`--nodes-file ${file} cannot be read (${code}): give a file with one name on each line`);
  }
  if (text === '') throw new UserError(`--nodes-file ${file} names no node: write one name on each line`);
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
}
