/** Loads programs and scripts: for `execve`, and for the start of a command, which also gets its standard streams. */
import { basename, dirname } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { cutBesideSecrets } from '../../../../core/contents.ts';
import { type Answer, type Call, type CallTable, withPaths } from '../call.ts';
import { type Elf, elfOf, firstStack } from '../elf.ts';
import { PROGRAMS } from '../host-paths.ts';
import { CallFailed, errorOf, fail, MAP, O, PAGE, PROT, roundUp, S, SIGNALS, STACK } from '../linux.ts';
import { inodeOf } from '../lookup.ts';
import { OpenObject } from '../objects.ts';
import { OpenFile } from '../open-file.ts';
import type { Command } from '../processes.ts';
import { STATE } from '../protocol.ts';
import { randomBytes, type System } from '../system.ts';
import { checkOpening } from './names.ts';

const PLACES = { program: 0x5555_0000_0000, interpreter: 0x5f00_0000_0000 } as const;
const [MAX_SCRIPTS, MAX_LINE] = [4, 2 ** 20];

/** Each character of the words and variables is one byte. */
interface Execution {
  readonly path: string;
  readonly words: readonly string[];
  readonly variables: readonly string[];
}

const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');

class Output extends OpenObject {
  override readonly fileType = S.FIFO;
  readonly #print: (line: string) => void;
  readonly #decoder = new StringDecoder();
  #rest = '';

  constructor({ objects, later }: System, command: Command) {
    super(objects, { flags: O.WRONLY, state: STATE.writesHere, value: Number.MAX_SAFE_INTEGER });
    this.#print = (line) => later(() => command.print(line));
  }

  override get description(): string {
    return 'output';
  }

  override sent(bytes: Buffer): void {
    const lines = (this.#rest + this.#decoder.write(bytes)).split(/\r?\n/);
    const last = lines.pop() ?? '';
    const cut = last.length < MAX_LINE ? 0 : cutBesideSecrets(last);
    if (cut > 0) lines.push(last.slice(0, cut));
    this.#rest = last.slice(cut);
    for (const line of lines) this.#print(line);
  }

  override released(): void {
    if (this.#rest !== '') this.#print(this.#rest);
  }
}

export const programCalls = (system: System): CallTable => ({
  execve: withPaths([0], (call) =>
    execute(system, call, { path: call.path(), words: call.readTexts(1), variables: call.readTexts(2) }),
  ),
  start(call) {
    const { command } = system.processes.of(call);
    new OpenFile(system, inodeOf(system, call, { path: '/dev/null' }), O.RDONLY).handOver();
    for (const output of [new Output(system, command), new Output(system, command)]) output.handOver();
    try {
      return startCommand(system, call, command);
    } catch (error) {
      if (!(error instanceof CallFailed)) throw error;
      system.later(() =>
        command.print(`error: cannot start ${command.words[0]} in ${command.workingDirectory} (${error.message})`),
      );
      system.processes.signal(call.processId, SIGNALS.SIGKILL);
      throw error;
    }
  },
});

/** As execvp does. */
function startCommand(system: System, call: Call, { words, variables, workingDirectory }: Command): Answer {
  system.processes.of(call).directory = inodeOf(system, call, { path: workingDirectory });
  const [program = ''] = words;
  const folders =
    variables
      .find((one) => one.startsWith('PATH='))
      ?.slice('PATH='.length)
      .split(':') ?? [];
  const texts = { words: words.map(bytesOf), variables: variables.map(bytesOf) };
  for (const path of program.includes('/') ? [program] : folders.map((folder) => `${folder}/${program}`)) {
    try {
      return execute(system, call, { ...texts, path });
    } catch (error) {
      if (!(error instanceof CallFailed) || error.gap !== undefined) throw error;
      if (error.result === errorOf('ENOEXEC'))
        return execute(system, call, {
          ...texts,
          path: '/bin/sh',
          words: ['sh', bytesOf(path), ...texts.words.slice(1)],
        });
      if (program.includes('/')) throw error;
    }
  }
  return fail('ENOENT');
}

function execute(system: System, call: Call, given: Execution): Answer {
  const opened: OpenFile[] = [];
  const open = (path: string): [OpenFile, Buffer] => {
    const inode = inodeOf(system, call, { path });
    if (inode.type !== S.REG || !(inode.mode & 0o111)) fail('EACCES');
    checkOpening(inode, O.RDONLY);
    system.loaded(inode);
    const file = new OpenFile(system, inode, O.RDONLY);
    opened.push(file);
    return [file, file.fetch(0, PAGE)];
  };
  try {
    let { path, words } = fromRealPath(system, given);
    while (opened.length <= MAX_SCRIPTS) {
      const [file, start] = open(path);
      const [, next, option] = /^#![ \t]*([^ \t\n]+)[ \t]*([^\n]*)/.exec(start.toString('utf8', 0, 256)) ?? [];
      if (next === undefined) {
        const program = elfOf(file, start, PLACES.program);
        const interpreter =
          program.interpreter === undefined ? undefined : elfOf(...open(program.interpreter), PLACES.interpreter);
        return replaceProgram(system, call, { ...given, words, program, interpreter });
      }
      words = [...[next, ...(option ? [option.trimEnd()] : []), path].map(bytesOf), ...words.slice(1)];
      path = next;
    }
    return fail('ELOOP');
  } finally {
    for (const file of opened) file.drop();
  }
}

/** A program may look for files beside itself, as Python does for its virtual environment. */
function fromRealPath({ paths }: System, { path, words }: Execution): Pick<Execution, 'path' | 'words'> {
  const real = dirname(path) === PROGRAMS ? paths.programNamed(basename(path)) : undefined;
  if (real === undefined) return { path, words };
  return { path: real, words: basename(words[0] ?? '') === basename(path) ? words.with(0, bytesOf(real)) : words };
}

function replaceProgram(
  system: System,
  call: Call,
  start: Execution & { program: Elf; interpreter: Elf | undefined },
): Answer {
  const { channel, processes } = system;
  const { program, interpreter, words, path } = start;
  const process = processes.of(call);
  const names = new Map([[process.id, basename(path).slice(0, 15)]]);
  Object.assign(process, { program: program.file.inode, words, names });
  for (const listener of processes.onLeave) listener(process, 'exec');
  channel.send('reset', []);
  const fixed = MAP.PRIVATE | MAP.FIXED;
  for (const { file, segments } of interpreter === undefined ? [program] : [program, interpreter]) {
    for (const { address, offset, fileSize, size, protection } of segments) {
      const [skew, filled] = [address % PAGE, address + fileSize];
      if (size > fileSize) channel.send('map', [address - skew, size + skew, protection, fixed | MAP.ANONYMOUS, -1, 0]);
      if (fileSize > 0)
        channel.send('map', [address - skew, fileSize + skew, protection, fixed, file.index, offset - skew]);
      if (size > fileSize && protection & PROT.WRITE)
        call.writeAt(filled, new Uint8Array(roundUp(filled, PAGE) - filled));
    }
  }
  channel.send('map', [STACK.end - STACK.size, STACK.size, PROT.READ | PROT.WRITE, fixed | MAP.ANONYMOUS, -1, 0]);
  const stack = firstStack({ ...start, random: randomBytes(system, 16) });
  call.writeAt(stack.address, stack.bytes);
  return { entry: (interpreter ?? program).entry, stack: stack.address };
}
