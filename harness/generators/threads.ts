/**
 * Generators that run on some of the threads (`clients`, `nemesis`, `reserve`, `eachThread`), and `any`, which runs
 * several generators at the same time. Each inner generator sees only its own threads and receives only their events.
 * If none of its threads exists, it is finished.
 */
import {
  type Generator,
  type GeneratorContext,
  type GeneratorEvent,
  type Next,
  type Ready,
  type Thread,
  withRest,
} from './generator.ts';

/** Runs the generator on the threads for which `includes` returns true. */
export function onThreads<O>(includes: (thread: Thread) => boolean, generator: Generator<O>): Generator<O> {
  return new OnThreads(threadGroup(includes, 1), generator);
}

/** Runs the generator on the client threads. */
export function clients<O>(generator: Generator<O>): Generator<O> {
  return onThreads((thread) => thread !== 'nemesis', generator);
}

/** Runs the generator on the thread of the nemesis. */
export function nemesis<O>(generator: Generator<O>): Generator<O> {
  return onThreads((thread) => thread === 'nemesis', generator);
}

/**
 * Gives each generator a number of threads of its own, and the remaining threads to `others`. Example: with 10 threads,
 * `reserve([[2, writes]], reads)` writes on threads 0 and 1 and reads on the other eight, so slow writes cannot block
 * all reads. Throws if the run has fewer threads than are reserved.
 */
export function reserve<O>(
  reservations: readonly (readonly [count: number, generator: Generator<O>])[],
  others: Generator<O>,
): Generator<O> {
  const generators = [...reservations.map(([, generator]) => generator), others];
  return new NeedsThreads((threads) => {
    const groups: ThreadGroup[] = [];
    let taken = 0;
    for (const [count] of reservations) {
      groups.push(threadGroupOf(threads.slice(taken, taken + count)));
      taken += count;
    }
    if (taken > threads.length) {
      throw new RangeError(
        `${taken} threads are reserved, but the run has only ${threads.length}: raise the concurrency`,
      );
    }
    groups.push(threadGroupOf(threads.slice(taken)));
    return new EarliestOf(groups, generators);
  });
}

/**
 * Gives every thread its own copy of the generator, and ends when all copies are finished. Example: with 5 threads,
 * `eachThread(limit(3, reads))` reads 15 times, but `limit(3, reads)` only 3 times.
 */
export function eachThread<O>(generator: Generator<O>): Generator<O> {
  return new NeedsThreads(
    (threads) =>
      new EarliestOf(
        threads.map(groupOfOne),
        threads.map(() => generator),
      ),
  );
}

class OnThreads<O> implements Generator<O> {
  private readonly group: ThreadGroup;
  private readonly generator: Generator<O>;

  constructor(group: ThreadGroup, generator: Generator<O>) {
    this.group = group;
    this.generator = generator;
  }

  op(context: GeneratorContext): Next<O> {
    const next = this.generator.op(this.group.restrict(context));
    return next === null ? null : withRest(next, this.with(next.rest));
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    if (!this.group.includes(event.thread)) return this;
    return this.with(this.generator.update(this.group.restrict(context), event));
  }

  private with(generator: Generator<O>): Generator<O> {
    return generator === this.generator ? this : new OnThreads(this.group, generator);
  }
}

/** Creates its generator at the first call, because only the context says which threads the run has. */
class NeedsThreads<O> implements Generator<O> {
  private readonly create: (threads: readonly Thread[]) => Generator<O>;

  constructor(create: (threads: readonly Thread[]) => Generator<O>) {
    this.create = create;
  }

  op(context: GeneratorContext): Next<O> {
    return this.create(context.threads).op(context);
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    return this.create(context.threads).update(context, event);
  }
}

/** Some of the threads, on which one generator runs. */
interface ThreadGroup {
  /** The probability of its generator, relative to the others, when several have an operation at the same time. */
  readonly weight: number;
  includes(thread: Thread): boolean;
  /** The context with only the threads of this group. */
  restrict(context: GeneratorContext): GeneratorContext;
}

const allThreads: ThreadGroup = { weight: 1, includes: () => true, restrict: (context) => context };

function threadGroupOf(threads: readonly Thread[]): ThreadGroup {
  const own = new Set(threads);
  return threadGroup((thread) => own.has(thread), threads.length);
}

function threadGroup(includes: (thread: Thread) => boolean, weight: number): ThreadGroup {
  const select: Selection = (threads) => threads.filter(includes);
  return { weight, includes, restrict: (context) => new RestrictedContext(context, select) };
}

