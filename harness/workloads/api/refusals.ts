/** Tells from a history which refusals after healing are right, because no fault has caused them. */

import { FEW } from '../../../checkers/each-kind.ts';
import { hadFaults, healedAt, underLoad } from '../../../checkers/nemesis.ts';
import { faultEventOf } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { addTo } from '../../core/lists.ts';
import { nsToMs } from '../../core/time.ts';
import { isRefusal, isRefusalStatus, Ledger } from './ledger.ts';
import { type RequestShape, usedBy } from './shapes.ts';

/** After so many refusals in a row, a client gives up a request whose refusals are right. */
export const ENOUGH_REFUSALS = 20;
/** How many of the last answers to a request show how it behaved before a fault. */
const RECENT_ANSWERS = 40;
/** A request that succeeds more often than this will do so in the 150 attempts of the default recovery. */
const RARE_SHARE = 0.2;
/** So many requests in a row can meet objects that are used up, by chance. */
const USED_UP_REFUSALS = 4;
/** A request that is sent right after a fault can succeed before the process notices the fault. */
const NOTICE_MS = 50;

export class Refusals {
  readonly #shapes: readonly RequestShape[];
  readonly #reasons: ReadonlyMap<string, Reason | undefined>;
  readonly #working: readonly string[];

  constructor(history: readonly Op[], shapes: readonly RequestShape[]) {
    this.#shapes = shapes;
    const loaded = underLoad(history);
    const ledger = new Ledger(loaded);
    const faultsMs = hadFaults(history) ? loaded.filter(isFault).map(({ time }) => nsToMs(time)) : undefined;
    const isFresh = freshnessIn(ledger.requests, shapes);
    const reasonFor = (name: string): Reason | undefined => {
      const answers = ledger.requests.filter((one) => one.name === name && (isOk(one) || isRefused(one)));
      return faultsMs === undefined ? 'before all faults' : reasonOf(answers, faultsMs, isFresh);
    };
    this.#reasons = new Map(shapes.map(({ name }) => [name, reasonFor(name)]));
    this.#working = shapes.map(({ name }) => name).filter((name) => ledger.latest(name) !== undefined);
  }

  /** Whether the load has shown that this request is refused without the help of a fault. */
  isNatural(name: string): boolean {
    return this.#needs(name).some((one) => this.#reasons.get(one) !== undefined);
  }

  /** `ends` are the completions since the healing. Without any success, a fault may have broken the whole API. */
  areRight(name: string, ends: readonly Op[]): boolean {
    if (ends.some(({ type }) => type === 'ok'))
      return this.isNatural(name) || this.#needs(name).some((one) => hasSoldOut(named(ends, one)));
    // One stock can run out. If unrelated requests are all refused, the API is stuck.
    const [first, second] = this.#working.filter((each) => this.#needs(each).length === 1);
    return first !== undefined && second === undefined && this.#reasons.get(first) === 'before all faults';
  }

  /** The request, and those whose answers it uses. */
  #needs(name: string): readonly string[] {
    const own = this.#shapes.filter((shape) => shape.name === name);
    return own.flatMap((shape) => [shape, ...usedBy(shape, this.#shapes)]).map((shape) => shape.name);
  }
}

type Reason = 'before all faults' | 'between faults' | 'rare';

/**
 * Looks at the answers up to the first fault after the last success: the request had already run out, or it rarely
 * succeeded even on fresh objects.
 */
function reasonOf(
  answers: readonly SentRequest[],
  faultsMs: readonly number[],
  isFresh: (request: SentRequest) => boolean,
): Reason | undefined {
  const last = answers.findLast(isOk);
  if (last === undefined) return 'rare';
  const untilMs = faultsMs.find((ms) => ms > last.sentMs - NOTICE_MS) ?? Number.POSITIVE_INFINITY;
  const recent = answers.filter(({ answeredMs = untilMs }) => answeredMs < untilMs).slice(-RECENT_ANSWERS);
  const fresh = recent.filter(isFresh);
  // If all requests use the same object, such as one account, only the first one is fresh.
  if (hasRunOut(fresh, 0) || hasRunOut(recent, USED_UP_REFUSALS))
    return untilMs === faultsMs[0] ? 'before all faults' : 'between faults';
  return isRare(fresh.length > 0 ? fresh : recent) ? 'rare' : undefined;
}

/**
 * Whether a request has succeeded since the healing, and has then run out for everybody. Once a client has had enough
 * refusals, the clients that were served try again. If they still succeed, a replica is broken.
 */
function hasSoldOut(ends: readonly Op[]): boolean {
  const refusals = new Map<Op['process'], number>();
  const witnesses = new Set<Op['process']>();
  const doubtAt = ends.findIndex((op) => {
    const before = refusals.get(op.process) ?? 0;
    // A client that has waited for a worker would be refused again, also if there is stock.
    if (op.type === 'ok' && before < FEW) witnesses.add(op.process);
    if (isRefusal(op)) refusals.set(op.process, before + 1);
    return isRefusal(op) && before + 1 >= ENOUGH_REFUSALS;
  });
  if (doubtAt < 0) return false;
  const later = ends.slice(doubtAt).filter(({ process }) => witnesses.has(process));
  const selling = later.slice(0, later.findLastIndex(({ type }) => type === 'ok') + 1);
  const sales = selling.filter(({ type }) => type === 'ok').length;
  return sales <= selling.length * RARE_SHARE && later.slice(selling.length).filter(isRefusal).length >= FEW;
}

export const endsAfterHealing = (history: readonly Op[]): readonly Op[] =>
  history.slice(healedAt(history)).filter((op) => op.process !== 'nemesis' && op.type !== 'invoke');

export const named = (history: readonly Op[], name: string): readonly Op[] => history.filter(({ f }) => f === name);

export const isFault = (op: Op): boolean => faultEventOf(op) !== undefined;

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
    ...(byName.get(name)?.uses ?? []).flatMap((used) => earlier[used]?.request ?? []),
    ...(byName.get(name)?.pools ?? []).map((pool) => inputs[pool]),
  ];
  const changes = new Map<unknown, SentRequest[]>();
  for (const request of requests) {
    if (request.outcome === 'fail' || /^(?:GET|HEAD) /.test(byName.get(request.name)?.definition.request ?? ''))
      continue;
    for (const object of objectsOf(request)) addTo(changes, object, request);
  }
  return (request: SentRequest): boolean => {
    const { sentMs, answeredMs = sentMs } = request;
    const isEarlier = (other: SentRequest): boolean =>
      isOk(request) ? (other.answeredMs ?? other.sentMs) < sentMs : other.sentMs <= answeredMs;
    return !objectsOf(request).some((object) => changes.get(object)?.some(isEarlier));
  };
}
