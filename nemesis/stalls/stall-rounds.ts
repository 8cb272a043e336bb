/**
 * Stalls one thread after the other, at the places that place-order.ts chooses. After each stall it waits until the cluster
 * serves and the keys are read back, so the last stall before a violation is mostly its cause. Brief stalls do not wait:
 * brief-stalls.ts makes them, in rounds of a second.
 */
import type { Fields } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { logUniform } from '../aiming/victims.ts';
import type { PointContext } from '../nemesis.ts';
import { type BriefOptions, BriefStalls } from './brief-stalls.ts';
import { PlaceOrder, type Round } from './place-order.ts';
import { kindsFor, onlyOf, type Stall, type ThreadFaults } from './threads.ts';

export const FORMS = ['late', 'kill', 'freeze', 'brief'] as const;
export type StallForm = (typeof FORMS)[number];

type SingleForm = Exclude<StallForm, 'brief'>;

export interface RoundOptions extends BriefOptions {
  /** If empty, all that fit the cluster. */
  readonly forms: readonly StallForm[];
}

/** How long a round waits for a thread. */
const ROUND_MS = { first: 700, usual: 800, rare: 2_000, brief: 1_000 };
/** The shares of rounds for rare places. Freezes and kills take so long that they get to few of the common ones. */
const RARE_SHARES = { late: 0.2, kill: 0.1, freeze: 0.05 };
/** Most stalls outlast a few requests and a periodic flush. The long ones also outlast timeouts. */
const LENGTH_MS = { usual: [100, 400], long: [400, 3_000], longShare: 0.1 } as const;
/** The kill of a leader costs an election, and followers have most of its places. */
const LEADER_SHARES = { late: 0.5, kill: 0.15, freeze: 1 };
const ELECTION_MS = { withoutRoles: 3_500, limit: 15_000 };
/** A restarted node needs some time until it serves, which the successes of the other nodes do not show. */
const REST = { successes: 4, afterKillMs: 500, limitMs: 15_000 };
const POLL_MS = 20;

export class StallRounds {
  readonly #options: RoundOptions;
  readonly #context: PointContext;
  readonly #threads: ThreadFaults;
  readonly #order: PlaceOrder;
  readonly #brief: BriefStalls;

