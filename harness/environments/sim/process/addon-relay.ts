/**
 * The thread that passes the calls of addon-calls.ts to child processes (addon-process.ts). A child has one call at a
 * time, so its end belongs to that call. It keeps no state, and serves all simulated processes.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { serialize } from 'node:v8';
import { type MessagePort, parentPort } from 'node:worker_threads';
import type { AddonAnswer, AddonMessage } from './addon-calls.ts';
import { bundleFile } from './bundle-file.ts';

const MAX_IDLE_MS = 10_000;

/** Children without a call, and the timers that end them. */
const idle = new Map<Child, NodeJS.Timeout>();

class Child {
  readonly #process: ChildProcess;
  #answer: ((bytes: Uint8Array) => void) | undefined;
  #output = '';

  constructor() {
    this.#process = fork(bundleFile('addon-process'), {
      execArgv: [],
      env: { ...process.env, NODE_OPTIONS: '' },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // Otherwise Ctrl-C would end it before the harness has finished the run.
      detached: true,
    });
    this.#process.stderr?.on('data', (text) => {
      this.#output += text;
    });
    this.#process.on('message', (bytes: Uint8Array) => {
      if (!this.#process.killed)
        idle.set(
          this,
          setTimeout(() => this.end(), MAX_IDLE_MS),
        );
      this.#reply(bytes);
    });
    this.#process.on('error', (error) => this.#ended(null, error.message));
    this.#process.on('close', (_code, signal) => this.#ended(signal, this.#output));
  }

  call(bytes: Uint8Array, answer: (bytes: Uint8Array) => void): void {
    this.#leaveIdle();
    [this.#answer, this.#output] = [answer, ''];
    // A child that could not be started has no channel, and reports an error.
    if (this.#process.connected) this.#process.send(bytes);
  }

  end(): void {
    this.#leaveIdle();
    this.#process.kill('SIGKILL');
  }

  #ended(signal: string | null, output: string): void {
    this.end();
    this.#reply(serialize({ form: 'end', signal, output } satisfies AddonAnswer));
  }

  #reply(bytes: Uint8Array): void {
    this.#answer?.(bytes);
    this.#answer = undefined;
  }

  #leaveIdle(): void {
    clearTimeout(idle.get(this));
    idle.delete(this);
  }
}

parentPort?.on('message', (port: MessagePort) => {
  let working: Child | undefined;
  port.on('message', ([call, answered]: AddonMessage) => {
    const [child = new Child()] = idle.keys();
    working = child;
    child.call(call, (answer) => {
      working = undefined;
      port.postMessage(answer);
      Atomics.store(answered, 0, 1);
      Atomics.notify(answered, 0);
    });
  });
  // The thread has ended, and its hash may take days.
  port.on('close', () => working?.end());
});
