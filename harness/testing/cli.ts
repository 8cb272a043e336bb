/**
 * Runs the command line within the test process and returns its output and exit code. Each sandbox is a temporary
 * folder, which contains the store and is the working directory.
 */
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { afterEach, beforeEach, expect } from 'vitest';
import type { Io, Output } from '../cli/io.ts';
import { main } from '../cli/main.ts';
import type { TestResult } from '../runner/result.ts';
import type { HuntedBug } from '../search/hunt.ts';

interface CommandResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

interface SandboxOptions {
  readonly env?: Io['env'];
  readonly stdin?: string | Uint8Array;
  /** If set, standard output is a terminal of this width. */
  readonly columns?: number;
  /** If set, stderr is this terminal. */
  readonly bar?: NodeJS.WritableStream;
  readonly interrupted?: AbortSignal;
  /** True if the configuration file names the store. Otherwise the store is in the sandbox. */
  readonly isStoreConfigured?: boolean;
  /** Let `harness test` search for the cause of a failure, which takes some seconds. */
  readonly isExplained?: boolean;
}

/** The result of a run that was stored. */
export interface StoredResult extends TestResult {
  readonly run: string;
}

/** The result of `harness bugs`. */
export interface Hunt {
  readonly bugs: readonly HuntedBug[];
}

export class Sandbox {
  #folder = '';

  constructor() {
    beforeEach(() => {
      this.#folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-cli-')));
    });
    afterEach(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  path(...names: readonly string[]): string {
    return join(this.#folder, ...names);
  }

  write(name: string, text: string): string {
    writeFileSync(this.path(name), text);
    return this.path(name);
  }

  /** Runs the words after `harness`. A string is split by `splitLine`. */
  async run(typed: string | readonly string[], options: SandboxOptions = {}): Promise<CommandResult> {
    const { env = {}, stdin = '', columns, bar, isStoreConfigured = false, isExplained = false } = options;
    const { interrupted = new AbortController().signal } = options;
    const given = typeof typed === 'string' ? splitLine(typed) : typed;
    const words = given[0] === 'test' && !isExplained ? ['test', '--no-shrink', ...given.slice(1)] : given;
    const needsStore = ['test', 'check', 'replay'].includes(words[0] ?? '') && !words.includes('--store');
    const [stdout, stderr] = [new Written(columns), new Written(undefined)];
    const standardInput = () => Readable.from([Buffer.from(stdin)]);
    const io: Io = { stdout, stderr, bar, env, cwd: this.#folder, interrupted, stdin: standardInput };
    const code = await main(needsStore && !isStoreConfigured ? [...words, '--store', this.path('store')] : words, io);
    return { code, out: stdout.text, err: stderr.text };
  }

  /**
   * Runs a command with --json, checks that it prints exactly one object, and returns the object. `Result` is the type
   * that the command prints; the default is that of `test` and `replay`.
   */
  async json<Result = StoredResult>(
    typed: string,
    options?: SandboxOptions,
  ): Promise<{ readonly code: number; readonly result: Result }> {
    const { code, out, err } = await this.run(`${typed} --json`, options);
    expect(out).toMatch(/^\{.*\}\n$/);
    expect(err).toBe('');
    return { code, result: JSON.parse(out) as Result };
  }
}

/** The paths that the machine chooses, and that tests put into command lines. */
const MACHINE_PATHS = [
  resolve(fileURLToPath(import.meta.url), '../../..'),
  tmpdir(),
  realpathSync(tmpdir()),
  process.execPath,
];

/** Splits a command line at the spaces that the test wrote, and not at those within `paths`. Quotes mean nothing. */
export function splitLine(line: string, paths: readonly string[] = MACHINE_PATHS): string[] {
  const longestFirst = paths.toSorted((a, b) => b.length - a.length);
  const patterns = longestFirst.map((path) => path.replaceAll(/\W/g, '\\$&'));
  return line.match(new RegExp(`(?:${[...patterns, '[^ ]'].join('|')})+`, 'g')) ?? [];
}

class Written implements Output {
  text = '';
  readonly columns: number | undefined;

  constructor(columns: number | undefined) {
    this.columns = columns;
  }

  get isTTY(): boolean {
    return this.columns !== undefined;
  }

  write(text: string): void {
    this.text += text;
  }
}

/** Creates a terminal for a progress bar, which passes its output to `onText`. */
export function terminal(onText: (text: string) => void): NodeJS.WritableStream {
  const stream = new Writable({
    write(chunk, _encoding, done) {
      onText(String(chunk));
      done();
    },
  });
  return Object.assign(stream, { isTTY: true, columns: 80 });
}

/**
 * Expects a mistake of the user: exit code 254, nothing on stdout, and one sentence on stderr without a stack trace.
 */
export function expectRefusal({ code, out, err }: CommandResult, ...parts: readonly (string | RegExp)[]): void {
  for (const part of parts) expect(err).toMatch(part);
  expect({ code, out }).toEqual({ code: 254, out: '' });
  expect(err).toMatch(/^[^\n]+\n$/);
  expect(err).not.toMatch(/^\s+at |Error:|\[object|undefined|NaN/m);
}

/** The rows that this output takes in a terminal of 80 columns. */
export const rowsOnScreen = (text: string): number =>
  stripVTControlCharacters(text)
    .trimEnd()
    .replaceAll(/.{80}(?=.)/g, '$&\n')
    .split('\n').length;

/** A port that no process uses now. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