  constructor(options: RoundOptions, context: PointContext, threads: ThreadFaults) {
    this.#options = options;
    this.#context = context;
    this.#threads = threads;
    this.#order = new PlaceOrder(context.random.fork('places'));
    this.#brief = new BriefStalls(options, context, {
      threads,
      sleep: (ms) => this.#sleep(ms),
      record: (phase, { node, ...stall }) =>
        context.inject({
          f: `${phase}-stall`,
          value: { nemesis: context.name, form: 'brief', ...(phase === 'start' && stall), nodes: [node] },
        }),
    });
  }

  /** Never resolves, because no wait ends after the load. */
  async run(): Promise<never> {
    const { random, victims, everyMs = 0, nowMs, hasFiles } = this.#context;
    const { forms: named, places } = this.#options;
    const fits = {
      late: true,
      brief: true,
      kill: hasFiles || named.length > 0,
      freeze: victims.length > 1 || named.length === 1,
    };
    const forms = (named.length > 0 ? named : FORMS).filter((form) => fits[form]);
    await this.#awaitService();
    if (forms.join() === 'brief' && everyMs === 0) await this.#brief.run(Infinity);
    await this.#awaitStall(this.#order.firstRound(kindsFor(places)), victims, ROUND_MS.first);
    for (;;) {
      const [form, sinceMs] = [random.pick(forms), nowMs()];
      if (form === 'brief') await this.#brief.run(everyMs === 0 ? ROUND_MS.brief : 0);
      else {
        const stall = await this.#nextStall(form);
        if (stall === undefined) continue;
        this.#order.stalled(stall.place, form);
        await this.#carryOut(form, stall);
      }
      await this.#awaitService();
      await this.#sleep(sinceMs + everyMs * (0.5 + random.float()) - nowMs());
    }
  }

  #nextStall(form: SingleForm): Promise<Stall | undefined> {
    const [{ random, victims, view }, { places }] = [this.#context, this.#options];
    const place = places.length > 1 ? random.pick(places) : places[0];
    const [{ primaries }, wantsLeader] = [view(), random.chance(LEADER_SHARES[form])];
    const withRole = victims.filter((node) => primaries.includes(node) === wantsLeader);
    const fitting = withRole.length > 0 ? withRole : victims;
    if (place !== undefined) return this.#awaitStall(this.#order.roundAt(place), fitting, ROUND_MS.usual);
    return random.chance(RARE_SHARES[form])
      ? this.#awaitStall(this.#order.rareRound(form), form === 'freeze' ? fitting : victims, ROUND_MS.rare)
      : this.#awaitStall(this.#order.usualRound(form), [random.pick(fitting)], ROUND_MS.usual);
  }

  /** Resolves with undefined if no thread has passed a place that was due. */
  async #awaitStall({ kinds, dueMs }: Round, nodes: readonly NodeId[], limitMs: number): Promise<Stall | undefined> {
    const { nowMs, after, isOver } = this.#context;
    const startMs = nowMs();
    let stalled: Stall | undefined;
    await new Promise<void>((resolve) => {
      after(limitMs, resolve);
      this.#threads.watch({
        nodes,
        kinds,
        onlyPlace: onlyOf(this.#options.places),
        passed({ node, place, stall }) {
          const waitMs = stalled !== undefined || isOver() ? Infinity : startMs + dueMs(place) - nowMs();
          // The node takes a breakpoint away if its places are not due in this round.
          if (waitMs > 0) return waitMs > limitMs ? Infinity : waitMs;
          stalled = { ...stall(), node, place };
          after(0, resolve);
          return Infinity;
        },
      });
    });
    this.#threads.watch(undefined);
    return stalled;
  }

  async #carryOut(form: SingleForm, { node, ...stall }: Stall): Promise<void> {
    const { name, random, inject, view, victims } = this.#context;
    const record = (f: string, fields: Fields): void => inject({ f, value: { ...fields, nodes: [node] } });
    const during = async (nemesis: 'kill' | 'pause', wait: () => Promise<void>): Promise<void> => {
      // A node that another nemesis has stopped stays so until that fault ends.
      const isFree = view().up.includes(node) && !view().paused.includes(node);
      if (isFree) record(`start-${nemesis}`, { nemesis, aimedBy: name });
      await wait();
      if (isFree) record(`stop-${nemesis}`, { nemesis, aimedBy: name });
    };
    record('start-stall', { nemesis: name, form, ...stall });
    const isControl = this.#options.ms === 0;
    if (isControl) {
      record('stop-stall', { nemesis: name, form });
      await this.#sleep(POLL_MS);
    }
    if (form === 'freeze') await during('pause', () => this.#awaitElection(node));
    const [shortest, longest] = LENGTH_MS[random.chance(LENGTH_MS.longShare) ? 'long' : 'usual'];
    await this.#sleep(this.#options.ms || logUniform(shortest, longest, random));
    if (form === 'kill') await during('kill', () => this.#sleep(1));
    if (!isControl) record('stop-stall', { nemesis: name, form });
    if (form === 'kill' && victims.length > 1) await this.#sleep(REST.afterKillMs);
  }

  async #awaitElection(frozen: NodeId): Promise<void> {
    const { view } = this.#context;
    if (!view().primaries.includes(frozen)) return this.#sleep(ELECTION_MS.withoutRoles);
    await this.#until(() => view().primaries.some((node) => node !== frozen), ELECTION_MS.limit);
  }

  async #awaitService(): Promise<void> {
    const { successes, isReadBack } = this.#context;
    const wanted = successes() + REST.successes;
    await this.#until(() => successes() >= wanted && isReadBack(), REST.limitMs);
  }

  async #until(isSo: () => boolean, limitMs: number): Promise<void> {
    for (let ms = 0; ms < limitMs && !isSo(); ms += POLL_MS) await this.#sleep(POLL_MS);
  }

  #sleep(ms: number): Promise<void> {
    const { after, isOver } = this.#context;
    return new Promise((resolve) => after(Math.max(0, Math.round(ms)), () => isOver() || resolve()));
  }
}
