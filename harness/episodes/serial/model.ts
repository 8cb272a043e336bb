/**
 * What the requests of one group do when they run one after the other, and how the outcome of a race differs from that. A
 * place that differs between two runs of one order varies, and is no longer compared. It sends nothing.
 */
import type { RaceKind, SerialDifference } from '../../../histories/episodes.ts';
import type { Fact } from './facts.ts';
import type { Answer, Outcome } from './outcome.ts';
import { Records } from './records.ts';
import { survivorsOf } from './survivors.ts';
import { EXACT } from './values.ts';

/** Places of requests in their group. */
export type Order = readonly number[];

interface Sample extends Outcome {
  readonly order: Order;
}

export interface Nearest {
  readonly order: Order;
  /** Empty if this order gives the outcome. */
  readonly differences: readonly Difference[];
}

export interface Difference extends SerialDifference {
  readonly kind: RaceKind;
  /** The same for all requests of one name. Missing for a status, which never counts as varying. */
  readonly id?: string;
  /** Of a difference in the data. */
  readonly fact?: Fact;
}

/** The worst comes first. */
export const KINDS: readonly RaceKind[] = ['data', 'error', 'answer', 'intermediate', 'record'];

export const isViolation = ({ kind }: Pick<Difference, 'kind'>): boolean =>
  kind !== 'intermediate' && kind !== 'record';

/** The worst one among these differences. */
export const kindOf = (differences: readonly Difference[]): RaceKind | undefined =>
  KINDS.find((kind) => differences.some((one) => one.kind === kind));

const NONE = 'none';
export const NO_ANSWER = 'no answer';

/** A request that has not succeeded may be left out. Those that are likely to fit come first. */
export function ordersFor({ answers }: Outcome): readonly Order[] {
  const outcomeOf = (place: number) => answers.get(place)?.outcome;
  const sets = [...answers.keys()].reduce<readonly Order[]>(
    (all, place) => [...all.map((set) => [...set, place]), ...(outcomeOf(place) === 'ok' ? [] : all)],
    [[]],
  );
  const successFirst = (a: number, b: number): number => Number(outcomeOf(b) === 'ok') - Number(outcomeOf(a) === 'ok');
  return sets.flatMap((set) => permutations(set.toSorted(successFirst)));
}

const permutations = (set: Order): readonly Order[] =>
  set.length === 0
    ? [[]]
    : set.flatMap((first) => permutations(set.filter((one) => one !== first)).map((rest) => [first, ...rest]));

export const statusesOf = ({ answers }: Outcome): string =>
  [...answers].map(([place, { status }]) => `${place}:${status}`).join();

const idOf = ({ name }: Answer, path: string): string => `${path} of the answer to ${name}`;

const statusText = ({ status, outcome }: Answer): string =>
  `${status ?? NO_ANSWER}${outcome === 'fail' ? ' (refused)' : ''}`;

/** Whether a time has changed at all depends on the resolution of its clock. The value without `EXACT` tells if it is missing. */
const isEqualAt = (path: string, a: string | undefined, b: string | undefined): boolean =>
  a === b || (path.endsWith(EXACT) && (a === undefined || b === undefined));

export class SerialModel {
  readonly #samples: Sample[] = [];
  readonly #varying = new Set<string>();
  /** The answers of requests that ran without interruption between two statements of a rival. */
  readonly #intermediate: Answer[] = [];
  readonly #background: ReadonlySet<string>;

  /** `background` has the paths of what changes without a request. It may grow. */
  constructor(background: ReadonlySet<string>) {
    this.#background = background;
  }

  runsOf(order: Order): number {
    return this.#samples.filter((sample) => `${sample.order}` === `${order}`).length;
  }

  /** Runs with other statuses are results of their own: a stock has run out, for example. */
  add(order: Order, outcome: Outcome): void {
    const twin = this.#samples.find((one) => `${one.order}` === `${order}` && statusesOf(one) === statusesOf(outcome));
    this.#samples.push({ ...outcome, order });
    for (const [place, answer] of outcome.answers) {
      const other = twin?.answers.get(place)?.fields ?? answer.fields;
      for (const path of new Set([...answer.fields.keys(), ...other.keys()])) {
        if (answer.fields.get(path) !== other.get(path)) this.#varying.add(idOf(answer, path));
      }
    }
    const other = twin?.facts ?? outcome.facts;
    for (const id of new Set([...outcome.facts.keys(), ...other.keys()])) {
      if (outcome.facts.get(id)?.text !== other.get(id)?.text) this.#varying.add(id);
    }
  }

