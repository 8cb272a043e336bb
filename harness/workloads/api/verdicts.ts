/** The checkers of named requests. They read only the history, in which each rule has recorded what it saw. */

import type { AnyChecker, Verdict } from '../../../checkers/checker.ts';
import { mostFrequentError } from '../../../checkers/exceptions.ts';
import { valueText } from '../../../checkers/models/texts.ts';
import { nothingToJudge, unknown } from '../../../checkers/unknown.ts';
import { at, invalid, operationAt, shownAs, withAdvice } from '../../../checkers/violation.ts';
import { answerText, type RequestOps, requestDetails, requestLabel } from '../../../histories/api-requests.ts';
import { failedIn, sinceFreshStart } from '../../../histories/episodes.ts';
import { type FindingOperation, kindNamed } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { callsIn, type RecordedCall } from '../../../histories/outside-calls.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { msToNs } from '../../core/time.ts';
import { count, duration, printable } from '../../core/wording.ts';
import { answerForms } from './answer-forms.ts';
import { leavesOf } from './caused-calls.ts';
import { guessesOf } from './guessed-values.ts';
import { answerIn, Ledger } from './ledger.ts';
import { doubtAboutPages } from './pages.ts';
import { succeededIn } from './recovery.ts';
import { checkerOfRule, type RuleResult, resultOf } from './rule-event.ts';
import type { RequestShape } from './shapes.ts';
import { isDistinct, type Witness, witnessOf } from './witness.ts';
import { wrongPaths } from './wrong-paths.ts';

export function ruleChecker(rule: string, shapes: readonly RequestShape[]): AnyChecker {
  return {
    name: checkerOfRule(rule),
    summary: `The rule "${rule}" holds.`,
    async check(history) {
      const found = resultOf(history, rule);
      if (found !== undefined) return ruleVerdict(found, history, shapes);
      const because = `Rule "${rule}" was not checked to the end: the run ended early, or did not have this rule. Run the test again.`;
      return unknown(because);
    },
  };
}

interface Recorded {
  readonly op: Op;
  readonly result: RuleResult;
}

function ruleVerdict({ op, result }: Recorded, history: readonly Op[], shapes: readonly RequestShape[]): Verdict {
  const { rule, checks, skipped, waitedMs } = result;
  const evidence = { checks, skipped, ...(waitedMs !== undefined && { waitedMs }) };
  const waited = duration(waitedMs ?? 0);
  if (result.outcome === 'held') {
    const unseen = result.unseen?.map((what) => printable(`rule "${rule}" on ${what}`));
    return { valid: true, evidence: { ...evidence, ...(unseen && { unseen }) } };
  }
  if ('error' in result) {
    const advice = result.advice === undefined ? `. ${ADVICE[result.outcome]}` : `: ${result.advice}.`;
    const because = `Rule "${rule}" (${result.where}) could not be evaluated${WHEN[result.outcome](waited)}: ${result.error}${advice}`;
    return { ...unknown(printable(because)), evidence };
  }
  const rows = count(result.count, 'rows');
  if (result.outcome === 'catching-up') {
    const because = `Rule "${rule}" still found ${rows} after waiting ${waited}, but fewer and fewer: the system has a backlog.`;
    return withAdvice({ ...unknown(because), evidence }, 'Lower --rate or --time-limit, or raise --recovery.');
  }
  if (result.outcome === 'missed' && callsIn(history).some(({ name }) => name === null)) {
    const because = `Rule "${rule}" still found ${rows} after waiting ${waited}, but the system may wait for a call that no stand-in could answer.`;
    return { ...unknown(because), evidence };
  }
  if (result.readsRequests && doubtAboutPages(history) !== undefined) {
    const because = `Rule "${rule}" found ${rows}, but it may have counted refused requests as successes.`;
    return { ...unknown(because), evidence };
  }
  const [row = null] = result.rows;
  const { requests } = new Ledger(history);
  // The rules held until these episodes began.
  const firstIndex = Math.min(...(failedIn(history)?.flatMap((one) => [...one.before, ...one.requests]) ?? [0]));
  const before = requests.filter(({ operation }) => operation >= firstIndex && operation < op.index);
  const isMissed = result.outcome === 'missed';
  const witness = witnessOf({ row, operations: result.operations, isMissed }, before, shapes);
  const operations = witness.requests.map((one) => shownRequest(one, history));
  const headline = isMissed
    ? `Rule "${rule}" did not hold in the end: after waiting ${waited}, it still found ${rows}.`
    : `Rule "${rule}" is broken: at ${at(op.time)} it found ${rows}.`;
  const stalled = `Their number had not fallen for ${duration(result.stalledMs ?? 0)}. If the system may take longer, give the rule more seconds with within.`;
  const violation = invalid(kindNamed(rule), headline, {
    details: [
      rowsText(result),
      ...(result.hint ? [printable(result.hint)] : []),
      ...callsText(row, callsIn(sinceFreshStart(history.slice(0, op.index)))),
      ...(isMissed ? [stalled] : []),
      ...witnessText(witness, result.count),
    ],
    operations,
    facts: { rule, rows: result.rows, count: result.count, ...(isMissed && { waitedMs }) },
  });
  // Shrinking first tries to end the run at this time, and to keep only these requests.
  const ends = operations.map(({ fromNs, toNs = fromNs }) => toNs);
  const timeNs = ends.length === 0 ? op.time : Math.max(...ends);
  const numbers = [...new Set(witness.requests.map(({ request }) => request))];
  // An explanation then prefers the requests that have written the tables of the rule.
  const guess = witness.match === 'none' && { isGuess: true };
  return { ...violation, witness: { timeNs, requests: numbers, ...guess }, evidence };
}

