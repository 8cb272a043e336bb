/**
 * Reads the answers of locks that stand alone: `true` and `false`, 1 and 0, or a number that may be a fencing token. They
 * become the maps that locks.ts reads. A completion that repeats the value of its invocation has no answer.
 */
import type { Guesses } from '../doubts.ts';
import { type Edn, type RawEvent, toNumber } from '../edn.ts';
import { excerptOfEdn, splitKey } from './dialect.ts';
import { isAcknowledgement } from './dropped-values.ts';
import { Tuple } from './independent-keys.ts';

interface Answered {
  readonly call: RawEvent;
  readonly ok: RawEvent;
  readonly answer: Edn;
  /** The next operation of its process on this lock, if that is a release that completed. */
  release?: { readonly answer: Edn };
}

const bareOf = ({ value }: RawEvent): Edn => toNumber(splitKey(value ?? null).value);
const isWhole = (value: Edn): boolean => Number.isSafeInteger(value) || typeof value === 'bigint';

interface Answers {
  readonly answers: readonly Answered[];
  /** The acquires that completed with no more than they were called with. */
  readonly blanks: readonly RawEvent[];
  /** The values of the field `acquired`, in answers that are maps. */
  readonly flags: ReadonlySet<Edn>;
}

function answersIn(events: readonly RawEvent[]): Answers {
  const [answers, blanks, flags]: [Answered[], RawEvent[], Set<Edn>] = [[], [], new Set()];
  const calls = new Map<RawEvent['process'], RawEvent>();
  const last = new Map<string, Answered>();
  for (const event of events) {
    const { process, type, f, value } = event;
    if (process === 'nemesis' || (f !== 'acquire' && f !== 'release')) continue;
    if (type === 'invoke') calls.set(process, event);
    const [call, answer] = [calls.get(process), type === 'ok' ? bareOf(event) : null];
    const holder = `${process} ${call?.value instanceof Tuple ? call.value.key : ''}`;
    if (type === 'invoke') continue;
    const before = last.get(holder);
    last.delete(holder);
    // A client may also release after a refusal, which is then refused, too.
    if (before?.ok.f === 'acquire' && f === 'release' && type === 'ok' && answer !== false) before.release = { answer };
    const asked = call && bareOf(call);
    const isSameMap =
      answer instanceof Map && asked instanceof Map && [...answer.keys()].every((name) => asked.has(name));
    if (f === 'acquire' && type === 'ok' && (answer === null || isSameMap)) blanks.push(event);
    else if (f === 'acquire' && answer instanceof Map && answer.has('acquired')) flags.add(answer.get('acquired'));
    if (call !== undefined && value != null && typeof answer !== 'object' && answer !== asked) {
      answers.push({ call, ok: event, answer });
      last.set(holder, answers.at(-1) as Answered);
    }
  }
  return { answers, blanks, flags };
}

export function withLockAnswers(
  events: readonly RawEvent[],
  model: string | undefined,
  guesses: Guesses,
): readonly RawEvent[] {
  const all = answersIn(events);
  const { answers, blanks } = all;
  if (answers.length === 0 && all.flags.size === 0) return events;
  const numbers = answers.filter(({ ok, answer }) => ok.f === 'acquire' && isWhole(answer));
  const isFenced = /fenced/.test(model ?? '');
  const areFlags = !isFenced && numbers.every(({ answer }) => answer === 0 || answer === 1);
  const hasTokens = !areFlags && numbers.length > 0 && (isFenced || areTokens(numbers, guesses));
  const tokens = new Set(hasTokens ? numbers.map(({ answer }) => answer) : []);
  // Hazelcast and others answer a try with the token 0, or with -1.
  const refusesWithZero = !numbers.some(({ answer, release }) => Number(answer) <= 0 && release);
  const [ofAcquire, ofRelease] = ['acquire', 'release'].map((f) => {
    const flags = answers.filter(({ ok, answer }) => ok.f === f && (answer === 0 || answer === 1));
    return f === 'acquire' && !areFlags ? undefined : successIn(flags, guesses);
  });
  const changed = new Map<RawEvent, RawEvent>();
  for (const { call, ok, answer } of answers) {
    const success = ok.f === 'acquire' ? ofAcquire : ofRelease;
    const isFlag = success !== undefined && (answer === 0 || answer === 1);
    const isNumber = ok.f === 'acquire' && isWhole(answer);
    const isToken = !isFlag && (isNumber ? hasTokens : tokens.has(answer));
    const isRefused = isFlag
      ? answer !== success
      : answer === false || (isToken && refusesWithZero && Number(answer) <= 0);
    if (isRefused) changed.set(ok, refusal(ok, hasTokens, guesses));
    else if (isToken) changed.set(ok, withFields(ok, { token: answer }));
    else if (isFlag || isNumber || isAcknowledgement(answer)) changed.set(ok, { ...ok, value: call.value });
  }
  const silence = meaningOfSilence(all, hasTokens, guesses);
  for (const ok of silence === 'acquired' ? [] : blanks)
    changed.set(ok, silence === 'refused' ? refusal(ok, hasTokens, guesses) : { ...ok, type: 'info' });
  // A release is called with the token that it gives back.
  const namesToken = (event: RawEvent): boolean => event.f === 'release' && tokens.has(bareOf(event));
  return events.map((event) => {
    const read = changed.get(event) ?? event;
    return namesToken(read) ? withFields(read, { token: bareOf(read) }) : read;
  });
}

