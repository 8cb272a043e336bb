/**
 * What the requests of one group do when they run one after the other, and how the outcome of a race differs from that. A
 * place that differs between two runs of one order varies, and is no longer compared. It sends nothing.
 */
import type { SerialDifference } from '../../../histories/episodes.ts';
import { type Answer, type Fact, type Outcome, tellsOfCache } from './outcome.ts';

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

export interface Difference extends SerialDifference, Pick<Fact, 'followsFrom'> {
  /** The same for all requests of one name. Missing for a status, which never counts as varying. */
  readonly id?: string;
}

const NONE = 'none';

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

export class SerialModel {
  readonly #samples: Sample[] = [];
  readonly #varying = new Set<string>();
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
        const text = answer.fields.get(path);
        if (text !== other.get(path) || tellsOfCache(text ?? '')) this.#varying.add(idOf(answer, path));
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

  /** Undefined if no order has run that could give it. */
  nearest(raced: Outcome): Nearest | undefined {
    const orders = new Set(ordersFor(raced).map(String));
    let best: Nearest | undefined;
    for (const sample of this.#samples.filter(({ order }) => orders.has(`${order}`))) {
      const differences = [...this.#ofAnswers(raced, sample), ...this.#ofData(raced, sample)];
      if (differences.length === 0) return { order: sample.order, differences };
      if (best === undefined || differences.length < best.differences.length)
        best = { order: sample.order, differences };
    }
    return best;
  }

  #ofAnswers(raced: Outcome, sample: Sample): readonly Difference[] {
    return [...raced.answers].flatMap(([request, answer]): readonly Difference[] => {
      const serial = sample.answers.get(request);
      if (serial === undefined || answer.outcome === 'unknown' || answer.isIgnored) return [];
      if (answer.outcome === 'fail' && serial.outcome !== 'ok') return [];
      if (answer.outcome !== serial.outcome || answer.status !== serial.status) {
        const textOf = ({ status, outcome }: Answer): string => `${status}${outcome === 'fail' ? ' (refused)' : ''}`;
        return [{ request, place: 'status', raced: textOf(answer), serial: textOf(serial) }];
      }
      // `add` writes, `clear` empties the cart, and `add` answers with the empty cart. No serial answer shows that cart.
      const hasOtherRival = [...sample.answers.values()].some(({ name }) => name !== answer.name);
      if (raced.lateReaders?.has(request) && sample.order[0] === request && hasOtherRival) return [];
      const later = answer.mayWrite ? this.#laterAnswers(request, sample) : [];
      return [...new Set([...answer.fields.keys(), ...serial.fields.keys()])].flatMap((place) => {
        const [id, text] = [idOf(answer, place), answer.fields.get(place)];
        const fits = (other: Answer): boolean =>
          other.fields.get(place) === text && (text !== undefined || other.name === answer.name);
        if (this.#varying.has(id) || [serial, ...later].some(fits)) return [];
        return [{ id, request, place, raced: text ?? NONE, serial: serial.fields.get(place) ?? NONE }];
      });
    });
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

  #ofData(raced: Outcome, sample: Sample): readonly Difference[] {
    const others = this.#samples.filter(({ order }) => sample.order.every((place) => order.includes(place)));
    return [...new Map([...raced.facts, ...sample.facts])].flatMap(([id, either]) => {
      const [fact, serial] = [raced.facts.get(id), sample.facts.get(id)];
      if (!this.compares(id, either) || fact?.text === serial?.text) return [];
      // When an entry expires is a matter of chance.
      const known = either.isLoose ? others.flatMap(({ facts }) => facts.get(id)?.text ?? []) : undefined;
      if (known && (fact === undefined || known.length === 0 || known.includes(fact.text))) return [];
      return [
        { id, followsFrom: either.followsFrom, place: id, raced: fact?.text ?? NONE, serial: serial?.text ?? NONE },
      ];
    });
  }
}
