/** Types the commands of a guide into a project that has the examples, as a reader does. */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { execa } from 'execa';
import { expect } from 'vitest';
import type { Sandbox } from '../cli.ts';
import { ROOT } from '../tidy/source.ts';
import { blocksOf } from './blocks.ts';

/** Commands, and the parts of their output that the page quotes. */
interface Example {
  readonly commands: string;
  readonly quotes: readonly string[];
}

/** Another compiler or version gives other times and values, but the same lines of source, such as `server.c:47`. */
const wordsOf = (text: string): string => text.replaceAll(/\s+/g, ' ').replaceAll(/ [\d.]+(?: [mµ]?s\b)?/g, ' #');

/** Installs the package in the sandbox, and copies these folders of `examples` into it. */
export function makeProject(sandbox: Sandbox, ...examples: readonly string[]): void {
  mkdirSync(sandbox.path('node_modules'));
  symlinkSync(ROOT, sandbox.path('node_modules/consistency-harness'));
  sandbox.write('package.json', '{}');
  for (const name of examples) cpSync(`${ROOT}examples/${name}`, sandbox.path('examples', name), { recursive: true });
}

export class Reader {
  readonly #sandbox: Sandbox;
  readonly #page: string;

  constructor(sandbox: Sandbox, page: string) {
    this.#sandbox = sandbox;
    this.#page = readFileSync(`${ROOT}${page}`, 'utf8');
  }

  /** Returns the first code block that contains `part`. */
  block(part: string): string {
    return blocksOf(this.#page).find(({ text }) => text.includes(part))?.text ?? expect.unreachable(`no block ${part}`);
  }

  edit(file: string, old: string | RegExp, replacement: string): void {
    const text = readFileSync(this.#sandbox.path(file), 'utf8');
    expect(text).toMatch(old);
    this.#sandbox.write(
      file,
      text.replace(old, () => replacement),
    );
  }

  /**
   * Runs the first example whose commands contain `part`, and compares its exit code and the output that the page
   * quotes. `flags` are appended, to shorten a long search. Returns the output on one line.
   */
  async types(part: string, exit: number, flags = ''): Promise<string> {
    const example = this.#examples().find(({ commands }) => commands.includes(part));
    const { commands, quotes } = example ?? expect.unreachable(`no command ${part}`);
    const { exitCode, all } = await execa(
      'sh',
      ['-ec', `${commands.replaceAll('npx harness', 'node "$HARNESS"')} ${flags}`],
      {
        cwd: this.#sandbox.path(),
        env: { HARNESS: `${ROOT}bin/harness.js`, COLUMNS: '80', NO_COLOR: '1' },
        all: true,
        reject: false,
      },
    );
    expect(exitCode, all).toBe(exit);
    for (const quote of quotes) expect(wordsOf(all)).toContain(wordsOf(quote));
    return all.replaceAll(/\s+/g, ' ');
  }

  /** A block of the language `console` is one example, and so is each indented line. */
  #examples(): Example[] {
    const command = /^\$ ((?:.+(?:\\|&&)\n)*.+)\n/gm;
    const transcripts = blocksOf(this.#page)
      .filter(({ language }) => language === 'console')
      .map(({ text }) => ({
        commands: Array.from(text.matchAll(command), ([, typed]) => typed).join('\n'),
        quotes: text
          .replaceAll(command, '')
          .split(/^\.\.\.\n/m)
          .map((quote) => quote.trim()),
      }));
    const lines = this.#page.match(/(?<=^ {4})(?:npx|cp|mkdir) .+/gm) ?? [];
    return [...transcripts, ...lines.map((commands) => ({ commands, quotes: [] }))];
  }
}
