/**
 * Starts a process and reads its output, its messages and its exit status. Each process gets its own session, so that
 * Ctrl-C in the terminal reaches only the runner. Signals to all processes of a node are sent through `ProcessControl`
 * (reach.ts). Processes in containers implement the same `Child` interface.
 */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { execa } from 'execa';
import { isInstalled } from '../executables.ts';
import { OutputTail } from '../launch/output-tail.ts';
import type { FabricName } from './fabric.ts';

export interface Child {
  readonly isAlive: boolean;
  /** Undefined if the process could not be started, or as long as its id is unknown. */
  readonly pid: number | undefined;
  /** `exit code 1`, `signal SIGKILL`, or the reason why it could not be started. */
  readonly ended: Promise<string>;
  /** The last lines of its output, for error messages. */
  readonly tail: Pick<OutputTail, 'text' | 'error'>;
  send(message: object): void;
}

/** The environment of a process, and the functions that receive its output and messages. */
export interface ChildSetup {
  readonly environment: { readonly [name: string]: string };
  onLine(text: string): void;
  onMessage?(message: unknown): void;
  /** Node.js waits for an ended process only after it has read the end of its output. */
  onOutputEnd?(): void;
}

interface ChildOptions extends ChildSetup {
  readonly command: readonly string[];
  /** Whether to open an IPC channel. Only node processes of programs use it. */
  readonly hasChannel: boolean;
  readonly directory?: string;
}

export class ForkedChild implements Child {
  readonly ended: Promise<string>;
  readonly tail = new OutputTail();
  readonly #options: ChildOptions;
  readonly #process: ReturnType<typeof start>;
  #isAlive = true;

  constructor(options: ChildOptions) {
    this.#options = options;
    this.#process = start(options);
    const child = this.#process.nodeChildProcess;
    child.on('message', (message) => options.onMessage?.(message));
    child.stdout?.once('end', () => options.onOutputEnd?.());
    this.ended = this.#end();
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  send(message: object): void {
    const child = this.#process.nodeChildProcess;
    // The process may end at this moment. Then the message is lost, and `ended` reports the end.
    if (this.#isAlive && child.connected) child.send(message, () => undefined);
  }

  async #end(): Promise<string> {
    const { stdout, stderr } = this.#process;
    const read = Promise.all([this.#lines(stdout), this.#lines(stderr)]);
    const result = await this.#process;
    this.#isAlive = false;
    // A process that it started may keep the output open, so do not wait for the end of the output for long.
    await Promise.race([read, new Promise((resolve) => setTimeout(resolve, 200).unref())]);
    if (result.signal !== undefined) return `signal ${result.signal}`;
    return result.exitCode === undefined
      ? (result.shortMessage ?? 'it could not be started')
      : `exit code ${result.exitCode}`;
  }

  async #lines(stream: Readable | null): Promise<void> {
    if (stream === null) return;
    for await (const text of createInterface({ input: stream })) {
      this.tail.add(text);
      this.#options.onLine(text);
    }
  }
}

function start({ command, environment, hasChannel, directory }: ChildOptions) {
  const [file = '', ...words] = command;
  const channel = hasChannel ? { ipc: true, serialization: 'json' as const } : {};
  return execa(file, words, {
    stdin: 'ignore',
    stdout: 'pipe',
    stderr: 'pipe',
    buffer: false,
    reject: false,
    detached: true,
    cleanup: false,
    extendEnv: false,
    env: environment,
    ...(directory === undefined ? {} : { cwd: directory }),
    ...channel,
  });
}

type CommandWrapper = (command: readonly string[]) => readonly string[];

/**
 * Returns a function that wraps commands so that the process is killed when the runner ends, even by SIGKILL. This
 * needs Linux and `setpriv`. In namespaces all processes end together anyway. On other systems node processes notice
 * that the channel to the runner has closed, and the next command removes what is left.
 */
export function killWithParent(fabric: FabricName): CommandWrapper {
  const isSupported = fabric === 'proxy' && process.platform === 'linux' && isInstalled('setpriv');
  return (command) => (isSupported ? ['setpriv', '--pdeathsig', 'KILL', '--', ...command] : command);
}

export interface StartedChild {
  readonly child: Child;
  /** Settles when the process id belongs to the program itself and not to a wrapper, or when the process has ended. */
  readonly ready: Promise<void>;
}
