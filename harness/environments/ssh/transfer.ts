/** Copies files through the channel: the project to a machine, and the logs of its node back. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { execa } from 'execa';
import { UserError } from '../../core/errors.ts';
import { isWithin } from '../../core/files-below.ts';
import type { OnInnerLink } from '../log-path.ts';
import { AbsentEntry } from '../real/log-copies.ts';
import { quoted } from './agent.ts';
import { type Channel, ScriptFailed } from './channel.ts';
import { entriesOf, neededPaths, type PathUser, withCopiedPaths } from './project-files.ts';

const CHUNK_BYTES = 256 * 1024;

interface Project {
  /** The folder of the target file. Built-in targets have none. */
  readonly folder: string | undefined;
  /** The paths of `--ssh-copy`, which replace those that the processes seem to need. */
  readonly listed: readonly string[] | undefined;
  /** Called with the files of credentials that are not copied. */
  onWithheld(paths: readonly string[]): void;
}

/** The local files on one machine. Each is copied once, before the first process that needs it. */
export class ProjectCopy {
  readonly #channel: Channel;
  readonly #project: Project;
  readonly #copied: string[] = [];

  constructor(channel: Channel, project: Project) {
    this.#channel = channel;
    this.#project = project;
  }

  /** Copies what the process needs, and resolves with a function that rewrites its texts. Calls must not overlap. */
  async provide(user: PathUser): Promise<(text: string) => string> {
    const { folder, listed } = this.#project;
    const places = { own: this.#channel.folder, copy: `${this.#channel.folder}/copy` };
    const needed = listed ?? (folder === undefined ? [] : neededPaths(user, folder));
    const missing = needed.filter((path) => !this.#copied.some((copied) => isWithin(path, copied)));
    if (missing.length > 0) {
      const { plain, followed, withheld } = entriesOf(missing, listed);
      if (withheld.length > 0) this.#project.onWithheld(withheld);
      await this.#run(`mkdir -p ${quoted(places.copy + (folder ?? ''))}`);
      if (plain.length > 0) await this.#upload(plain, [], places.copy);
      if (followed.length > 0) await this.#upload(followed, ['-h'], places.copy);
      this.#copied.push(...missing);
    }
    const paths = needed.length === 0 || folder === undefined ? needed : [folder, ...needed];
    return (text) => withCopiedPaths(text, paths, places);
  }

  async #upload(entries: readonly string[], options: readonly string[], copy: string): Promise<void> {
    const archive = `${this.#channel.folder}/archive`;
    const tar = execa('tar', ['-c', '-f', '-', '-C', '/', ...options, '--no-recursion', '--null', '-T', '-'], {
      input: entries.map((path) => `.${path}\0`).join(''),
      // Otherwise the tar of macOS adds a file of attributes to each file.
      env: { COPYFILE_DISABLE: '1' },
      buffer: { stdout: false },
      reject: false,
    });
    try {
      for await (const chunk of chunksOf(tar.stdout)) await this.#channel.append(archive, chunk);
    } catch (error) {
      tar.kill();
      throw error;
    }
    const { exitCode, stderr, shortMessage } = await tar;
    // With 1, a file has changed while it was read, such as a log.
    if (exitCode !== 0 && !(exitCode === 1 && stderr.includes('file changed'))) {
      throw new UserError(`cannot pack the files for ${this.#channel.name}: ${stderr || shortMessage}`);
    }
    await this.#run(`tar -x -o -f ${quoted(archive)} -C ${quoted(copy)} && rm ${quoted(archive)}`);
  }

  async #run(script: string): Promise<void> {
    try {
      await this.#channel.run(script);
    } catch (error) {
      if (!(error instanceof ScriptFailed)) throw error;
      throw new UserError(`cannot copy files to ${this.#channel.name}: ${error.message}`);
    }
  }
}

/** Each chunk costs a round trip, so small ones are joined. */
async function* chunksOf(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let [parts, length]: [Buffer[], number] = [[], 0];
  for await (const part of stream) {
    parts.push(part);
    length += part.length;
    if (length < CHUNK_BYTES) continue;
    yield Buffer.concat(parts);
    [parts, length] = [[], 0];
  }
  if (length > 0) yield Buffer.concat(parts);
}

/** Each part of a file has to arrive within the deadline of a command. */
const PART_BYTES = 2 ** 20;

/** Prints the name and the target of each link. Only the `find` of GNU has `-printf`. */
const PRINT_LINKS = `sh -c 'for link; do printf "%s\\0%s\\0" "$link" "$(readlink "$link")"; done' sh`;

/** Copies the regular files at `path` in a remote directory to the same path in a local one, and reports the links there. */
export async function download(
  channel: Channel,
  path: string,
  { from, to, onLink }: { from: string; to: string; onLink: OnInnerLink },
): Promise<void> {
  const inDirectory = (script: string) => channel.run(`cd ${quoted(from)} && ${script}`);
  const start = quoted(`./${path}`);
  const lists = [
    `find -H ${start} -type f -print0`,
    `readlink -f ${start}`,
    `find -H ${start} -type l -exec ${PRINT_LINKS} {} +`,
    `find -H ${start} 2>&1 >/dev/null`,
  ];
  // The channel merges stderr into the output, where a warning would garble a list.
  const script = lists.map((list) => `{ ${list}; } 2>/dev/null | base64`).join(' && echo , && ');
  const output = await inDirectory(`ls -dL ${start} >/dev/null && ${script}`).catch((error: unknown) => {
    throw error instanceof ScriptFailed ? new AbsentEntry(error.message) : error;
  });
  const [files = '', real = '', links = '', warnings = ''] = output
    .split(',')
    .map((list) => Buffer.from(list, 'base64').toString());
  const named = posix.join(from, path);
  const where = { directory: from, entry: path, folder: real.slice(0, -1) || named };
  for (const [, name = '', target = ''] of links.matchAll(/(.*?)\0(.*?)\0/gs))
    onLink({ ...where, name: posix.relative(named, posix.join(from, name)), target });
  for (const name of files.split('\0').slice(0, -1)) {
    const file = join(to, name);
    if (!isWithin(file, to)) throw new Error(`${name} is outside of the directory of the node`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
    for (let part = 0, length = PART_BYTES; length === PART_BYTES; part++) {
      const read = `dd bs=${PART_BYTES} skip=${part} count=1 iflag=fullblock 2>/dev/null | base64 -w 800`;
      const bytes = Buffer.from(await inDirectory(`{ ${read}; } <${quoted(name)}`), 'base64');
      appendFileSync(file, bytes);
      length = bytes.length;
    }
  }
  if (warnings !== '') throw new Error(warnings.split('\n')[0]);
}
