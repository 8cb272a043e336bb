/**
 * Spends the episodes of a run. Each request runs alone first. Then the groups take turns in rounds that double, so that a
 * group with many orders holds up no other one, and likely cases come first. It ends at the first violation.
 */
import {
  type EpisodeKill,
  type RecordedEpisode,
  TRIED_EVENT,
  type TriedEpisodes,
  type TriedGroup,
} from '../../histories/episodes.ts';
import { Ledger } from '../workloads/api/ledger.ts';
import type { RequestShape } from '../workloads/api/shapes.ts';
import { type Footprints, footprintsOn } from './footprints.ts';
import { type Group, Groups, type Relation } from './groups.ts';
import { playKill } from './kill.ts';
import { Orders } from './orders.ts';
import { Race, START } from './race.ts';
import { Referee } from './referee.ts';
import { Comparison } from './serial/comparison.ts';
import { type Request, type Stage, sendInTurn } from './stage.ts';
import { Survey, type Watched } from './survey.ts';

/** The round in which groups begin. */
const RACES: readonly { readonly size: number; readonly relation: Relation; readonly round: number }[] = [
  { size: 2, relation: 'sharing', round: 0 },
  { size: 2, relation: 'copy', round: 0 },
  { size: 2, relation: 'same', round: 0 },
  { size: 2, relation: 'varied', round: 0 },
  { size: 2, relation: 'meeting', round: 2 },
  { size: 2, relation: 'apart', round: 3 },
  { size: 3, relation: 'same', round: 4 },
];
const KILLS_ROUND = 2;
const MAX_NAMES_LEFT = 10;
/** After this share of the episodes, orders wait until all kills are tried. */
const SHARE_OF_ORDERS = 2 / 3;
/** The episodes of a group in its first round. */
const FIRST_TURN = { orders: 4, kills: 2 };
/** An episode counts once for each so many statements, and a restart as so many episodes. */
const COST = { statements: 10, kill: 10 };

/** One group in the rounds. */
interface Line {
  readonly name: string;
  readonly round: number;
  readonly kind: TriedGroup['kind'];
  isOpen(): boolean;
  play(): Promise<void>;
  /** Undefined if it has not begun. */
  tried(): TriedGroup | undefined;
}

export interface Exploration {
  /** The number of episodes. */
  readonly budget: number;
  readonly hasKills: boolean;
  /** Replaces the groups of the target. `kills`: of its one request, in place of orders. */
  readonly only?: { readonly groups: readonly Group[]; readonly kind: TriedGroup['kind'] } | undefined;
  onProgress?(spent: number): void;
}

/** Resolves with whether it has found a violation. */
export async function explore(stage: Stage, exploration: Exploration): Promise<boolean> {
  return new Explorer(stage, exploration).run();
}

class Explorer {
  readonly #stage: Stage;
  readonly #exploration: Exploration;
  readonly #groups: Groups;
  readonly #footprints: Footprints;
  readonly #survey: Survey;
  readonly #referee: Referee;
  readonly #ledger: Ledger;
  readonly #serial: Comparison | undefined;
  #episodes = 0;
  #spent = 0;

  constructor(stage: Stage, exploration: Exploration) {
    this.#stage = stage;
    this.#exploration = exploration;
    this.#groups = new Groups(stage.shapes, stage.random);
    this.#footprints = footprintsOn(stage);
    this.#survey = new Survey(stage, this.#footprints);
    this.#referee = new Referee(stage);
    this.#ledger = new Ledger(stage.history);
    this.#serial =
      stage.serial &&
      new Comparison(stage, stage.serial, {
        referee: this.#referee,
        habits: this.#survey,
        aftermathMs: () => this.#survey.aftermathMs,
        groups: this.#groups,
        costOf,
        spend: (cost) => {
          this.#spent += cost;
        },
      });
  }

