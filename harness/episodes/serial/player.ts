/** Plays races and serial orders on fresh objects, and observes their outcomes. It judges nothing. */

import type { EpisodeStep, RecordedEpisode } from '../../../histories/episodes.ts';
import { isFreshStart } from '../../../histories/episodes.ts';
import { callsIn } from '../../../histories/outside-calls.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { nsToMs } from '../../core/time.ts';
import { answerIn, Ledger } from '../../workloads/api/ledger.ts';
import type { SerialCheck } from '../../workloads/workload.ts';
import { Following } from '../following.ts';
import type { FreshStarts } from '../fresh-starts.ts';
import { type Group, Groups } from '../groups.ts';
import { type Habits, Race, type Raced, type RacedStep } from '../race.ts';
import type { Referee } from '../referee.ts';
import { type Request, type Stage, sendInTurn, Waiter } from '../stage.ts';
import { Changes } from './changes.ts';
import type { Change } from './copy.ts';
import type { Order } from './model.ts';
import { type Observation, type Outcome, Outcomes, type Sent } from './outcome.ts';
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
  readonly freshStarts: FreshStarts;
  /** It knows which values are used up. */
  readonly groups?: Groups;
  /** How long work may go on after an answer. */
  aftermathMs(): number;
  /** In episodes. */
  costOf?(episode: RecordedEpisode): number;
}

export interface Observed {
  readonly group: Group;
  readonly episode: RecordedEpisode;
  readonly outcome: Outcome;
  /** The messages of the statements that failed. */
  readonly errors: readonly string[];
  readonly durationMs: number;
  /** Of a repetition. Each time is counted from the invocation of its request. */
  readonly steps?: readonly TimedStep[];
}

/** How a serial order is slowed down: before its first request, after each, and at their statements. */
export interface Delays {
  readonly beforeMs?: number;
  readonly afterMs?: number;
  readonly steps?: readonly TimedStep[] | undefined;
}

/** Its message is a clause. */
export class Incomparable extends Error {}

/** For a write that a handler does not wait for. */
const SETTLE_MS = 5;

export class Player {
  readonly changes: Changes;
  readonly outcomes: Outcomes;
  readonly groups: Groups;
  /** What it has cost so far, in episodes. */
  spent = 0;
  readonly #stage: Stage;
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #waiter: Waiter;
  /** Of one more run, in episodes. */
  readonly #costs = new Map<Group, number>();
  /** The length of the history at the last look. */
  #seen = 0;

  constructor(stage: Stage, check: SerialCheck, host: Host) {
    this.#stage = stage;
    this.#host = host;
    this.#ledger = new Ledger(stage.history);
    this.#waiter = new Waiter(stage.clock);
    this.groups = host.groups ?? new Groups(stage.shapes, stage.random.fork('serial'));
    this.changes = new Changes(stage.inspector, check.databases, (table) => this.outcomes.ignores(table));
    this.outcomes = new Outcomes(stage.shapes, check.ignore, this.changes.tables);
  }

