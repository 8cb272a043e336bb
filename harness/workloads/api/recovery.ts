/**
 * Tells the checker `liveness` what the refusals of an API mean after healing. A shop that is sold out refuses orders and
 * serves its clients. An API that refuses new orders since a restart does not, but no history proves that. So refusals
 * can make a verdict unknown, and only errors and silence make it invalid.
 */
import type { AnyChecker, Verdict } from '../../../checkers/checker.ts';
import { FEW } from '../../../checkers/each-kind.ts';
import { hadFaults, healedAt, healingText, nemesisValue, underLoad } from '../../../checkers/nemesis.ts';
import type { Op } from '../../../histories/op.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { nsToMs } from '../../core/time.ts';
import { isAnswer, isRefusal, isRefusalStatus, Ledger, NOT_SENT } from './ledger.ts';
import { isRuleEvent } from './rule-event.ts';
import { type RequestShape, usedBy } from './shapes.ts';

/** After so many refusals in a row, a client gives up a request that is refused by nature. */
export const ENOUGH_REFUSALS = 20;

export const withRefusalsAsService = (liveness: AnyChecker, shapes: readonly RequestShape[]): AnyChecker => ({
  ...liveness,
  async check(history, signal): Promise<Verdict> {
    const working = succeededIn(history);
    if (working.size === 0) return { valid: 'unknown', because: 'No request has ever succeeded.' };
    // A request that has never succeeded says nothing about the recovery.
    const judged = withoutUnsent(history).filter((op) =>
      op.process === 'nemesis' ? !isRuleEvent(op) : working.has(op.f),
    );
    const judge = (isService: (op: Op) => boolean) =>
      liveness.check(
        judged.map((op): Op => (isService(op) ? { ...op, type: 'ok' } : op)),
        signal,
      );
    const ends = judged.slice(healedAt(judged)).filter((op) => op.process !== 'nemesis' && op.type !== 'invoke');
    const again = succeededIn(ends);
    const natural = again.size === 0 ? [] : [...refusedByNature(history, shapes)];
    // Refusals can hide errors: too high a refund is refused, and every other one gets 500.
    const excused = natural.filter((name) => !endsWithErrors(ends.filter(({ f }) => f === name)));
    const verdict = await judge((op) => excused.includes(op.f) && isRefusal(op));
    const [missing, healing] = [[...working].filter((name) => !again.has(name)), healingText(history)];
    if (verdict.valid === true) {
      const refused = missing.filter((name) => ends.some(({ f }) => f === name));
      const unseen = refused.map((name) => `a success of ${name} after ${healing}, because it was always refused`);
      const all = [verdict.evidence?.unseen ?? [], unseen].flat();
      return unseen.length === 0 ? verdict : { ...verdict, evidence: { ...verdict.evidence, unseen: all } };
    }
    const broken = again.size === 0 ? [] : missing.filter((name) => hasHardlyWorked(judged, name));
    const lenient = await judge((op) => isAnswer(op) || (broken.includes(op.f) && op.type !== 'invoke'));
    if (lenient.valid === false) return lenient;
    const names = new Intl.ListFormat('en').format(missing.filter((name) => !excused.includes(name)));
    const doubt = broken.length > 0 ? `But ${broken[0]} hardly worked without faults either: check its inputs.` : DOUBT;
    const sentences = [
      ...(names === '' ? [] : [`${names} had succeeded before, but did not after ${healing}.`]),
      verdict.because,
      ...(lenient.valid === true ? [doubt] : []),
    ];
    return { valid: 'unknown', because: sentences.join(' '), ...(verdict.evidence && { evidence: verdict.evidence }) };
  },
});

const DOUBT =
  'The API still answers, so this may be right. Look for a lock or a session that a fault has broken. If a rate limit or a worker needs more time, raise --recovery.';

export const succeededIn = (history: readonly Op[]): ReadonlySet<string> =>
  new Set(history.filter(({ type }) => type === 'ok').map(({ f }) => f));

const endsWithErrors = (ends: readonly Op[]): boolean =>
  ends.slice(-ENOUGH_REFUSALS / 2).some((op) => op.type !== 'ok' && !isRefusal(op));

/** The request itself may be wrong: one that always sends the same e-mail address succeeds once, and then gets 500. */
function hasHardlyWorked(history: readonly Op[], name: string): boolean {
  const firstFaultNs = history.find(isFault)?.time ?? Number.POSITIVE_INFINITY;
  const own = history.filter(({ f }) => f === name);
  const successes = own.filter(({ type }) => type === 'ok').length;
  const errors = own.filter(({ type, time }) => type === 'info' && time < firstFaultNs).length;
  return successes < Math.min(FEW, errors);
}

