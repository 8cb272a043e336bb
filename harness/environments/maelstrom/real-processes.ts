/**
 * Runs nodes as processes of this machine, connected by pipes. Each has a process group and a working directory of its
 * own. A shell beside them kills the groups and removes the directories when this process ends, even by SIGKILL.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import type { Launch } from '../launch/project.ts';
import { inOwnNetwork } from '../own-network.ts';
import type { Incarnation } from '../sim/host.ts';
import type { Launcher, NodeProcess, ProcessListener } from './node.ts';
import type { RealTimeScheduler } from './real-time.ts';

/** Each line of its input lists all groups that exist. The input ends when the harness does. */
const WATCHDOG = `trap '' INT TERM HUP
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done
rm -rf "$0" || { sleep 1; rm -rf "$0"; }`;

/** A process that the node started may keep the pipes open. */
const LAST_OUTPUT_MS = 200;

export class RealProcesses implements Launcher {
  readonly #program: Launch;
  readonly #scheduler: RealTimeScheduler;
  readonly #folder = mkdtempSync(join(tmpdir(), 'harness-maelstrom-'));
  readonly #groups = new Set<number>();
  readonly #watchdog: ChildProcessByStdio<Writable, null, null>;
  readonly #endings: Promise<void>[] = [];

  constructor(program: Launch, scheduler: RealTimeScheduler) {
    this.#program = program;
    this.#scheduler = scheduler;
    this.#watchdog = spawn('/bin/sh', ['-c', WATCHDOG, this.#folder], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    this.#watchdog.stdin.on('error', () => undefined);
    this.#endings.push(
      new Promise((resolve) => this.#watchdog.on('close', () => resolve()).on('error', () => resolve())),
    );
  }

  start(incarnation: Incarnation, listener: ProcessListener): NodeProcess {
    const { command, environment, workingDirectory } = this.#program;
    const [file = '', ...words] = inOwnNetwork(command);
    const cwd = workingDirectory ?? join(this.#folder, incarnation.host.id);
    const temporary = join(this.#folder, `${incarnation.host.id}.tmp`);
    for (const folder of [cwd, temporary]) mkdirSync(folder, { recursive: true });
    const child = spawn(file, words, {
      cwd,
      env: { ...process.env, PWD: cwd, TMPDIR: temporary, ...environment },
      detached: true,
    });
    const { pid, stdin, stdout, stderr } = child;
    const handle = (work: () => void): void => this.#scheduler.enter(() => incarnation.handle(work));
    const signal = (name: NodeJS.Signals): void => {
      if (pid !== undefined && this.#groups.has(pid)) signalGroup(pid, name);
    };
    if (pid !== undefined) this.#groups.add(pid);
    this.#tellWatchdog();
    stdout.setEncoding('utf8').on('data', (text: string) => handle(() => listener.output(text)));
    stderr.setEncoding('utf8').on('data', (text: string) => handle(() => listener.log(text)));
    // The end of the process is reported below.
    stdin.on('error', () => undefined);
    const ending = new Promise<string | Error>((resolve) => {
      child.on('error', resolve);
      child.on('exit', (code, name) => {
        const how = name === null ? `exit code ${code}` : `signal ${name}`;
        const timeout = setTimeout(resolve, LAST_OUTPUT_MS, how);
        child.on('close', () => {
          clearTimeout(timeout);
          resolve(how);
        });
      });
    });
    const report = (how: string | Error): void =>
      typeof how === 'string' ? listener.ended(how) : listener.notStarted(startProblem(how, file));
    this.#endings.push(ending.then((how) => handle(() => report(how))));
    let unwritten = '';
    const flush = (): void => {
      stdin.write(unwritten);
      unwritten = '';
    };
    return {
      terminate: () => signal('SIGTERM'),
      // All messages of one slice of time take one system call.
      write(line) {
        if (unwritten === '') queueMicrotask(flush);
        unwritten += line;
      },
      get unreadBytes() {
        return stdin.writableLength + unwritten.length;
      },
      setPaused: (isPaused) => signal(isPaused ? 'SIGSTOP' : 'SIGCONT'),
      end: () => {
        signal('SIGKILL');
        if (pid !== undefined) this.#groups.delete(pid);
        this.#tellWatchdog();
        for (const stream of [stdin, stdout, stderr]) stream.destroy();
      },
    };
  }

  async close(): Promise<void> {
    this.#watchdog.stdin.end();
    await Promise.all(this.#endings);
  }

  #tellWatchdog(): void {
    this.#watchdog.stdin.write(`${[...this.#groups].join(' ')}\n`);
  }
}

function signalGroup(group: number, name: NodeJS.Signals): void {
  try {
    process.kill(-group, name);
  } catch {
    // All its processes have ended.
  }
}

/** The program exists, because the plan has checked that. */
const startProblem = ({ code, message }: NodeJS.ErrnoException, file: string): string =>
  code === 'ENOENT'
    ? `the interpreter of ${file} does not exist: correct its first line, which must not end in a carriage return`
    : message;
