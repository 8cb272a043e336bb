/**
 * The typed interface of the compiled core (WebAssembly). The core is compiled once, and each check then borrows an
 * instance. The core knows no models: it asks for transitions between numbered states. This module reads no files, so
 * it also runs in a browser.
 */
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Arrays, freshArrays } from './arrays.ts';
import { ArrayBlock } from './scratch.ts';

declare const WebAssembly: {
  compile(bytes: Uint8Array): Promise<WasmModule>;
  Module: new (bytes: Uint8Array) => WasmModule;
  Instance: new (module: WasmModule, imports: object) => { readonly exports: object };
};

type WasmModule = { readonly wasmModule: never };

interface CoreExports {
  readonly memory: { readonly buffer: ArrayBuffer };
  prepare(
    search: number,
    operations: number,
    events: number,
    classes: number,
    namedStates: number,
    hasTies: boolean,
    limitBytes: number,
  ): number;
  start(
    initialState: number,
    rules: number,
    firstSeed: number,
    firstBits: number,
    secondSeed: number,
    secondBits: number,
  ): void;
  run(steps: number): number;
  eventsAt(): number;
  classesAt(): number;
  classTableAt(): number;
  tiesAt(): number;
  trailAt(): number;
  trailLength(): number;
  furthestEntry(): number;
  prefixAt(): number;
  prefixLength(): number;
  prefixState(): number;
  statesAt(): number;
  statesLength(): number;
  configurations(): number;
  workDone(): number;
}

/** An instance with more memory than this is not reused, because the memory of WebAssembly never shrinks. */
const MAX_KEPT_BYTES = 2 ** 24;

/**
 * The compiled module, with one idle instance for the next check, because creating an instance takes longer than a
 * small check.
 */
export class Core {
  readonly #module: WasmModule;
  #idle: CoreSearch | undefined;

  constructor(module: WasmModule) {
    this.#module = module;
  }

  /** Lends an instance to one check. The instance returns when `use` settles. */
  async lend<T>(use: (search: CoreSearch) => Promise<T>): Promise<T> {
    const search = this.#idle ?? new CoreSearch(this.#module);
    this.#idle = undefined;
    search.arrays.release(0);
    try {
      return await use(search);
    } finally {
      if (search.memoryBytes <= MAX_KEPT_BYTES) this.#idle = search;
    }
  }
}

/** Compiles the bytes of core.wasm. */
export async function loadCore(bytes: Uint8Array): Promise<Core> {
  return new Core(await WebAssembly.compile(bytes));
}

/** The same without waiting for another thread, which takes longer than the compilation. Browsers may refuse it. */
export const loadCoreNow = (bytes: Uint8Array): Core => new Core(new WebAssembly.Module(bytes));

/** The history of one part in the form that the core reads. */
export interface CoreHistory {
  /** In the order of time: 2 * operation, plus 1 if the event is its return. */
  readonly events: Int32Array;
  readonly classes: Int32Array;
  /** Four words for each class; see core/classes.ts. */
  readonly classTable: Int32Array;
  readonly namedStates: number;
  /** See `Ties` in timeline.ts. */
  readonly ties?: Int32Array | undefined;
}

export type SearchName = 'wgl' | 'jit' | 'lazy';
const SEARCHES: { readonly [name in SearchName]: number } = { wgl: 0, jit: 1, lazy: 2 };

/** The rules of the just-in-time search, as bits. core/jit.ts describes them. */
export const RULES = {
  eager: 1,
  symmetry: 2,
  absorption: 4,
  lookahead: 8,
  antichain: 16,
  liveness: 32,
  reach: 64,
} as const;
export const ALL_RULES = 127;

/** Values of `fingerprintBits` below 64 cause hash collisions, for tests. */
interface HashSeed {
  readonly seed: number;
  readonly fingerprintBits: number;
}

/** A configuration counts as visited only if its fingerprints under both seeds were seen together. */
export type HashSeeds = readonly [HashSeed, HashSeed];

export type CoreStatus = 'ok' | 'refuted' | 'continue' | 'out-of-memory';
const STATUS: readonly CoreStatus[] = ['refuted', 'ok', 'continue', 'out-of-memory'];

/** The furthest point that a search reached before it failed. */
export interface CoreProgress {
  /** The operation that could not be placed before its return. */
  readonly blocked: number;
  readonly prefix: readonly number[];
  /** The state after `prefix`, and the states of up to 16 orders that came equally far. */
  readonly state: number;
  readonly states: readonly number[];
}

/** The operation that could not be placed before its return, and the number of operations placed before it. */
export interface Furthest {
  readonly blocked: number;
  readonly placed: number;
}

/**
 * Returns the state that follows, or a negative number if the operation is illegal. The core calls it; its errors are
 * thrown by `run`.
 */
export type Transition = (state: number, operationClass: number) => number;

/** In the unit of core/transitions.ts. */
const WORK_PER_CONFIGURATION = 6;

/** One instance of the core. It searches one part after the other. */
export class CoreSearch {
  /**
   * Arrays for the check that uses this instance. They are released when a part is decided, and before the next check.
   */
  readonly arrays = new ArrayBlock();
  readonly #module: WasmModule;
  readonly #core: CoreExports;
  #history: CoreHistory | undefined;
  #transition: Transition = () => -1;
  #memoryBytes = 0;

