/**
 * What the requests of one group do when they run one after the other, and how the outcome of a race differs from that. A
 * place that differs between two runs of one order varies, and is no longer compared. It sends nothing.
 */
import type { IgnoreEntry, RaceKind, SerialDifference } from '../../../histories/episodes.ts';
import type { Ignored } from '../../../targets/api-definition.ts';
import type { Fact } from './facts.ts';
import { type DifferingFact, entriesAllowing, fieldName, hasEntry } from './ignore.ts';
import type { Answer, Outcome } from './outcome.ts';
import { EXACT, textOf } from './values.ts';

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
  /** Each of these allows it. The narrowest comes first. */
  readonly allowedBy: readonly IgnoreEntry[];
}

/** The worst comes first. */
export const KINDS: readonly RaceKind[] = ['data', 'error', 'answer', 'intermediate'];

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

const statusEntry = ({ name, status }: Answer): IgnoreEntry => ({
  list: 'statuses',
  name: `${name}.${status ?? NONE}`,
});

/** It only chooses the order to show: an evicted entry of a cache explains a race better than a wrong answer does. */
const isSlight = ({ kind, fact, allowedBy }: Difference): boolean =>
  kind === 'intermediate' || (fact?.expires === true && allowedBy[0]?.list === 'missing');

/** Whether a time has changed at all depends on the resolution of its clock. The value without `EXACT` tells if it is missing. */
const isEqualAt = (path: string, a: string | undefined, b: string | undefined): boolean =>
  a === b || (path.endsWith(EXACT) && (a === undefined || b === undefined));

export class SerialModel {
  readonly #samples: Sample[] = [];
  readonly #varying = new Set<string>();
  /** The answers of requests that ran without interruption between two statements of a rival. */
  readonly #intermediate: Answer[] = [];
  readonly #background: ReadonlySet<string>;
  readonly #ignored: Ignored;
  readonly #sequenced: ReadonlySet<string>;

  /**
   * `background` has the paths of what changes without a request. `sequenced` has the columns whose sequences begin
   * anew in each episode. Both may grow.
   */
  constructor(background: ReadonlySet<string>, ignored: Ignored, sequenced: ReadonlySet<string> = new Set()) {
    this.#sequenced = sequenced;
    this.#ignored = ignored;
    this.#background = background;
  }

  runsOf(order: Order): number {
    return this.#samples.filter((sample) => `${sample.order}` === `${order}`).length;
  }

  /** Runs with other statuses are results of their own: a stock has run out, for example. */
  add(order: Order, outcome: Outcome): void {
    const twin = this.#samples.find((one) => `${one.order}` === `${order}` && statusesOf(one) === statusesOf(outcome));
    this.#samples.push({ ...outcome, order });
    this.#noteVarying(outcome, twin);
  }

  /**
   * After each fresh start, ids begin anew, so two runs of an order do not show that they vary. Two requests in a row do.
   * The first request is left out, because the race is about what only that one does.
   */
  addSuccessive([, ...outcomes]: readonly Outcome[]): void {
    const statuses = outcomes.map(statusesOf);
    const at = statuses.findLastIndex((one, place) => one === statuses[place - 1]);
    const last = outcomes[at];
    if (last !== undefined) this.#noteVarying(last, outcomes[at - 1]);
  }

  #noteVarying(outcome: Outcome, twin: Outcome | undefined): void {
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

  /** The order with the fewest differences that `ignore` does not allow. Undefined if none has run that could give it. */
  nearest(raced: Outcome): Nearest | undefined {
    const errors = this.#errorsOf(raced);
    // Requests without an answer may still be at work.
    const isOver = [...raced.answers.values()].every(({ status }) => status !== undefined);
    const all = this.#candidatesFor(raced).map((sample) => ({
      order: sample.order,
      differences: [
        ...errors,
        ...this.#ofAnswers(raced, sample),
        ...(isOver ? this.#ofData(raced, sample) : []),
      ].filter(({ allowedBy }) => !allowedBy.some((entry) => hasEntry(this.#ignored, entry))),
    }));
    const counts = (a: Nearest, b: Nearest, counted: (one: Difference) => boolean): number =>
      a.differences.filter(counted).length - b.differences.filter(counted).length;
    return all.sort(
      (a, b) =>
        counts(a, b, (one) => one.kind === 'data' && !isSlight(one)) ||
        counts(a, b, (one) => !isSlight(one)) ||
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
      return [
        {
          kind: 'error',
          request,
          place: 'status',
          raced,
          serial: texts.join(' or '),
          allowedBy: [statusEntry(answer)],
        },
      ];
    });
  }

