/**
 * Chooses the statements that an explanation shows. Workers poll, libraries keep their books, and clients retry: all
 * that would hide the few statements that matter.
 */
import type { NodeId } from '../../../../../targets/runtime.ts';
import type { Told } from './timeline.ts';

/** A call that causes more statements than this runs the loop of a library, as `new Worker(…)` does. */
const MAX_STATEMENTS_OF_CALL = 5;
/** The same statement with the same result, this often, is polling. */
const MIN_POLLS = 3;

/** Times, ids and tokens differ in each round of a loop. */
const VARYING =
  /\d{4}-\d\d-\d\d[ T][\d:.+Z-]+|\b\d{10,}(?:\.\d+)?\b|\b[\da-f]{8}-[\da-f-]{27}(?::\d+)?|\b[\da-f]{32,}\b/g;

const keyOf = ({ client, exchange: { from, text, answer } }: Told): string =>
  `${client ?? from} ${text.replaceAll(VARYING, '#')} ${answer?.text}`;

export const wordsOf = ({ statement: { parameters, result } }: Told): readonly string[] =>
  [...parameters, ...(result?.values ?? [])].flatMap((value) => value.match(/[\w-]+/g) ?? []);

/** A zero, a truth value, or a small number among the parameters of a library, such as a limit, names nothing. */
export const namesOf = (one: Told): readonly string[] =>
  wordsOf(one).filter((word) => !/^(?:\d{1,3}|t|f)$/.test(word) || isReturned(word, one));

const isReturned = (word: string, { statement: { result } }: Told): boolean =>
  Number(word) > 0 && result?.values.includes(word) === true;

function countsOf<Key>(keys: readonly Key[]): ReadonlyMap<Key, number> {
  const counts = new Map<Key, number>();
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1);
  return counts;
}

/** The calls that still send statements long after they were made. A loop of the user's code sends its own at once. */
function loopsIn(all: readonly Told[]): ReadonlySet<string | undefined> {
  const counts = countsOf(all.map(({ statement }) => statement.call));
  const lastSent = new Map(all.map(({ statement, exchange }) => [statement.call, exchange.sent?.timeNs]));
  const lasting = all.filter(({ statement, exchange }) => lastSent.get(statement.call) !== exchange.sent?.timeNs);
  const calls = lasting.map(({ statement }) => statement.call);
  return new Set(calls.filter((call) => (counts.get(call) ?? 0) > MAX_STATEMENTS_OF_CALL));
}

/** A driver sends the text of a script after the server has said that it does not know its SHA-1. */
const isSentAgain = ({ statement: { result, connection }, began }: Told, all: readonly Told[]): boolean =>
  result?.text.startsWith('error NOSCRIPT') === true &&
  all.some((one) => {
    return one.statement.connection === connection && one.statement.verb === 'EVAL' && one.began.order > began.order;
  });

/** Chooses among `all`, and keeps their order. `ofRun` also has the statements from before the first request. */
export function withoutNoise(all: readonly Told[], ofRun: readonly Told[]): readonly Told[] {
  const loops = loopsIn(ofRun);
  const repeats = countsOf(all.map(keyOf));
  const isLibrarys = ({ isBackground, statement: { call }, exchange }: Told): boolean =>
    isBackground && (exchange.sent?.frames.length === 0 || loops.has(call));
  const known = new Set(all.filter((one) => !isLibrarys(one)).flatMap(wordsOf));
  const matters = (one: Told): boolean => {
    const { role, result } = one.statement;
    if (role !== 'work') return result?.kind === 'error';
    if (one.client !== undefined || result?.kind === 'error') return true;
    // A library matters if it finds or changes something that the user's code has named or will name.
    if (isLibrarys(one)) return result?.kind === 'something' && namesOf(one).some((word) => known.has(word));
    return result?.kind !== 'nothing' || (repeats.get(keyOf(one)) ?? 0) < MIN_POLLS;
  };
  const chosen = new Set(all.filter(matters));
  const transactions = new Set([...chosen].map(({ statement }) => statement.transaction));
  const isKept = (one: Told): boolean => {
    const { role, transaction } = one.statement;
    // Drivers try commands that older servers refuse, such as CLIENT SETINFO.
    if (role === 'setup') return chosen.has(one) && one.statement.verb === 'AUTH';
    if (isSentAgain(one, all)) return false;
    return chosen.has(one) || one.client !== undefined || (transaction !== undefined && transactions.has(transaction));
  };
  return withoutRepeats(all.filter(isKept));
}

/** Of equal statements that one client or node sends in a row, the first and the last remain. */
function withoutRepeats(all: readonly Told[]): readonly Told[] {
  const runs: Told[][] = [];
  const open = new Map<NodeId, Told[]>();
  for (const one of all) {
    const sender = one.client ?? one.exchange.from;
    const run = open.get(sender);
    if (run?.[0] !== undefined && keyOf(run[0]) === keyOf(one) && isSameRequest(run[0], one)) run.push(one);
    else {
      const own = [one];
      runs.push(own);
      open.set(sender, own);
    }
  }
  const between = new Set(runs.flatMap((run) => run.slice(1, -1)));
  const skipped = new Map(runs.map((run) => [run.at(-1), run.length - 2]));
  return all.flatMap((one) => {
    const repeats = skipped.get(one) ?? 0;
    return between.has(one) ? [] : [repeats > 0 ? { ...one, repeats } : one];
  });
}

/** Two equal writes may be the failure, so only statements that found or changed nothing count as retries. */
const isSameRequest = (first: Told, next: Told): boolean =>
  first.exchange.sent?.context === next.exchange.sent?.context && first.statement.result?.kind !== 'something';
