/**
 * Compares races with the same requests one after the other, on fresh objects. It runs a serial order only when a race
 * needs it. Before it calls a difference a race, it repeats the race and all serial orders, also slowly.
 */
import { type ComparedEpisodes, type EpisodeStep, type LeftOut, SERIAL_EVENT } from '../../../histories/episodes.ts';
import { stringifyJson } from '../../core/json.ts';
import type { SerialCheck } from '../../workloads/workload.ts';
import type { Group } from '../groups.ts';
import type { Raced } from '../race.ts';
import type { Stage } from '../stage.ts';
import { Unreadable } from './copy.ts';
import type { Fact } from './facts.ts';
import { isSameEntry, listsOf, withEntries } from './ignore.ts';
import { type Difference, type Nearest, type Order, ordersFor, SerialModel, statusesOf } from './model.ts';
import { type Answer, type Outcome, unknownTables } from './outcome.ts';
import { type Delays, type Host, Incomparable, type Observed, Player, type Prepared } from './player.ts';
import { RaceList } from './race-list.ts';
import { EXACT } from './values.ts';

interface Known {
  readonly model: SerialModel;
  /** Of all its races that were compared. */
  readonly facts: Map<string, Fact>;
  readonly fields: Map<string, { readonly answer: Answer; readonly path: string }>;
  /** An episode in which a request succeeded was compared, or one has shown a race. */
  hasResult: boolean;
  /** For a group with fresh starts: the model knows what varies from one request to the next. */
  hasSuccessive?: true;
  /** Why an episode was not compared, as a clause. */
  doubt?: string;
}

/** Two runs of an order show what varies. */
const RUNS = 2;
/** For one repetition. Statements that real processes run freely collide only by chance. */
const ATTEMPTS = { ordered: 3, free: 12 };

export class Comparison {
  /** The fresh starts for the repetitions of confirmed races, which are free as those are. */
  freeStarts = 0;
  readonly #stage: Stage;
  readonly #check: SerialCheck;
  readonly #host: Host;
  readonly #player: Player;
  readonly #known = new Map<Group, Known>();
  readonly #waiting: Observed[] = [];
  readonly #races = new RaceList();
  /** The tables, keys and columns that have changed without a request. */
  readonly #background = new Set<string>();
  #compared = 0;
  /** Why data could not be compared, or a difference could not be repeated to the end, as a clause. */
  #undecided: string | undefined;

  constructor(stage: Stage, check: SerialCheck, host: Host) {
    this.#stage = stage;
    this.#check = check;
    this.#host = host;
    this.#player = new Player(stage, check, host);
    host.freshStarts.lastLooks.push(() => this.checkLargeTables());
  }

  /** In episodes. The repetitions of a confirmed race are free, so that a known race takes nothing from the search. */
  get spent(): number {
    return this.#player.spent;
  }

