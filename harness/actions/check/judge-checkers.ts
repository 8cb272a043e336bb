/** Judges a history file with checkers from the table, for `harness check`. */

import { type AnyChecker, mergeValidity, type Verdict } from '../../../checkers/checker.ts';
import { modelFor } from '../../../checkers/models/index.ts';
import {
  type CheckerContext,
  type CheckerEntry,
  type CheckerName,
  type CheckerOption,
  checkerNames,
  checkers,
} from '../../../checkers/table.ts';
import { unknown } from '../../../checkers/unknown.ts';
import { unrecordedPollError } from '../../../histories/codecs/dialects/kafka.ts';
import { threadsOf } from '../../../histories/codecs/dialects/processes.ts';
import { outcomesIn } from '../../../histories/faults.ts';
import { type Misfit, misfitOf } from '../../../histories/misfit.ts';
import type { Op } from '../../../histories/op.ts';
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { withTimeLimit } from '../../core/time-limit.ts';
import { notValid } from '../../runner/result.ts';
import { withDoubt } from '../../runner/verdict/checklist.ts';
import { assertTakesState, checkFromItsState } from './initial-state.ts';
import type { FileToJudge, Judgement } from './judgement.ts';
import { placeText } from './legend.ts';

const entryOf = (name: CheckerName): CheckerEntry => checkers[name];

export const allOptions = (): readonly (readonly [flag: string, option: CheckerOption, owner: CheckerName])[] =>
  checkerNames.flatMap((name) =>
    Object.entries(entryOf(name).options ?? {}).map(([flag, option]) => [flag, option, name] as const),
  );

/** The checkers whose options were given. */
export function checkersOfOptions({ options = {} }: FileToJudge): readonly CheckerName[] {
  return [...new Set(allOptions().flatMap(([flag, , owner]) => (options[flag] === undefined ? [] : [owner])))];
}

/** The checkers that understand all operations of the history, without those that understand any history. */
export function fittingCheckers({ history }: FileToJudge): readonly CheckerName[] {
  const fits = new Map<string, boolean>();
  return checkerNames.filter((name) => {
    const { vocabulary } = entryOf(name);
    if (vocabulary === undefined) return false;
    if (!fits.has(vocabulary)) fits.set(vocabulary, misfitOf(history, vocabulary, name) === undefined);
    return fits.get(vocabulary);
  });
}

/** The checkers for a history that no model fits. */
export function defaultCheckers(file: FileToJudge): readonly CheckerName[] {
  const functions = new Set<string>();
  for (const { process, f } of file.history) if (process !== 'nemesis') functions.add(f);
  return fittingCheckers(file).filter((name) => {
    const { chosenBy = [], chosenIf } = entryOf(name);
    return chosenBy.some((f) => functions.has(f)) || (chosenIf !== undefined && file.history.some(chosenIf));
  });
}

export function refuse({ name, lineOf, facts }: FileToJudge, misfit: Misfit | undefined): void {
  if (misfit === undefined) return;
  if (facts?.files && lineOf) throw new UserError(`${placeText(facts.files, lineOf(misfit.index))}: ${misfit.problem}`);
  const where = lineOf === undefined ? `${name}: op ${misfit.index}` : `${name}:${lineOf(misfit.index)}`;
  throw new UserError(`${where}: ${misfit.problem}`);
}