  async run(): Promise<boolean> {
    const { only } = this.#exploration;
    await this.#survey.watchIdle();
    const lines = only === undefined ? await this.#linesOfTarget() : await this.#linesOf(only);
    for (let round = 0; !this.#isOver && lines.some((line) => line.isOpen()); round++) {
      const isDue = (line: Line): boolean => (this.#areKillsLate(lines) ? line.kind === 'kills' : line.round <= round);
      for (const line of lines) {
        const turn = FIRST_TURN[line.kind] * 2 ** Math.max(0, round - line.round);
        for (let played = 0; played < turn && isDue(line) && line.isOpen() && !this.#isOver; played++)
          await line.play();
      }
      await this.#referee.afterRound();
      // Beside rules, serial orders wait for the end of a round, so that they do not delay a violation.
      await this.#serial?.catchUp();
      await this.#referee.afterRound();
    }
    const groups = lines.flatMap((line) => line.tried() ?? []);
    const left = lines.filter((line) => line.tried() === undefined);
    const tried: TriedEpisodes = {
      episodes: this.#episodes,
      groups,
      groupsLeft: left.length,
      ...(left.length > 0 && { namesLeft: left.slice(0, MAX_NAMES_LEFT).map(({ name }) => name) }),
      ...(this.#stage.isReal && this.#stage.isOver() && { isOutOfTime: true }),
      obstacles: [...this.#stage.gate.obstacles],
      ...(this.#serial && { serial: this.#serial.finish() }),
    };
    this.#stage.record(TRIED_EVENT, tried);
    return this.#referee.hasFound;
  }

  get #isOver(): boolean {
    return this.#referee.hasFound || this.#spent >= this.#exploration.budget || this.#stage.isOver();
  }

  #areKillsLate(lines: readonly Line[]): boolean {
    const isLate = this.#spent >= SHARE_OF_ORDERS * this.#exploration.budget;
    return isLate && lines.some((line) => line.kind === 'kills' && line.isOpen());
  }

  async #linesOfTarget(): Promise<readonly Line[]> {
    const kills: Line[] = [];
    for (const shape of this.#stage.shapes) {
      const group = await this.#workingGroup(shape);
      if (this.#exploration.hasKills) kills.push(...(await this.#killLines(group)));
      else await this.#watch(group, false);
    }
    const races = RACES.flatMap(({ size, relation, round }) =>
      this.#groups.all(size, relation).map((group) => this.#orderLine(group, round)),
    );
    return [...races, ...kills].sort((a, b) => a.round - b.round);
  }

  async #linesOf({ groups, kind }: NonNullable<Exploration['only']>): Promise<readonly Line[]> {
    const lines: Line[] = [];
    for (const group of groups) {
      const alone = group.racing.map((request) => ({ ...group, racing: [request] }));
      for (const one of kind === 'kills' ? alone : [...alone, ...alone]) await this.#watch(one, false);
      lines.push(...(kind === 'kills' ? await this.#killLines(group) : [this.#orderLine(group, 0)]));
    }
    return lines;
  }

  /** The group of this request alone, with a request before it if it needs one to succeed. */
  async #workingGroup(shape: RequestShape): Promise<Group> {
    const { preparers } = this.#groups;
    for (const preparer of [undefined, ...this.#groups.related(shape)]) {
      if (preparer !== undefined) preparers.set(shape, preparer);
      const group = this.#groups.of([shape], 'same');
      // The second replica has to fill its caches and pools, too.
      const racing = group.racing.map((request) => ({ ...request, client: 1 }));
      if ((await this.#watch({ ...group, racing }, false))?.isOk) return group;
    }
    preparers.delete(shape);
    return this.#groups.of([shape], 'same');
  }

  /** Undefined if its objects could not be made. */
  async #watch(group: Group, isFollowed: boolean): Promise<Watched | undefined> {
    const prepared = await this.#prepare(group);
    const [request] = prepared?.racing ?? [];
    if (prepared === undefined || request === undefined) return undefined;
    const index = this.#stage.history.length;
    const watched = await this.#survey.watch(request, isFollowed);
    await this.#referee.after({ before: prepared.before, requests: [index], order: [] });
    return watched.hasChanged && this.#groups.rotateValues(group) ? this.#watch(group, isFollowed) : watched;
  }

  #orderLine(group: Group, round: number): Line {
    const orders = new Orders();
    let [hasBegun, isStuck, hasWaitedElsewhere, hasStatements] = [false, false, false, false];
    const refused = new Set(group.racing.map(({ f }) => f));
    const play = async (): Promise<void> => {
      hasBegun = true;
      const prepared = await this.#prepare(group);
      isStuck = prepared === undefined;
      if (prepared === undefined) return;
      const walk = orders.next();
      const known = { habits: this.#survey, footprints: this.#footprints };
      const race = () => new Race(this.#stage, known, prepared.racing).run(walk);
      const raced = await (this.#serial?.watch(group, prepared, race) ?? race());
      walk.end(raced);
      hasWaitedElsewhere ||= raced.hasWaitedElsewhere;
      const { requests, order } = raced;
      hasStatements ||= order.some(({ statement }) => statement !== START);
      for (const { f, type } of this.#stage.history.slice(Math.min(...requests))) if (type === 'ok') refused.delete(f);
      const episode = { before: prepared.before, requests, order };
      await this.#count(episode, costOf(episode));
      if (this.#stage.serial?.decides) await this.#serial?.catchUp();
    };
    const tried = (): TriedGroup => {
      const own = isStuck ? UNPREPARED : hasWaitedElsewhere ? 'a request waited outside of the databases' : undefined;
      // Their data may be in memory, or in a database that has no gate.
      if (!hasStatements && !isStuck) return { name: group.name, kind: 'orders', ...UNSEEN };
      const doubt = own ?? this.#serial?.doubtOf(group);
      const { tried, left, strayed } = orders;
      const [idle] = refused;
      const reason = doubt ?? (idle && `${idle} succeeded in none of them`);
      return { name: group.name, kind: 'orders', tried, left, strayed, ...(reason !== undefined && { doubt: reason }) };
    };
    const isOpen = (): boolean => orders.left > 0 && !isStuck;
    return { name: group.name, round, kind: 'orders', isOpen, play, tried: () => (hasBegun ? tried() : undefined) };
  }

  /** None if the request writes nothing. */
  async #killLines(group: Group): Promise<readonly Line[]> {
    const kills: EpisodeKill[] = [...((await this.#watch(group, true))?.kills ?? [])];
    const counts = { tried: 0, strayed: 0 };
    const play = async (): Promise<void> => {
      const [kill, prepared] = [kills.shift(), await this.#prepare(group)];
      const [request] = prepared?.racing ?? [];
      if (kill === undefined || prepared === undefined || request === undefined) return void counts.strayed++;
      const killed = await playKill(this.#stage, request, kill, 2 * this.#survey.aftermathMs);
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
            round: KILLS_ROUND,
            kind: 'kills',
            isOpen: () => kills.length > 0,
            play,
            tried,
          },
        ];
  }

  /** Makes fresh objects. Undefined if a request does not succeed. */
  async #prepare(group: Group): Promise<{ before: readonly number[]; racing: readonly Request[] } | undefined> {
    if (this.#isOver) return undefined;
    const { before, racing } = this.#groups.fresh(group, this.#ledger.nextNumber);
    const indexes = await sendInTurn(this.#stage, before);
    return indexes && { before: indexes, racing };
  }

  async #count(episode: RecordedEpisode, cost: number): Promise<void> {
    this.#episodes++;
    this.#spent += Math.max(1, cost);
    this.#exploration.onProgress?.(Math.min(1, this.#spent / this.#exploration.budget));
    await this.#referee.after(episode);
  }
}

/** The requests before it are taken to have as many statements as those that race. */
const costOf = ({ before, requests, order }: RecordedEpisode): number =>
  Math.max(1, ((before.length + requests.length) * order.length) / requests.length / COST.statements);

const UNPREPARED = 'a request before them did not succeed';
const UNSEEN = { tried: 0, left: 0, strayed: 0, doubt: 'no statement was seen' };
