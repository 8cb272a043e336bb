/**
 * Explains why a history is illegal: one or two sentences, and the witness for reports. Names the first operation that
 * no legal order can contain, the state after the longest legal order before it, and why the pending operations do not
 * help.
 */
import type { Json } from '../../harness/core/json.ts';
import { type Clock, clockOf } from '../../harness/core/time.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Model } from '../models/model.ts';
import { scalarText } from '../models/texts.ts';
import type { CoreProgress } from './core.ts';
import type { Limits } from './limits.ts';
import { outputOf, type StateSpace } from './states.ts';
import { witnessOf } from './witness.ts';

/** An operation as a report shows it. Operations of unknown outcome have no return. */
export type WitnessOperation = {
  readonly id: number;
  readonly process: number;
  readonly f: string;
  readonly input: Json;
  readonly output?: Json;
  readonly outcome: 'ok' | 'info';
  readonly call: number;
  readonly return?: number;
  readonly callTime: number;
  readonly returnTime?: number;
  readonly text: string;
};

export type Witness = {
  readonly key?: string;
  /** The id of the operation that no legal order contains. */
  readonly blocked: number;
  /** A small history that is illegal for the same reason as the whole one, in the order of calls. */
  readonly operations: readonly WitnessOperation[];
  /** Whether every operation that must happen is needed for the proof. */
  readonly minimal: boolean;
  /** The longest legal order before the failure: its length, its last operations, and the possible states after it. */
  readonly prefix: {
    readonly length: number;
    readonly last: readonly WitnessOperation[];
    readonly states: readonly string[];
  };
  /** The operations that were pending at the failure, and why they do not make the blocked operation legal. */
  readonly rejected: readonly { readonly operation: WitnessOperation; readonly why: string }[];
};

export interface Explanation {
  readonly because: string;
  readonly witness: Witness;
}

const MAX_PREFIX_OPERATIONS = 10;
const MAX_STATES_IN_SENTENCE = 3;

export async function explainSearch<V extends Vocabulary, S>(
  part: Part<V>,
  progress: CoreProgress,
  model: Model<V, S>,
  space: StateSpace<V, S>,
  limits: Limits,
): Promise<Explanation> {
  const { operations, key } = part;
  const show = (i: number): WitnessOperation => witnessOperationOf(at(operations, i), model);
  const blocked = at(operations, progress.blocked);
  const rejected = rejectedOperations(operations, progress, model, space);
  const states = [progress.state, ...progress.states.filter((state) => state !== progress.state)];
  const core = await witnessOf(operations, progress.blocked, space, limits);
  const shownOperations = core.operations.map((i) => at(operations, i));
  const before = model.begins?.preamble(operations[0]) ?? [];
  return {
    because:
      headlineOf(blocked, [...before, ...operations], shownOperations) ??
      `${describeBlocked(blocked, key, model, clockOf(shownOperations))} ${describeStates(states, progress.prefix.length, rejected.length - 1, space)}`,
    witness: {
      ...(key === undefined || key === '' ? {} : { key }),
      blocked: blocked.id,
      operations: core.operations.map(show),
      minimal: core.minimal,
      prefix: {
        length: progress.prefix.length,
        last: progress.prefix.slice(-MAX_PREFIX_OPERATIONS).map(show),
        states: states.map((state) => space.describe(state)),
      },
      rejected,
    },
  };
}

/**
 * Explains what an algorithm refuted. If a search found a minimal witness for the same part, its explanation is used.
 */
export function explainRefutation<V extends Vocabulary, S>(
  { operations, key }: Part<V>,
  refutation: { readonly because: string; readonly operations: readonly number[]; readonly isPartial?: boolean },
  model: Model<V, S>,
  searched: Explanation | undefined,
): Explanation {
  const named = refutation.operations.map((i) => at(operations, i)).sort((a, b) => a.call - b.call);
  const last = named.reduce((latest, one) => (one.outcome === 'ok' && one.return > latest.return ? one : latest), {
    id: named[0]?.id ?? 0,
    return: -Infinity,
  });
  // A part can have several violations, so the sentence and the operations must come from the same source.
  if (searched?.witness.minimal) return searched;
  return {
    because: key === undefined || key === '' ? refutation.because : `Key ${key}: ${refutation.because}`,
    witness: {
      ...(key === undefined || key === '' ? {} : { key }),
      blocked: last.id,
      operations: named.map((operation) => witnessOperationOf(operation, model)),
      minimal: refutation.isPartial !== true,
      prefix: searched?.witness.prefix ?? { length: 0, last: [], states: [] },
      rejected: searched?.witness.rejected ?? [],
    },
  };
}