const WHEN = {
  outage: (waited: string) => ` at the end, also after waiting ${waited}`,
  missing: () => ' at the end',
  mistake: () => '',
};

const ADVICE = {
  outage: 'Check the address of what it reads, and that this runs.',
  missing: 'Correct the name in the rule, or create the table.',
  mistake: 'Correct the rule.',
};

const SHOWN_ROWS = 3;
const MAX_ROW_TEXT = 200;

function rowsText({ rows, count: all }: { readonly rows: readonly unknown[]; readonly count: number }): string {
  const texts = rows.slice(0, SHOWN_ROWS).map((row) => {
    const text = stringifyJson(row);
    return text.length > MAX_ROW_TEXT ? `${text.slice(0, MAX_ROW_TEXT)}...` : text;
  });
  const more = all > texts.length ? `; and ${all - texts.length} more` : '';
  return printable(`${all === 1 ? 'Row' : 'Rows'}: ${texts.join('; ')}${more}.`);
}

const SHOWN_CALLS = 4;
const FAULTS: { readonly [shape: string]: string } = {
  lose: 'answer lost',
  fail: 'refused',
  slow: 'answer late',
  stall: 'answer held',
};

function callsText(row: Json, calls: readonly RecordedCall[]): readonly string[] {
  const values = leavesOf(row).filter((value) => isDistinct(value) || /^[a-z]+_\d+$/i.test(value));
  const own = calls.filter(({ body, path, answer, recipients, token }) =>
    leavesOf([body, path?.split('/'), answer, recipients, token]).some((one) => values.includes(one)),
  );
  const texts = own.slice(0, SHOWN_CALLS).map(({ name, host, node, atMs, outcome, fault = '' }) => {
    const notes = [outcome === 'repeated' ? 'repeated by its key' : [], FAULTS[fault] ?? []].flat();
    return `${name ?? host} from ${node} at ${at(msToNs(atMs))}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
  });
  const more = own.length > texts.length ? `; and ${own.length - texts.length} more` : '';
  return own.length === 0 ? [] : [printable(`Outside calls with its values: ${texts.join('; ')}${more}.`)];
}

function witnessText({ match, isAmbiguous, hasLatest, hasUsers }: Witness, rows: number): readonly string[] {
  if (match === 'none') {
    const advice = 'No request has one of these values. Return a key or an id to see the requests of a row.';
    return hasLatest ? [advice, 'The operations are the last ones before the check.'] : [advice];
  }
  const row = rows === 1 ? 'the row' : 'the first row';
  if (isAmbiguous)
    return [`Several kinds of request have an id of ${row}, so some of these operations may be about another object.`];
  const parts = [
    match === 'exact' ? `those of ${row}` : `the latest with a value of ${row}`,
    ...(hasUsers ? ['those that use their answers'] : []),
    ...(hasLatest ? ['the last ones before the check'] : []),
  ];
  if (rows === 1 && parts.length === 1) return [];
  return [`The operations are ${new Intl.ListFormat('en').format(parts)}.`];
}

/** None is the culprit, because a row does not say which of its requests was wrong. */
export function shownRequest({ operation }: Pick<SentRequest, 'operation'>, history: readonly Op[]): FindingOperation {
  const timed = operationAt(history, operation);
  const call = history[operation] as Op<RequestOps> | undefined;
  if (timed === undefined || call === undefined) throw new Error(`event ${operation} is no request`);
  const end = history[timed.completion ?? -1] as Op<RequestOps> | undefined;
  const answer = end?.type === 'ok' ? answerText(end.value, valueText) : end?.type === 'fail' ? end.error : '?';
  const sent = `${requestLabel(call.f, call.value.request)}${requestDetails(call.value, valueText)}`;
  return shownAs(timed, 'evidence', `${sent} -> ${answer}`);
}

/** A rule holds for requests that never worked, but that shows nothing. */
export function requestsChecker(shapes: readonly RequestShape[]): AnyChecker {
  return {
    name: 'requests',
    summary: 'Each named request has succeeded.',
    async check(history) {
      const guesses = new Set(shapes.flatMap((shape) => guessesOf(shape, history)));
      const unseen = [...guesses].map((guess) => `other values where ${guess}`);
      const evidence = { answers: answerForms(history), ...(unseen.length > 0 && { unseen }) };
      const wrong = wrongPaths(history, shapes);
      if (wrong.length > 0) return { ...unknown(wrong.map(({ because }) => because).join(' ')), evidence };
      const doubt = doubtAboutPages(history);
      if (doubt !== undefined) return { ...unknown(doubt), evidence };
      const working = succeededIn(history);
      const broken = shapes.find(({ name }) => !working.has(name));
      if (broken === undefined) return { valid: true, evidence };
      const own = history.filter(({ process, f }) => process !== 'nemesis' && f === broken.name);
      const statuses = own.flatMap((op) => answerIn(op)?.status ?? []);
      const [guess] = guessesOf(broken, history);
      const advice =
        statuses.length > 0 && statuses.every((status) => status >= 500)
          ? 'The service itself fails: check its log, its variables and its tables.'
          : guess !== undefined
            ? `${guess}: write the right one in its place.`
            : 'Correct its path, headers and body, or its answers under ok. If it is meant to be refused, as a wrong password is, list that answer under ok.';
      const because =
        own.length === 0
          ? `The request ${broken.name} was never sent, so the rules say nothing about it. Let the run last longer.`
          : `The request ${broken.name} never succeeded, so the rules say nothing about it.${mostFrequentError(own)} ${advice}`;
      return { ...nothingToJudge(because), evidence };
    },
  };
}