  async race(group: Group, prepared: Prepared, play: () => Promise<Raced>): Promise<Observed> {
    const { clock } = this.#stage;
    await this.#look();
    const beganNs = clock.now();
    const raced = await play();
    const { requests, order, steps } = raced;
    const durationMs = nsToMs(clock.now() - beganNs);
    const observation = await this.#observe(prepared, new Map(requests.entries()));
    this.#refuseSlowRace(requests.map((index) => this.#sentAt(index)));
    const errors = [...new Set(steps.flatMap(({ error }) => error?.message ?? []))];
    const episode = { before: prepared.before, requests, order, ...(group.fromStart && { fromStart: true as const }) };
    this.#costs.set(group, this.#host.costOf?.(episode) ?? 1);
    const changes = [...observation.changes, ...this.#foreignChangesBy(steps)];
    this.#noteOtherDatabases(steps);
    return { group, episode, outcome: this.outcomes.of({ ...observation, changes, steps }), errors, durationMs };
  }

  /** Plays this order of statements, and then waits. */
  async follow(group: Group, order: readonly EpisodeStep[], pauseMs = 0): Promise<Observed> {
    const prepared = await this.#prepare(group);
    const known = { habits: this.#host.habits, footprints: { of: async () => 'all' as const } };
    const { clock, history } = this.#stage;
    const steps: TimedStep[] = [];
    const chooser = timing(new Following(order), clock, steps);
    const observed = await this.race(group, prepared, async () => {
      const raced = await new Race(this.#stage, known, prepared.racing).run(chooser);
      this.#host.referee.note([{ before: prepared.before, requests: raced.requests, order: raced.order }]);
      await this.#waiter.sleep(pauseMs);
      return raced;
    });
    const sentNs = (actor: number): number => history[observed.episode.requests[actor] ?? -1]?.time ?? clock.now();
    return { ...observed, steps: steps.map((step) => ({ ...step, atNs: step.atNs - sentNs(step.actor) })) };
  }

  async serially(group: Group, order: Order, delays: Delays = {}): Promise<Outcome> {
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
    const observation = await this.#observe(prepared, indexes);
    const unclear = [...observation.sent.values()].find(({ status, isUnlisted }) => status === undefined || isUnlisted);
    if (unclear !== undefined) throw new Incomparable(`${unclear.name} got no answer that the target file lists`);
    return this.outcomes.of(observation);
  }

  /** The first request of the group alone, up to three times after one fresh start. Those that use up its limit are left out. */
  async successively(group: Group): Promise<readonly Outcome[]> {
    const before = group.before.filter(({ f }) => f !== group.racing[0]?.f);
    const outcomes: Outcome[] = [];
    try {
      for (const fromStart of [true, false, false])
        outcomes.push(await this.serially({ ...group, before, fromStart }, [0]));
    } catch (error) {
      // Its objects may be sold out.
      if (!(error instanceof Incomparable) || outcomes.length === 0) throw error;
    }
    return outcomes;
  }

  /** `send` sends the one request of `prepared`. */
  async alone(prepared: Prepared, send: () => Promise<unknown>): Promise<Outcome> {
    await this.#look();
    const index = this.#stage.history.length;
    await send();
    return this.outcomes.of(await this.#observe(prepared, new Map([[0, index]])));
  }

  /** What changes without a request. */
  async idle(ms: number): Promise<Outcome> {
    await this.#waiter.sleep(ms);
    return this.outcomes.of({ all: [], sent: new Map(), changes: await this.#look() });
  }

  /** Adds the large tables that have changed in the present system to `outcomes.unread`. Throws `Unreadable`. */
  async noteLargeTables(): Promise<void> {
    // Nothing was compared in a system at which it has not looked.
    if (this.#isNewSystem) return;
    this.outcomes.of({ all: [], sent: new Map(), changes: await this.changes.changedLargeTables() });
  }

  get #isNewSystem(): boolean {
    return this.#stage.history.slice(this.#seen).some(isFreshStart);
  }

  /** No look shows these changes, so only the statements do. */
  #foreignChangesBy(steps: readonly RacedStep[]): readonly Change[] {
    const unread = 'is a foreign table, which the harness does not read: use an ordinary table in the test';
    const names = steps.flatMap(({ destination }) => destination?.foreignTables ?? []);
    return names.map((name) => ({ kind: 'table', name, unread }));
  }

  #noteOtherDatabases(steps: readonly RacedStep[]): void {
    for (const { service, database } of steps.flatMap(({ destination }) => destination ?? [])) {
      if (database === undefined || this.changes.databases.get(service)?.has(database)) continue;
      const name = `the database ${database} of ${service}`;
      const clause = `a request may have changed ${name}, which the harness does not read: add it to the list database of that service`;
      this.outcomes.unread.set(name, clause);
    }
  }

  /** A request hangs if no rival was at work long before its timeout. Otherwise it may have waited for the gate. */
  #refuseSlowRace(all: readonly SentRequest[]): void {
    const lastMs = Math.max(0, ...all.map(({ answeredMs = 0 }) => answeredMs));
    const hangs = ({ outcome, sentMs }: SentRequest): boolean =>
      outcome === 'unknown' && lastMs - sentMs < this.#stage.timeoutMs / 2;
    const unclear = all.find((sent) => sent.status === undefined && !hangs(sent));
    if (unclear !== undefined) throw new Incomparable(`${unclear.name} got no answer`);
  }

  async #prepare(group: Group): Promise<Prepared> {
    if (this.#stage.isOver()) throw new Incomparable('the run ended before all were compared');
    const obstacle = group.fromStart ? await this.#host.freshStarts.next() : undefined;
    if (obstacle !== undefined) throw new Incomparable(obstacle);
    const { before, racing } = this.groups.fresh(group, this.#ledger.nextNumber);
    this.spent += this.#costs.get(group) ?? 1;
    const indexes = await sendInTurn(this.#stage, before);
    if (indexes === undefined) throw new Incomparable('a request before a serial order did not succeed');
    return { before: indexes, racing };
  }

  async #look(): Promise<readonly Change[]> {
    if (this.#isNewSystem) this.changes.forget();
    this.spent += this.changes.cost;
    const stored = await this.changes.look();
    const calls = callsIn(this.#stage.history.slice(this.#seen)).filter(({ outcome }) => outcome === 'ok');
    this.#seen = this.#stage.history.length;
    const made = calls.map(({ name, host, path, query, body, recipients, subject, text }): Change => {
      const after = { path, query, body, recipients, subject, text };
      return { kind: 'call', name: name ?? host, after };
    });
    return [...stored, ...made];
  }

  /** `indexes` has the invocation for each place in the group. */
  async #observe({ before, racing }: Prepared, indexes: ReadonlyMap<number, number>): Promise<Observation> {
    const changes = await this.#look();
    const own = racing.map(({ f, value }) => ({ name: f, inputs: value.inputs }));
    const sent = new Map([...indexes].map(([place, index]) => [place, this.#sentAt(index)]));
    return { all: [...before.map((index) => this.#sentAt(index)), ...own], sent, changes };
  }

  /** The ledger has no status for an answer that the target file does not list. */
  #sentAt(index: number): SentRequest & Sent {
    const sent = this.#ledger.requests.findLast(({ operation }) => operation === index);
    if (sent === undefined) throw new RangeError(`event ${index} is no request`);
    if (sent.status !== undefined) return sent;
    const [call, ...later] = this.#stage.history.slice(index);
    const status = answerIn(later.find(({ process }) => process === call?.process))?.status;
    return status === undefined ? sent : { ...sent, status, isUnlisted: true };
  }
}
