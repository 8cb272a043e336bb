/**
 * Writes a history as Jepsen's EDN, one map per line, for Knossos, Elle and similar tools. Registers, transactions,
 * maps of strings, queues, counters and grow-only sets are written as Jepsen does. Other vocabularies are written as
 * the EDN form of their JSON. Jepsen's format has no place for two facts: whether a failed cas found another value or
 * did not happen, and whether a read of nil found an unset register or an unknown value. The extra field `:observed`
 * stores them; other tools ignore it.
 */
import { isObject, type Json, type JsonObject, stringifyJson } from '../../harness/core/json.ts';
import type { Op, Vocabulary } from '../op.ts';
import { isEdnText, tellsPrevious } from '../vocabularies.ts';
import { isKv, kvDialect } from './dialects/registers.ts';

/** Writes a history in Jepsen's EDN format. */
export function encodeEdn<V extends Vocabulary>(history: readonly Op<V>[]): string {
  // A cas with a key can belong to a register or to a map.
  const isPlain = history.some((op) => op.process !== 'nemesis' && (!JEPSEN_FUNCTIONS.has(op.f) || tellsPrevious(op)));
  const isMap = !isPlain && isKv(history);
  return history.map((op) => `${encodeEvent(op as unknown as Op, { isMap, isPlain })}\n`).join('');
}

/**
 * The functions with a Jepsen format. If a history has any other function, all of its events are written as plain EDN.
 */
const JEPSEN_FUNCTIONS: ReadonlySet<string> = new Set(
  ['read', 'write', 'cas', 'txn', 'transfer', 'enqueue', 'dequeue', 'add', 'acquire', 'release'].concat(kvDialect.fs),
);

interface EncodeOptions {
  readonly isMap: boolean;
  readonly isPlain: boolean;
}

function encodeEvent(op: Op, { isMap, isPlain }: EncodeOptions): string {
  const value = isPlain || op.process === 'nemesis' ? ednOf(op.value) : jepsenValue(op.f, op.value);
  const type = !isPlain && op.type === 'ok' && isObject(op.value) && op.value.applied === false ? 'fail' : op.type;
  const fields = [
    `:process ${op.process === 'nemesis' ? ':nemesis' : op.process}`,
    `:type :${type}`,
    `:f ${name(op.f)}`,
    ...(isMap && isKeyed(op) ? [`:key ${ednOf(op.value.key)}`, `:value ${kvValue(op)}`] : [`:value ${value}`]),
    `:time ${op.time}`,
    `:index ${op.index}`,
    ...(isPlain ? [] : observedField(op)),
    ...((op.type === 'fail' || op.type === 'info') && op.error !== undefined ? [`:error ${ednOf(op.error)}`] : []),
  ];
  return `{${fields.join(', ')}}`;
}

/** Marks events that observed a value, because Jepsen writes them like operations that did not happen. */
function observedField({ type, f, value }: Op): readonly string[] {
  if (f === 'cas' && type === 'fail') return [':observed false'];
  if (type !== 'ok' || !isObject(value)) return [];
  const isObservation = f === 'cas' ? value.applied === false : f === 'read' && value.value === null;
  return isObservation ? [':observed true'] : [];
}

function jepsenValue(f: string, value: Json): string {
  if (f === 'txn' && Array.isArray(value)) return `[${value.map(microOp).join(' ')}]`;
  if (!isObject(value)) return ednOf(value);
  if (Array.isArray(value.balances)) {
    const pairs = value.balances.map((pair) => (Array.isArray(pair) ? pair.map(ednOf).join(' ') : ednOf(pair)));
    return `{${pairs.join(', ')}}`;
  }
  const { key } = value;
  const withKey = (inner: string): string => (key === undefined ? inner : `[${ednOf(key)} ${inner}]`);
  if (f === 'cas') return withKey(`[${ednOf(value.from)} ${ednOf(value.to)}]`);
  if (f === 'add' && value.added === undefined) return withKey(ednOf(value.element ?? value.delta));
  if (f === 'read' && value.elements !== undefined) return withKey(ednOf(value.elements));
  return ['read', 'write', 'enqueue', 'dequeue'].includes(f) ? withKey(ednOf(value.value)) : ednOf(value);
}

function microOp(micro: Json): string {
  if (!Array.isArray(micro)) return ednOf(micro);
  const [f, key, value] = micro;
  const inner = Array.isArray(value) ? `[${value.map(txnValue).join(' ')}]` : txnValue(value);
  return `[${name(String(f))} ${txnValue(key)} ${inner}]`;
}

/** Transactions store values that JSON does not have as EDN text. Writes this text without quotes. */
function txnValue(value: Json | undefined): string {
  return typeof value === 'string' && isEdnText(value) ? value : ednOf(value);
}

type KeyedOp = Op & { readonly value: JsonObject };

function isKeyed(op: Op): op is KeyedOp {
  return kvDialect.fs.includes(op.f) && isObject(op.value) && typeof op.value.key === 'string';
}

function kvValue({ f, value }: KeyedOp): string {
  return f === 'cas' ? `[${ednOf(value.from)} ${ednOf(value.to)}]` : ednOf(value.value);
}

/** Writes a keyword if the text is a valid one, else a string. */
function name(text: string): string {
  return /^[a-zA-Z][\w.*+!?-]*$/.test(text) ? `:${text}` : JSON.stringify(text);
}

function ednOf(value: Json | undefined): string {
  if (value === null || value === undefined) return 'nil';
  if (Array.isArray(value)) return `[${value.map(ednOf).join(' ')}]`;
  // JSON and EDN have the same escape sequences.
  if (!isObject(value)) return stringifyJson(value);
  return `{${Object.entries(value)
    .map(([key, of]) => `${name(key)} ${ednOf(of)}`)
    .join(', ')}}`;
}