  ignore(differences: readonly Difference[]): void {
    for (const { id } of differences) if (id !== undefined) this.#varying.add(id);
  }

  compares(id: string, { of, path }: Fact): boolean {
    return !this.#varying.has(id) && !this.#background.has(of) && !this.#background.has(path);
  }

  comparesField(answer: Answer, path: string): boolean {
    return !this.#varying.has(idOf(answer, path));
  }

  /** Keeps what the uninterrupted requests of a race have answered. */
  addIntermediate({ answers, interleaving }: Outcome): void {
    for (const [request, answer] of answers) {
      const isKnown = this.#intermediate.some((other) => this.#isSame(answer, other));
      if (!isKnown && !interleaving.isInterrupted(request)) this.#intermediate.push(answer);
    }
  }

  /** Whether no serial run has this answer for a request of its name. */
  isNovel(answer: Answer): boolean {
    return !this.#answers.some((other) => this.#isSame(answer, other));
  }

  /** The order with the most harmless differences. Undefined if none has run that could give it. */
  nearest(raced: Outcome): Nearest | undefined {
    const records = new Records(raced, this.#samples, (id, fact) => this.compares(id, fact));
    const errors = this.#errorsOf(raced);
    // Requests without an answer may still be at work.
    const isOver = [...raced.answers.values()].every(({ status }) => status !== undefined);
    const all = this.#candidatesFor(raced).map((sample) => ({
      order: sample.order,
      differences: [
        ...errors,
        ...this.#ofAnswers(raced, sample, records),
        ...(isOver ? this.#ofData(raced, sample, records) : []),
      ],
    }));
    const counts = (a: Nearest, b: Nearest, counted: (one: Difference) => boolean): number =>
      a.differences.filter(counted).length - b.differences.filter(counted).length;
    return all.sort(
      (a, b) =>
        counts(a, b, ({ kind }) => kind === 'data') ||
        counts(a, b, isViolation) ||
        counts(a, b, () => true) ||
        b.order.length - a.order.length ||
        `${a.order}`.localeCompare(`${b.order}`),
    )[0];
  }

  get #answers(): readonly Answer[] {
    return this.#samples.flatMap(({ answers }) => [...answers.values()]);
  }

  /**
   * A refused request has not happened. But one that is refused without a race, too, may have done its usual work:
   * each wrong password must count.
   */
  #candidatesFor(raced: Outcome): readonly Sample[] {
    const orders = new Set(ordersFor(raced).map(String));
    const keepsRefusals = ({ answers }: Sample): boolean =>
      [...raced.answers].every(
        ([request, { outcome, isIgnored }]) =>
          outcome !== 'fail' || isIgnored || answers.get(request)?.outcome !== 'ok',
      );
    const all = this.#samples.filter((sample) => orders.has(`${sample.order}`) && keepsRefusals(sample));
    const alike = all.find(({ answers }) =>
      [...raced.answers].every(([request, answer]) => {
        const serial = answers.get(request);
        return serial !== undefined && statusText(serial) === statusText(answer);
      }),
    );
    const refused = [...raced.answers].flatMap(([request, { outcome }]) => (outcome === 'fail' ? [request] : []));
    const isLost = ([id, fact]: [string, Fact]): boolean =>
      fact.about === 'delta' &&
      this.compares(id, fact) &&
      fact.text !== (alike?.facts.get(id)?.text ?? fact.text) &&
      refused.some((request) => raced.interleaving.writes(request, fact.of));
    const haveWorked = alike !== undefined && (refused.length === raced.answers.size || [...raced.facts].some(isLost));
    return haveWorked ? all.filter(({ order }) => order.length === raced.answers.size) : all;
  }

  #errorsOf({ answers }: Outcome): readonly Difference[] {
    return [...answers].flatMap(([request, answer]): readonly Difference[] => {
      if (!answer.isError || answer.isIgnored) return [];
      const serial = this.#answers.filter(({ name }) => name === answer.name);
      if (serial.some(({ isError, status }) => isError && status === answer.status)) return [];
      const texts = [...new Set(serial.map(statusText))].sort();
      const raced = `${statusText(answer)}${texts.includes(statusText(answer)) ? ' (an error)' : ''}`;
      return [{ kind: 'error', request, place: 'status', raced, serial: texts.join(' or ') }];
    });
  }

  #ofAnswers(raced: Outcome, sample: Sample, records: Records): readonly Difference[] {
    const { interleaving } = raced;
    return [...raced.answers].flatMap(([request, answer]): readonly Difference[] => {
      const serial = sample.answers.get(request);
      if (serial === undefined || answer.outcome !== 'ok' || answer.isIgnored) return [];
      const isIntermediate = this.isNovel(answer) && this.#intermediate.some((one) => this.#isSame(answer, one));
      if (answer.outcome !== serial.outcome || answer.status !== serial.status) {
        // A second success is no glimpse of a pending state, whatever its body.
        const isUsual = this.#answers.some(({ name, status }) => name === answer.name && status === answer.status);
        const kind =
          isIntermediate && !(isUsual && serial.outcome !== 'ok' && interleaving.writes(request))
            ? 'intermediate'
            : 'answer';
        return [{ kind, request, place: 'status', raced: statusText(answer), serial: statusText(serial) }];
      }
      const later = interleaving.readsLate(request) ? this.#laterAnswers(request, sample) : [];
      if (later.some((other) => this.#isSame(answer, other))) return [];
      const readsBack = interleaving.readsBack(request);
      // `add` writes, `clear` empties the cart, and `add` answers with the empty cart. No serial answer shows that cart.
      const hasOtherRival = [...sample.answers.values()].some(({ name }) => name !== answer.name);
      const isOvertaken = readsBack && sample.order.at(-1) !== request && hasOtherRival && this.isNovel(answer);
      return this.#differingFields(answer, serial).flatMap((place): readonly Difference[] => {
        const values = { raced: answer.fields.get(place), serial: serial.fields.get(place) };
        const fits = (other: Answer): boolean =>
          other.fields.get(place) === values.raced && (values.raced !== undefined || other.name === answer.name);
        if (readsBack && later.some(fits)) return [];
        const harmless = records.hasField(request, place, values)
          ? 'record'
          : (isIntermediate || isOvertaken) && 'intermediate';
        const texts = { raced: values.raced ?? NONE, serial: values.serial ?? NONE };
        return [{ kind: harmless || 'answer', id: idOf(answer, place), request, place, ...texts }];
      });
    });
  }

  #isSame(a: Answer, b: Answer): boolean {
    return (
      a.name === b.name && a.outcome === b.outcome && a.status === b.status && this.#differingFields(a, b).length === 0
    );
  }

  #differingFields(a: Answer, b: Answer): readonly string[] {
    return [...new Set([...a.fields.keys(), ...b.fields.keys()])].filter(
      (path) => this.comparesField(a, path) && !isEqualAt(path, a.fields.get(path), b.fields.get(path)),
    );
  }

  /** Many handlers write, and then read what they answer with. Such an answer may show the writes of later requests. */
  #laterAnswers(request: number, { order, answers }: Sample): readonly Answer[] {
    const after = order.slice(order.indexOf(request) + 1);
    const moved = this.#samples.filter(
      (one) => after.length > 0 && one.order.indexOf(request) > order.indexOf(request),
    );
    return [
      ...after.flatMap((place) => answers.get(place) ?? []),
      ...moved.flatMap((one) => one.answers.get(request) ?? []),
    ].filter(({ outcome }) => outcome === 'ok');
  }

  #ofData(raced: Outcome, sample: Sample, records: Records): readonly Difference[] {
    const others = this.#samples.filter(({ order }) => sample.order.every((place) => order.includes(place)));
    const differing = [...new Map([...raced.facts, ...sample.facts])].flatMap(([id, fact]) => {
      const values = { raced: raced.facts.get(id)?.text, serial: sample.facts.get(id)?.text };
      if (!this.compares(id, fact) || isEqualAt(fact.path, values.raced, values.serial)) return [];
      // Values that are no longer equal show in their own fact.
      if (fact.about === 'duplicate' && values.raced === undefined) return [];
      // When an entry expires is a matter of chance.
      const known = fact.expires ? others.flatMap(({ facts }) => facts.get(id)?.text ?? []) : undefined;
      if (known && (values.raced === undefined || known.includes(values.raced))) return [];
      return [{ id, fact, mayBeRenewed: known?.length === 0, ...values }];
    });
    for (const [id, fact] of survivorsOf(raced, others)) {
      if (this.compares(id, fact)) differing.push({ id, fact, mayBeRenewed: false, raced: fact.text, serial: '0' });
    }
    const deltas = differing.filter(({ fact }) => fact.about === 'delta');
    const counters = records.areCacheCounters(deltas) ? deltas.map(({ fact }) => fact.path) : [];
    return differing.map(({ id, fact, mayBeRenewed, ...values }) => ({
      kind: mayBeRenewed || counters.includes(fact.path) || records.hasFact(id, fact, values) ? 'record' : 'data',
      id,
      fact,
      place: id,
      raced: values.raced ?? NONE,
      serial: values.serial ?? NONE,
    }));
  }
}
