/**
 * Watches the gate without holding anything: first an idle system, then each request alone. It learns what races need to
 * tell a request from the background, and the statements after which a kill can leave something behind.
 */
import type { EpisodeKill } from '../../histories/episodes.ts';
import { nsToMs } from '../core/time.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Route, Statement } from '../environments/gate/gate.ts';
import { conflict, type Footprint, isWeak, mayWrite, together } from './footprint.ts';
import type { Footprints } from './footprints.ts';
import { labelOf } from './labels.ts';
import type { Habits } from './race.ts';
import { type Request, type Stage, serviceOf, Waiter } from './stage.ts';

/** Most queues poll at least this often. */
const IDLE_MS = 2_500;
/** After an answer, in a system without work in the background. */
const AFTERMATH_MS = 50;

interface Seen {
  readonly statement: Statement;
  readonly transaction: readonly Command[];
  readonly fromNs: number;
  readonly toNs: number;
}

interface Alone {
  readonly pauseMs: number;
  readonly durationMs: number;
  readonly overlaps: boolean;
  /** The places of its statements before its answer. */
  readonly places: ReadonlySet<string>;
}

export interface Watched {
  readonly isOk: boolean;
  /** It went another way than at its last success, for example because its seat is taken now. */
  readonly hasChanged: boolean;
  readonly kills: readonly EpisodeKill[];
}

/** What a statement is for a kill, apart from its number. */
export const killAt = (stage: Stage, statement: Statement): Omit<EpisodeKill, 'time'> => ({
  service: serviceOf(stage, statement.connection.route.from)?.name ?? statement.connection.route.from,
  statement: labelOf(statement),
  isEmpty: statement.isEmpty === true,
});

export const isSameKill = (a: Omit<EpisodeKill, 'time'>, b: Omit<EpisodeKill, 'time'>): boolean =>
  a.service === b.service && a.statement === b.statement && a.isEmpty === b.isEmpty;

export class Survey implements Habits {
  readonly waiting = new Set<string>();
  readonly #stage: Stage;
  readonly #footprints: Footprints;
  readonly #waiter: Waiter;
  readonly #alone = new Map<string, Alone[]>();
  readonly #background = new Set<string>();
  /** The statements of the latest success of each request. */
  readonly #courses = new Map<string, string>();
  /** Of all statements of each request. */
  readonly #touched = new Map<string, Footprint>();
  #idle: readonly Omit<EpisodeKill, 'time'>[] = [];

  constructor(stage: Stage, footprints: Footprints) {
    this.#stage = stage;
    this.#footprints = footprints;
    this.#waiter = new Waiter(stage.clock);
  }

  /** How long work may go on after the answer to a request. */
  get aftermathMs(): number {
    return this.#idle.length > 0 || this.#stage.services.some(({ role }) => role === 'worker') ? IDLE_MS : AFTERMATH_MS;
  }