  #ofAnswers(raced: Outcome, sample: Sample): readonly Difference[] {
    return [...raced.answers].flatMap(([request, answer]): readonly Difference[] => {
      const serial = sample.answers.get(request);
      if (serial === undefined || answer.outcome !== 'ok' || answer.isIgnored) return [];
      if (answer.outcome !== serial.outcome || answer.status !== serial.status) {
        const texts = { raced: statusText(answer), serial: statusText(serial) };
        return [{ kind: 'answer', request, place: 'status', ...texts, allowedBy: [statusEntry(answer)] }];
      }
      const isIntermediate = this.isNovel(answer) && this.#intermediate.some((one) => this.#isSame(answer, one));
      const lists: readonly IgnoreEntry['list'][] = isIntermediate ? ['pending', 'fields'] : ['fields'];
      const differs = (place: string) =>
        !this.#isGap(raced, sample, [answer.fields.get(place), serial.fields.get(place)]);
      return this.#differingFields(answer, serial)
        .filter(differs)
        .map((place) => ({
          kind: isIntermediate ? 'intermediate' : 'answer',
          id: idOf(answer, place),
          request,
          place,
          raced: answer.fields.get(place) ?? NONE,
          serial: serial.fields.get(place) ?? NONE,
          allowedBy: lists.map((list) => ({ list, name: `${answer.name}.${fieldName(place)}` })),
        }));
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

  /**
   * An insert that loses a race uses up an id, so two rows that only the first request makes get 1 and 3 in place of 1 and 2.
   * Whether these texts, of the race and of the sample, are equal once the ids of such a column are renamed.
   */
  #isGap(raced: Outcome, sample: Sample, [own, serial]: readonly (string | undefined)[]): boolean {
    const sorted = (values: readonly string[] = []) => values.toSorted((a, b) => Number(a) - Number(b));
    return [...raced.facts].some(([id, { about, path, values }]) => {
      if (own === undefined || about !== 'new' || !this.#sequenced.has(path)) return false;
      const [from, to] = [sorted(values), sorted(sample.facts.get(id)?.values)];
      return from.length === to.length && textOf(own.split(', ').map((one) => to[from.indexOf(one)] ?? one)) === serial;
    });
  }

  /** The clock decides whether a key that lives for a moment is there, or is written again. So only a wrong value counts. */
  #isLeftToChance(id: string, raced: Fact | undefined, { order }: Sample): boolean {
    const others = this.#samples.filter((one) => order.every((place) => one.order.includes(place)));
    const known = others.flatMap(({ facts }) => facts.get(id)?.text ?? []);
    return raced === undefined || known.length === 0 || known.includes(raced.text);
  }

  #ofData(raced: Outcome, sample: Sample): readonly Difference[] {
    const differing = [...new Map([...raced.facts, ...sample.facts])].flatMap(([id, fact]): DifferingFact[] => {
      const [own, serial] = [raced.facts.get(id), sample.facts.get(id)];
      if (!this.compares(id, fact) || isEqualAt(fact.path, own?.text, serial?.text)) return [];
      if ((fact.about === 'new' || fact.about === 'changed') && this.#isGap(raced, sample, [own?.text, serial?.text]))
        return [];
      if (fact.endsSoon && this.#isLeftToChance(id, own, sample)) return [];
      return [{ id, fact, raced: own?.values ?? [], serial: serial?.values ?? [] }];
    });
    return differing.map((one) => ({
      kind: 'data',
      id: one.id,
      fact: one.fact,
      place: one.id,
      raced: raced.facts.get(one.id)?.text ?? NONE,
      serial: sample.facts.get(one.id)?.text ?? NONE,
      allowedBy: entriesAllowing(one, differing),
    }));
  }
}
