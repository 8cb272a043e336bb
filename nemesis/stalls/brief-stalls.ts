/**
 * Makes the stalls of the form `brief`: each lasts for a few operations of other clients, and the next one follows at once.
 * The watch goes on during a stall, so that the nodes need not report their thousands of places again after each.
 */
import type { PointContext } from '../nemesis.ts';
import { BriefOrder, startOfTurn } from './brief-order.ts';
import { LongStalls } from './long-stalls.ts';
import { kindsFor, onlyOf, type Passage, type Stall, type ThreadFaults } from './threads.ts';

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
const LONG_MS = [1_050, 1_400] as const;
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
  readonly #long: LongStalls;
  #spentMs = 0;
  /** Set while the next due place stalls its thread. */
  #take: ((stall: Stall) => void) | undefined;

  constructor(options: BriefOptions, context: PointContext, means: Means) {
    this.#options = options;
    this.#context = context;
    this.#means = means;
    const { turn, places } = options;
    this.#long = new LongStalls(context.random.fork('long stalls'), { isAimed: places.length > 0 });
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
    const { random, victims, isOver, nowMs } = this.#context;
    const { places } = this.#options;
    if (isOver() || (places.length > 0 && !places.includes(place))) return Infinity;
    this.#long.passed(place, nowMs());
    if (places.length !== 1 && !this.#order.isDue(place)) {
      if (!this.#long.isWaiting(place)) return Infinity;
      if (!this.#long.hasTime('unnoticed', this.#spentMs)) return BRIEF.limitMs;
    }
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
    const kind = this.#long.kindOf(place, { isUnnoticed: oldestCallMs() > startMs, spentMs: this.#spentMs });
    if (kind === undefined) return;
    const [sinceMs, endMs] = [nowMs(), startMs + random.between(LONG_MS[0], LONG_MS[1])];
    const holdsUpClient = (): boolean => kind === 'unnoticed' && oldestCallMs() < nowMs() - WAITING_MS;
    while (nowMs() < endMs && !holdsUpClient()) await this.#means.sleep(WAITING_MS / 3);
    this.#long.spend(kind, nowMs() - sinceMs);
  }

  async #awaitSuccesses(count: number, limitMs: number, isDone = (): boolean => false): Promise<void> {
    const { successes } = this.#context;
    const wanted = successes() + count;
    for (let ms = 0; ms < limitMs && successes() < wanted && !isDone(); ms += POLL_MS) await this.#means.sleep(POLL_MS);
  }
}