function describeBlocked<V extends Vocabulary, S>(
  blocked: Operation<V>,
  key: string | undefined,
  model: Model<V, S>,
  clock: Clock,
): string {
  const where = [`operation ${blocked.id}`];
  if (key !== undefined && key !== '') where.push(`key ${key}`);
  if (clock.isTimed) {
    const [from, to] = [blocked.callTime, blocked.returnTime].map((time) => `${clock.instant(time)} ${clock.unit}`);
    where.push(`called at ${from}`, `returned at ${to}`);
  }
  return `No legal order of the operations explains ${textOf(blocked, model)} by client ${blocked.process} (${where.join(', ')}).`;
}

function describeStates<V extends Vocabulary, S>(
  states: readonly number[],
  placed: number,
  pending: number,
  space: StateSpace<V, S>,
): string {
  const some = states.slice(0, MAX_STATES_IN_SENTENCE).map((state) => space.describe(state));
  if (states.length > some.length) some.push('another value');
  const at = some.join(' or at ');
  const before =
    placed === 0
      ? `The object begins at ${at}.`
      : `${placed === 1 ? 'The operation' : `The ${placed} operations`} before it left the object at ${at}.`;
  if (pending === 0) return before;
  const others = pending === 1 ? 'The concurrent operation does' : `The ${pending} concurrent operations do`;
  return `${before} ${others} not explain it either.`;
}

function rejectedOperations<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  progress: CoreProgress,
  model: Model<V, S>,
  space: StateSpace<V, S>,
): Witness['rejected'] {
  const placed = new Set(progress.prefix);
  const blocked = at(operations, progress.blocked);
  const here = space.describe(progress.state);
  const rejected: { operation: WitnessOperation; why: string }[] = [];
  for (const [i, operation] of operations.entries()) {
    if (placed.has(i) || operation.call > blocked.return) continue;
    const next = space.step(progress.state, space.classOf(operation));
    let why = `changes the state to ${next < 0 ? '' : space.describe(next)}, where operation ${blocked.id} is illegal too`;
    if (next < 0) why = `is illegal while the state is ${here}`;
    else if (next === progress.state) why = `changes nothing while the state is ${here}`;
    rejected.push({ operation: witnessOperationOf(operation, model), why });
  }
  return rejected;
}

export function witnessOperationOf<V extends Vocabulary>(
  operation: Operation<V>,
  model: Pick<Model<V, unknown>, 'describe'>,
): WitnessOperation {
  const output = outputOf(operation);
  return {
    id: operation.id,
    process: operation.process,
    f: operation.f,
    input: operation.input,
    ...(output === undefined ? {} : { output }),
    outcome: operation.outcome,
    call: operation.call,
    callTime: operation.callTime,
    // JSON has no Infinity.
    ...(Number.isFinite(operation.return) ? { return: operation.return, returnTime: operation.returnTime } : {}),
    text: textOf(operation, model),
  };
}

/** An error in `describe` must not hide the verdict. */
function textOf<V extends Vocabulary>(operation: Operation<V>, model: Pick<Model<V, unknown>, 'describe'>): string {
  try {
    return model.describe(operation);
  } catch {
    return operation.f;
  }
}

function at<V extends Vocabulary>(operations: readonly Operation<V>[], i: number): Operation<V> {
  const operation = operations[i];
  if (operation === undefined) throw new RangeError(`no operation at ${i}`);
  return operation;
}

type Fields = { readonly [name: string]: Json | undefined };

/**
 * Returns a first sentence that names a well-known kind of violation, such as a stale read, a value that was never written,
 * or two holders of a lock. Returns undefined if no such kind is evident from the operations. `operations` are all
 * operations on the object, and those that created its initial state. `witness` are the few that the report shows.
 */
function headlineOf<V extends Vocabulary>(
  blocked: Operation<V>,
  operations: readonly Operation<V>[],
  witness: readonly Operation<V>[],
): string | undefined {
  // Every vocabulary is a Vocabulary, but the compiler cannot see this through the mapped type.
  const context = { operations, witness, clock: clockOf(witness) } as unknown as HeadlineContext;
  return headlineFor(blocked as unknown as Operation, context);
}

interface HeadlineContext {
  readonly operations: readonly Operation[];
  readonly witness: readonly Operation[];
  readonly clock: Clock;
}

