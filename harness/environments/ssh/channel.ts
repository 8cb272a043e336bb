/**
 * The one connection to a machine: a process of the system's `ssh`, with the agent (agent.ts) at its other end. It runs
 * shell scripts there, many at a time. A machine that is silent or misses a deadline is lost, and never used again.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { StartFailure, UserError } from '../../core/errors.ts';
import { AGENT, firstLine, HEALS_AFTER_SECONDS, NOT_HEALED, quoted, quotedInLine, secondLine } from './agent.ts';

export interface Login {
  readonly sshConfig?: string | undefined;
  readonly sshSudo?: boolean | undefined;
}

/** The machine is lost. During the start this ends the run; later the run is unknown. */
export class MachineLost extends StartFailure {}

/** The script ended with another code than 0. The message is its output. */
export class ScriptFailed extends Error {}

/** For faults: nothing can be done on a lost machine, and the verdict names it. */
export const unlessLost = <T>(work: Promise<T>, fallback: T): Promise<T> =>
  work.catch((error: unknown) => {
    if (error instanceof MachineLost) return fallback;
    throw error;
  });

export interface Job {
  onLine(text: string): void;
  /** The script has become a process of the node. */
  onLaunched?(): void;
  onExit(code: number): void;
  /** All output has arrived. This can happen before the exit, or long after it. */
  onClosed(): void;
  onLost(error: MachineLost): void;
}

interface RunningJob {
  readonly job: Job;
  /** The beginning of a long line. */
  parts: string;
  /** How many of the two events `exit` and `closed` have arrived. */
  ends: number;
  secondsLeft: number;
}

/** Shorter than the time after which the machine heals itself. */
const SILENCE_SECONDS = HEALS_AFTER_SECONDS - 5;
const DEADLINE_SECONDS = 60;
const LOGIN_SECONDS = 30;
const HEALED_ITSELF = `it has healed itself, as it does if it shuts down or the runner is silent for ${HEALS_AFTER_SECONDS} s`;

/** The first value of an option counts, so no configuration file overrides these. */
const SSH_OPTIONS = [
  'BatchMode=yes',
  'StrictHostKeyChecking=yes',
  'NoHostAuthenticationForLocalhost=no',
  // A shared connection may have been opened without these checks, and would outlive the runner.
  'ControlPath=none',
  'ClearAllForwardings=yes',
  'ForwardAgent=no',
  'ForwardX11=no',
  'RemoteCommand=none',
  'ConnectTimeout=15',
  // Ends ssh if the runner was killed while the link is dead.
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
  'LogLevel=ERROR',
];

export const sshArguments = (name: string, { sshConfig }: Login): readonly string[] => [
  ...(sshConfig === undefined ? [] : ['-F', sshConfig]),
  ...SSH_OPTIONS.flatMap((option) => ['-o', option]),
  '-T',
  '--',
  name,
  'sh',
];

export class Channel {
  readonly name: string;
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #jobs = new Map<string, RunningJob>();
  readonly #timer: NodeJS.Timeout;
  readonly #ready: Promise<void>;
  readonly #ended: Promise<void>;
  #onReady = (): void => undefined;
  #state: 'login' | 'started' | 'ready' | 'closing' = 'login';
  #folder = '';
  #loss: string | undefined;
  #errors = '';
  #unread = '';
  #jobCount = 0;
  /** Counted in ticks, so that a runner that was busy does not blame the machine. */
  #silentSeconds = 0;

