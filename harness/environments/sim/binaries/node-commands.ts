/** Runs the commands of a target on a node with unchanged programs: their variables, their output, and their end. */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { ServiceProcess } from '../../../../targets/target.ts';
import { userOf } from '../../launch/as-user.ts';
import { nodeVariables } from '../../launch/node-variables.ts';
import { OutputTail } from '../../launch/output-tail.ts';
import type { ProcessStacks } from '../../snapshot.ts';
import type { BinaryNode } from './binary-node.ts';
import { PROGRAMS, RANDOM_DEVICE, TEMPORARY } from './host-paths.ts';
import { SIGNALS } from './linux.ts';
import type { Command, Process } from './processes.ts';

/** The variables of the target win. */
const USUAL_VARIABLES = {
  PATH: PROGRAMS,
  // These two keep libraries from the random numbers of the processor, which cannot be trapped.
  LD_PRELOAD: RANDOM_DEVICE,
  OPENSSL_ia32cap: '~0x4000000000000000:~0x40000',
  // What Python would write depends on what this machine has compiled before.
  PYTHONDONTWRITEBYTECODE: '1',
  UV_USE_IO_URING: '0',
};

export interface CommandEnd {
  /** 128 and the signal, if one has ended it. */
  readonly code: number;
  /** Such as `exit code 1`. */
  readonly how: string;
  /** Its last lines. */
  readonly output: string;
}

export interface CommandWatch {
  /** After the exit code 0, the command goes on as long as a process that it has started. */
  readonly mayBeDaemon: boolean;
  print(line: string): void;
  /** May throw, to report the end as a crash of the node. */
  ended(end: CommandEnd): void;
}

export class NodeCommands {
  readonly #node: BinaryNode;
  readonly #id: NodeId;
  readonly #directory: string;
  #isTerminating = false;

  constructor(node: BinaryNode, id: NodeId, directory: string) {
    this.#node = node;
    this.#id = id;
    this.#directory = directory;
  }

  start(given: Pick<ServiceProcess, 'command' | 'environment' | 'workingDirectory'>, watch: CommandWatch): void {
    const { paths, processes, later } = this.#node.system;
    const tail = new OutputTail();
    let phase: 'running' | 'daemon' | 'ended' = 'running';
    const command: Command = {
      words: userOf(given.command).command.map((word) => paths.shown(word)),
      variables: Object.entries({
        ...USUAL_VARIABLES,
        ...nodeVariables(this.#id, TEMPORARY),
        ...given.environment,
      }).map(([name, value]) => `${name}=${paths.shown(value)}`),
      workingDirectory: paths.shown(given.workingDirectory ?? this.#directory),
      print(line) {
        tail.add(line);
        watch.print(line);
      },
      exited: ({ id }, status) => {
        if (phase === 'ended' || (phase === 'running' && id !== first)) return;
        const mayGoOn = phase === 'daemon' || this.#isTerminating || (status === 0 && watch.mayBeDaemon);
        phase = mayGoOn && processes.running.some((one) => one.command === command) ? 'daemon' : 'ended';
        if (phase === 'ended') later(() => watch.ended(this.#endOf(status, tail.text)));
      },
    };
    const first = this.#node.start(command);
  }

  terminate(): void {
    this.#isTerminating = true;
    this.#send('SIGTERM', this.#node.system.processes.running);
  }

  kill(): void {
    this.#send('SIGKILL', this.#node.system.processes.running);
  }

  /** Spares the processes that have children. A shell around the server would end at once, and the node with it. */
  signal(name: NodeJS.Signals): void {
    const { running } = this.#node.system.processes;
    this.#send(
      name,
      running.filter((one) => !running.some(({ parent }) => parent === one)),
    );
  }

  stacks(): readonly ProcessStacks[] {
    return this.#node.stacks();
  }

  end(): Promise<void> {
    return this.#node.end();
  }

  #send(name: NodeJS.Signals, receivers: readonly Process[]): void {
    for (const { id } of receivers) this.#node.system.processes.signal(id, SIGNALS[name]);
    this.#node.system.wake();
  }

  /** A file that a real machine may lack, too, becomes a gap if a program ends with its name. */
  #endOf(status: number, output: string): CommandEnd {
    const { missed, gap } = this.#node.system;
    for (const path of missed) if (output.includes(path)) gap(`the file ${path}`, path);
    const signal = status & 127;
    if (signal === 0) return { code: status >> 8, how: `exit code ${status >> 8}`, output };
    const name = Object.entries(SIGNALS).find(([, number]) => number === signal)?.[0];
    return { code: 128 + signal, how: `signal ${name ?? signal}`, output };
  }
}
