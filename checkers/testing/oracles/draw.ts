/**
 * Draws short histories of a sequential system, and changes their answers. The clock is coarse, so many events have equal
 * times. Operations fail, stay open, and take effect long after their client gave up.
 */
import type { Json } from '../../../harness/core/json.ts';
import type { Random } from '../../../harness/core/random.ts';
import type { Invocation, Op, Vocabulary } from '../../../histories/op.ts';
import type { Checker } from '../../checker.ts';
import type { Definition } from './definition.ts';

/** A checker, its definition, and a system that keeps its promise, all with the same random options. */
export interface Subject<V extends Vocabulary> {
  readonly checker: Checker<V>;
  readonly definition: Definition<V>;
  readonly system: System<V>;
  /** Set if the system was drawn with a defect, so that its history need not be legal. */
  readonly isBroken?: boolean;
  /** Set if the proof in a verdict means something else than `Definition.violates` expects. */
  readonly hasOtherProof?: boolean;
}

export interface System<V extends Vocabulary> {
  request(process: number): Invocation<V>;
  /** Executes a request at one instant. Returns the fields that the answer adds to it, or the text of a refusal. */
  apply(request: Invocation<V>, now: Moment): object | string;
  /** The fields that the client itself adds to the completion of a request. */
  stated?(request: Invocation<V>, type: Op['type']): object;
  /** The requests at the end, one after the other. Undefined if there are no more. */
  last?(count: number): Invocation<V> | undefined;
  /** Default: 14. */
  readonly mostRequests?: number;
  /** The steps of the clock to choose from. Default: one millisecond. */
  readonly ticksMs?: readonly number[];
  /** Whether the history may have a fault that is healed. */
  readonly hasFaults?: boolean;
}

export interface Moment {
  readonly ms: number;
  readonly process: number;
  readonly calledMs: number;
}

interface Pending<V extends Vocabulary> {
  readonly request: Invocation<V>;
  readonly process: number;
  readonly calledMs: number;
  answer?: object | string;
}

export function drawHistory<V extends Vocabulary>(system: System<V>, random: Random): readonly Op<V>[] {
  return new Drawing(system, random).history();
}

class Drawing<V extends Vocabulary> {
  readonly #system: System<V>;
  readonly #random: Random;
  readonly #events: object[] = [];
  /** Requests whose clients gave up before they took effect. */
  readonly #late: Pending<V>[] = [];
  readonly #tickChance: number;
  #ms = 0;

  constructor(system: System<V>, random: Random) {
    this.#system = system;
    this.#random = random;
    this.#tickChance = random.pick([0.15, 0.5, 1]);
  }

