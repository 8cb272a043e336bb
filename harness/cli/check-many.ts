/**
 * `harness check` with several histories: judges one after the other, and prints a line for each as soon as it is
 * known. A history that is refused, or whose check crashes or runs out of memory, does not end the command.
 */
import { setImmediate as afterEvents } from 'node:timers/promises';
import type { Validity } from '../../checkers/checker.ts';
import { UserError } from '../core/errors.ts';
import type { JsonObject } from '../core/json.ts';
import { count, printable } from '../core/wording.ts';
import type { JUnitSuite } from '../report/formats/junit.ts';
import { verdictWord } from '../report/layout.ts';
import { validityOfAll } from '../runner/verdict/completion.ts';
import { exitCodeOf, type Session } from './command.ts';
import { crashReport } from './crash.ts';
import { EXIT } from './io.ts';

/** What `--json` prints for one history, and the sentence that its line shows. */
export interface Checked {
  readonly valid: Validity;
  readonly why: string | undefined;
  readonly json: JsonObject;
  /** Only with --junit. */
  readonly suite?: JUnitSuite | undefined;
}

type Outcome = Pick<Checked, 'json' | 'suite'> & { readonly exitCode: number; readonly why: string };

/** From the worst. A history that was not judged comes before a violation, because it may have one too. */
const KINDS = [
  [EXIT.crash, 'crashed'],
  [EXIT.badArguments, 'refused'],
  [EXIT.invalid, 'invalid'],
  [EXIT.unknown, 'unknown'],
  [EXIT.valid, 'valid'],
] as const;

export async function checkMany(
  references: readonly string[],
  check: (reference: string) => Promise<Checked>,
  session: Session,
): Promise<{ readonly exitCode: number; readonly outcomes: readonly Outcome[] }> {
  if (references.indexOf('-') !== references.lastIndexOf('-'))
    throw new UserError('standard input can be read only once: name - only once');
  const { steps, interrupted } = session.io;
  const outcomes = [...(steps?.finished ?? [])] as Outcome[];
  const finish = (reference: string, outcome: Outcome): void => {
    outcomes.push(outcome);
    session.print(lineOf(reference, outcome, session));
  };
  const lost = references[outcomes.length];
  if (steps?.whyLost !== undefined && lost !== undefined) {
    finish(lost, unknownOutcome(lost, steps.whyLost));
    steps.finish(outcomes.at(-1));
  }
  for (const reference of references.slice(outcomes.length)) {
    // Small files are read and checked without a pause, in which an interruption could arrive.
    await afterEvents();
    if (interrupted.aborted) break;
    steps?.begin();
    finish(reference, await outcomeOf(reference, check, session));
    steps?.finish(outcomes.at(-1));
  }
  const left = references.slice(outcomes.length);
  outcomes.push(...left.map((source) => unknownOutcome(source, INTERRUPTED)));
  if (left.length > 0)
    session.print(`${verdictWord('unknown', session.style)}  interrupted before ${count(left.length, 'histories')}`);
  const kinds = KINDS.map(([code, name]) => ({
    code,
    name,
    size: outcomes.filter(({ exitCode }) => exitCode === code).length,
  }));
  const present = kinds.filter(({ size }) => size > 0);
  const worst = present[0]?.code ?? EXIT.valid;
  const sizes = present.map(({ name, size }) => `${size} ${name}`).reverse();
  session.print(`\n${count(outcomes.length, 'histories')}: ${sizes.join(', ')}`);
  const isInvalid = present.some(({ code }) => code === EXIT.invalid);
  if (isInvalid) session.print('To see the operations that prove a violation, check that history alone.');
  session.printJson({
    valid: validityOfAll(outcomes.map(validityIn), references.length),
    counts: Object.fromEntries(kinds.map(({ name, size }) => [name, size]).reverse()),
    results: outcomes.map(({ json, exitCode }) => ({ ...json, exitCode })),
  });
  return { exitCode: worst, outcomes };
}

const INTERRUPTED = 'The check was interrupted before it had judged this history.';

const unknownOutcome = (source: string, because: string): Outcome => ({
  exitCode: EXIT.unknown,
  why: because,
  json: { source, valid: 'unknown', because },
});

const validityIn = ({ exitCode }: Pick<Outcome, 'exitCode'>): Validity =>
  exitCode !== EXIT.invalid && (exitCode === EXIT.valid || 'unknown');

async function outcomeOf(
  source: string,
  check: (reference: string) => Promise<Checked>,
  session: Session,
): Promise<Outcome> {
  try {
    const { valid, why = '', json, suite } = await check(source);
    return { exitCode: exitCodeOf(valid), why, suite, json: session.isJson ? json : {} };
  } catch (error) {
    const { aborted, reason } = session.io.interrupted;
    if (aborted && error === reason) return unknownOutcome(source, INTERRUPTED);
    if (error instanceof UserError)
      return { exitCode: EXIT.badArguments, why: error.message, json: { source, error: error.message } };
    const report = crashReport(error);
    session.warn(`${source}: ${report}`);
    return { exitCode: EXIT.crash, why: 'see standard error', json: { source, error: report } };
  }
}

/** Not wrapped, so that `grep` finds the name together with its verdict. */
function lineOf(reference: string, { exitCode, why }: Outcome, { style }: Session): string {
  const word =
    exitCode >= EXIT.badArguments
      ? style.bold(style.red(exitCode === EXIT.crash ? 'CRASHED' : 'REFUSED'))
      : verdictWord(validityIn({ exitCode }), style);
  const text = why.startsWith(`${reference}:`) ? why : `${reference}${why === '' ? '' : `: ${why}`}`;
  return `${word}${exitCode === EXIT.valid ? '    ' : '  '}${printable(text.replaceAll(/\s*\n\s*/g, ' '))}`;
}
