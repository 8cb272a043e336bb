/** Plays the episodes of one group at a time, and counts what they cost. explorer.ts says whose turn it is. */
import type { EpisodeKill, RecordedEpisode, TriedGroup } from '../../histories/episodes.ts';
import { Ledger } from '../workloads/api/ledger.ts';
import { type Footprints, footprintsOn } from './footprints.ts';
import { FreshStarts } from './fresh-starts.ts';
import { type Group, Groups } from './groups.ts';
import { playKill } from './kill.ts';
import { Orders } from './orders.ts';
import { Race, START } from './race.ts';
import { Referee } from './referee.ts';
import { Comparison } from './serial/comparison.ts';
import type { Outcome } from './serial/outcome.ts';
import type { Prepared } from './serial/player.ts';
import { type Stage, sendInTurn } from './stage.ts';
import { Survey, type Watched } from './survey.ts';

/** An episode counts once for each so many statements, and a restart or a fresh start as so many episodes. */
export const COST = { statements: 10, kill: 10, start: 20 };

/** One group in the rounds. */
export interface Line {
  readonly name: string;
  readonly kind: TriedGroup['kind'];
  isOpen(): boolean;
  play(): Promise<void>;
  /** Undefined if it has not begun. */
  tried(): TriedGroup | undefined;
}

export class Lines {
  readonly groups: Groups;
  readonly survey: Survey;
  readonly referee: Referee;
  readonly serial: Comparison | undefined;
  readonly freshStarts: FreshStarts;
  episodes = 0;
  readonly #stage: Stage;
  readonly #footprints: Footprints;
  readonly #ledger: Ledger;
  #spent = 0;

