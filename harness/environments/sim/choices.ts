/**
 * Makes the choices of a run: it draws them from the seed, or takes them from a reproduction. Hosts, clocks and the network
 * ask at each occasion, and carry the answer out.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Random } from '../../core/random.ts';
import { NS_PER_MS, nsToMs } from '../../core/time.ts';
import type { Choice } from '../choice.ts';
import type { ClusterObserver } from '../environment.ts';
import type { Scheduler } from './scheduler.ts';

type Sources = Choice['sources'];

/** Most healings lose the messages, because a retransmission hides the bugs that need a loss. */
const RETRANSMISSION_PROBABILITY = 0.25;
const PAUSE_IN_STEP_PROBABILITY = 0.5;
const JUMP_IN_STEP_PROBABILITY = 0.25;
/** A recorded choice is due at most this long before its occasion, so that it still applies if that comes a little earlier. */
const MAX_LEAD_NS = 50 * NS_PER_MS;

const DRAWS: { readonly [kind in Choice['kind']]: (waiting: Sources, random: Random) => Sources | undefined } = {
  'pause-before-send': (_waiting, random) => (random.chance(PAUSE_IN_STEP_PROBABILITY) ? [] : undefined),
  resume: (waiting, random) => random.shuffle(waiting),
  retransmission: (waiting, random) =>
    random.chance(RETRANSMISSION_PROBABILITY) ? random.sample(waiting, random.between(1, waiting.length)) : undefined,
  'clock-jump': (_waiting, random) => (random.chance(JUMP_IN_STEP_PROBABILITY) ? [] : undefined),
};

interface Parts {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly observer?: ClusterObserver | undefined;
}

export class Choices {
  readonly #parts: Parts;
  /** The listed choices that have not had their occasion, the earliest first. Undefined if choices are drawn. */
  #listed: readonly Choice[] | undefined;
  /** Each kind and host has its own stream, so that removing one fault does not change the choices of other hosts. */
  readonly #streams = new Map<string, { readonly random: Random; readonly lastNs: number }>();

  constructor(given: 'drawn' | readonly Choice[], parts: Parts) {
    this.#parts = parts;
    this.#listed = given === 'drawn' ? undefined : given.toSorted((a, b) => a.afterMs - b.afterMs);
  }

  /** Returns some of the waiting sources in their new order, or undefined if this occasion has no choice. */
  choose(kind: Choice['kind'], host: NodeId, waiting: Sources = []): Sources | undefined {
    const { scheduler, observer } = this.#parts;
    const choice = this.#listed ? this.#take(this.#listed, kind, host) : this.#draw(kind, host, waiting);
    if (choice === undefined) return undefined;
    observer?.chose?.({ choice, timeNs: scheduler.now, waiting });
    return [...new Set(choice.sources)].filter((source) => waiting.includes(source));
  }

  /** If several are due, the earlier ones belong to faults that shrinking has removed. */
  #take(listed: readonly Choice[], kind: Choice['kind'], host: NodeId): Choice | undefined {
    const nowMs = nsToMs(this.#parts.scheduler.now);
    const isDue = (one: Choice): boolean => one.kind === kind && one.host === host && one.afterMs <= nowMs;
    this.#listed = listed.filter((one) => !isDue(one));
    return listed.findLast(isDue);
  }

  #draw(kind: Choice['kind'], host: NodeId, waiting: Sources): Choice | undefined {
    const label = `${kind}/${host}`;
    const { now } = this.#parts.scheduler;
    const { random, lastNs } = this.#streams.get(label) ?? { random: this.#parts.random.fork(label), lastNs: 0 };
    this.#streams.set(label, { random, lastNs: now });
    const sources = DRAWS[kind](waiting, random);
    const leadNs = Math.min(Math.floor((now - lastNs) / 2), MAX_LEAD_NS);
    return sources && { afterMs: nsToMs(now - leadNs), kind, host, sources };
  }
}