  history(): readonly Op<V>[] {
    const random = this.#random;
    const clients = Array.from({ length: random.between(1, 4) }, (_, process) => ({
      process,
      pending: undefined as Pending<V> | undefined,
    }));
    const trouble = random.pick([0, 0.05, 0.2]);
    const healAt = this.#system.hasFaults === true && random.chance(0.3) ? random.int(6) : undefined;
    if (healAt !== undefined) this.#record('nemesis', 'info', { f: 'start-kill', value: { phase: 'done' } });
    let left = random.between(1, this.#system.mostRequests ?? 14);
    for (let step = 0; left > 0 || clients.some(({ pending }) => pending !== undefined); step++) {
      this.#wait();
      if (step === healAt) this.#record('nemesis', 'info', { f: 'heal-all', value: { phase: 'done' } });
      const client = random.pick(clients);
      const { pending } = client;
      if (pending === undefined) {
        if (left-- > 0) client.pending = this.#call(client.process, this.#system.request(client.process));
      } else if (random.chance(trouble)) {
        if (this.#giveUp(pending)) client.process += clients.length;
        client.pending = undefined;
      } else if (pending.answer === undefined) this.#apply(pending);
      else {
        this.#answer(pending);
        client.pending = undefined;
      }
    }
    if (random.chance(0.9)) this.#end(clients.map(({ process }) => process));
    // A history whose events all have one time has no clock, which means something else.
    this.#ms++;
    this.#record('nemesis', 'info', { f: 'recovery-over', value: { phase: 'done' } });
    return this.#events as readonly Op<V>[];
  }

  #end(processes: readonly number[]): void {
    for (let count = 0; ; count++) {
      const request = this.#system.last?.(count);
      if (request === undefined) return;
      this.#wait();
      const pending = this.#call(this.#random.pick(processes), request);
      this.#apply(pending);
      this.#wait();
      this.#answer(pending);
    }
  }

  #wait(): void {
    if (this.#random.chance(this.#tickChance)) this.#ms += this.#random.pick(this.#system.ticksMs ?? [1]);
    const late = this.#late.length > 0 && this.#random.chance(0.1) ? this.#late.shift() : undefined;
    // Systems with leases promise that a request arrives within a second, or never.
    if (late !== undefined && this.#ms - late.calledMs < 1_000) this.#apply(late);
  }

  #call(process: number, request: Invocation<V>): Pending<V> {
    this.#record(process, 'invoke', request);
    return { request, process, calledMs: this.#ms };
  }

  #apply(pending: Pending<V>): void {
    const { request, process, calledMs } = pending;
    pending.answer = this.#system.apply(request, { ms: this.#ms, process, calledMs });
  }

  #answer({ request: { f, value }, process, answer }: Pending<V>): void {
    if (typeof answer === 'string') this.#complete(process, 'fail', { f, value, error: answer });
    else this.#complete(process, 'ok', { f, value: { ...(value as object), ...answer } });
  }

  /** Returns whether the outcome is unknown, so that the process ends. */
  #giveUp(pending: Pending<V>): boolean {
    const { request, process, answer } = pending;
    if (answer === undefined && this.#random.chance(0.5)) {
      this.#record(process, 'fail', { ...request, error: 'no leader' });
      return false;
    }
    if (answer === undefined) this.#late.push(pending);
    if (this.#random.chance(0.85)) this.#complete(process, 'info', request);
    return true;
  }

  #complete(process: number, type: Op['type'], event: { f: string; value: unknown; error?: string }): void {
    const stated = this.#system.stated?.(event as Invocation<V>, type);
    this.#record(process, type, stated ? { ...event, value: { ...Object(event.value), ...stated } } : event);
  }

  #record(process: Op['process'], type: Op['type'], rest: object): void {
    // Through JSON, so that equal vectors are different objects, as in a file.
    const fields: object = JSON.parse(JSON.stringify(rest));
    this.#events.push({ index: this.#events.length, time: this.#ms * 1e6, process, type, ...fields });
  }
}

/** Changes the answer of one operation: one field that its request does not have, or a success into a failure. */
export function withChangedAnswer<V extends Vocabulary>(history: readonly Op<V>[], random: Random): readonly Op<V>[] {
  const events = history as unknown as readonly Op[];
  const answers = events.filter(({ type }) => type === 'ok');
  if (answers.length === 0) return history;
  const answer = random.pick(answers);
  const input = fieldsOf(events.findLast((op) => op.process === answer.process && op.index < answer.index)?.value);
  const output = fieldsOf(answer.value);
  const names = Object.keys(output).filter((name) => !(name in input) && name !== 'waitedMs');
  const name = names.length === 0 || random.chance(0.1) ? undefined : random.pick(names);
  const others = events.flatMap(({ value }) => (name !== undefined && name in fieldsOf(value) ? [value] : []));
  const known = others.map((value) => fieldsOf(value)[name ?? ''] ?? null);
  const changed =
    name === undefined
      ? { ...answer, type: 'fail', value: input, error: random.pick(['no leader', 'it is held']) }
      : { ...answer, value: { ...output, [name]: anotherField(name, output, known, random) } };
  return events.with(answer.index, changed as Op) as unknown as readonly Op<V>[];
}

