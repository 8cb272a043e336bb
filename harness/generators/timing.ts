/**
 * Generators that space out the operations of another one (`delay`, `stagger`, `sleep`) or end it (`limit`,
 * `timeLimit`, `until`). The gaps apply to all threads together; `eachThread(delay(...))` gives each thread its own. A
 * late operation delays the following ones, so that a slow cluster does not receive a backlog all at once. Ending a
 * generator does not cancel operations in progress; use `phases` to wait for them.
 */
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type { Random } from '../core/random.ts';
import {
  type ClientEvent,
  clientEventOf,
  type Generator,
  type GeneratorContext,
  type GeneratorEvent,
  type Next,
  type Thread,
  withRest,
} from './generator.ts';

/** Draws the time between two operations, in nanoseconds. */
type Gap = (random: Random) => number;

/**
 * Leaves random gaps between operations, uniform in [0, 2 * meanNs): on average one operation every `meanNs`, over all
 * threads. The first comes without delay. Example: `stagger(10e6, reads)` makes about 100 reads per second. Unlike with
 * `delay`, some operations begin almost at the same time, which is when race conditions show.
 */
export function stagger<O>(meanNs: number, generator: Generator<O>): Generator<O> {
  return new Spaced((random) => random.float() * 2 * meanNs, null, generator);
}

/**
 * Leaves `ns` nanoseconds between operations; the first comes without delay. Example: `delay(5e6, ops([a, b, c]))`
 * invokes a at 0 ms, b at 5 ms and c at 10 ms. If no thread is free for b until 20 ms, c follows at 25 ms.
 */
export function delay<O>(ns: number, generator: Generator<O>): Generator<O> {
  return new Spaced(() => ns, null, generator);
}

/**
 * Waits `ns` nanoseconds, counted from the moment its turn comes. Example: `sequence(writes, sleep(5e9), reads)` reads
 * 5 s after the last write was invoked; with `phases`, 5 s after it has completed. In `any` it does not delay the
 * others.
 */
export function sleep(ns: number): Generator<never> {
  return new Sleep(ns, null);
}

class Spaced<O> implements Generator<O> {
  private readonly gap: Gap;
  /** The earliest time of the next operation; null before the first one. */
  private readonly earliest: number | null;
  private readonly generator: Generator<O>;

  constructor(gap: Gap, earliest: number | null, generator: Generator<O>) {
    this.gap = gap;
    this.earliest = earliest;
    this.generator = generator;
  }

  op(context: GeneratorContext): Next<O> {
    // Also called before the gap is over, because the generator may be finished: otherwise a nemesis that acts every 30
    // s would delay the end of its phase by 30 s.
    const next = this.generator.op(context);
    if (next === null) return null;
    if (next.scheduled === 'pending') return withRest(next, this.with(this.earliest, next.rest));
    const { thread, op, isImmediate } = next.scheduled;
    const time = Math.max(next.scheduled.time, this.earliest ?? 0);
    // Real timers fire about 1 ms late. If each gap began then, a rate of 1,000 a second would be halved.
    const due = Math.max(this.earliest ?? time, time - (context.slackNs ?? 0));
    const earliest = due + Math.floor(this.gap(context.random));
    return {
      scheduled: isImmediate ? next.scheduled : { thread, time, op },
      rest: this.with(context.isExtra ? this.earliest : earliest, next.rest),
    };
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    return this.with(this.earliest, this.generator.update(context, event));
  }

  private with(earliest: number | null, generator: Generator<O>): Generator<O> {
    const same = earliest === this.earliest && generator === this.generator;
    return same ? this : new Spaced(this.gap, earliest, generator);
  }
}

class Sleep implements Generator<never> {
  private readonly ns: number;
  private readonly deadline: number | null;

  constructor(ns: number, deadline: number | null) {
    this.ns = ns;
    this.deadline = deadline;
  }

  op(context: GeneratorContext): Next<never> {
    const until = this.deadline ?? context.time + this.ns;
    if (context.time >= until) return null;
    return { scheduled: 'pending', until, rest: this.deadline === null ? new Sleep(this.ns, until) : this };
  }

  update(): Generator<never> {
    return this;
  }
}

/** Ends the generator after `count` operations. Operations that fail count as well. */
export function limit<O>(count: number, generator: Generator<O>): Generator<O> {
  return new Limit(count, generator);
}

/** Ends the generator after one operation. */
export function once<O>(generator: Generator<O>): Generator<O> {
  return limit(1, generator);
}

/**
 * Ends the generator after `ns` nanoseconds, counted from the moment its turn comes, not from the start of the run.
 * Example: in `phases(a, timeLimit(5e9, b))`, b has 5 s, no matter how long a takes.
 */
export function timeLimit<O>(ns: number, generator: Generator<O>): Generator<O> {
  return new TimeLimit(() => ns, null, generator);
}

/** The same with a limit that can grow while the generator runs. */
export function growingTimeLimit<O>(nsOf: () => number, generator: Generator<O>): Generator<O> {
  return new TimeLimit(nsOf, null, generator);
}