function headlineFor(blocked: Operation, context: HeadlineContext): string | undefined {
  const { operations, clock } = context;
  if (blocked.outcome !== 'ok') return undefined;
  const output = outputFieldsOf(blocked);
  if ((blocked.f === 'read' || blocked.f === 'get') && 'value' in output) {
    return readHeadline(blocked, output.value ?? null, context);
  }
  if (blocked.f === 'dequeue' || blocked.f === 'pop' || blocked.f === 'poll') {
    return takeHeadline(blocked, output.value ?? null, context);
  }
  if (blocked.f === 'generate') {
    const first = operations.find(
      (one) => one !== blocked && one.outcome === 'ok' && outputFieldsOf(one).id === output.id,
    );
    const clients = [first, blocked].map((one) => `client ${one?.process}`).join(' and to ');
    return first && `${valueText(output.id ?? null)} was handed out twice: to ${clients}.`;
  }
  if (blocked.f === 'cas') return casHeadline(blocked, context);
  if (blocked.f === 'acquire') return acquireHeadline(blocked, operations, clock);
  return undefined;
}

const REGISTER_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get', 'write', 'put', 'cas']);

function readHeadline(
  read: Operation,
  value: Json,
  { operations, witness, clock }: HeadlineContext,
): string | undefined {
  // If operations add or append, no single write produces the value of a read.
  if (!operations.every(({ f }) => REGISTER_FUNCTIONS.has(f))) return undefined;
  const saw = `client ${read.process} read ${valueText(value)}${fromKey(read)}`;
  const writes = operations.filter((operation) => writtenValue(operation) !== undefined);
  const sources = writes.filter((write) => writtenValue(write) === value);
  const known = sources.filter(({ call }) => call <= read.return);
  if (value !== null && known.length === 0) {
    const alike = writes.map(writtenValue).find((written) => differsInType(written, value));
    if (alike !== undefined) {
      const [read, wrote] = [typeText(value), typeText(alike)];
      return `${capitalize(saw)}, but ${valueText(alike)} had been written: they differ in type alone, ${read} and ${wrote}.`;
    }
    return `${capitalize(saw)}, ${sources.length > 0 ? 'before anybody had written it' : 'which nobody had written'}.`;
  }
  // A read is stale if all writes of its value had ended before another write began, and that write ended before the
  // read began.
  const haveEnded = known.every(({ outcome }) => outcome === 'ok');
  const sourcesEnd = Math.max(-1, ...known.map((write) => write.return));
  const missing = writes
    .filter((write) => write.outcome === 'ok' && write.return < read.call && write.call > sourcesEnd)
    .sort((a, b) => a.return - b.return);
  const newer = missing.findLast((write) => witness.includes(write)) ?? missing.at(-1);
  if (!haveEnded || newer === undefined) return undefined;
  const missed = valueText(writtenValue(newer) ?? null);
  const earlier = clock.isTimed ? `${clock.length(read.callTime - newer.returnTime)} earlier` : 'before';
  return `Stale read: ${saw}, but ${missed} had been written ${earlier}.`;
}

/**
 * Two clients have replaced the same value, although it was in the register only once. This is what happens if a service
 * reads, compares and then writes.
 */
function casHeadline(cas: Operation, { operations, witness }: HeadlineContext): string | undefined {
  if (!operations.every(({ f }) => REGISTER_FUNCTIONS.has(f))) return undefined;
  const fromOf = (operation: Operation): Json => inputFieldsOf(operation).from ?? null;
  const from = fromOf(cas);
  const hasReplaced = (one: Operation): boolean =>
    one.f === 'cas' && outputFieldsOf(one).applied === true && fromOf(one) === from && inputFieldsOf(one).to !== from;
  const other = witness.find((one) => one !== cas && hasReplaced(one));
  const sources = operations.filter((one) => writtenValue(one) === from).length + (from === null ? 1 : 0);
  if (other === undefined || !hasReplaced(cas) || sources !== 1) return undefined;
  const [to, otherTo] = [cas, other].map((one) => valueText(inputFieldsOf(one).to ?? null));
  const clients = `clients ${cas.process} and ${other.process}`;
  return `Lost update: ${clients} both replaced ${valueText(from)}${fromKey(cas, ' in key ')}, by ${to} and by ${otherTo}.`;
}