/** `linearizable` and `isolation` are judged elsewhere, because files need more care for them. */
export async function judgeByCheckers(file: FileToJudge, names: readonly CheckerName[]): Promise<Judgement> {
  const startedAt = performance.now();
  const { history, judging, facts = {} } = file;
  for (const name of names) {
    const { vocabulary, withoutRealTime } = entryOf(name);
    if (vocabulary !== undefined) refuse(file, misfitOf(history, vocabulary, `checker ${name}`));
    if (withoutRealTime === undefined) refuseWithoutRealTime(file, `the checker ${name}`);
    assertTakesState(file, name);
  }
  const nemeses = [...new Set(outcomesIn(history).map(({ nemesis }) => nemesis))].map((name) => ({
    name,
    bites: 'hits',
  }));
  const context = {
    model: modelFor('register'),
    concurrency: threadsOf(history),
    nemeses,
    linearizable: judging,
    finalEvents: facts.finalEvents,
    lacksRealTime: facts.lacksRealTime,
    options: file.options ?? {},
  };
  const signal = signalOf(judging);
  const checked = new Map<CheckerName, Awaited<ReturnType<typeof checkFromItsState>>>();
  for (const name of names) {
    const checkerFrom = (initial: Json | undefined) => checkerOfFile(name, { ...context, initial }, history);
    checked.set(name, await checkFromItsState(file, { name, signal }, checkerFrom));
  }
  const all = [...checked.values()];
  // `names` is empty if the file is judged only by a model and by levels.
  const valid = mergeValidity(all.map(({ verdict }) => verdict.valid));
  const verdicts = Object.fromEntries(Array.from(checked, ([name, { verdict }]) => [name, forFile(verdict)]));
  const { legalAs } = (valid === 'unknown' && all.find((one) => one.legalAs)) || {};
  const [, problem] = notValid(verdicts).find(([, verdict]) => verdict.valid === valid) ?? [];
  const reports = Object.values(verdicts).flatMap(({ evidence }) =>
    typeof evidence?.says === 'string' ? evidence.says : [],
  );
  const notes = valid === true ? reports : [...new Set(all.flatMap(({ note }) => note ?? []))];
  return {
    source: file.name,
    valid,
    model: null,
    algorithm: 'none',
    operations: history.filter(({ type }) => type === 'invoke').length,
    elapsedMs: performance.now() - startedAt,
    ...(problem === undefined ? {} : { because: problem.because }),
    ...(problem?.valid === false && problem.finding !== undefined ? { finding: problem.finding } : {}),
    ...(problem?.valid === false && problem.witness !== undefined ? { witness: problem.witness } : {}),
    checkers: verdicts,
    promises: Object.fromEntries(names.map((name) => [name, entryOf(name).create(context).summary])),
    ...(legalAs && { legalAs }),
    ...(notes.length === 0 ? {} : { notes }),
  };
}

/** Withdraws the verdicts that need what the file has not recorded. */
function checkerOfFile(name: CheckerName, context: CheckerContext, history: readonly Op[]): AnyChecker {
  const { create, withoutRealTime } = entryOf(name);
  const checker = create(context);
  if (name === 'nemesis' && context.nemeses.length === 0) return { ...checker, check: async () => NO_FAULTS };
  const lacksPolls = name === 'log' && history.some((op) => op.type === 'fail' && op.error === unrecordedPollError);
  return {
    ...checker,
    async check(events, signal) {
      const verdict = await checker.check(events, signal);
      if (verdict.valid === true)
        return context.lacksRealTime && withoutRealTime !== 'decides' ? unknown(NO_REAL_TIME) : verdict;
      if (!lacksPolls) return verdict;
      const polled = await create({ ...context, options: { ...context.options, unread: true } }).check(events, signal);
      return polled.valid === true ? unknown(POLLS_UNKNOWN) : polled;
    },
  };
}

const NO_REAL_TIME =
  'No violation was found, but the file has only completions, so it cannot show that they follow real time. Record the invocations too.';

/** `judge` is what would judge the file, such as `linearizability`. */
export function refuseWithoutRealTime(file: FileToJudge, judge: string): void {
  if (!file.facts?.lacksRealTime) return;
  const others = fittingCheckers(file).filter((name) => entryOf(name).withoutRealTime !== undefined);
  const advice = others.length === 0 ? '' : `, or use --checker ${others.join(' or ')}`;
  throw new UserError(
    `${file.name}: ${judge} needs the invocations, and this file has only completions; record the invocations too${advice}`,
  );
}

/** Withdraws a pass if none of the chosen checkers could have found a violation. */
export function withPromiseDemanded(judged: Judgement, names: readonly CheckerName[]): Judgement {
  if (judged.valid !== true || !names.every((name) => entryOf(name).onlyReports)) return judged;
  const because = `No promise was checked, because ${names.join(', ')} can find no violation: add a checker such as linearizable to --checker.`;
  const { valid, checkers } = withDoubt({ valid: judged.valid, checkers: judged.checkers ?? {} }, 'promise', because);
  return { ...judged, valid, because, checkers };
}

/** Leaves out advice to run the test with another --recovery, because `harness check` has no such flag. */
function forFile(verdict: Verdict): Verdict {
  if (verdict.valid === true || verdict.advice === undefined) return verdict;
  const { advice, because, ...rest } = verdict;
  return { ...rest, because: because.slice(0, -advice.length).trimEnd() };
}

const POLLS_UNKNOWN =
  'The file does not say what some polls returned. So a record at the end of a log that no other poll returned may be lost. To check only the polled records, use --unread.';

/** Ends a check at an interrupt, and at the time limit. */
function signalOf({ signal, timeLimitMs }: FileToJudge['judging']): AbortSignal {
  return timeLimitMs === undefined ? signal : withTimeLimit(timeLimitMs, signal);
}

const NO_FAULTS: Verdict = { valid: 'unknown', because: 'The history does not record what any fault did.' };
