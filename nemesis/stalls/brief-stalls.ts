/**
 * Makes the stalls of the form `brief`: each lasts for a few operations of other clients, and the next one follows at once.
 * The watch goes on during a stall, so that the nodes need not report their thousands of places again after each.
 */
import { logUniform } from '../aiming/victims.ts';
import type { PointContext } from '../nemesis.ts';
import { BriefOrder, startOfTurn } from './brief-order.ts';
import { kindOfPlace, kindsFor, onlyOf, type Passage, type Stall, type ThreadFaults } from './threads.ts';

export interface BriefOptions {
  /** If empty, all. */
  readonly places: readonly number[];
  readonly ms: number | undefined;
  readonly turn: number | undefined;
}

interface Means {
  readonly threads: ThreadFaults;
  sleep(ms: number): Promise<void>;
  record(phase: 'start' | 'stop', stall: Stall): void;
}

const BRIEF = { mostSuccesses: 6, limitMs: 100 };
/** The limit of the order rises if no due place has come during so many operations, or in this time. */
const IDLE = { successes: 8, limitMs: 150 };
/** A long stall outlasts a timer of one second. */
const LONG_MS = [1_100, 2_200] as const;
/**
 * The shares of the time for long stalls. Those for which no client waits cost no operations, and they are the ones that
 * only a timer can overtake. Any other stall is long by chance.
 */
const LONG_SHARES = { unnoticed: 0.45, any: 0.1 };
const LONG_CHANCE = 0.05;
/** The share must have grown to this before the first long stall, so a short run has time for its brief ones. */
const FIRST_LONG_MS = 500;
/** An operation of this age probably waits for the stalled thread. */
const WAITING_MS = 150;
/** A released thread must get past its place first. Go would preempt it there, and it would stall again. */
const REST_MS = 2;
const POLL_MS = 4;

export class BriefStalls {
  readonly #options: BriefOptions;
  readonly #context: PointContext;
  readonly #means: Means;
  readonly #order: BriefOrder;
  readonly #longMs = { unnoticed: 0, any: 0 };
  /** The long stalls at each place for which no client has waited. */
  readonly #unnoticed = new Map<number, number>();
  #spentMs = 0;
  /** Set while the next due place stalls its thread. */
  #take: ((stall: Stall) => void) | undefined;

  constructor(options: BriefOptions, context: PointContext, means: Means) {
    this.#options = options;
    this.#context = context;
    this.#means = means;
    const { turn } = options;
    this.#order = new BriefOrder(turn === undefined ? context.random.fork('ring').float() : startOfTurn(turn));
  }

  /** Makes stalls for this time, but at least one. */
  async run(forMs: number): Promise<void> {
    const { nowMs } = this.#context;
    const endMs = nowMs() + forMs;
    this.#watch();
    for (let hasStalled = false; !hasStalled || nowMs() < endMs;) {
      const sinceMs = nowMs();
      const stall = await this.#awaitStall();
      hasStalled ||= stall !== undefined;
      if (stall === undefined) {
        this.#order.raiseLimit();
        this.#watch();
      } else await this.#carryOut(stall);
      this.#spentMs += nowMs() - sinceMs;
    }
    this.#means.threads.watch(undefined);
  }

  #watch(): void {
    const { places } = this.#options;
    const passed = (passage: Passage): number => this.#passed(passage);
    this.#means.threads.watch({
      nodes: this.#context.victims,
      kinds: kindsFor(places),
      onlyPlace: onlyOf(places),
      passed,
    });
  }

  #passed({ node, place, stall }: Passage): number {
    const { random, victims, isOver } = this.#context;
    const { places } = this.#options;
    if (isOver() || (places.length > 0 && !places.includes(place))) return Infinity;
    if (places.length !== 1 && !this.#order.isDue(place)) return Infinity;
    // The node that passes a place first would always be the leader.
    if (this.#take === undefined || (victims.length > 1 && random.chance(0.5))) return POLL_MS;
    this.#take({ ...stall(), node, place });
    return POLL_MS;
  }

  #awaitStall(): Promise<Stall | undefined> {
    const { after } = this.#context;
    return new Promise((resolve) => {
      const end = (stall?: Stall): void => {
        if (this.#take !== end) return;
        this.#take = undefined;
        after(0, () => resolve(stall));
      };
      this.#take = end;
      void this.#awaitSuccesses(IDLE.successes, IDLE.limitMs, () => this.#take !== end).then(() => end());
    });
  }

  async #carryOut(stall: Stall): Promise<void> {
    const [{ random, nowMs }, { sleep, record }, { ms }] = [this.#context, this.#means, this.#options];
    const startMs = nowMs();
    this.#order.stalled(stall.place);
    record('start', stall);
    if (ms === undefined) {
      await this.#awaitSuccesses(1 + random.int(BRIEF.mostSuccesses), BRIEF.limitMs);
      await this.#maybeOutlastTimers(stall.place, startMs);
    } else if (ms > 0) await sleep(ms);
    record('stop', stall);
    await sleep(ms === 0 ? BRIEF.limitMs / 2 : REST_MS);
  }

  async #maybeOutlastTimers(place: number, startMs: number): Promise<void> {
    const { random, nowMs, oldestCallMs } = this.#context;
    // Shrinking must be able to confirm a place that needs a long stall.
    const isAimed = this.#options.places.length > 0;
    const hasTime = (kind: keyof typeof LONG_SHARES): boolean =>
      this.#longMs[kind] + FIRST_LONG_MS <= LONG_SHARES[isAimed ? 'unnoticed' : kind] * this.#spentMs;
    const turns = this.#unnoticed.get(place) ?? 0;
    // A place of another kind is mostly one of a runtime, and `late` gives those long stalls.
    const isUnnoticed = kindOfPlace(place) === 'lock' && oldestCallMs() > startMs;
    const isNext = isAimed || random.chance(8 ** -turns);
    const kind = isUnnoticed && isNext && hasTime('unnoticed') ? 'unnoticed' : 'any';
    if (kind === 'any' && !(hasTime(kind) && random.chance(LONG_CHANCE))) return;
    const [sinceMs, endMs] = [nowMs(), startMs + logUniform(LONG_MS[0], LONG_MS[1], random)];
    const holdsUpClient = (): boolean => kind === 'unnoticed' && oldestCallMs() < nowMs() - WAITING_MS;
    while (nowMs() < endMs && !holdsUpClient()) await this.#means.sleep(WAITING_MS / 3);
    this.#longMs[kind] += nowMs() - sinceMs;
    if (kind === 'unnoticed') this.#unnoticed.set(place, turns + 1);
  }

  async #awaitSuccesses(count: number, limitMs: number, isDone = (): boolean => false): Promise<void> {
    const { successes } = this.#context;
    const wanted = successes() + count;
    for (let ms = 0; ms < limitMs && successes() < wanted && !isDone(); ms += POLL_MS) await this.#means.sleep(POLL_MS);
  }
}
