/**
 * Regenerates the generated parts of a document: transcripts of commands, and files of the examples. The speed and the
 * path of a run differ each time, so they are masked before documents are compared.
 */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { ROOT } from '../tidy/source.ts';

const TRANSCRIPT =
  /<!-- transcript: exit (\d+)(?:, until (\w+)|, only (.+))? -->\n```console\n\$ ((?:.+ \\\n)*.+)\n[\s\S]*?```\n<!-- end -->/g;
const FILES = /<!-- file (\S+) -->\n```(\w+)\n[\s\S]*?```\n<!-- end -->/g;

/** The transcripts of a document share one store, so `inspect` and `shrink` see the run of the `test` above them. */
const USES_STORE = new Set(['test', 'inspect', 'shrink']);

/** Returns the document with new generated parts. Runs the commands of its transcripts. */
export async function generated(markdown: string, store: string): Promise<string> {
  let document = markdown;
  for (const [block, exit = '', until, only, command = ''] of markdown.matchAll(TRANSCRIPT)) {
    const whole = await outputOf(command, Number(exit), store);
    const output = only === undefined ? upTo(until, whole) : excerpt(only, whole);
    const [marker] = block.split('\n', 1);
    const made = `${marker}\n\`\`\`console\n$ ${command}\n${output}\n\`\`\`\n<!-- end -->`;
    document = document.replace(block, () => made);
  }
  return document.replace(FILES, (_block, file: string, language: string) => {
    const text = readFileSync(`${ROOT}${file}`, 'utf8');
    return `<!-- file ${file} -->\n\`\`\`${language}\n${text}\`\`\`\n<!-- end -->`;
  });
}

/** Replaces the values that differ between two runs with the same seed. */
export const masked = (markdown: string): string =>
  markdown.replace(/^(Speed +[\d.]+ s of the run's time in ).+$/gm, '$1...').replace(/^(Stored +).+$/gm, '$1...');

export async function outputOf(command: string, exit: number, store: string): Promise<string> {
  const typed = command.replaceAll('\\\n', '').matchAll(/"([^"]*)"|\S+/g);
  const [npx, harness, ...words] = Array.from(typed, ([word, quoted]) => quoted ?? word);
  if (npx !== 'npx' || harness !== 'harness') throw new Error(`a transcript must begin with npx harness: ${command}`);
  const run = await execa(
    'node',
    [`${ROOT}bin/harness.js`, ...words, ...(USES_STORE.has(words[0] ?? '') ? ['--store', store] : [])],
    {
      cwd: ROOT,
      env: { COLUMNS: '80', NO_COLOR: '1' },
      reject: false,
    },
  );
  if (run.exitCode !== exit) throw new Error(`${command} ended with ${run.exitCode}, not ${exit}: ${run.stderr}`);
  // A refused command prints only on stderr.
  const printed = (run.stdout === '' ? run.stderr : run.stdout).trimEnd().replaceAll(store, 'store');
  // In the reader's store this run is the latest one, so the command needs no path.
  return printed.replace(/^Explain\n {2}(npx --no-install harness inspect) \\\n +\S+$/m, `${'Explain'.padEnd(14)}$1`);
}

/** Returns the output before the first line that starts with this word. */
function upTo(word: string | undefined, output: string): string {
  if (word === undefined) return output;
  const end = output.indexOf(`\n${word}`);
  if (end === -1) throw new Error(`no line begins with ${word}:\n${output}`);
  return `${output.slice(0, end).trimEnd()}\n...`;
}

/** Keeps the lines that a regular expression matches, which may span lines. `...` stands for the others. */
function excerpt(pattern: string, output: string): string {
  const parts = output.split(new RegExp(`^((?:${pattern}).*)\\n`, 'm'));
  if (parts.length === 1) throw new Error(`no line matches ${pattern}:\n${output}`);
  return parts.flatMap((part, at) => (at % 2 === 1 ? [part] : part === '' ? [] : ['...'])).join('\n');
}
