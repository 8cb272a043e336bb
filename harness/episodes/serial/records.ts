/**
 * Recognizes the differences that only record how the requests went: the trace of a refusal or a retry, and caches. It
 * judges by what the requests did at the gate. All other differences are violations.
 */
import { type Fact, isOfNewRows, sum } from './facts.ts';
import type { Answer, Outcome } from './outcome.ts';

/** What one fact or field is in the race, and in the serial order. */
export interface Values {
  readonly raced: string | undefined;
  readonly serial: string | undefined;
}

const numbersIn = (text: string | undefined): readonly number[] => text?.split(', ').map(Number) ?? [];

export class Records {
  readonly #raced: Outcome;
  /** All serial runs of the group. */
  readonly #samples: readonly Outcome[];
  readonly #compares: (id: string, fact: Fact) => boolean;
  readonly #requests: readonly number[];

  constructor(raced: Outcome, samples: readonly Outcome[], compares: (id: string, fact: Fact) => boolean) {
    this.#compares = compares;
    this.#raced = raced;
    this.#samples = samples;
    this.#requests = [...raced.answers.keys()];
  }

  hasFact(id: string, fact: Fact, values: Values): boolean {
    const isEvicted = values.raced === undefined && this.#requests.some((one) => this.#cachesOf(one).includes(fact.of));
    return fact.isSafe || isEvicted || this.#isOfRefusal(id, fact, values) || this.#isOfRetry(fact, values);
  }

  /** Two misses of a cache in place of a miss and a hit: one counter has gained what another one lacks. */
  areCacheCounters(deltas: readonly Values[]): boolean {
    // Counts of hits never fall, as a stock does that is sold twice.
    if (deltas.some(({ raced, serial }) => [raced, serial].flatMap(numbersIn).some((one) => one < 0))) return false;
    const gains = deltas.map(({ raced, serial }) => sum(numbersIn(raced)) - sum(numbersIn(serial)));
    return (
      this.#haveMissedTogether && sum(gains) === 0 && gains.every((gain) => Math.abs(gain) < this.#requests.length)
    );
  }

  /** After a miss of a cache, a request answers as it does when it comes first. A cache may also be in memory. */
  hasField(request: number, path: string, values: Values): boolean {
    const { interleaving } = this.#raced;
    const serial = this.#answersOf(request).map(({ fields }) => fields.get(path));
    const hasMissed = interleaving.onlyReads || (this.#haveMissedTogether && this.#cachesOf(request).length > 0);
    if (hasMissed && serial.includes(values.raced)) return true;
    return new Set(serial).size === 1 && countsRetries(values, interleaving.retriesOf(request).length);
  }

  #isOfRefusal(id: string, fact: Fact, { raced, serial }: Values): boolean {
    const { answers, interleaving } = this.#raced;
    const losers = this.#requests.filter((request) => answers.get(request)?.outcome !== 'ok');
    const hasSameWinners = (one: Outcome): boolean =>
      this.#requests.every((request) => losers.includes(request) || one.answers.get(request)?.outcome === 'ok');
    const isAsInSomeOrder = this.#samples.some(
      (one) => one.answers.size === answers.size && hasSameWinners(one) && one.facts.get(id)?.text === raced,
    );
    if (losers.length > 0 && isAsInSomeOrder && this.#isChangedByRefusals(id)) return true;
    // If nobody succeeds, nobody has lost, as with two wrong passwords.
    if (losers.length === answers.size) return false;
    // A wrong compensation also comes after the loss, but it changes a value that a success changes, too.
    const isOwn = isOfNewRows(fact)
      ? isAsInSomeOrder || this.#hasRowUnlikeSuccess(fact.of)
      : serial === undefined && fact.about !== 'removed' && !isAsInSomeOrder;
    const isCount = isOfNewRows(fact) || this.#isCounted(fact.path);
    return losers.some(
      (loser) =>
        (isAsInSomeOrder && isCount && interleaving.writesFirst(loser, fact.of)) ||
        (isOwn && interleaving.writesAfterLoss(loser, fact.of)),
    );
  }

  /** Whether a serial order has another value here than the same order without its refused requests. */
  #isChangedByRefusals(id: string): boolean {
    return this.#samples.some(({ answers, facts }) => {
      const rest = [...answers].flatMap(([request, { outcome }]) => (outcome === 'fail' ? [] : [request]));
      const shorter = this.#samples.find((one) => `${[...one.answers.keys()]}` === `${rest}`);
      return rest.length < answers.size && shorter !== undefined && shorter.facts.get(id)?.text !== facts.get(id)?.text;
    });
  }

  /** A declined payment has a value that no successful request writes. A second payout has none. */
  #hasRowUnlikeSuccess(place: string): boolean {
    const successes = this.#samples.filter(({ answers }) =>
      [...answers.values()].every(({ outcome }) => outcome === 'ok'),
    );
    return [...this.#raced.facts].some(([id, fact]) => {
      if (fact.of !== place || fact.about !== 'new' || !this.#compares(id, fact)) return false;
      const usual = successes.flatMap(({ facts }) => facts.get(id)?.text.split(', ') ?? []);
      return fact.text.split(', ').some((value) => !usual.includes(value));
    });
  }

  /** Whether each request has added one. */
  #isCounted(path: string): boolean {
    const deltas = numbersIn(this.#raced.facts.get(`change of ${path}`)?.text);
    return sum(deltas) === this.#requests.length;
  }

  #isOfRetry(fact: Fact, values: Values): boolean {
    const { interleaving } = this.#raced;
    const retries = this.#requests.flatMap((request) => interleaving.retriesOf(request));
    if (fact.about === 'new' && countsRetries(values, retries.length)) return true;
    if (isOfNewRows(fact) && !this.#hasRowUnlikeSuccess(fact.of)) return false;
    if (retries.flat().includes(fact.of) && (isOfNewRows(fact) || values.serial === undefined)) return true;
    const deltas = numbersIn(this.#raced.facts.get(`change of ${fact.path}`)?.text);
    const isCount = isOfNewRows(fact) || sum(deltas) === this.#requests.length + retries.length;
    return (
      isCount &&
      this.#requests.some((one) => interleaving.retriesOf(one).length > 0 && interleaving.writesFirst(one, fact.of))
    );
  }

  get #haveMissedTogether(): boolean {
    return this.#requests.filter((request) => this.#cachesOf(request).length > 0).length > 1;
  }

  /** A cache holds a part of the answer. A mark such as "claimed" is filled in the same way, but does not. */
  #cachesOf(request: number): readonly string[] {
    const isAnswered = (place: string, { facts, answers }: Outcome): boolean => {
      const texts = [...(answers.get(request)?.fields.values() ?? [])];
      return [...facts.values()].some(({ of, about, text }) => of === place && about === 'new' && texts.includes(text));
    };
    const all = [this.#raced, ...this.#samples];
    return this.#raced.interleaving.filledBy(request).filter((place) => all.some((one) => isAnswered(place, one)));
  }

  #answersOf(request: number): readonly Answer[] {
    return this.#samples.flatMap(({ answers }) => answers.get(request) ?? []).filter(({ outcome }) => outcome === 'ok');
  }
}

/** It is always 0 or always 1 without a rival, and has grown by one for each retry. */
function countsRetries(values: Values, retries: number): boolean {
  const [raced, serial] = [numbersIn(values.raced), numbersIn(values.serial)];
  const isConstant = [0, 1].some((first) => serial.every((one) => one === first));
  return retries > 0 && isConstant && raced.length === serial.length && sum(raced) - sum(serial) === retries;
}