  constructor(module: WasmModule) {
    this.#module = module;
    const transition: Transition = (state, operationClass) => this.#transition(state, operationClass);
    this.#core = new WebAssembly.Instance(module, { host: { transition } }).exports as CoreExports;
  }

  /** @internal A new instance, for a search that takes turns with this one. */
  another(): CoreSearch {
    return new CoreSearch(this.#module);
  }

  /** The size after the last call, because asking for the current size is slow. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Copies a history into the core. Returns false if the memory limit is too small for it. */
  prepare(search: SearchName, history: CoreHistory, transition: Transition, limitBytes: number): boolean {
    this.#transition = transition;
    const { events, classes, classTable, namedStates, ties } = history;
    const classCount = classTable.length / 4;
    const { prepare } = this.#core;
    const hasRoom = prepare(
      SEARCHES[search],
      classes.length,
      events.length,
      classCount,
      namedStates,
      ties !== undefined,
      limitBytes,
    );
    this.#memoryBytes = this.#core.memory.buffer.byteLength;
    if (!hasRoom) return false;
    this.#ints(this.#core.eventsAt(), events.length).set(events);
    this.#ints(this.#core.classesAt(), classes.length).set(classes);
    this.#ints(this.#core.classTableAt(), classTable.length).set(classTable);
    if (ties !== undefined) this.#ints(this.#core.tiesAt(), ties.length).set(ties);
    this.#history = history;
    return true;
  }

  start(initialState: number, rules: number, [first, second]: HashSeeds): void {
    const { seed, fingerprintBits } = first;
    this.#core.start(initialState, rules, seed, fingerprintBits, second.seed, second.fingerprintBits);
  }

  run(steps: number): CoreStatus {
    try {
      return STATUS[this.#core.run(steps)] ?? 'out-of-memory';
    } finally {
      this.#memoryBytes = this.#core.memory.buffer.byteLength;
    }
  }

  get configurations(): number {
    return this.#core.configurations();
  }

  /** @internal An estimate of the time since `prepare`, which is the same on every machine. */
  get work(): number {
    return this.#core.workDone() + WORK_PER_CONFIGURATION * this.configurations;
  }

  /** The operations placed so far, in order. This is a linearization if the status is `ok`. */
  placed(): Int32Array {
    return this.#order(this.#core.trailAt(), this.#core.trailLength());
  }

  /** @internal The number of the latest event that has blocked the search. */
  get furthestEntry(): number {
    return this.#core.furthestEntry();
  }

  /** Undefined if every operation could be placed so far. */
  furthest(): Furthest | undefined {
    const entry = this.#core.furthestEntry();
    return entry === 0 ? undefined : { blocked: this.#operationOf(entry), placed: this.#core.prefixLength() };
  }

  /** Undefined if every operation could be placed so far. */
  progress(): CoreProgress | undefined {
    const entry = this.#core.furthestEntry();
    if (entry === 0) return undefined;
    return {
      blocked: this.#operationOf(entry),
      prefix: Array.from(this.#order(this.#core.prefixAt(), this.#core.prefixLength())),
      state: this.#core.prefixState(),
      states: [...this.#ints(this.#core.statesAt(), this.#core.statesLength())],
    };
  }

  #operationOf(entry: number): number {
    return (this.#history?.events[entry - 1] ?? outOfRange()) >> 1;
  }

  #order(at: number, length: number): Int32Array {
    if (this.#history === undefined) return new Int32Array();
    return orderOfTrail(this.#ints(at, length), this.#history, this.arrays);
  }

  /**
   * A view of the memory, valid until the memory grows. `>>> 0` is needed because addresses above 2 GiB come out
   * negative.
   */
  #ints(at: number, length: number): Int32Array {
    return new Int32Array(this.#core.memory.buffer, at >>> 0, length);
  }
}

// The lower two bits of a trail word say how the search placed the operation, as in core/trail.ts.
const ABSORBED = 2;
const EAGERLY = 1;
const OVERWRITES = 2;

function orderOfTrail(
  trail: Int32Array,
  { events, classes, classTable }: CoreHistory,
  arrays: Arrays = freshArrays,
): Int32Array {
  const operationAt = (word: number): number => intAt(events, (word >> 2) - 1) >> 1;
  const overwrites = (operation: number): boolean =>
    (intAt(classTable, 4 * intAt(classes, operation) + 3) & OVERWRITES) !== 0;

  const absorbedBefore = new Map<number, number[]>();
  let lastOverwriting = -1;
  for (let at = 0; at < trail.length; at++) {
    const word = intAt(trail, at);
    const operation = operationAt(word);
    if ((word & 3) === ABSORBED) {
      const absorbed = absorbedBefore.get(lastOverwriting);
      if (absorbed) absorbed.push(operation);
      else absorbedBefore.set(lastOverwriting, [operation]);
    } else if ((word & 3) !== EAGERLY && overwrites(operation)) lastOverwriting = at;
  }

  const order = arrays.ints(trail.length);
  let length = 0;
  for (let at = 0; at < trail.length; at++) {
    const absorbed = absorbedBefore.get(at);
    if (absorbed !== undefined) for (const operation of absorbed) order[length++] = operation;
    const word = intAt(trail, at);
    if ((word & 3) !== ABSORBED) order[length++] = operationAt(word);
  }
  return order;
}
