/**
 * Compares races with the same requests one after the other, on fresh objects. It runs a serial order only when a race
 * needs it. Before it calls a difference a race, it repeats the race and all serial orders, also slowly.
 */
import {
  type ComparedEpisodes,
  type RecordedEpisode,
  SERIAL_EVENT,
  type SerialRace,
} from '../../../histories/episodes.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { stringifyJson } from '../../core/json.ts';
import { nsToMs } from '../../core/time.ts';
import { Ledger } from '../../workloads/api/ledger.ts';
import type { SerialCheck } from '../../workloads/workload.ts';
import { Following } from '../following.ts';
import { type Group, Groups } from '../groups.ts';
import { type Habits, Race, type Raced } from '../race.ts';
import type { Referee } from '../referee.ts';
import { type Request, type Stage, sendInTurn, Waiter } from '../stage.ts';
import { type Change, Changes, Unreadable } from './changes.ts';
import { type Difference, type Nearest, type Order, ordersFor, SerialModel, statusesOf } from './model.ts';
import { type Fact, lateReadersIn, type Outcome, Outcomes, unknownTables } from './outcome.ts';
import { paced, type TimedStep, timing } from './pace.ts';

/** Fresh objects, and the requests that race for them. */
export interface Prepared {
  /** The indexes of the invocations that made the objects. */
  readonly before: readonly number[];
  readonly racing: readonly Request[];
}

export interface Host {
  readonly referee: Referee;
  readonly habits: Habits;
  /** It knows which values are used up. */
  readonly groups?: Groups;
  /** How long work may go on after an answer. */
  aftermathMs(): number;
  /** In episodes. */
  spend?(cost: number): void;
  costOf?(episode: RecordedEpisode): number;
}

interface Observed {
  readonly group: Group;
  readonly episode: RecordedEpisode;
  readonly outcome: Outcome;
  readonly durationMs: number;
  /** Of a repetition. Each time is counted from the invocation of its request. */
  readonly steps?: readonly TimedStep[];
}

/** How a serial order is slowed down: before its first request, after each, and at their statements. */
interface Delays {
  readonly beforeMs?: number;
  readonly afterMs?: number;
  readonly steps?: readonly TimedStep[] | undefined;
}

interface Known {
  readonly model: SerialModel;
  /** Of all its races that were compared. */
  readonly facts: Map<string, Fact>;
  /** Of one more run, in episodes. */
  cost: number;
  hasRace: boolean;
  /** An episode in which a request succeeded was compared. */
  hasSuccess: boolean;
  /** Why an episode was not, as a clause. */
  doubt?: string;
}

/** Its message is a clause. */
class Incomparable extends Error {}

/** Two runs of an order show what varies. */
const RUNS = 2;
/** For a write that a handler does not wait for. */
const SETTLE_MS = 5;
const ATTEMPTS = 3;
const MAX_WARNINGS = 3;
const MAX_DIFFERENCES = 20;
const MAX_TEXT = 120;

export class Comparison {
  readonly #stage: Stage;
  readonly #check: SerialCheck;
  readonly #host: Host;
  readonly #groups: Groups;
  readonly #ledger: Ledger;
  readonly #waiter: Waiter;
  readonly #changes: Changes;
  readonly #outcomes: Outcomes;
  readonly #known = new Map<Group, Known>();
  readonly #waiting: Observed[] = [];
  readonly #races: SerialRace[] = [];
  /** Of the races that were reported. */
  readonly #differences: Difference[] = [];
  /** The tables, keys and columns that have changed without a request. */
  readonly #background = new Set<string>();
  #compared = 0;
  /** The group whose difference was being repeated when the run ended. */
  #undecided: Group | undefined;

  constructor(stage: Stage, check: SerialCheck, host: Host) {
    this.#stage = stage;
    this.#check = check;
    this.#host = host;
    this.#groups = host.groups ?? new Groups(stage.shapes, stage.random.fork('serial'));
    this.#ledger = new Ledger(stage.history);
    this.#waiter = new Waiter(stage.clock);
    this.#changes = new Changes(stage.inspector, check.databases);
    this.#outcomes = new Outcomes(stage.shapes, check.ignore);
  }