function withFields(event: RawEvent, fields: { readonly [name: string]: Edn }): RawEvent {
  const map = new Map(Object.entries(fields));
  return { ...event, value: event.value instanceof Tuple ? new Tuple(event.value.key, map) : map };
}

/** With fewer acquires, it may be chance that no release follows one of the answers. */
const MANY = 10;

/** Which of 1 and 0 is success. C returns 0 for it, and most other programs 1. */
function successIn(flags: readonly Answered[], guesses: Guesses): number {
  const zero = flags.find(({ answer }) => answer === 0);
  if (zero === undefined) return 1;
  const { f, line } = zero.ok;
  const released = new Set(flags.flatMap(({ answer, release }) => (release ? [answer] : [])));
  // A release that answers 0 after an acquire that answered 0 may be a second refusal.
  const isClear = released.size === 1 && !flags.some(({ release }) => release?.answer === 0 && flags.length < MANY);
  const [only] = isClear ? released : [];
  const [refused, success] = ['it was refused, and 1 is success', 'it succeeded, and 1 is a refusal'];
  const meaning = guesses.choose({
    name: `${f}-zero`,
    subject: `the answer 0 to the ${f} on line ${line}`,
    meanings: only === 0 ? { success, refused } : { refused, success },
    evidence: only === undefined ? undefined : `Clients release the lock only after the answer ${only}.`,
  });
  return meaning === 'success' ? 0 : 1;
}

/** Numbers that never repeat are tokens, or identify a lease. Others may also be a status, a count or the holder. */
function areTokens(numbers: readonly Answered[], guesses: Guesses): boolean {
  const grants = numbers.filter(({ answer }) => Number(answer) > 0);
  const seen = new Set(grants.map(({ answer }) => answer));
  const { ok, answer } = grants[0] ?? (numbers[0] as Answered);
  const hasPermits = numbers.some(({ call }) => {
    const asked = bareOf(call);
    return asked instanceof Map ? asked.has('permits') : isWhole(asked);
  });
  const isPlain = seen.size === numbers.length && !seen.has(200) && !hasPermits;
  const [tokens, ignored] = ['such numbers are fencing tokens', 'such numbers mean nothing'];
  const meaning = guesses.choose({
    name: 'grants',
    subject: `the answer ${excerptOfEdn(answer)} to the acquire on line ${ok.line}`,
    meanings: hasPermits ? { ignored, tokens } : { tokens, ignored },
    isStrictestFirst: !hasPermits,
    isUnread: !isPlain,
  });
  return meaning === 'tokens';
}

/** Redis answers SET NX with OK or with nil. A table may also leave the cell empty after a timeout. */
function meaningOfSilence({ answers, blanks: [blank], flags }: Answers, hasTokens: boolean, guesses: Guesses): string {
  if (blank === undefined) return 'acquired';
  const others = answers.flatMap(({ ok, answer }) => (ok.f === 'acquire' ? [answer] : []));
  const grants = flags.has(true) || others.some((answer) => isWhole(answer) || isAcknowledgement(answer));
  if (!grants && !flags.has(false) && !others.includes(false)) return 'acquired';
  const meanings = { acquired: 'it got the lock', unknown: 'it may have got the lock' };
  return guesses.choose<string>({
    name: 'silent-acquire',
    subject: `the acquire on line ${blank.line}, which has no answer as others do`,
    meanings: grants ? { refused: 'it was refused', ...meanings } : meanings,
    // No model has grants with and without a token, so the second meaning cannot be judged.
    isUnread: hasTokens,
  });
}

/** A try may also fail while the lock is free, for example if it reaches no quorum. */
function refusal(ok: RawEvent, hasTokens: boolean, guesses: Guesses): RawEvent {
  const meaning = guesses.choose({
    name: 'refusals',
    subject: `why the ${ok.f} on line ${ok.line} was refused`,
    meanings: { state: 'a refusal shows who had the lock', failure: 'a refusal may have other reasons' },
    isStrictestFirst: true,
  });
  if (meaning === 'failure') return { ...ok, type: 'fail', error: 'refused' };
  const fields = ok.f === 'release' ? { released: false } : hasTokens ? { token: null } : { acquired: false };
  return { ...withFields(ok, fields), isObserved: true };
}
