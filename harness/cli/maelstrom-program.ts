/**
 * Checks the program and the node names of `harness maelstrom test`, and writes the target file through which other
 * commands find them.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { basename, extname, join, relative, resolve } from 'node:path';
import type { Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { shellWord } from '../core/wording.ts';
import { loadTargetFile } from '../definitions/loaded.ts';
import { type MaelstromFile, nodeNamesProblem, withFullPath } from '../definitions/maelstrom-file.ts';
import { isExecutable } from '../environments/executables.ts';
import type { Values } from './config.ts';

interface ProgramRequest {
  readonly bin: string;
  readonly parameters: readonly string[];
  readonly workload: string;
  readonly nodeNames: readonly string[] | undefined;
}

/** The name of the file depends on its content, so it never changes under a stored run. */
export async function storedTarget(request: ProgramRequest, store: string, cwd: string): Promise<Target> {
  const { bin, parameters, workload, nodeNames } = request;
  const [program, folder] = [resolve(cwd, bin), resolve(cwd, store)];
  const definition: MaelstromFile = {
    name: nameOf(bin),
    protocol: 'maelstrom',
    command: [
      ...interpreterOf(bin, program),
      `./${relative(folder, program)}`.replace(/^\.\/(?=\.\.)/, ''),
      ...parameters.map((word) => withFullPath(word, cwd)),
    ],
    workloads: [workload],
    ...(nodeNames && { nodeNames: [...nodeNames] }),
  };
  const text = `${JSON.stringify(definition, undefined, 2)}\n`;
  const file = join(folder, `${definition.name}.${createHash('sha256').update(text).digest('hex').slice(0, 8)}.json`);
  try {
    mkdirSync(folder, { recursive: true });
    // Another command may read it at the same time.
    writeFileSync(`${file}.${process.pid}`, text);
    renameSync(`${file}.${process.pid}`, file);
  } catch (error) {
    throw new UserError(
      `cannot write ${file}: ${error instanceof Error ? error.message : error}; choose another --store`,
    );
  }
  const path = relative(cwd, file);
  return loadTargetFile(path.startsWith('..') ? file : `./${path}`, cwd);
}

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

/** A JavaScript file needs neither a first line that names Node.js, nor the permission to execute it. */
function interpreterOf(bin: string, program: string): readonly string[] {
  if (!existsSync(program))
    throw new UserError(`--bin ${bin} does not exist: give the path of the program, or build it`);
  if (!statSync(program).isFile()) throw new UserError(`--bin ${bin} is not a file: give the path of the program`);
  const isScript = ['.js', '.mjs', '.cjs'].includes(extname(program));
  if (isScript && (!isExecutable(program) || !hasInterpreterLine(program))) return ['node'];
  if (isExecutable(program)) return [];
  throw new UserError(`--bin ${bin} is not executable: run chmod +x ${shellWord(bin)}`);
}

const hasInterpreterLine = (program: string): boolean => readFileSync(program, 'latin1').startsWith('#!');

function nameOf(bin: string): string {
  const words =
    basename(bin, extname(bin))
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? [];
  return ['maelstrom', ...words.filter((word) => word !== 'maelstrom')].join('-').slice(0, 60).replace(/-$/, '');
}