/**
 * Ends the generator when one of its own operations succeeds. Operations of other generators do not count, even if they
 * complete meanwhile. Example: `untilOk(delay(200e6, writes))` tries a write every 200 ms until one succeeds.
 */
export function untilOk<O>(generator: Generator<O>): Generator<O> {
  return new Until(({ type }) => type === 'ok', generator, new Set());
}

/**
 * Ends the generator when `isLast` returns true for the completion of one of its own operations. This one dequeues
 * until the queue is empty:
 *
 *     until<QueueOps>((event) => event.type === 'ok' && event.output.value === null, dequeues)
 *
 * With `eachThread(until(...))`, every thread continues until it has received such an answer itself.
 */
export function until<V extends Vocabulary>(
  isLast: (event: ClientEvent<V>) => boolean,
  generator: Generator<Invocation<V>>,
): Generator<Invocation<V>> {
  return new Until((event) => isLast(clientEventOf(event)), generator, new Set());
}

/** A generator without operations. Example: `phases(load, hasQueue ? drain : nothing)`. */
export const nothing: Generator<never> = {
  op: () => null,
  update: () => nothing,
};

class Limit<O> implements Generator<O> {
  private readonly remaining: number;
  private readonly generator: Generator<O>;

  constructor(remaining: number, generator: Generator<O>) {
    this.remaining = remaining;
    this.generator = generator;
  }

  op(context: GeneratorContext): Next<O> {
    if (this.remaining <= 0) return null;
    const next = this.generator.op(context);
    if (next === null) return null;
    const taken = next.scheduled === 'pending' ? 0 : 1;
    return withRest(next, this.with(this.remaining - taken, next.rest));
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    return this.with(this.remaining, this.generator.update(context, event));
  }

  private with(remaining: number, generator: Generator<O>): Generator<O> {
    return remaining === this.remaining && generator === this.generator ? this : new Limit(remaining, generator);
  }
}

class TimeLimit<O> implements Generator<O> {
  private readonly nsOf: () => number;
  /** Null before the first call. */
  private readonly began: number | null;
  private readonly generator: Generator<O>;

  constructor(nsOf: () => number, began: number | null, generator: Generator<O>) {
    this.nsOf = nsOf;
    this.began = began;
    this.generator = generator;
  }

  op(context: GeneratorContext): Next<O> {
    const began = this.began ?? context.time;
    const deadline = began + this.nsOf();
    if (context.time >= deadline) return null;
    const next = this.generator.op(context);
    if (next === null) return null;
    if (next.scheduled === 'pending') {
      return { scheduled: 'pending', until: Math.min(next.until, deadline), rest: this.with(began, next.rest) };
    }
    // An operation after the deadline does not end the generator yet: after an event it may offer an earlier one.
    if (next.scheduled.time >= deadline) {
      return { scheduled: 'pending', until: deadline, rest: this.with(began, this.generator) };
    }
    // The caller drops a future operation if an event comes first, and the deadline in `rest` would be lost with it. It
    // always keeps `rest` of a pending result, so the first call stores the deadline there.
    if (this.began === null && next.scheduled.time > context.time) {
      return { scheduled: 'pending', until: next.scheduled.time, rest: this.with(began, this.generator) };
    }
    return withRest(next, this.with(began, next.rest));
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    return this.with(this.began, this.generator.update(context, event));
  }

  private with(began: number | null, generator: Generator<O>): Generator<O> {
    const same = began === this.began && generator === this.generator;
    return same ? this : new TimeLimit(this.nsOf, began, generator);
  }
}

class Until<O> implements Generator<O> {
  /** Called for completions only. */
  private readonly isLast: (event: GeneratorEvent<O>) => boolean;
  private readonly generator: Generator<O>;
  /** Threads that perform an operation of this generator. Each thread performs one operation at a time. */
  private readonly inProgress: ReadonlySet<Thread>;

  constructor(isLast: (event: GeneratorEvent<O>) => boolean, generator: Generator<O>, inProgress: ReadonlySet<Thread>) {
    this.isLast = isLast;
    this.generator = generator;
    this.inProgress = inProgress;
  }

  op(context: GeneratorContext): Next<O> {
    const next = this.generator.op(context);
    if (next === null) return null;
    if (next.scheduled === 'pending') {
      return next.rest === this.generator ? withRest(next, this) : this.continued(next, this.inProgress);
    }
    return this.continued(next, new Set(this.inProgress).add(next.scheduled.thread));
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    const generator = this.generator.update(context, event);
    if (event.type === 'invoke' || !this.inProgress.has(event.thread)) {
      return generator === this.generator ? this : new Until(this.isLast, generator, this.inProgress);
    }
    if (this.isLast(event)) return nothing;
    const inProgress = new Set(this.inProgress);
    inProgress.delete(event.thread);
    return new Until(this.isLast, generator, inProgress);
  }

  private continued(next: NonNullable<Next<O>>, inProgress: ReadonlySet<Thread>): Next<O> {
    return withRest(next, new Until(this.isLast, next.rest, inProgress));
  }
}
