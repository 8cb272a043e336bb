/**
 * `npm run fuzz input`: runs the command line with bad inputs that are generated from a seed. Inputs that are certainly
 * wrong must be refused with one sentence and exit code 254. No input may crash the harness, hang, or print a stack
 * trace. Every tenth input runs in a new process, like a real command.
 */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { EXIT } from '../../../cli/io.ts';
import { commands } from '../../../cli/main.ts';
import { UserError } from '../../../core/errors.ts';
import { freshSeed, randomOf } from '../../../core/random.ts';
import { type BadInput, badInput, type Material, materialIn } from './cases.ts';
import { type CommandResult, runIn, type Task, withFiles } from './runner.ts';

const USAGE = 'Usage: npm run fuzz input [-- --count 500 --seed 1 --only INDEX]';
const BAD_ARGUMENTS = 254;
/** A command that takes longer hangs. The limit is high, because the machine may be busy. */
const TIMEOUT_MS = 60_000;
const REAL_PROCESS_EVERY = 10;
const root = fileURLToPath(new URL('../../../../../', import.meta.url));

/** Runs tasks one after the other in a child process, and replaces the process if it hangs or crashes. */
class Runner {
  #process: ChildProcess | undefined;

  run(task: Task): Promise<CommandResult | undefined> {
    const env = { ...process.env, HARNESS_FUZZ: 'runner' };
    const runner = this.#process ?? fork(fileURLToPath(new URL('./runner.js', import.meta.url)), { env, silent: true });
    this.#process = runner;
    return new Promise((resolve) => {
      const end = (result: CommandResult | undefined): void => {
        clearTimeout(timer);
        runner.removeAllListeners();
        if (result === undefined || result.code < 0) this.close();
        resolve(result);
      };
      const timer = setTimeout(() => end(undefined), TIMEOUT_MS);
      runner.once('message', (result) => end(result as CommandResult));
      runner.once('exit', (code) => end({ code: -1, out: '', err: `the process ended with ${code}` }));
      runner.send(task);
    });
  }

  close(): void {
    this.#process?.kill('SIGKILL');
    this.#process = undefined;
  }
}

/** Runs a task as a new process, as a user does. */
function runReal({ words, files, stdin }: Task): Promise<CommandResult | undefined> {
  return withFiles(files, async (cwd) => {
    const harness = spawn(process.execPath, [`${root}bin/harness.js`, ...words], { cwd });
    const timer = setTimeout(() => harness.kill('SIGKILL'), TIMEOUT_MS);
    // Writing fails if the command exits without reading its standard input.
    harness.stdin.on('error', () => {});
    harness.stdin.end(stdin);
    const ended = new Promise<number | null>((resolve) => harness.once('exit', resolve));
    const [out, err, code] = await Promise.all([text(harness.stdout), text(harness.stderr), ended]);
    clearTimeout(timer);
    return code === null ? undefined : { code, out, err };
  });
}

/**
 * The operating system does not accept arguments that are longer or contain a zero byte, so they never reach the
 * harness.
 */
const canBeTyped = ({ words }: Task): boolean => words.every((word) => word.length < 100_000 && !word.includes('\0'));

async function fuzz(material: Material, { seed, from, to }: { seed: number; from: number; to: number }) {
  const runner = new Runner();
  const counts = new Map<string, number>();
  let complaints = 0;
  for (let index = from; index < to; index++) {
    const bad = badInput({ random: randomOf(seed).fork(`input/${index}`), material, commands });
    const result = index % REAL_PROCESS_EVERY === 0 && canBeTyped(bad) ? await runReal(bad) : await runner.run(bad);
    const outcome = `${bad.kind}: ${result === undefined ? 'hangs' : `exit code ${result.code}`}`;
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    const complaint = complaintAbout(bad, result);
    if (complaint === undefined && to - from > 1) continue;
    if (complaint !== undefined) complaints++;
    const line = bad.words.map((word) => JSON.stringify(word).slice(0, 80)).join(' ');
    const files = Object.entries(bad.files).map(
      ([name, content]) => `  ${name}: ${JSON.stringify(content).slice(0, 300)}`,
    );
    console.log(`\n${complaint ?? 'handled correctly'} (--seed ${seed} --only ${index})\n  harness ${line}`);
    console.log([...files, `  result: ${JSON.stringify(result ?? null).slice(0, 900)}`].join('\n'));
  }
  runner.close();
  return { counts, complaints };
}

function numberIn(text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new UserError(`expected a whole number, got ${text}`);
}

async function run(args: readonly string[]): Promise<number> {
  const flags = { count: { type: 'string' }, seed: { type: 'string' }, only: { type: 'string' } } as const;
  const { values } = parseArgs({ args: [...args], options: flags });
  const seed = numberIn(values.seed, freshSeed());
  const from = numberIn(values.only, 0);
  const to = values.only === undefined ? numberIn(values.count, 500) : from + 1;
  const startedMs = performance.now();
  const material = await materialIn(root, async (words, cwd) => {
    const { code, err } = await runIn(cwd, { words, stdin: '' });
    if (code === BAD_ARGUMENTS || code === 255) throw new Error(err);
  });
  const { counts, complaints } = await fuzz(material, { seed, from, to });
  for (const [outcome, count] of [...counts].sort()) console.log(`${String(count).padStart(6)}  ${outcome}`);
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(0);
  console.log(`\nseed ${seed}: ${to - from} bad inputs in ${seconds} s, handled wrongly: ${complaints}`);
  return complaints === 0 ? 0 : 1;
}

// Not when a test imports this module.
if (process.argv[1] === fileURLToPath(import.meta.url)) {
  try {
    process.exitCode = await run(process.argv.slice(2));
  } catch (error) {
    if (!(error instanceof UserError || (error instanceof TypeError && 'code' in error))) throw error;
    console.error(`${error.message}\n${USAGE}`);
    process.exitCode = BAD_ARGUMENTS;
  }
}

/** Describes what is wrong with the reaction of the harness; undefined if it is correct. */
export function complaintAbout({ mustRefuse }: Pick<BadInput, 'mustRefuse'>, result: CommandResult | undefined) {
  if (result === undefined) return 'it hangs';
  const { code, out, err } = result;
  if (![EXIT.valid, EXIT.invalid, EXIT.unknown, EXIT.badArguments].some((known) => known === code))
    return `exit code ${code}`;
  if (/^\s+at .*[:(]/m.test(err)) return 'a stack trace';
  if (code !== EXIT.badArguments) return mustRefuse ? `not refused: exit code ${code}` : undefined;
  // Of many files, each has its line.
  if (/^\d+ histories: .*refused$|^UNKNOWN +\d+ files: .*unreadable$/m.test(out)) return undefined;
  if (out !== '' && !out.startsWith('{"error":')) return 'refused after something was printed';
  // Up to three warnings may come before it, for example that the last line of a history is incomplete.
  const [sentence = '', ...remarks] = err.trimEnd().split('\n').reverse();
  if (sentence === '' || sentence.length > 1_000 || remarks.length > 3) return 'not one sentence';
  return undefined;
}
