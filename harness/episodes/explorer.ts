/**
 * Spends the episodes of a run. Each request runs alone first, and then each pair that conflicts gets a short turn. After
 * that, the groups take turns in rounds that double, so that a group with many orders holds up no other one. A broken rule
 * ends the search, because it stays broken. A race does not. Groups that need a fresh start come last.
 */
import { TRIED_EVENT, type TriedEpisodes, type TriedGroup } from '../../histories/episodes.ts';
import { type RequestShape, usedBy } from '../workloads/api/shapes.ts';
import { atTheLimit, atTheStart, isFirstSpecial, type Limit, onOneReplica } from './edges.ts';
import type { Group, Relation } from './groups.ts';
import { COST, type Line, Lines } from './lines.ts';
import type { Outcome } from './serial/outcome.ts';
import type { Stage } from './stage.ts';

/** The round in which groups begin. The first group of each pair that conflicts begins in round 0. */
const RACES: readonly { readonly size: number; readonly relation: Relation; readonly round: number }[] = [
  { size: 2, relation: 'sharing', round: 0 },
  { size: 2, relation: 'copy', round: 0 },
  { size: 2, relation: 'same', round: 0 },
  { size: 2, relation: 'varied', round: 0 },
  { size: 2, relation: 'meeting', round: 2 },
  { size: 2, relation: 'apart', round: 3 },
  { size: 3, relation: 'same', round: 4 },
];
const ROUNDS = { limit: 1, replica: 2, kills: 2, unrelated: 3 };
const MAX_NAMES_LEFT = 10;
/** After this share of the episodes, orders wait until all kills are tried. */
const SHARE_OF_ORDERS = 2 / 3;
/** The episodes of a group in its first round. */
const FIRST_TURN = { orders: 4, kills: 2 };
/** The groups of round 0 share this part of the budget, whatever they cost. But each counts with at least `least` episodes. */
const FIRST_ROUND = { share: 1 / 2, least: 2 };

type Scheduled = Line & { readonly round: number };

export interface Exploration {
  /** The number of episodes. */
  readonly budget: number;
  readonly hasKills: boolean;
  /** Replaces the groups of the target. `kills`: of its one request, in place of orders. */
  readonly only?: { readonly groups: readonly Group[]; readonly kind: TriedGroup['kind'] } | undefined;
  onProgress?(spent: number): void;
  /** Judges the recovery and the rules as the end of a run does, before a fresh start deletes the evidence. The time limit begins again. */
  endFirstSystem?(): Promise<void>;
}

/** Resolves with whether it has found a violation. */
export async function explore(stage: Stage, exploration: Exploration): Promise<boolean> {
  return new Explorer(stage, exploration).run();
}

class Explorer {
  readonly #stage: Stage;
  readonly #exploration: Exploration;
  readonly #lines: Lines;
  readonly #scheduled: Scheduled[] = [];
  /** The requests whose limit is still to be found, and those that had none. */
  readonly #limited: RequestShape[] = [];
  readonly #neverRefused: string[] = [];
  /** The groups and limits that need fresh starts. */
  readonly #fresh: Line[] = [];
  readonly #usedUp: Limit[] = [];
  #isOutOfTime = false;
  /** The cost that does not count. */
  #waived = 0;

  constructor(stage: Stage, exploration: Exploration) {
    this.#stage = stage;
    this.#exploration = exploration;
    this.#lines = new Lines(stage);
  }