/** Returns the value that an operation writes to a register, or undefined if it writes none. */
function writtenValue(operation: Operation): Json | undefined {
  const { f } = operation;
  const input = inputFieldsOf(operation);
  if (f === 'write' || f === 'put') return input.value;
  if (f !== 'cas') return undefined;
  return outputFieldsOf(operation).applied === false ? undefined : input.to;
}

function takeHeadline(take: Operation, value: Json, { operations, witness }: HeadlineContext): string | undefined {
  const takes = operations.filter(({ f }) => f === take.f);
  const puts = operations.filter((one) => one.f !== take.f && 'value' in inputFieldsOf(one));
  const putIn = (put: Operation): Json => inputFieldsOf(put).value ?? null;
  // Whether the value is certainly still there. A take of unknown outcome may have removed any value.
  const isStillThere = (put: Operation): boolean =>
    !takes.some(
      (one) => one.call <= take.return && (one.outcome === 'info' || outputFieldsOf(one).value === putIn(put)),
    );
  const place = take.f === 'dequeue' || take.f === 'poll' ? 'queue' : 'stack';
  const client = `Client ${take.process}`;
  if (value === null) {
    const left = witness.find((one) => puts.includes(one) && one.return < take.call && isStillThere(one));
    return left && `${client} found the ${place} empty, but ${valueText(putIn(left))} was in it.`;
  }
  const sources = puts.filter((put) => putIn(put) === value);
  const known = sources.filter(({ call }) => call <= take.return);
  const got = `${client} got ${valueText(value)}${fromKey(take)}`;
  if (known.length === 0) {
    return `${got}, ${sources.length > 0 ? 'before anybody had put it in' : 'which nobody had put in'}.`;
  }
  const [source] = known;
  if (source === undefined || known.length > 1) return undefined;
  const other = takes.find((one) => one !== take && one.return < take.call && outputFieldsOf(one).value === value);
  if (other !== undefined) return `${got}, but client ${other.process} had already taken it.`;
  if (take.f !== 'dequeue') return undefined;
  const older = witness.find((one) => puts.includes(one) && one.return < source.call && isStillThere(one));
  return older && `${got}, but ${valueText(putIn(older))} was in front of it in the queue.`;
}

function acquireHeadline(acquire: Operation, operations: readonly Operation[], clock: Clock): string | undefined {
  const answer = outputFieldsOf(acquire);
  if (answer.acquired === false || answer.token === null || 'permits' in answer) return undefined;
  const holder = operations
    .filter((one) => one.f === 'acquire' && one.outcome === 'ok' && one.return < acquire.call)
    .filter((one) => outputFieldsOf(one).acquired !== false && outputFieldsOf(one).token !== null)
    .sort((a, b) => a.return - b.return)
    .at(-1);
  // If a release may have happened in between, this simple explanation would be wrong.
  if (
    holder === undefined ||
    operations.some((one) => one.f === 'release' && one.call <= acquire.return && one.return >= holder.call)
  ) {
    return undefined;
  }
  const ownerOf = (one: Operation): string => valueText(inputFieldsOf(one).owner ?? null);
  const since = clock.isTimed ? `${clock.length(acquire.callTime - holder.returnTime)} earlier` : 'before';
  return `Two holders: the lock${fromKey(acquire, ' ')} was given to ${ownerOf(acquire)}, but ${ownerOf(holder)} had got it ${since} and never released it.`;
}

/** Inputs and outputs of custom models need not be objects. */
const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});
const inputFieldsOf = ({ input }: Operation): Fields => fieldsOf(input);
const outputFieldsOf = (operation: Operation): Fields => (operation.outcome === 'ok' ? fieldsOf(operation.output) : {});
const valueText = (value: Json): string => scalarText(value as string);

function fromKey(operation: Operation, before = ' from key '): string {
  const { key } = inputFieldsOf(operation);
  return key === undefined ? '' : `${before}${valueText(key)}`;
}

/** Values that look equal when printed, such as "83" and 83. */
function differsInType(a: Json | undefined, b: Json): boolean {
  if (a === undefined || typeof a === 'object' || typeof b === 'object') return false;
  return typeof a !== typeof b && String(a) === String(b);
}

function typeText(value: Json): string {
  return typeof value === 'string' ? 'a text' : typeof value === 'boolean' ? 'a boolean' : 'a number';
}

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export interface Part<V extends Vocabulary> {
  /** The result of the model's `partition`. Undefined if the history is checked as a whole. */
  readonly key: string | undefined;
  readonly operations: readonly Operation<V>[];
}
