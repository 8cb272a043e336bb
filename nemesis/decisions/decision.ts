/**
 * Reads recorded decisions: whether the last fault is still active, and typed fields of the decision's JSON value.
 * Throws if a field is missing or has the wrong type, for example in an edited history. There are no default values,
 * because a replay must inject exactly the recorded fault.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Random } from '../../harness/core/random.ts';
import { type Fields, fieldsIn, stepOf } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';

/**
 * Returns the previous decision if its fault is still active. Undefined means that the next decision starts a fault.
 */
export function inForce(previous: FaultOp | undefined): FaultOp | undefined {
  return previous !== undefined && isStop(previous) ? undefined : previous;
}

export const isStop = (op: FaultOp): boolean => stepOf(op.f).phase === 'stop';

/** `partition` for `partition:bridge`. */
export const familyOf = (name: string): string => (name.includes(':') ? name.slice(0, name.indexOf(':')) : name);

/**
 * The `next` of a nemesis that starts and stops its fault in turn. `draw` returns the fields of a start, and the stop
 * repeats those that `repeated` names.
 */
export function inTurns(
  name: string,
  draw: (view: ClusterView, random: Random) => Fields,
  repeated = ['nodes'],
): Nemesis['next'] {
  return (view, previous, random) => {
    const current = inForce(previous);
    const fields = current
      ? Object.fromEntries(
          repeated.filter((field) => field in fieldsOf(current)).map((field) => [field, fieldsOf(current)[field]]),
        )
      : draw(view, random);
    return { f: `${current ? 'stop' : 'start'}-${familyOf(name)}`, value: { nemesis: name, ...fields } };
  };
}

/** Reads a field that must be one of these words. `what` names them in the error. */
export function wordOf<Word extends string>(op: FaultOp, field: string, words: readonly Word[], what: string): Word {
  const word = words.find((known) => known === textOf(op, field));
  if (word === undefined) throw new Error(`the decision ${op.f} names no ${what}: ${JSON.stringify(op.value)}`);
  return word;
}

export function textOf(op: FaultOp, field: string): string {
  const text = fieldsOf(op)[field];
  return typeof text === 'string' ? text : throwMissing(op, `text "${field}"`);
}

export function numberOf(op: FaultOp, field: string): number {
  const number = fieldsOf(op)[field];
  return typeof number === 'number' ? number : throwMissing(op, `number "${field}"`);
}

export function nodesOf(op: FaultOp, field = 'nodes'): readonly NodeId[] {
  return asStrings(fieldsOf(op)[field]) ?? throwMissing(op, `list of nodes "${field}"`);
}

/** Reads a map from a node to a list of nodes. */
export function nodesByNodeOf(op: FaultOp, field: string): Readonly<Record<NodeId, readonly NodeId[]>> {
  return byNode(op, field, asStrings);
}

/** Reads a map from a node or a parameter name to a number. */
export function numbersOf(op: FaultOp, field: string): Readonly<Record<NodeId, number>> {
  return byNode(op, field, (value) => (typeof value === 'number' ? value : undefined));
}

export function fieldsOf(op: FaultOp): Fields {
  return fieldsIn(op.value) ?? throwMissing(op, 'fields');
}

function byNode<T>(op: FaultOp, field: string, read: (value: Json | undefined) => T | undefined): Record<NodeId, T> {
  const fields = fieldsIn(fieldsOf(op)[field]) ?? throwMissing(op, `"${field}" by node`);
  return Object.fromEntries(
    Object.entries(fields).map(([node, value]) => [
      node,
      read(value) ?? throwMissing(op, `valid "${field}" for ${node}`),
    ]),
  );
}

function asStrings(value: Json | undefined): readonly string[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const strings = value.filter((item): item is string => typeof item === 'string');
  return strings.length === value.length ? strings : undefined;
}

function throwMissing(op: FaultOp, what: string): never {
  throw new Error(`the decision ${op.f} has no ${what} in its value ${JSON.stringify(op.value)}`);
}
