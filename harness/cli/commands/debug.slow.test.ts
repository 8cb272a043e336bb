/** `harness debug`, with the debugger of Node.js attached: it stops in the code of a node, at the given time. */

import { type ChildProcess, spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { build, root } from '../../testing/built.ts';
import { expectRefusal, freePort, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const started: ChildProcess[] = [];
beforeAll(build);
afterAll(() => {
  for (const child of started) child.kill('SIGKILL');
});

/** A program that is used like a terminal: each answer is awaited before the next input. */
class Dialog {
  readonly #child: ChildProcess;
  /** The exit code, or the signal that ended it. */
  readonly ended: Promise<number | string | null>;
  #output = '';
  #wake = (): void => undefined;

  constructor(words: readonly string[]) {
    this.#child = spawn(process.execPath, words, { cwd: root, env: { ...process.env, NO_COLOR: '1' } });
    started.push(this.#child);
    this.ended = new Promise((resolve) => this.#child.once('close', (code, signal) => resolve(code ?? signal)));
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
        this.#wake();
      });
    }
  }

  /** Waits for this text, and returns everything up to its end. */
  async until(text: string): Promise<string> {
    while (!this.#output.includes(text)) {
      const more = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      const end = await Promise.race([more, this.ended]);
      if (end !== undefined) throw new Error(`it ended with ${end} before it printed "${text}":\n${this.#output}`);
    }
    const end = this.#output.indexOf(text) + text.length;
    const answer = this.#output.slice(0, end);
    this.#output = this.#output.slice(end);
    return answer;
  }

  type(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  interrupt(): void {
    this.#child.kill('SIGINT');
  }
}

async function stopAt(run: string, options: string): Promise<{ harness: Dialog; port: number; text: string }> {
  const port = await freePort();
  const words = `bin/harness.js debug ${run} ${options} --port ${port}`.split(' ');
  const harness = new Dialog(words);
  return { harness, port, text: await harness.until('Ctrl+C ends the run.') };
}

describe('harness debug', () => {
  test.each([
    ['a program', '--nodes 3', 'dist/targets/', 'RaftNode'],
    ['a service', `--nodes 3 --target ${join(root, 'examples/http-kv/target.yaml')}`, 'http-kv/server.mjs', 'replica'],
  ])('stops in the code of %s, shows all nodes, and takes a step', async (_, options, file, state) => {
    const { result } = await sandbox.json(`test --time-limit 2 --seed 1 ${options}`);
    const { harness, port, text } = await stopAt(String(result.run), '--at 1.25 --node n2');
    expect(text).toMatch(/^n2 has stopped at 1\.2[5-9]\d* s, in its own code/m);
    const inspector = new Dialog(['inspect', `127.0.0.1:${port}`]);
    await inspector.until('break in ');
    expect(await inspector.until('debug> ')).toContain(file);
    inspector.type('exec harness.nodes.n3.constructor.name + harness.nodes.n3.role + Object.keys(harness.nodes)');
    expect(await inspector.until('n1,n2,n3')).toContain(state);
    // Under load, the thread can answer the debugger before it has left `waitForDebugger`, where a step has no effect.
    do inspector.type("exec new Error().stack.includes('waitForDebugger') + '?'");
    while ((await inspector.until("?'")).includes('true?'));
    inspector.type('next');
    await inspector.until('step in ');
    expect(await inspector.until('debug> ')).toContain(file);
    // The debugger leaves while nothing is sent to it, because Node.js can crash otherwise (nodejs/node#34833).
    inspector.type('.exit');
    expect(await harness.ended).toBe(0);
  });

  test('ends at once if the user interrupts it while the run stands still', async () => {
    const { result } = await sandbox.json('test --time-limit 1 --seed 1');
    const { harness } = await stopAt(String(result.run), '--at 0.5');
    harness.interrupt();
    expect(await harness.ended).toBe(130);
  });

  test('refuses instants and nodes that the run does not have, and runs on real processes', async () => {
    await sandbox.run('test --time-limit 1 --seed 1 --nodes 3');
    const debug = (options: string) => sandbox.run(`debug latest --store ${sandbox.path('store')} ${options}`);
    expectRefusal(await debug('--at -1'), '--at must not be negative, got -1');
    expectRefusal(await debug('--node n9'), 'unknown node n9: this run has n1, n2, n3');
    const server = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const port = (server.address() as { port: number }).port;
    expectRefusal(await debug(`--port ${port}`), `port ${port} cannot be used (EADDRINUSE)`);
    server.close();
    await sandbox.run('test --env local --fabric proxy --time-limit 1 --nodes 3');
    expectRefusal(await debug(''), 'latest ran as real processes: only the simulation can repeat a run');
  });
});