  async run(): Promise<boolean> {
    const [{ only }, { survey, referee, serial }] = [this.#exploration, this.#lines];
    await survey.watchIdle();
    await (only === undefined ? this.#scheduleTarget() : this.#scheduleOnly(only));
    this.#waived = this.#lines.spent;
    const isOpen = (): boolean => this.#limited.length > 0 || this.#scheduled.some((line) => line.isOpen());
    for (let round = 0; !this.#isOver && isOpen(); round++) {
      await this.#playRound(round, [...this.#scheduled]);
      if (round === ROUNDS.limit) await this.#playLimits();
      await referee.afterRound();
      // Beside rules, serial orders wait for the end of a round, so that they do not delay a violation.
      const { spent } = this.#lines;
      await serial?.catchUp();
      if (round === 0) this.#waived += this.#lines.spent - spent;
      await referee.afterRound();
    }
    this.#isOutOfTime = this.#stage.isLate();
    await this.#playFromStart();
    await serial?.checkLargeTables();
    this.#stage.record(TRIED_EVENT, this.#tried());
    return referee.hasFound;
  }

  async #playRound(round: number, lines: readonly Scheduled[]): Promise<void> {
    const { budget, onProgress } = this.#exploration;
    const allowance = this.#allowanceFor(lines.filter((line) => line.round === 0).length);
    const isDue = (line: Scheduled): boolean => (this.#areKillsLate ? line.kind === 'kills' : line.round <= round);
    for (const line of lines) {
      const turn = FIRST_TURN[line.kind] * 2 ** Math.max(0, round - line.round);
      const before = this.#spent;
      for (let played = 0; played < turn && isDue(line) && line.isOpen() && !this.#isOver; played++) {
        await line.play();
        if (round === 0 && line.round === 0) this.#waived += Math.max(0, this.#spent - before - allowance);
        onProgress?.(Math.min(1, this.#spent / budget));
      }
    }
  }

  /** The most that the first turn of one of so many groups counts. */
  #allowanceFor(groups: number): number {
    const { budget, only } = this.#exploration;
    if (only === undefined) return Math.max(FIRST_ROUND.least, (FIRST_ROUND.share * budget) / groups);
    return only.groups.some(({ fromStart }) => fromStart) ? 0 : Number.POSITIVE_INFINITY;
  }

  async #playLimits(): Promise<void> {
    while (!this.#isOver) {
      const shape = this.#limited.shift();
      if (shape === undefined) return;
      let isRefused = false;
      for (const relation of this.#lines.groups.limitsOf(shape)) {
        const groups = await atTheLimit({ shape, relation }, this.#lines);
        isRefused ||= groups !== 'never refused';
        if (groups === 'used up') this.#usedUp.push({ shape, relation, fromStart: true });
        if (typeof groups === 'string') continue;
        await this.#playRound(
          ROUNDS.limit,
          this.#schedule(
            ROUNDS.limit,
            groups.map((one) => this.#lines.orders(one)),
          ),
        );
      }
      if (!isRefused) this.#neverRefused.push(shape.name);
    }
  }

  /**
   * Each group gets its first turn, however slowly the system starts. Further turns have a budget of their own. It is checked
   * between rounds, so that no group loses a turn to those before it.
   */
  async #playFromStart(): Promise<void> {
    const [lines, { budget, endFirstSystem, onProgress }] = [this.#lines, this.#exploration];
    const isOver = (): boolean => lines.isOver({ fromStart: true });
    // Beside rules, episodes are one search of several. So each group gets one turn, and only if the budget pays for one.
    const isOnlySearch = this.#stage.serial?.decides === true;
    const canPlay = this.#stage.serial?.hasInvariants && budget >= FIRST_TURN.orders * COST.start;
    if (!isOnlySearch && !canPlay) return;
    if (this.#fresh.length + this.#usedUp.length === 0 || isOver()) return;
    await endFirstSystem?.();
    if (await this.#stage.findsViolation({ isPatient: false })) return;
    onProgress?.(1);
    const playTurn = async (line: Line): Promise<void> => {
      for (let played = 0; played < FIRST_TURN.orders && line.isOpen() && !isOver(); played++) await line.play();
    };
    for (const limit of [...this.#usedUp]) if (!isOver()) await this.#addLinesAt(limit);
    for (const line of this.#fresh) await playTurn(line);
    const end = lines.spent + budget;
    const isOpen = (): boolean => isOnlySearch && this.#fresh.some((line) => line.isOpen());
    while (isOpen() && !lines.isOver() && lines.spent < end) for (const line of this.#fresh) await playTurn(line);
    this.#isOutOfTime ||= isOpen() && this.#stage.isLate();
    await lines.referee.afterRound();
  }

  async #addLinesAt(limit: Limit): Promise<void> {
    const groups = await atTheLimit(limit, this.#lines);
    this.#usedUp.splice(this.#usedUp.indexOf(limit), 1);
    if (groups === 'never refused') this.#neverRefused.push(limit.shape.name);
    if (typeof groups !== 'string') this.#fresh.push(...groups.map((group) => this.#lines.orders(group)));
  }

  #tried(): TriedEpisodes {
    const { episodes, serial, freshStarts } = this.#lines;
    const all = [...this.#scheduled, ...this.#fresh];
    const limited = new Set([...this.#limited, ...this.#usedUp.map(({ shape }) => shape)]);
    const left = [
      ...all.filter((line) => line.tried() === undefined).map(({ name }) => name),
      ...[...limited].map(({ name }) => `${name} and ${name} at the limit`),
    ];
    return {
      episodes,
      groups: all.flatMap((line) => line.tried() ?? []),
      groupsLeft: left.length,
      ...(left.length > 0 && { namesLeft: left.slice(0, MAX_NAMES_LEFT) }),
      ...(this.#neverRefused.length > 0 && { neverRefused: [...new Set(this.#neverRefused)] }),
      ...(this.#isOutOfTime && { isOutOfTime: true }),
      ...freshStarts.tried,
      obstacles: [...this.#stage.gate.obstacles],
      ...(serial && { serial: serial.finish() }),
    };
  }

  get #spent(): number {
    return this.#lines.spent - this.#waived;
  }

  get #isOver(): boolean {
    return this.#lines.isOver() || this.#spent >= this.#exploration.budget;
  }

  get #areKillsLate(): boolean {
    const isLate = this.#spent >= SHARE_OF_ORDERS * this.#exploration.budget;
    return isLate && this.#scheduled.some((line) => line.kind === 'kills' && line.isOpen());
  }

  #schedule(round: number, lines: readonly Line[]): readonly Scheduled[] {
    const added = lines.map((line) => ({ ...line, round }));
    this.#scheduled.splice(this.#scheduled.findLastIndex((line) => line.round <= round) + 1, 0, ...added);
    return added;
  }

  async #scheduleTarget(): Promise<void> {
    const lines = this.#lines;
    const kills: Line[] = [];
    // A request must have its first run before another one sends it to make an object.
    const depthOf = (shape: RequestShape): number => usedBy(shape, this.#stage.shapes).length;
    for (const shape of this.#stage.shapes.toSorted((a, b) => depthOf(a) - depthOf(b))) {
      const outcomes: (Outcome | undefined)[] = [];
      const group = await this.#workingGroup(shape, outcomes);
      if (this.#exploration.hasKills) kills.push(...(await lines.kills(group)));
      else await lines.watch(group, { outcomes });
      if (lines.survey.conflictOf(shape.name, shape.name) !== 'strong') continue;
      if (shape.definition.fail !== undefined) this.#limited.push(shape);
      for (let runs = outcomes.length; runs > 0 && runs < 3; runs++) await lines.watch(group, { outcomes });
      if (!isFirstSpecial(outcomes)) continue;
      const pair = { ...lines.groups.of([shape, shape], 'apart'), name: `${shape.name} and ${shape.name}` };
      this.#fresh.push(lines.orders(atTheStart(pair)));
    }
    this.#scheduleRaces();
    this.#schedule(ROUNDS.kills, kills);
  }

  #scheduleRaces(): void {
    const { groups, survey } = this.#lines;
    const pairs = new Set<string>();
    const all = RACES.flatMap(({ size, relation, round }) =>
      groups.all(size, relation).map((group) => {
        const [a = '', b = ''] = group.racing.map(({ f }) => f).sort();
        const conflict = size === 2 ? survey.conflictOf(a, b) : undefined;
        const isFirst = size === 2 && conflict !== 'none' && !pairs.has(`${a} ${b}`);
        pairs.add(`${a} ${b}`);
        return { group, round, conflict, isFirst };
      }),
    );
    // Real processes may run out of time, so likely races come first.
    const rankOf = ({ round, conflict }: (typeof all)[number]): number => 2 * round + Number(conflict !== 'strong');
    for (const { group, round, conflict, isFirst } of all.sort((a, b) => rankOf(a) - rankOf(b))) {
      this.#schedule(isFirst ? 0 : conflict === 'none' ? ROUNDS.unrelated : round, [this.#lines.orders(group)]);
      const near =
        isFirst && (round === 0 || group.racing[0]?.f === group.racing[1]?.f) ? onOneReplica(group, this.#stage) : [];
      this.#schedule(
        Math.max(round, ROUNDS.replica),
        near.map((one) => this.#lines.orders(one, { isOptional: true })),
      );
    }
  }

  async #scheduleOnly({ groups, kind }: NonNullable<Exploration['only']>): Promise<void> {
    for (const group of groups) {
      const alone = group.racing.map((request) => ({ ...group, racing: [request] }));
      for (const one of kind === 'kills' ? alone : [...alone, ...alone]) await this.#lines.watch(one);
      if (kind === 'kills') this.#schedule(ROUNDS.kills, await this.#lines.kills(group));
      else this.#schedule(0, [this.#lines.orders(group)]);
    }
  }

  /** The group of this request alone, with a request before it if it needs one to succeed. */
  async #workingGroup(shape: RequestShape, outcomes: (Outcome | undefined)[]): Promise<Group> {
    const { groups } = this.#lines;
    for (const preparer of [undefined, ...groups.related(shape)]) {
      if (preparer !== undefined) groups.preparers.set(shape, preparer);
      const group = groups.of([shape], 'same');
      // The second replica has to fill its caches and pools, too.
      const racing = group.racing.map((request) => ({ ...request, client: 1 }));
      if ((await this.#lines.watch({ ...group, racing }, { outcomes }))?.isOk) return group;
      outcomes.splice(0);
    }
    groups.preparers.delete(shape);
    return groups.of([shape], 'same');
  }
}