const isFault = (op: Op): boolean => nemesisValue(op)?.nemesis !== undefined;

/** A shrunk run may lack the request whose answer another one needs. That is no failure of the API. */
function withoutUnsent(history: readonly Op[]): readonly Op[] {
  const invocations = new Map<Op['process'], Op>();
  const unsent = new Set<Op | undefined>();
  for (const op of history) {
    if (op.type === 'invoke') invocations.set(op.process, op);
    else if (op.type === 'fail' && op.error?.startsWith(NOT_SENT)) unsent.add(op).add(invocations.get(op.process));
  }
  return history.filter((op) => !unsent.has(op));
}

/** How many of the last answers to a request show how it behaved before a fault. */
const RECENT_ANSWERS = 40;
/** A request that succeeds more often than this will do so in the 150 attempts of the default recovery. */
const RARE_SHARE = 0.2;
/** So many requests in a row can meet objects that are used up, by chance. */
const USED_UP_REFUSALS = 4;
/** A request that is sent right after a fault can succeed before the process notices the fault. */
const NOTICE_MS = 50;

/**
 * The requests whose refusals no fault explains, and those that use their answers. It looks at the answers up to the
 * first fault after the last success: the request had already run out, or it rarely succeeded even on fresh objects.
 */
export function refusedByNature(history: readonly Op[], shapes: readonly RequestShape[]): ReadonlySet<string> {
  if (!hadFaults(history)) return new Set(shapes.map(({ name }) => name));
  const loaded = underLoad(history);
  const { requests } = new Ledger(loaded);
  const faultsMs = loaded.filter(isFault).map(({ time }) => nsToMs(time));
  const isFresh = freshnessIn(requests, shapes);
  const natural = shapes.filter(({ name }) => {
    const answers = requests.filter((one) => one.name === name && (isOk(one) || isRefused(one)));
    const last = answers.findLast(isOk);
    if (last === undefined) return true;
    const untilMs = faultsMs.find((ms) => ms > last.sentMs - NOTICE_MS) ?? Number.POSITIVE_INFINITY;
    const recent = answers.filter(({ answeredMs = untilMs }) => answeredMs < untilMs).slice(-RECENT_ANSWERS);
    const fresh = recent.filter(isFresh);
    // If all requests use the same object, such as one account, only the first one is fresh.
    return hasRunOut(fresh, 0) || hasRunOut(recent, USED_UP_REFUSALS) || isRare(fresh.length > 0 ? fresh : recent);
  });
  const all = shapes.filter((shape) => [shape, ...usedBy(shape, shapes)].some((one) => natural.includes(one)));
  return new Set(all.map(({ name }) => name));
}

const isOk = ({ outcome }: SentRequest): boolean => outcome === 'ok';
const isRefused = ({ outcome, status }: SentRequest): boolean => outcome === 'fail' && isRefusalStatus(status);

/** Whether the answers end with far more refusals in a row than there were before. */
function hasRunOut(answers: readonly SentRequest[], byChance: number): boolean {
  let [streak, longest] = [0, 0];
  for (const answer of answers) {
    if (isOk(answer)) longest = Math.max(longest, streak);
    streak = isOk(answer) ? 0 : streak + 1;
  }
  return streak > 2 * longest + byChance;
}

const isRare = (answers: readonly SentRequest[]): boolean => answers.filter(isOk).length < answers.length * RARE_SHARE;

/**
 * A request is fresh if no other one can have changed its key or its object: the second refund of a payment is not. Of
 * two rivals only the winner is fresh.
 */
function freshnessIn(requests: readonly SentRequest[], shapes: readonly RequestShape[]) {
  const byName = new Map(shapes.map((shape) => [shape.name, shape]));
  const objectsOf = ({ name, inputs, earlier }: SentRequest) => [
    ...Object.values(earlier).map(({ request }) => request),
    ...(byName.get(name)?.pools ?? []).map((pool) => inputs[pool]),
  ];
  const changes = new Map<unknown, SentRequest[]>();
  for (const request of requests) {
    if (request.outcome === 'fail' || /^(?:GET|HEAD) /.test(byName.get(request.name)?.definition.request ?? ''))
      continue;
    for (const object of objectsOf(request)) {
      const known = changes.get(object);
      if (known === undefined) changes.set(object, [request]);
      else known.push(request);
    }
  }
  return (request: SentRequest): boolean => {
    const { sentMs, answeredMs = sentMs } = request;
    const isEarlier = (other: SentRequest): boolean =>
      isOk(request) ? (other.answeredMs ?? other.sentMs) < sentMs : other.sentMs <= answeredMs;
    return !objectsOf(request).some((object) => changes.get(object)?.some(isEarlier));
  };
}
