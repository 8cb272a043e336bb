/** What the simulation knows of the processes of a node. The native layer has their threads, descriptors and memory. */
import type { Channel } from './channel.ts';
import type { Inode } from './inode.ts';

/** A command of the target. All processes that it starts belong to it. */
export interface Command {
  readonly words: readonly string[];
  readonly variables: readonly string[];
  readonly workingDirectory: string;
  print(line: string): void;
  /** `status` is that of `wait`. */
  exited(process: Process, status: number): void;
}

export interface Process {
  readonly id: number;
  readonly command: Command;
  /** Undefined for the first process of a command, and for an orphan. */
  parent: Process | undefined;
  group: number;
  session: number;
  directory: Inode;
  umask: number;
  niceness: number;
  limits: ReadonlyMap<number, Buffer>;
  program: Inode | undefined;
  words: readonly string[];
  /** By thread. */
  names: Map<number, string>;
  exitSignal: number;
  /** What `prctl` has set, by its option. */
  options: Map<number, number>;
  /** Set from its end until its parent has waited for it. */
  status: number | undefined;
}

interface SignalDetails {
  readonly thread?: number;
  readonly code?: number;
  readonly sender?: number;
  readonly value?: number | bigint;
}

export class Processes {
  readonly all = new Map<number, Process>();
  /** Called when a process ends or loads another program. */
  readonly onLeave: ((process: Process, how: 'exit' | 'exec') => void)[] = [];
  readonly #channel: Channel;

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  get running(): readonly Process[] {
    return [...this.all.values()].filter(({ status }) => status === undefined);
  }

  of({ processId }: { readonly processId: number }): Process {
    const process = this.all.get(processId);
    if (process === undefined) throw new Error(`the unknown process ${processId} has made a call`);
    return process;
  }

  spawn(id: number, command: Command, directory: Inode): void {
    this.all.set(id, {
      id,
      command,
      parent: undefined,
      group: id,
      session: id,
      directory,
      umask: 0o022,
      niceness: 0,
      limits: new Map(),
      program: undefined,
      words: command.words,
      names: new Map(),
      exitSignal: 0,
      options: new Map(),
      status: undefined,
    });
    this.#channel.send('spawn', [id]);
  }

  signal(processId: number, signal: number, { thread = 0, code = 0, sender = 0, value = 0 }: SignalDetails = {}): void {
    this.#channel.send('signal', [processId, signal, thread, code, sender, value]);
  }

  /** Its waiting calls are made again. */
  wake(processId: number): void {
    this.#channel.send('wake', [processId]);
  }
}