  /** Plays a race, and keeps its outcome for `catchUp`. */
  async watch(group: Group, prepared: Prepared, play: () => Promise<Raced>): Promise<Raced> {
    let raced: Raced | undefined;
    const playOnce = async (): Promise<Raced> => {
      raced ??= await play();
      return raced;
    };
    await this.#attempt(group, async () => {
      this.#waiting.push(await this.#player.race(group, prepared, playOnce));
    });
    return playOnce();
  }

  /** Compares the races that have not been. */
  async catchUp(): Promise<void> {
    for (const observed of this.#waiting.splice(0)) {
      await this.#attempt(observed.group, () => this.#judge(observed));
      if (this.#stage.isLate()) return;
    }
  }

  /** For a new cluster, in which the first race also fills caches and creates shared rows: it plays the stored order once more. */
  async catchUpWarm(order: readonly EpisodeStep[]): Promise<void> {
    for (const cold of this.#waiting.splice(0)) {
      if (cold.group.fromStart) {
        await this.#attempt(cold.group, () => this.#judge(cold));
        continue;
      }
      const judge = () =>
        this.#attempt(cold.group, async () => this.#judge(await this.#player.follow(cold.group, order)));
      await judge();
      // It may have used up a value, such as a seat. That can be the first of the next ones, too.
      if (this.#player.groups.rotateValues(cold.group)) await judge().then(judge);
    }
  }

  /** The outcome of one request without a rival. Undefined if a database cannot be read; then it may not have been sent. */
  async alone(prepared: Prepared, send: () => Promise<unknown>): Promise<Outcome | undefined> {
    try {
      return await this.#player.alone(prepared, send);
    } catch (error) {
      if (error instanceof Unreadable) return undefined;
      throw error;
    }
  }

  /** A race can hide in a table that is too large to be compared, but only if that table changes. Call this for the last system. */
  async checkLargeTables(): Promise<void> {
    if (!this.#check.decides || this.#stage.isOver()) return;
    try {
      await this.#player.noteLargeTables();
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
      this.#undecided ??= error.message;
    }
  }

  /** Why the orders of this group prove nothing, as a clause. Beside rules, these are the proof. */
  doubtOf(group: Group): string | undefined {
    const known = this.#known.get(group);
    return this.#check.decides && known !== undefined ? doubtIn(known) : undefined;
  }

  /** Records the result in the history. */
  finish(): ComparedEpisodes {
    const { changes, outcomes } = this.#player;
    const [unread] = this.#check.decides ? outcomes.unread.values() : [];
    this.#undecided ??= unread;
    const { races, offers } = this.#races;
    const [changed, compared] = [new Set<string>(), new Set<string>()];
    for (const { model, facts } of this.#known.values()) {
      for (const [id, fact] of facts) (model.compares(id, fact) ? compared : changed).add(fact.of);
    }
    const doubts = [...this.#known.values()].flatMap((known) => doubtIn(known) ?? []);
    const [doubt = 'no episode was played'] = doubts;
    const unknown = this.#compared === 0 ? [] : unknownTables(this.#check.ignore, [...changes.tables]);
    const result: ComparedEpisodes = {
      decides: this.#check.decides,
      episodes: this.#compared,
      compared: [...compared].sort(),
      varying: [...changed].filter((name) => !compared.has(name)).sort(),
      records: [],
      tooLarge: [...changes.tooLarge],
      leftOut: this.#leftOut(),
      ...(unknown.length > 0 && { unknownTables: unknown }),
      races,
      ...(offers.length > 0 && { offered: { entries: offers, ignore: withEntries(this.#check.ignore, offers) } }),
      ...(this.#compared === 0 && {
        doubt,
        nothingToJudge: [...this.#known.values()].every((one) => one.doubt === undefined),
      }),
      ...(this.#undecided !== undefined && { doubt: this.#undecided, nothingToJudge: false }),
    };
    const [{ referee }, worst] = [this.#host, races[0]?.episode];
    if (this.#check.decides && worst !== undefined && !referee.hasFound) referee.blame([worst]);
    this.#stage.record(SERIAL_EVENT, result);
    return result;
  }

  /** A place counts if at least one group could not compare it. */
  #leftOut(): readonly LeftOut[] {
    const reasons = new Map<string, string>();
    const note = (places: Iterable<string>, why: string): void => {
      for (const place of [...places].sort()) reasons.set(place.replace(EXACT, ''), why);
    };
    for (const { model, facts, fields } of this.#known.values()) {
      const values = [...facts].filter(([, { about }]) => about !== 'duplicate');
      const compared = new Set(values.filter(([id, fact]) => model.compares(id, fact)).map(([, { path }]) => path));
      const ofData = values.map(([, { path }]) => path).filter((path) => !compared.has(path));
      const ofAnswers = [...fields].filter(([, { answer, path }]) => !model.comparesField(answer, path));
      note([...ofData, ...ofAnswers.map(([place]) => place)], 'varies by itself');
    }
    note(this.#background, 'changes without a request');
    note(
      [...this.#player.outcomes.expiring].map((key) => `the loss of ${key}`),
      'has a lifetime',
    );
    note(this.#player.outcomes.unread.keys(), 'not read');
    note(this.#player.changes.tooLarge, 'too large');
    const { tables = [], fields = [], keys = [], calls = [], ...narrow } = this.#check.ignore;
    note([...tables, ...fields, ...keys, ...calls], 'ignored');
    for (const [list, names = []] of Object.entries(narrow)) note(names, `only as in ignore.${list}`);
    return [...reasons].map(([place, why]) => ({ place, why }));
  }

  async #attempt(group: Group, work: () => Promise<void>): Promise<void> {
    if (this.#host.referee.hasFound) return;
    try {
      await work();
    } catch (error) {
      if (!(error instanceof Incomparable || error instanceof Unreadable)) throw error;
      this.#knownOf(group).doubt ??= error.message;
      if (error instanceof Unreadable && this.#check.decides) this.#undecided ??= error.message;
    }
  }

  #knownOf(group: Group): Known {
    const known = this.#known.get(group) ?? {
      model: new SerialModel(
        this.#background,
        this.#check.ignore,
        group.fromStart ? this.#player.changes.sequenced : undefined,
      ),
      facts: new Map(),
      fields: new Map(),
      hasResult: false,
    };
    this.#known.set(group, known);
    return known;
  }

  async #judge(observed: Observed): Promise<void> {
    const { group, outcome } = observed;
    const known = this.#knownOf(group);
    known.model.addIntermediate(outcome);
    await this.#runOrdersFor(observed);
    if (group.fromStart && !known.hasSuccessive && this.#violates(observed)) {
      known.model.addSuccessive(await this.#player.successively(group));
      known.hasSuccessive = true;
    }
    if (this.#isNew(observed)) await this.#probeStates(observed);
    if (this.#isNew(observed)) await this.#confirm(observed);
    const hasSuccess = [...outcome.answers.values()].some((answer) => answer.outcome === 'ok');
    if (!hasSuccess && !this.#violates(observed)) return;
    known.hasResult = true;
    this.#compared++;
    for (const [id, fact] of outcome.facts) known.facts.set(id, fact);
    for (const answer of outcome.answers.values()) {
      for (const path of answer.fields.keys()) known.fields.set(`${answer.name}.${path}`, { answer, path });
    }
  }

  /** Needs `#runOrdersFor`. */
  #nearestTo({ group, outcome }: Observed): Nearest {
    const nearest = this.#knownOf(group).model.nearest(outcome);
    if (nearest === undefined) throw new RangeError(`no serial order of ${group.name} has run`);
    return nearest;
  }

  #violates(observed: Observed): boolean {
    return this.#nearestTo(observed).differences.length > 0;
  }

  /** Beside rules, a known race is not repeated just to complete the lines of `ignore`. */
  #isNew(observed: Observed, differences = this.#nearestTo(observed).differences): boolean {
    if (differences.length === 0) return false;
    return !this.#races.has(observed, differences) || (this.#check.decides && !this.#races.hasOffersFor(differences));
  }

  /** Runs serial orders until one gives this outcome, or each has run twice. */
  async #runOrdersFor({ group, outcome }: Observed): Promise<void> {
    const { model } = this.#knownOf(group);
    const fits = (): boolean => model.nearest(outcome)?.differences.length === 0;
    for (const order of ordersFor(outcome)) {
      while (model.runsOf(order) < RUNS && !fits()) await this.#runSerially(group, order);
    }
  }

  async #runSerially(group: Group, order: Order, delays: Delays = {}): Promise<void> {
    this.#knownOf(group).model.add(order, await this.#player.serially(group, order, delays));
  }

  /** If the body of an answer is new, its request runs in one piece at each state that its rivals have passed through meanwhile. */
  async #probeStates(observed: Observed): Promise<void> {
    const { group, episode, outcome } = observed;
    const { model } = this.#knownOf(group);
    for (const [request, answer] of outcome.answers) {
      const own = episode.order.filter((step) => step.request === request);
      const rivals = episode.order.filter((step) => step.request !== request);
      for (const cut of outcome.interleaving.cutsDuring(request)) {
        const isOpen = (one: Difference): boolean => one.kind === 'answer' && one.id !== undefined;
        if (!this.#nearestTo(observed).differences.some(isOpen) || !model.isNovel(answer)) break;
        model.addIntermediate((await this.#player.follow(group, rivals.toSpliced(cut, 0, ...own))).outcome);
      }
    }
  }

  /**
   * The race must differ each time, at the same places. Each serial order runs once after the race
   * and once after itself, because shared rows carry over. Slow runs show what depends on a worker or on the clock.
   */
  async #confirm(first: Observed): Promise<void> {
    const { group } = first;
    const { model } = this.#knownOf(group);
    const repeats: Observed[] = [];
    const lasting = () => commonTo(repeats.map((one) => this.#nearestTo(one).differences));
    const repeat = async (pauseMs = 0): Promise<void> => {
      const again = await this.#repeat(first, repeats, pauseMs);
      if (isLike(again, first) && !this.#violates(again)) {
        // What a pause repairs is unfinished work. What only one of two equal races has changed is the work of a timer.
        if (pauseMs > 0) model.ignore(lasting());
        const own = new Set([...again.outcome.facts.values()].map(({ of }) => of));
        for (const { of } of first.outcome.facts.values()) if (!own.has(of)) this.#background.add(of);
      }
      repeats.push(again);
    };
    const pauseMs = Math.max(this.#host.aftermathMs(), first.durationMs);
    const orders = ordersFor(first.outcome);
    // Nothing carries over a fresh start.
    const runs = group.fromStart ? 0 : RUNS;
    const steps = [
      () => repeat().then(() => this.#watchBackground(pauseMs)),
      ...orders.flatMap((order) => [...Array(runs).fill(() => this.#runSerially(group, order)), () => repeat()]),
      ...orders.map((order) => () => this.#runSerially(group, order, { steps: repeats.at(-1)?.steps })),
      ...orders.map((order) => () => this.#runSerially(group, order, { afterMs: pauseMs })),
      ...orders.map((order) => () => this.#runSerially(group, order, { beforeMs: pauseMs })),
      () => repeat(pauseMs),
      () => repeat(),
    ];
    const [{ spent }, { count: starts }] = [this.#player, this.#host.freshStarts];
    for (const step of steps) {
      await step().catch((error: unknown) => {
        const episode = `a suspicious episode of ${group.name}`;
        if (this.#stage.isOver()) this.#undecided = `the run ended while it repeated ${episode}: run it again`;
        else if (error instanceof Error) this.#undecided = `it could not repeat ${episode}: ${error.message}`;
        throw error;
      });
      if (!this.#isNew(first)) return;
      if (lasting().length === 0) this.#giveUpOn(first);
      if (!this.#isNew(repeats.at(-1) ?? first, lasting())) return;
    }
    const last = repeats.at(-1) ?? first;
    this.#player.spent = spent;
    this.freeStarts += this.#host.freshStarts.count - starts;
    this.#races.add(last, { order: this.#nearestTo(last).order, differences: lasting() }, repeats.length + 1);
  }

  /**
   * A race that needs luck or a first use does not come again. Nor does the data of a correct service that samples its audit
   * rows or updates `last_seen` once a minute, so only a status leaves the run undecided.
   */
  #giveUpOn(first: Observed): never {
    const entries = this.#nearestTo(first).differences.flatMap(({ allowedBy }) => allowedBy);
    const [statuses] = listsOf(
      withEntries(
        {},
        entries.filter(({ list }) => list === 'statuses'),
      ),
    );
    if (this.#check.decides && statuses !== undefined)
      this.#undecided ??= `an episode of ${first.group.name} gave a status that no serial order gives, but not again: if that is harmless, add { ${statuses} } to ignore`;
    throw new Incomparable('one differed from the serial orders, but not again');
  }

  /** A statement more or less, as after a miss in a cache, can lead to another order. */
  async #repeat(first: Observed, earlier: readonly Observed[], pauseMs: number): Promise<Observed> {
    const needsLuck = this.#stage.isReal && first.episode.order.some(({ withNext }) => withNext);
    for (let attempt = 1; ; attempt++) {
      const again = await this.#player.follow(first.group, first.episode.order, pauseMs);
      await this.#runOrdersFor(again);
      const isLast = needsLuck ? attempt === ATTEMPTS.free : attempt === ATTEMPTS.ordered || isLike(again, first);
      // A difference that has come by chance must not stand in for the one to repeat.
      const all = [...(earlier.length > 0 ? earlier : [first]), again].map((one) => this.#nearestTo(one).differences);
      if (isLast || commonTo(all).length > 0) return again;
    }
  }

  async #watchBackground(pauseMs: number): Promise<void> {
    for (const { path } of (await this.#player.idle(pauseMs)).facts.values()) this.#background.add(path);
  }
}

/** The differences of the last repetition that all have. Their values may vary, as an id does that only the race writes. */
function commonTo(repetitions: readonly (readonly Difference[])[]): readonly Difference[] {
  return (repetitions.at(-1) ?? []).flatMap((one) => {
    const isSame = ({ place, kind, raced }: Difference): boolean =>
      place === one.place && kind === one.kind && (one.id !== undefined || raced === one.raced);
    const entries = repetitions.map((all) => all.filter(isSame).flatMap(({ allowedBy }) => allowedBy));
    if (entries.some(({ length }) => length === 0)) return [];
    const common = one.allowedBy.filter((entry) => entries.every((all) => all.some((own) => isSameEntry(own, entry))));
    // None is common if the requests take turns in showing it, as the victims of a deadlock do.
    return [common.length === 0 ? one : { ...one, allowedBy: common }];
  });
}

const isLike = (a: Observed, b: Observed): boolean =>
  statusesOf(a.outcome) === statusesOf(b.outcome) && stringifyJson(a.episode.order) === stringifyJson(b.episode.order);

const doubtIn = ({ doubt, hasResult }: Known): string | undefined =>
  doubt ?? (hasResult ? undefined : 'no request succeeded');