  /** Throws UserError. */
  static async open(name: string, login: Login): Promise<Channel> {
    const channel = new Channel(name, login);
    await Promise.race([channel.#ready, channel.#ended]);
    if (channel.#loss === undefined) return channel;
    throw new UserError(`cannot use the host ${name}: ${channel.#loss}`);
  }

  private constructor(name: string, login: Login) {
    this.name = name;
    // Without a terminal, Ctrl-C does not reach ssh, and not even that of a jump host can ask a question.
    const env = { ...process.env, SSH_ASKPASS_REQUIRE: 'never' };
    const ssh = spawn('ssh', sshArguments(name, login), { detached: true, env });
    this.#ssh = ssh;
    ssh.stdin.on('error', () => undefined);
    // As bytes, because a long line may be split within a character.
    ssh.stdout.setEncoding('latin1').on('data', (text: string) => this.#read(text));
    ssh.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = (this.#errors + text).slice(-4096);
    });
    this.#ready = new Promise((resolve) => {
      this.#onReady = resolve;
    });
    this.#timer = setInterval(() => this.#tick(), 1000);
    this.#ended = this.#watch();
    this.#send(firstLine(login.sshSudo === true));
  }

  /** The folder of the run on the machine. */
  get folder(): string {
    return this.#folder;
  }

  /** A sentence without a full stop, if the machine is lost. */
  get loss(): string | undefined {
    return this.#loss && `the host ${this.name} was lost: ${this.#loss}`;
  }

  /** Starts a script that has no deadline, such as that of a server. */
  start(script: string, job: Job): void {
    this.#begin(job, Infinity, (id) => this.#send(`job ${id} ${quotedInLine(script)}`));
  }

  /** Resolves with the output. Rejects with ScriptFailed or MachineLost. */
  run(script: string): Promise<string> {
    return this.#complete((id) => this.#send(`job ${id} ${quotedInLine(script)}`));
  }

  /** Heartbeats wait behind the bytes, so they must arrive within a few seconds. */
  async append(file: string, bytes: Uint8Array): Promise<void> {
    await this.#complete((id) => {
      this.#send(`append ${id} ${bytes.length} ${quoted(file)}`);
      this.#ssh.stdin.write(bytes);
    });
  }

  /** Resolves when the machine has healed itself, or is lost. */
  close(): Promise<void> {
    this.closeNow();
    return this.#ended;
  }

  closeNow(): void {
    if (this.#state !== 'closing') this.#silentSeconds = 0;
    this.#state = 'closing';
    this.#ssh.stdin.end();
  }

  #complete(send: (id: string) => void): Promise<string> {
    return new Promise((resolve, reject) => {
      const lines: string[] = [];
      let [code, isClosed]: [number | undefined, boolean] = [undefined, false];
      const settle = (): void => {
        if (code === undefined || !isClosed) return;
        if (code === 0) resolve(lines.join('\n'));
        else reject(new ScriptFailed(lines.join('; ') || `exit code ${code}`));
      };
      const job: Job = {
        onLine: (text) => lines.push(text),
        onExit(given) {
          code = given;
          settle();
        },
        onClosed() {
          isClosed = true;
          settle();
        },
        onLost: reject,
      };
      this.#begin(job, DEADLINE_SECONDS, send);
    });
  }

  #begin(job: Job, secondsLeft: number, send: (id: string) => void): void {
    if (this.#loss !== undefined || this.#state === 'closing') {
      job.onLost(new MachineLost(this.loss ?? `the connection to ${this.name} is closed`));
      return;
    }
    const id = String(++this.#jobCount);
    send(id);
    this.#jobs.set(id, { job, parts: '', ends: 0, secondsLeft });
  }

  #send(line: string): void {
    this.#ssh.stdin.write(`${line}\n`);
  }

  #read(text: string): void {
    if (this.#state === 'ready') this.#silentSeconds = 0;
    const lines = (this.#unread + text).split('\n');
    this.#unread = lines.pop() ?? '';
    for (const line of lines) {
      const [, id = '', event = '', rest = ''] = /^(\S+) (\w+) ?(.*)$/s.exec(line) ?? [];
      const running = this.#jobs.get(id);
      if (running !== undefined) this.#onJobEvent(id, running, { event, rest });
      else if (id === AGENT) this.#onAgentEvent(event, rest);
      else if (this.#state === 'ready') this.#lose(`it sent the unexpected line ${JSON.stringify(line.slice(0, 80))}`);
    }
  }

  #onAgentEvent(event: string, rest: string): void {
    if (event === 'refused') this.#lose(rest);
    if (event === 'started' && this.#state === 'login') {
      this.#state = 'started';
      this.#send(
        secondLine(randomInt(1e9, 2e9), `process ${process.pid} on ${hostname()}, which calls it ${this.name}`),
      );
    }
    if (event === 'ready' && this.#state === 'started') {
      [this.#state, this.#folder, this.#silentSeconds] = ['ready', rest, 0];
      this.#onReady();
    }
  }

  #onJobEvent(id: string, running: RunningJob, { event, rest }: { event: string; rest: string }): void {
    const { job } = running;
    if (event === 'part') running.parts += rest;
    if (event === 'line') {
      job.onLine(Buffer.from(running.parts + rest, 'latin1').toString());
      running.parts = '';
    }
    if (event === 'launched') job.onLaunched?.();
    if (event === 'exit') job.onExit(Number(rest));
    if (event === 'closed') job.onClosed();
    if ((event === 'exit' || event === 'closed') && ++running.ends === 2) this.#jobs.delete(id);
  }

  #tick(): void {
    const limit = { login: LOGIN_SECONDS, started: LOGIN_SECONDS, ready: SILENCE_SECONDS, closing: DEADLINE_SECONDS };
    if (++this.#silentSeconds > limit[this.#state]) this.#lose(`it did not answer for ${limit[this.#state]} s`);
    for (const running of this.#jobs.values()) {
      if (--running.secondsLeft < 0) this.#lose(`a command did not end within ${DEADLINE_SECONDS} s`);
    }
    if (this.#state === 'ready' && this.#loss === undefined) this.#send('beat');
  }

  async #watch(): Promise<void> {
    const ssh = this.#ssh;
    const closed = new Promise((resolve) => ssh.once('close', resolve));
    const end = await new Promise<Error | number | null>((resolve) => ssh.on('error', resolve).once('exit', resolve));
    // The connection to a jump host may stay, and keep the output open.
    await Promise.race([closed, sleep(200, undefined, { ref: false })]);
    clearInterval(this.#timer);
    for (const stream of [ssh.stdin, ssh.stdout, ssh.stderr]) stream.destroy();
    if (end instanceof Error) this.#lose(`ssh cannot be started (${end.message}): install OpenSSH's client`);
    else if (end === NOT_HEALED) this.#lose(`it could not undo everything: look at ${this.#folder} there`);
    else if (end === 0 && this.#state === 'ready') this.#lose(HEALED_ITSELF);
    else if (end !== 0 || this.#state !== 'closing') this.#lose(reasonIn(this.#errors, this.name));
    this.#endJobs();
  }

  #lose(why: string): void {
    this.#loss ??= why;
    // If the link works, the agent sees the end of its input and heals at once.
    this.#ssh.kill();
    this.#endJobs();
  }

  #endJobs(): void {
    const jobs = [...this.#jobs.values()];
    this.#jobs.clear();
    for (const { job } of jobs) job.onLost(new MachineLost(this.loss ?? `the connection to ${this.name} is closed`));
  }
}

/** Why ssh has ended, from what it has printed. */
function reasonIn(errors: string, name: string): string {
  if (errors.includes('HOST IDENTIFICATION HAS CHANGED')) {
    return 'its host key differs from the one in known_hosts: find out why before you replace it';
  }
  if (errors.includes('Host key verification failed')) {
    return `its host key is not in known_hosts: connect once with ssh ${name}, and compare the fingerprint`;
  }
  const last = errors.trim().split(/\r?\n/).at(-1)?.replace(/\.$/, '') || 'the connection has ended';
  if (/Permission denied \(/.test(last)) return `${last}: use a key without a passphrase, or add yours to ssh-agent`;
  return /\bsudo\b/.test(last) ? `${last}: --ssh-sudo needs sudo without a password (NOPASSWD)` : last;
}