  constructor(stage: Stage) {
    const aftermathMs = (): number => this.survey.aftermathMs;
    this.#stage = stage;
    this.#footprints = footprintsOn(stage);
    this.#ledger = new Ledger(stage.history);
    this.groups = new Groups(stage.shapes, stage.random);
    this.survey = new Survey(stage, this.#footprints);
    this.referee = new Referee(stage);
    this.freshStarts = new FreshStarts(stage, this.referee, aftermathMs);
    const { referee, survey: habits, groups, freshStarts } = this;
    this.serial =
      stage.serial &&
      new Comparison(stage, stage.serial, { referee, habits, groups, freshStarts, aftermathMs, costOf });
  }

  /** In episodes. */
  get spent(): number {
    const starts = this.freshStarts.count - (this.serial?.freeStarts ?? 0);
    return this.#spent + (this.serial?.spent ?? 0) + starts * COST.start;
  }

  /** One fresh start can take all of the time limit, so the explorer decides when such a group is late. */
  isOver({ fromStart }: Pick<Group, 'fromStart'> = {}): boolean {
    return this.referee.hasFound || this.#stage.isOver() || (!fromStart && this.#stage.isLate());
  }

  /** Sends its one request alone. Undefined if its objects could not be made. `outcomes` gets what it has done. */
  async watch(
    group: Group,
    options: { isFollowed?: boolean; outcomes?: (Outcome | undefined)[] | undefined } = {},
  ): Promise<Watched | undefined> {
    const prepared = await this.#prepare(group);
    const [request] = typeof prepared === 'string' ? [] : prepared.racing;
    if (typeof prepared === 'string' || request === undefined) return undefined;
    let sent: { index: number; watched: Watched } | undefined;
    const sendOnce = async () => {
      sent ??= {
        index: this.#stage.history.length,
        watched: await this.survey.watch(request, options.isFollowed ?? false),
      };
      return sent;
    };
    options.outcomes?.push(await this.serial?.alone(prepared, sendOnce));
    const { index, watched } = await sendOnce();
    await this.referee.after({ before: prepared.before, requests: [index], order: [] });
    return watched.hasChanged && this.groups.rotateValues(group) ? this.watch(group, options) : watched;
  }

  /** Sends all its requests one after the other. Returns how many of `racing` succeeded before the first one that did not. */
  async successesOf(group: Group): Promise<number> {
    const prepared = await this.#prepare(group);
    if (typeof prepared === 'string') return 0;
    const sent = [...prepared.before];
    let successes = 0;
    for (const request of prepared.racing) {
      const { index, outcome } = this.#stage.send({ ...request, client: 0 });
      sent.push(index);
      if ((await outcome) !== 'ok' || this.isOver(group)) break;
      successes++;
    }
    this.#spent += sent.length / COST.statements;
    await this.referee.after({ before: sent.slice(0, -1), requests: sent.slice(-1), order: [] });
    return successes;
  }

  /** With `isOptional`, it gives up if a request waits for its rival, as in a process that serves one at a time. */
  orders(group: Group, { isOptional } = { isOptional: false }): Line {
    const orders = new Orders();
    let [hasBegun, isStuck, hasStatements] = [false, false, false];
    let ownDoubt: string | undefined;
    const refused = new Set(group.racing.map(({ f }) => f));
    const play = async (): Promise<void> => {
      hasBegun = true;
      const prepared = await this.#prepare(group);
      if (typeof prepared === 'string') {
        [isStuck, ownDoubt] = [true, prepared];
        return;
      }
      const [walk, waiting] = [orders.next(), [...this.survey.waiting]];
      const known = { habits: this.survey, footprints: this.#footprints };
      const race = () => new Race(this.#stage, known, prepared.racing).run(walk);
      // A warning beside rules is not worth a fresh start for each serial order and each repetition.
      const serial = group.fromStart && !this.#stage.serial?.decides ? undefined : this.serial;
      const raced = await (serial?.watch(group, prepared, race) ?? race());
      walk.end(raced);
      ownDoubt ??= raced.doubt;
      if (isOptional && raced.hasWaitedElsewhere && this.#stage.isReal) {
        isStuck = true;
        for (const { f } of group.racing) if (!waiting.includes(f)) this.survey.waiting.delete(f);
      }
      const { requests, order } = raced;
      hasStatements ||= order.some(({ statement }) => statement !== START);
      for (const { f, type } of this.#stage.history.slice(Math.min(...requests))) if (type === 'ok') refused.delete(f);
      const episode = {
        before: prepared.before,
        requests,
        order,
        ...(group.fromStart && { fromStart: true as const }),
      };
      await this.#count(episode, costOf(episode));
      if (this.#stage.serial?.decides) await this.serial?.catchUp();
    };
    const tried = (): TriedGroup => {
      // Their data may be in memory, or in a database that has no gate.
      if (!hasStatements && !isStuck) return { name: group.name, kind: 'orders', ...UNSEEN };
      const doubt = ownDoubt ?? this.serial?.doubtOf(group);
      const { tried, left, strayed } = orders;
      const [idle] = refused;
      const reason = doubt ?? (idle && `${idle} succeeded in none of them`);
      return { name: group.name, kind: 'orders', tried, left, strayed, ...(reason !== undefined && { doubt: reason }) };
    };
    const isOpen = (): boolean => orders.left > 0 && !isStuck;
    return { name: group.name, kind: 'orders', isOpen, play, tried: () => (hasBegun ? tried() : undefined) };
  }

  /** None if the request writes nothing. */
  async kills(group: Group): Promise<readonly Line[]> {
    const kills: EpisodeKill[] = [...((await this.watch(group, { isFollowed: true }))?.kills ?? [])];
    const counts = { tried: 0, strayed: 0 };
    const play = async (): Promise<void> => {
      const [kill, prepared] = [kills.shift(), await this.#prepare(group)];
      const [request] = typeof prepared === 'string' ? [] : prepared.racing;
      if (kill === undefined || typeof prepared === 'string' || request === undefined) return void counts.strayed++;
      const killed = await playKill(this.#stage, request, kill, 2 * this.survey.aftermathMs);
      counts[killed.isHit ? 'tried' : 'strayed']++;
      const episode = { before: prepared.before, requests: [killed.request], order: [] };
      await this.#count(killed.isHit ? { ...episode, kill } : episode, killed.isHit ? COST.kill : 1);
    };
    const tried = (): TriedGroup | undefined =>
      counts.tried + counts.strayed === 0
        ? undefined
        : { name: group.name, kind: 'kills', ...counts, left: kills.length };
    return kills.length === 0
      ? []
      : [
          {
            name: `kills in ${group.name}`,
            kind: 'kills',
            isOpen: () => kills.length > 0,
            play,
            tried,
          },
        ];
  }

  /** Makes fresh objects, or says in a clause why it cannot. */
  async #prepare(group: Group): Promise<Prepared | string> {
    if (this.isOver(group)) return 'the run ended first';
    const obstacle = group.fromStart ? await this.freshStarts.next() : undefined;
    if (obstacle !== undefined) return obstacle;
    const { before, racing } = this.groups.fresh(group, this.#ledger.nextNumber);
    const indexes = await sendInTurn(this.#stage, before);
    return indexes === undefined ? 'a request before them did not succeed' : { before: indexes, racing };
  }

  async #count(episode: RecordedEpisode, cost: number): Promise<void> {
    this.episodes++;
    this.#spent += Math.max(1, cost);
    await this.referee.after(episode);
  }
}

/** The requests before it are taken to have as many statements as those that race. */
const costOf = ({ before, requests, order }: RecordedEpisode): number =>
  Math.max(1, ((before.length + requests.length) * order.length) / requests.length / COST.statements);

const UNSEEN = { tried: 0, left: 0, strayed: 0, doubt: 'no statement was seen' };