type Fields = { readonly [name: string]: Json | undefined };

const isList = (value: Json | undefined): value is readonly Json[] => Array.isArray(value);
const isMap = (value: Json | undefined): value is Fields =>
  typeof value === 'object' && value !== null && !isList(value);
const fieldsOf = (value: Json | undefined): Fields => (isMap(value) ? value : {});

/** A value of the same kind. `known` are the values at the same place in other events. */
function another(value: Json, known: readonly Json[], random: Random): Json {
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number' && random.chance(0.6)) return value + random.pick([-2, -1, 1, 2]);
  if (isList(value) && random.chance(0.8)) return anotherList(value, known.filter(isList).flat(), random);
  if (!isMap(value) || Object.keys(value).length === 0 || random.chance(0.3)) return random.pick(known);
  const name = random.pick(Object.keys(value));
  const inner = known.flatMap((one) => (name in fieldsOf(one) ? [fieldsOf(one)[name] ?? null] : []));
  return { ...value, [name]: anotherField(name, value, inner, random) };
}

/** A stamp is a pair of a counter and a node, and must stay one. */
function anotherField(name: string, { [name]: value = null }: Fields, known: readonly Json[], random: Random): Json {
  if (name !== 'stamp' || !isList(value)) return another(value, known, random);
  return [Number(value[0]) + random.between(-2, 2), random.pick(['n1', 'n1', 'n2'])];
}

function anotherList(list: readonly Json[], members: readonly Json[], random: Random): Json {
  const at = random.int(list.length);
  const member = list[at];
  const lot = random.float();
  if (member === undefined || lot < 0.2)
    return members.length === 0 ? list : list.toSpliced(random.int(list.length + 1), 0, random.pick(members));
  if (lot < 0.55) return list.toSpliced(at, 1);
  if (lot < 0.6) return random.shuffle(list);
  if (!isList(member) || member.length !== 2) return list.with(at, another(member, members, random));
  // A pair, such as an offset and its value.
  const side = random.int(2);
  const sides = members.filter(isList).map((pair) => pair[side] ?? null);
  return list.with(at, member.with(side, anotherPart(member[side] ?? null, sides, random)));
}

const anotherPart = (value: Json, known: readonly Json[], random: Random): Json =>
  typeof value === 'number' ? another(value, known, random) : random.pick(known);

/** Values that checkers have got wrong. The two long maps differ only in the middle. */
const long = (middle: number): Json => ({ a: 'x'.repeat(60), m: middle, z: 'y'.repeat(60) });
const AWKWARD: readonly Json[] = [0, '', -1, 'a', [1, 2, 3], [], long(1), long(2), 2.5, 'null', { a: null }];

/** Draws the values to write: mostly new ones, and in some histories awkward or repeated ones, or nil. */
export function valuesOf(random: Random, { withNil = false } = {}): () => number {
  const awkward = random.chance(0.4) ? random.shuffle([...AWKWARD, ...(withNil ? [null] : [])]) : [];
  const repeats = random.pick([0, 0, 0.3]);
  const drawn: Json[] = [];
  return () => {
    if (drawn.length === 0 || !random.chance(repeats))
      drawn.push(drawn.length < awkward.length ? (awkward[drawn.length] ?? null) : drawn.length + 1);
    else drawn.push(random.pick(drawn));
    // Vocabularies know only numbers and texts, but files have any values.
    return drawn.at(-1) as number;
  };
}

/** One object without a key, or one or two with keys. */
export const keysOf = (random: Random): readonly { readonly key?: number | string }[] =>
  random.pick([[{}], [{}], [{ key: 0 }], [{ key: 1 }, { key: '1' }]]);

/** The state of each object, which is created at its first use. */
export function statesOf<S>(create: () => S): (name: unknown) => S {
  const states = new Map<unknown, S>();
  return (name) => {
    const state = states.get(name) ?? create();
    states.set(name, state);
    return state;
  };
}