  /** Plays a race, and keeps its outcome for `catchUp`. */
  async watch(group: Group, prepared: Prepared, play: () => Promise<Raced>): Promise<Raced> {
    let raced: Raced | undefined;
    const playOnce = async (): Promise<Raced> => {
      raced ??= await play();
      return raced;
    };
    await this.#attempt(group, async () => {
      this.#waiting.push(await this.#observeRace(group, prepared, playOnce));
    });
    return playOnce();
  }

  /** Compares the races that have not been. If the check decides, it ends the search at the first one that differs. */
  async catchUp(): Promise<void> {
    for (const observed of this.#waiting.splice(0)) await this.#attempt(observed.group, () => this.#judge(observed));
  }

  /** For a new cluster, in which the first race also fills caches and creates shared rows: it plays each race once more. */
  async catchUpWarm(): Promise<void> {
    for (const cold of this.#waiting.splice(0)) {
      const judge = () => this.#attempt(cold.group, async () => this.#judge(await this.#repeat(cold, 0)));
      await judge();
      // It may have used up a value, such as a seat. That can be the first of the next ones, too.
      if (this.#groups.rotateValues(cold.group)) await judge().then(judge);
    }
  }

  /** Why the orders of this group prove nothing, as a clause. Beside rules, these are the proof. */
  doubtOf(group: Group): string | undefined {
    const known = this.#known.get(group);
    return this.#check.decides && known !== undefined && !known.hasRace ? doubtIn(known) : undefined;
  }

  /** Records the result in the history. */
  finish(): ComparedEpisodes {
    const [changed, compared] = [new Set<string>(), new Set<string>()];
    for (const { model, facts } of this.#known.values()) {
      for (const [id, fact] of facts) (model.compares(id, fact) ? compared : changed).add(fact.of);
    }
    const doubts = [...this.#known.values()].flatMap((known) => doubtIn(known) ?? []);
    const [doubt = 'no episode was played'] = doubts;
    const unknown = this.#compared === 0 ? [] : unknownTables(this.#check.ignore, [...this.#changes.tables]);
    const result: ComparedEpisodes = {
      decides: this.#check.decides,
      episodes: this.#compared,
      compared: [...compared].sort(),
      varying: [...changed].filter((name) => !compared.has(name)).sort(),
      records: [...this.#outcomes.records].sort(),
      tooLarge: [...this.#changes.tooLarge],
      ...(unknown.length > 0 && { unknownTables: unknown }),
      races: this.#races,
      ...(this.#compared === 0 && { doubt }),
      ...(this.#undecided &&
        this.#races.length === 0 && {
          doubt: `the run ended while it repeated a suspicious episode of ${this.#undecided.name}: raise --time-limit`,
        }),
    };
    this.#stage.record(SERIAL_EVENT, result);
    return result;
  }

  async #attempt(group: Group, work: () => Promise<void>): Promise<void> {
    if (this.#host.referee.hasFound || this.#races.length >= MAX_WARNINGS || this.#knownOf(group).hasRace) return;
    try {
      await work();
    } catch (error) {
      if (!(error instanceof Incomparable || error instanceof Unreadable)) throw error;
      this.#knownOf(group).doubt ??= error.message;
    }
  }

  #knownOf(group: Group): Known {
    const known = this.#known.get(group) ?? {
      model: new SerialModel(this.#background),
      facts: new Map(),
      cost: 1,
      hasRace: false,
      hasSuccess: false,
    };
    this.#known.set(group, known);
    return known;
  }

  async #judge(observed: Observed): Promise<void> {
    const { group, outcome } = observed;
    const known = this.#knownOf(group);
    known.cost = this.#host.costOf?.(observed.episode) ?? 1;
    // One warning for a difference is enough.
    known.model.ignore(this.#differences);
    if (!(await this.#explains(observed)) && (await this.#confirms(observed))) known.hasRace = true;
    if (![...outcome.answers.values()].some((answer) => answer.outcome === 'ok')) return;
    known.hasSuccess = true;
    this.#compared++;
    for (const [id, fact] of outcome.facts) known.facts.set(id, fact);
  }

  /** Runs serial orders until one gives this outcome, or each has run twice. */
  async #explains({ group, outcome }: Observed): Promise<boolean> {
    const { model } = this.#knownOf(group);
    for (const order of ordersFor(outcome)) {
      while (model.runsOf(order) < RUNS && !fits(model.nearest(outcome))) await this.#runSerially(group, order);
    }
    return fits(model.nearest(outcome));
  }

  /**
   * The race must differ each time, at the same places, with the same values. Each serial order runs once after the race
   * and once after itself, because shared rows carry over. Slow runs show what depends on a worker or on the clock.
   */
  async #confirms(first: Observed): Promise<boolean> {
    const { group } = first;
    const { model } = this.#knownOf(group);
    const repeats: Observed[] = [];
    const nearestOf = ({ outcome }: Observed): Nearest => model.nearest(outcome) ?? { order: [], differences: [] };
    const lasting = (): readonly Difference[] => {
      const [last = [], ...others] = repeats.toReversed().map((one) => nearestOf(one).differences);
      const isSame = (a: Difference, b: Difference): boolean => a.place === b.place && a.raced === b.raced;
      return last.filter((one) => others.every((list) => list.some((other) => isSame(one, other))));
    };
    const repeat = async (pauseMs = 0): Promise<void> => {
      let again = await this.#repeat(first, pauseMs);
      // A statement more or less, as after a miss in a cache, can lead to another order.
      for (let left = ATTEMPTS - 1; (await this.#explains(again)) && !isLike(again, first) && left > 0; left--) {
        again = await this.#repeat(first, pauseMs);
      }
      if (isLike(again, first) && fits(nearestOf(again))) {
        // What a pause repairs is unfinished work. What only one of two equal races has changed is the work of a timer.
        if (pauseMs > 0) model.ignore(lasting());
        const own = new Set([...again.outcome.facts.values()].map(({ of }) => of));
        for (const { of } of first.outcome.facts.values()) if (!own.has(of)) this.#background.add(of);
      }
      repeats.push(again);
    };
    const pauseMs = Math.max(this.#host.aftermathMs(), first.durationMs);
    const orders = ordersFor(first.outcome);
    const steps = [
      () => repeat().then(() => this.#watchBackground(pauseMs)),
      ...orders.flatMap((order) => [...Array(RUNS).fill(() => this.#runSerially(group, order)), () => repeat()]),
      ...orders.map((order) => () => this.#runSerially(group, order, { steps: repeats.at(-1)?.steps })),
      ...orders.map((order) => () => this.#runSerially(group, order, { afterMs: pauseMs })),
      ...orders.map((order) => () => this.#runSerially(group, order, { beforeMs: pauseMs })),
      () => repeat(pauseMs),
      () => repeat(),
    ];
    for (const step of steps) {
      await step().finally(() => {
        if (this.#stage.isOver()) this.#undecided = group;
      });
      if (fits(model.nearest(first.outcome))) return false;
      if (lasting().length === 0) throw new Incomparable('one differed from the serial orders, but not again');
    }
    const last = repeats.at(-1) ?? first;
    this.#report(last, { order: nearestOf(last).order, differences: lasting() }, repeats.length + 1);
    return true;
  }

  async #watchBackground(pauseMs: number): Promise<void> {
    await this.#waiter.sleep(pauseMs);
    const { facts } = this.#outcomes.of([], new Map(), await this.#look());
    for (const { path } of facts.values()) this.#background.add(path);
  }

  #report({ group, episode }: Observed, { order, differences }: Nearest, times: number): void {
    const short = (text: string): string => (text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}...` : text);
    const telling = differences.filter(({ followsFrom }) => !differences.some(({ id }) => id && id === followsFrom));
    const shown = telling.slice(0, MAX_DIFFERENCES).map(({ id, followsFrom, raced, serial, ...rest }) => {
      return { ...rest, raced: short(raced), serial: short(serial) };
    });
    this.#differences.push(...differences);
    this.#races.push({ group: group.name, requests: episode.requests, nearest: order, differences: shown, times });
    if (this.#check.decides) this.#host.referee.blame([episode]);
  }

  async #repeat({ group, episode }: Observed, pauseMs: number): Promise<Observed> {
    const prepared = await this.#prepare(group);
    const known = { habits: this.#host.habits, footprints: { of: async () => 'all' as const } };
    const { clock, history } = this.#stage;
    const steps: TimedStep[] = [];
    const chooser = timing(new Following(episode.order), clock, steps);
    const observed = await this.#observeRace(group, prepared, async () => {
      const raced = await new Race(this.#stage, known, prepared.racing).run(chooser);
      this.#host.referee.note([{ before: prepared.before, requests: raced.requests, order: raced.order }]);
      await this.#waiter.sleep(pauseMs);
      return raced;
    });
    const sentNs = (actor: number): number => history[observed.episode.requests[actor] ?? -1]?.time ?? clock.now();
    return { ...observed, steps: steps.map((step) => ({ ...step, atNs: step.atNs - sentNs(step.actor) })) };
  }

  async #observeRace(group: Group, prepared: Prepared, play: () => Promise<Raced>): Promise<Observed> {
    const { clock } = this.#stage;
    await this.#look();
    const beganNs = clock.now();
    const { requests, order } = await play();
    const durationMs = nsToMs(clock.now() - beganNs);
    const outcome = this.#outcomeOf(prepared, new Map(requests.entries()), await this.#look());
    const episode = { before: prepared.before, requests, order };
    return { group, episode, outcome: { ...outcome, lateReaders: lateReadersIn(order) }, durationMs };
  }

  async #runSerially(group: Group, order: Order, delays: Delays = {}): Promise<void> {
    const { beforeMs = 0, afterMs = SETTLE_MS, steps = [] } = delays;
    const prepared = await this.#prepare(group);
    await this.#look();
    await this.#waiter.sleep(beforeMs);
    const indexes = new Map<number, number>();
    for (const place of order) {
      const request = prepared.racing[place];
      if (request === undefined) throw new RangeError(`the group ${group.name} has no request ${place}`);
      const own = steps.filter(({ actor }) => actor === place);
      await paced(this.#stage, own, () => {
        const { index, outcome } = this.#stage.send(request);
        indexes.set(place, index);
        return outcome;
      });
      await this.#waiter.sleep(afterMs);
    }
    this.#host.referee.note(
      [...indexes.values()].map((index, at) => ({
        before: at === 0 ? prepared.before : [],
        requests: [index],
        order: [],
      })),
    );
    this.#knownOf(group).model.add(order, this.#outcomeOf(prepared, indexes, await this.#look()));
  }

  async #prepare(group: Group): Promise<Prepared> {
    if (this.#stage.isOver()) throw new Incomparable('the run ended before all were compared');
    const { before, racing } = this.#groups.fresh(group, this.#ledger.nextNumber);
    this.#host.spend?.(this.#knownOf(group).cost);
    const indexes = await sendInTurn(this.#stage, before);
    if (indexes === undefined) throw new Incomparable('a request before a serial order did not succeed');
    return { before: indexes, racing };
  }

  #look(): Promise<readonly Change[]> {
    this.#host.spend?.(this.#changes.cost);
    return this.#changes.look();
  }

  /** `indexes` has the invocation for each place in the group. */
  #outcomeOf({ before, racing }: Prepared, indexes: ReadonlyMap<number, number>, changes: readonly Change[]): Outcome {
    const sentAt = (index: number): SentRequest => {
      const sent = this.#ledger.requests.findLast(({ operation }) => operation === index);
      if (sent === undefined) throw new RangeError(`event ${index} is no request`);
      // It may still take effect. An answer that the target file does not list has no status either.
      if (sent.status === undefined) throw new Incomparable(`${sent.name} got no answer that the target file lists`);
      return sent;
    };
    const inputs = [...before.map(sentAt), ...racing.map(({ f, value }) => ({ name: f, inputs: value.inputs }))];
    return this.#outcomes.of(inputs, new Map([...indexes].map(([place, index]) => [place, sentAt(index)])), changes);
  }
}

const fits = (nearest: Nearest | undefined): boolean => nearest?.differences.length === 0;

const isLike = (a: Observed, b: Observed): boolean =>
  statusesOf(a.outcome) === statusesOf(b.outcome) && stringifyJson(a.episode.order) === stringifyJson(b.episode.order);

const doubtIn = ({ doubt, hasSuccess }: Known): string | undefined =>
  doubt ?? (hasSuccess ? undefined : 'no request succeeded');
