/** Finds the programs that a service requires on a machine, and checks their versions. It installs nothing. */
import { posix } from 'node:path';
import type { Binary } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { type BinaryCheck, checkVersion, problemWith } from '../executables.ts';
import { quoted, quotedAll } from './agent.ts';
import type { RemoteMachine } from './machines.ts';
import type { ProjectCopy } from './transfer.ts';

export interface RemotePrograms {
  /** The PATH of the node. It has the folders of programs such as PostgreSQL, which Debian leaves out. */
  readonly path: string;
  readonly versions: ReadonlyMap<string, string>;
}

/** Throws UserError if one is missing or too old. */
export async function requirePrograms(
  machine: RemoteMachine,
  binaries: readonly Binary[],
  copy: ProjectCopy,
): Promise<RemotePrograms> {
  const versions = new Map<string, string>();
  const folders: string[] = [];
  for (const binary of binaries) {
    const withCopies = await copy.provide({ command: [binary.name], texts: [] });
    const found = await findOn(machine, binary, withCopies(binary.name));
    if (found.status !== 'found') throw new UserError(`on ${machine.channel.name}, ${problemWith(binary, found)}`);
    versions.set(binary.name, found.version);
    if (binary.folders !== undefined) folders.push(posix.dirname(found.path));
  }
  return { path: [...folders, machine.path].join(':'), versions };
}

/** The path in the result has no links, because one on the PATH may lead to one of several versions. */
export async function findOn({ channel }: RemoteMachine, binary: Binary, program = binary.name): Promise<BinaryCheck> {
  const { folders, versionArguments } = binary;
  const others =
    folders === undefined ? '' : `$(ls -d ${folders.split('*').map(quoted).join('*')} 2>/dev/null | sort -rV)`;
  const answer = await channel.run(`path=$login_path
    for one in ${others}; do path=$path:$one; done
    found=$(PATH=$path; command -v -- ${quoted(program)}) && [ -x "$found" ] || exit 0
    readlink -f "$found"; "$found" ${quotedAll(versionArguments)}; true`);
  const [path = '', ...output] = answer.split('\n');
  return path === '' ? { status: 'missing' } : checkVersion(binary, path, output.join('\n'));
}
