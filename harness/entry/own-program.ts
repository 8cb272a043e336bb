/** Loads the program from a user's definition file, in the process of a node. */
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { leaveProcessUnguarded } from '../definitions/user-code/user-code.ts';
import type { FindProgram } from '../environments/real/node/node.ts';

export const findInUserFile: FindProgram = async (origin) => {
  if (!('file' in origin)) throw new Error(`expected a user's file for the program ${origin.name}`);
  const { file, bug, settings, zones } = origin;
  leaveProcessUnguarded();
  const target = await loadTargetFile(file, process.cwd());
  const program = target.run({ bug: bug ?? undefined, settings, zones });
  if (program.kind === 'program') return program;
  throw new Error(`${file} defines a real system, not a protocol`);
};
