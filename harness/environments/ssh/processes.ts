/**
 * Starts and controls the processes of the node on one machine. Their ids stay there: a `Child` has no `pid`, because
 * local code would take it for that of a local process.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OutputTail } from '../launch/output-tail.ts';
import type { Child, StartedChild } from '../real/child.ts';
import { type ProcessControl, parseTcpTable } from '../real/reach.ts';
import { type Channel, ScriptFailed, unlessLost } from './channel.ts';

const DAEMON_POLL_MS = 200;
/** How long the end of a process waits for the rest of its output, and how long if a daemon may keep the output open. */
const LAST_OUTPUT_MS = 10_000;
const SHARED_OUTPUT_MS = 500;
const PAUSE_ATTEMPTS = 300;

export class RemoteProcesses implements ProcessControl {
  readonly detectsDaemonsByPort = false;
  readonly #channel: Channel;
  /** Actions run one after the other. Otherwise a kill could overtake the start of a process. */
  #last: Promise<unknown> = Promise.resolve();
  #hasDaemon = false;
  #isWatching = false;

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  /** `prepare` resolves with a script that ends with `launch` (agent.ts). If it rejects, so does `ready`. */
  start(prepare: () => Promise<string>, onLine: (text: string) => void): StartedChild {
    const child = new RemoteChild(onLine, () => this.#findDaemons());
    const ready = this.#enqueue(async () => child.launch(this.#channel, await prepare()));
    ready.catch((error: unknown) => child.end(error instanceof Error ? error.message : String(error)));
    return { child, ready };
  }

  pause(): Promise<string | undefined> {
    return this.#enqueue(() => this.#survivorsOf(`stop_node ${PAUSE_ATTEMPTS}`, 'stopped'));
  }

  async resume(): Promise<void> {
    await this.#enqueue(() => this.#run('resume_node'));
  }

  async terminate(): Promise<void> {
    await this.#enqueue(() => this.#run('kill -TERM $(process_ids) 2>/dev/null'));
  }

  kill(): Promise<string | undefined> {
    return this.#enqueue(async () => {
      const left = await this.#survivorsOf('kill_node', 'killed');
      this.#hasDaemon &&= left !== undefined;
      return left;
    });
  }

  killNow(): void {
    this.#channel.closeNow();
  }

  /** From the last report of the machine, which tells daemons from the descendants of running children. */
  hasOthersThan(): boolean {
    return this.#hasDaemon;
  }

  async countUnread(): Promise<number> {
    const script = `for pid in $(process_ids); do ls -l /proc/$pid/fd; done 2>/dev/null | grep -o 'socket:.*'
      echo sockets; cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$5 ~ /:0*[1-9A-F]/'`;
    const [own = '', table = ''] = (await this.#enqueue(() => this.#run(script))).split(/^(?=sockets$)/m);
    return parseTcpTable(table).filter(({ holder }) => own.includes(`socket:[${holder}]`)).length;
  }

  /** Resolves with whether there is one, and then looks again and again until there is none. */
  async #findDaemons(): Promise<boolean> {
    await this.#enqueue(async () => {
      this.#hasDaemon = (await this.#run('processes')).includes('daemon');
    });
    if (!this.#hasDaemon || this.#isWatching) return this.#hasDaemon;
    this.#isWatching = true;
    void sleep(DAEMON_POLL_MS, undefined, { ref: false }).then(() => {
      this.#isWatching = false;
      return this.#findDaemons();
    });
    return true;
  }

  async #survivorsOf(script: string, effect: string): Promise<string | undefined> {
    try {
      await this.#channel.run(script);
      return undefined;
    } catch (error) {
      if (!(error instanceof ScriptFailed)) return this.#channel.loss;
      return `the processes ${error.message} on ${this.#channel.name} could not be ${effect}`;
    }
  }

  #run(script: string): Promise<string> {
    return unlessLost(this.#channel.run(`${script}; true`), '');
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }
}

class RemoteChild implements Child {
  readonly pid = undefined;
  readonly tail = new OutputTail();
  readonly ended: Promise<string>;
  readonly #onLine: (text: string) => void;
  readonly #findDaemons: () => Promise<boolean>;
  #isAlive = true;
  #onEnded = (_how: string): void => undefined;

  constructor(onLine: (text: string) => void, findDaemons: () => Promise<boolean>) {
    this.#onLine = onLine;
    this.#findDaemons = findDaemons;
    this.ended = new Promise((resolve) => {
      this.#onEnded = resolve;
    });
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  send(): void {
    throw new Error('a process on another machine has no channel for messages');
  }

  /** Resolves when a signal for the node would reach the process, or when it has ended. */
  launch(channel: Channel, script: string): Promise<void> {
    let onClosed = (): void => undefined;
    const closed = new Promise<void>((resolve) => {
      onClosed = resolve;
    });
    return new Promise((onLaunched) => {
      channel.start(script, {
        onLine: (line) => {
          const text = line.replace(/\r$/, '');
          this.tail.add(text);
          this.#onLine(text);
        },
        onLaunched,
        onClosed,
        onExit: (code) => {
          this.#isAlive = false;
          onLaunched();
          void this.#onExit(code, closed);
        },
        onLost: ({ message }) => {
          onLaunched();
          this.end(message);
        },
      });
    });
  }

  async #onExit(code: number, closed: Promise<void>): Promise<void> {
    const closesWithin = (ms: number) => Promise.race([closed.then(() => true), sleep(ms, false, { ref: false })]);
    const isClosed = await closesWithin(SHARED_OUTPUT_MS);
    const hasDaemon = (code === 0 || !isClosed) && (await this.#findDaemons());
    if (!isClosed && !hasDaemon) await closesWithin(LAST_OUTPUT_MS);
    this.end(endOf(code));
  }

  end(how: string): void {
    this.#isAlive = false;
    this.#onEnded(how);
  }
}

/** The numbers of Linux, which the runner's system may not share. */
const SIGNALS = 'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM'.split(' ');

/** A shell reports a signal as 128 plus its number, and cannot tell that from such an exit code. */
function endOf(code: number): string {
  const signal = SIGNALS[code - 129];
  return signal === undefined ? `exit code ${code}` : `signal SIG${signal} or exit code ${code}`;
}