  pauseMs(name: string): number {
    return Math.max(0, ...(this.#alone.get(name) ?? []).map(({ pauseMs }) => pauseMs));
  }

  durationMs(name: string): number {
    return Math.max(0, ...(this.#alone.get(name) ?? []).map(({ durationMs }) => durationMs));
  }

  /** Waiting is free in the simulation, and a request may overlap only in a race. */
  overlaps(name: string): boolean {
    return !this.#stage.isReal || (this.#alone.get(name)?.some(({ overlaps }) => overlaps) ?? true);
  }

  isBackground(statement: Statement): boolean {
    return this.#background.size > 0 && this.#background.has(this.#placeOf(statement));
  }

  /** `weak`: neither reads what the other writes. Only their runs alone are known, so this can order a search, but not end it. */
  conflictOf(first: string, second: string): 'strong' | 'weak' | 'none' {
    const [a = 'all', b = 'all'] = [this.#touched.get(first), this.#touched.get(second)];
    return !conflict(a, b) ? 'none' : isWeak(a, b) ? 'weak' : 'strong';
  }

  async watchIdle(): Promise<void> {
    const seen = await this.#watch(() => this.#waiter.sleep(IDLE_MS));
    this.#idle = seen.map(({ statement }) => killAt(this.#stage, statement));
    for (const { statement } of seen) this.#background.add(this.#placeOf(statement));
  }

  /** Sends a request alone. With `isFollowed`, it also waits for the work after it, and finds its kills. */
  async watch(request: Request, isFollowed: boolean): Promise<Watched> {
    const { clock } = this.#stage;
    const sentNs = clock.now();
    let [isOk, answeredNs] = [false, sentNs];
    const seen = await this.#watch(async () => {
      isOk = (await this.#stage.send(request).outcome) === 'ok';
      answeredNs = clock.now();
      await this.#waiter.sleep(isFollowed && isOk ? this.aftermathMs : AFTERMATH_MS);
    });
    this.#learn(request.f, seen, { sentNs, answeredNs });
    const course = `${isOk} ${[...(this.#alone.get(request.f)?.at(-1)?.places ?? [])].sort()}`;
    const hasChanged = course !== (this.#courses.get(request.f) ?? course);
    if (isOk) this.#courses.set(request.f, course);
    const touched = [this.#touched.get(request.f) ?? together([])];
    for (const { statement, transaction } of seen.filter((one) => !this.isBackground(one.statement))) {
      const footprint = await this.#footprints.of(statement, transaction);
      touched.push(onAnyObject(footprint, statement.connection.route));
    }
    this.#touched.set(request.f, together(touched));
    return { isOk, hasChanged, kills: await this.#killsAmong(seen) };
  }

  #learn(name: string, seen: readonly Seen[], { sentNs, answeredNs }: { sentNs: number; answeredNs: number }): void {
    const served = seen.filter(({ statement, fromNs }) => {
      return fromNs >= sentNs && serviceOf(this.#stage, statement.connection.route.from)?.role !== 'worker';
    });
    const own = served.filter(({ fromNs }) => fromNs <= answeredNs).sort((a, b) => a.fromNs - b.fromNs);
    const pausesNs = [...own.map(({ fromNs }) => fromNs), answeredNs].map(
      (ns, at) => ns - (own[at - 1]?.toNs ?? sentNs),
    );
    const all = this.#alone.get(name) ?? [];
    const places = new Set(own.map(({ statement }) => this.#placeOf(statement)));
    // A poll seldom falls into the same request twice. So the request sends this statement, too, and it must be held.
    for (const place of places) if (all.some((one) => one.places.has(place))) this.#background.delete(place);
    const isLate = ({ statement, toNs }: Seen): boolean => toNs > answeredNs && !this.isBackground(statement);
    all.push({
      pauseMs: nsToMs(Math.max(...pausesNs)),
      durationMs: nsToMs(answeredNs - sentNs),
      overlaps: pausesNs.some((ns) => ns < 0) || served.some(isLate),
      places,
    });
    this.#alone.set(name, all);
  }

  /** After a read, or inside a transaction, a kill leaves the same data behind as after the write before it. */
  async #killsAmong(seen: readonly Seen[]): Promise<readonly EpisodeKill[]> {
    const [all, kills]: [Omit<EpisodeKill, 'time'>[], EpisodeKill[]] = [[], []];
    for (const { statement, transaction } of seen) {
      const kill = killAt(this.#stage, statement);
      all.push(kill);
      const isPoll = this.isBackground(statement) && this.#idle.some((one) => isSameKill(one, kill));
      if (isPoll || !mayWrite(await this.#footprints.of(statement, transaction))) continue;
      kills.push({ ...kill, time: all.filter((one) => isSameKill(one, kill)).length });
    }
    return kills;
  }

  /** The boundaries that were answered meanwhile. */
  async #watch(work: () => Promise<void>): Promise<readonly Seen[]> {
    const { gate, clock } = this.#stage;
    const arrivals = new Map<Statement, number>();
    const answered: Seen[] = [];
    gate.listen({
      arrived(statement) {
        arrivals.set(statement, clock.now());
        return false;
      },
      answered(statement) {
        const [fromNs, transaction] = [arrivals.get(statement) ?? -1, [...statement.connection.transaction]];
        if (statement.isBoundary) answered.push({ statement, transaction, fromNs, toNs: clock.now() });
        return false;
      },
      closed: () => undefined,
    });
    await work().finally(() => gate.listen(undefined));
    return answered;
  }

  #placeOf(statement: Statement): string {
    const { service, statement: label } = killAt(this.#stage, statement);
    return `${service} ${label}`;
  }
}

/** Each request ran with rows and keys of its own, which do not tell whether two of them can meet. */
function onAnyObject(footprint: Footprint, { protocol, server }: Route): Footprint {
  if (footprint === 'all') return footprint;
  if (protocol !== 'redis') return { ...footprint, rows: new Map() };
  return { reads: new Set([server]), locks: new Set(), writes: new Set(mayWrite(footprint) ? [server] : []) };
}