/** `eachThread` restricts each context once for every thread, so with 200 threads a filter would take most of a run. */
function groupOfOne(thread: Thread): ThreadGroup {
  const [own, none] = [[thread], []];
  const select: Selection = (threads) => (threads.includes(thread) ? own : none);
  return {
    weight: 1,
    includes: (other) => other === thread,
    restrict: (context) => new RestrictedContext(context, select),
  };
}

type Selection = (threads: readonly Thread[]) => readonly Thread[];

/**
 * A context with only some of the threads. It filters the lists at their first use, because many calls need neither.
 */
class RestrictedContext implements GeneratorContext {
  readonly time: number;
  readonly random: GeneratorContext['random'];
  readonly #outer: GeneratorContext;
  readonly #select: Selection;
  #threads: readonly Thread[] | undefined;
  #free: readonly Thread[] | undefined;

  constructor(outer: GeneratorContext, select: Selection) {
    this.time = outer.time;
    this.random = outer.random;
    this.#outer = outer;
    this.#select = select;
  }

  get isExtra(): boolean | undefined {
    return this.#outer.isExtra;
  }

  get slackNs(): number | undefined {
    return this.#outer.slackNs;
  }

  get threads(): readonly Thread[] {
    this.#threads ??= this.#select(this.#outer.threads);
    return this.#threads;
  }

  get free(): readonly Thread[] {
    this.#free ??= this.#select(this.#outer.free);
    return this.#free;
  }

  process(thread: Thread): number | 'nemesis' {
    return this.#outer.process(thread);
  }
}

/**
 * Runs the generators at the same time, on the same threads: takes the operation with the earliest time, or a random
 * one of several with the same time. Ends when all are finished. Example: `any(reads, sequence(sleep(5e9), writes))`
 * reads from the start and also writes from 5 s on. `mix` would wait for the sleep.
 */
export function any<O>(...generators: readonly Generator<O>[]): Generator<O> {
  return new EarliestOf(
    generators.map(() => allThreads),
    generators,
  );
}

/** Takes the earliest operation of several generators, each of which runs on its own group of threads. */
class EarliestOf<O> implements Generator<O> {
  private readonly groups: readonly ThreadGroup[];
  /** One for each group; null if it is finished. */
  private readonly generators: readonly (Generator<O> | null)[];

  constructor(groups: readonly ThreadGroup[], generators: readonly (Generator<O> | null)[]) {
    this.groups = groups;
    this.generators = generators;
  }

  op(context: GeneratorContext): Next<O> {
    let generators = this.generators;
    let best: { readonly next: Ready<O>; readonly index: number } | null = null;
    let until = Number.POSITIVE_INFINITY;
    let running = 0;
    let weights = 0;
    for (let index = 0; index < this.groups.length; index++) {
      const group = this.groups[index];
      const generator = this.generators[index] ?? null;
      if (group === undefined || generator === null) continue;
      const next = generator.op(group.restrict(context));
      if (next === null) {
        generators = generators.with(index, null);
        continue;
      }
      running++;
      if (next.scheduled === 'pending') {
        until = Math.min(until, next.until);
        if (next.rest !== generator) generators = generators.with(index, next.rest);
        continue;
      }
      const laterBy = best === null ? -1 : next.scheduled.time - best.next.scheduled.time;
      if (laterBy > 0) continue;
      weights = laterBy < 0 ? group.weight : weights + group.weight;
      // Weighted reservoir sampling: of several operations with the same time, each wins in proportion to its weight.
      if (laterBy < 0 || context.random.float() * weights < group.weight) best = { next, index };
    }
    if (running === 0) return null;
    // A pending generator that wakes up before the best operation may then offer an earlier one.
    if (best === null || until < best.next.scheduled.time) {
      return { scheduled: 'pending', until, rest: this.with(generators) };
    }
    const { next, index } = best;
    if (next.rest !== generators[index]) generators = generators.with(index, next.rest);
    return { scheduled: next.scheduled, rest: this.with(generators) };
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    let generators = this.generators;
    for (let index = 0; index < this.groups.length; index++) {
      const group = this.groups[index];
      const generator = this.generators[index] ?? null;
      if (group === undefined || generator === null || !group.includes(event.thread)) continue;
      const updated = generator.update(group.restrict(context), event);
      if (updated !== generator) generators = generators.with(index, updated);
    }
    return this.with(generators);
  }

  private with(generators: readonly (Generator<O> | null)[]): Generator<O> {
    return generators === this.generators ? this : new EarliestOf(this.groups, generators);
  }
}
