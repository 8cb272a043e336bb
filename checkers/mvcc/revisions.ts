/**
 * Checks that a store with revisions is strictly serializable. A history is valid only if a sequential store was found
 * that gives all of its answers, in an order that follows real time. What watchers received is not judged here.
 */

import { precedes } from '../../histories/operations.ts';
import type { Evidence, Verdict } from '../checker.ts';
import type { Violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge } from '../unknown.ts';
import { returned } from '../violation.ts';
import type { MoveOptions, StoreOptions } from './moves.ts';
import { hasWritten, type MvccChecker, type Request, type Requests, requestsOf } from './requests.ts';
import { RevisionLog } from './revision-log.ts';
import { type Outcome, search } from './search.ts';
import { proven } from './texts.ts';

/** Creates the checker `revisions` with options. */
export const revisionsWith = (options: StoreOptions): MvccChecker => ({
  name: 'revisions',
  summary: 'Every answer fits the revision that it names, and revisions follow real time.',
  check: inEachOrder<Parameters<MvccChecker['check']>>(async (history, signal) => {
    const all = requestsOf(history, options.initial);
    const answers = all.requests.filter(isAnswer);
    const evidence = {
      answers: answers.length,
      revisions: answers.reduce((most, one) => Math.max(most, one.revision), 0),
    };
    const outcome = await explainAnswers(all, options, signal);
    const isIdle = outcome.valid === true && answers.length === 0;
    return verdictOf(
      isIdle ? nothingToJudge('No answer named a revision: there is nothing to judge.') : outcome,
      evidence,
    );
  }),
});

/** The checker `revisions`, for a store that only the clients of the history use. */
export const revisions = revisionsWith({});

/** Searches for an execution that gives all answers. */
export async function explainAnswers(all: Requests, options: MoveOptions, signal?: AbortSignal): Promise<Outcome> {
  // The events of correct watches leave little to guess, so they are tried first.
  if (all.watches.length > 0) {
    const guided = await search(new RevisionLog(all), options, signal);
    if (guided.valid === true) return guided;
  }
  return explainWithoutWatches(all, options, signal);
}

export async function explainWithoutWatches(
  all: Requests,
  options: MoveOptions,
  signal?: AbortSignal,
): Promise<Outcome> {
  const log = new RevisionLog({ ...all, watches: [] });
  const wrong = log.violation ?? wrongOrder(all.requests.filter(isAnswer));
  return wrong === undefined ? search(log, options, signal) : { ...wrong, reached: 0 };
}

export function verdictOf(outcome: Outcome | Violation, evidence: Evidence): Verdict {
  if (outcome.valid === true) return { valid: true, evidence };
  if (outcome.valid === 'unknown') return { ...outcome, evidence };
  const { because, finding, witness } = outcome;
  return { valid: false, because, finding, ...(witness !== undefined && { witness }), evidence };
}

type Answered = Request & { readonly revision: number };

const isAnswer = (request: Request): request is Answered => request.revision !== undefined;

/** Compares each answer with the newest revision that was answered before its operation began. */
function wrongOrder(answers: readonly Answered[]): Violation | undefined {
  const byReturn = answers.toSorted((a, b) => a.operation.return - b.operation.return);
  const lastOfProcess = new Map<number, Answered>();
  let next = 0;
  let newest: Answered | undefined;
  // Requests are in the order of their calls.
  for (const answer of answers) {
    const { operation, revision } = answer;
    for (let before = byReturn[next]; before && before.operation.return < operation.call; before = byReturn[++next]) {
      if (newest === undefined || before.revision > newest.revision) newest = before;
    }
    const own = lastOfProcess.get(operation.process);
    lastOfProcess.set(operation.process, answer);
    const found = hasWritten(answer) ? revision - 1 : revision;
    const ahead = [newest, own].find((other) => other !== undefined && other.revision > found);
    if (ahead === undefined || !precedes(ahead.operation, operation)) continue;
    const stale = operation.f === 'range' ? 'Stale read' : 'Revisions went back';
    const because =
      `${ahead.revision === revision ? 'A write made no new revision' : stale}: client ${operation.process} got an answer of ` +
      `revision ${revision} at ${returned(operation)}, but client ${ahead.operation.process} had got one of revision ` +
      `${ahead.revision} at ${returned(ahead.operation)}, before it asked.`;
    return proven(operation.f === 'range' ? 'stale-read' : 'wrong-revision', because, ahead.operation, operation);
  }
  return undefined;
}
