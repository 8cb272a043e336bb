/**
 * Models of registers: `register` has reads and writes, and `casRegister` has compare-and-set as well. They begin at
 * null, with one register per key. A write or a cas may also answer what it found.
 */

import type { Operation } from '../../histories/op.ts';
import {
  type ExistenceOps,
  type Previous,
  previousIn,
  type RegisterOps,
  type RegisterValue,
} from '../../histories/vocabularies.ts';
import type { Model } from './model.ts';
import { describeOperation, partitionByKey, scalarText, tag } from './texts.ts';

export type ReadWriteOps = Pick<RegisterOps, 'read' | 'write'>;

export const register: Model<ReadWriteOps, RegisterValue> = {
  name: 'register',
  summary: 'A register with reads and writes; it begins at null.',
  fs: ['read', 'write'],
  init: () => null,
  step,
  key: tag,
  partition: partitionByKey,
  operationClass: registerClass,
  readonly: neverChanges,
  overwrites,
  requires,
  produces,
  describe: describeRegisterOperation,
  describeState: scalarText,
};

/** `exists` is true unless the register is null: before the first write, or after a removal. */
export const registerWithExists: Model<ExistenceOps, RegisterValue> = {
  name: 'register with exists',
  summary: 'A register with reads and writes, which also says whether it has a value; it begins at null.',
  fs: ['read', 'write', 'exists'],
  init: () => null,
  step(state, operation) {
    if (operation.f !== 'exists') return register.step(state, operation);
    return operation.outcome === 'info' || operation.output.exists === (state !== null) ? [state] : [];
  },
  key: tag,
  partition: partitionByKey,
  readonly: ({ f }) => f !== 'write',
  overwrites: (operation) => operation.f !== 'exists' && overwrites(operation),
  requires(operation) {
    if (operation.f !== 'exists') return register.requires?.(operation);
    return operation.outcome === 'ok' && !operation.output.exists ? tag(null) : undefined;
  },
  produces: (operation) => (operation.f === 'write' ? tag(operation.input.value) : undefined),
  describe(operation) {
    if (operation.f !== 'exists') return describeRegisterOperation(operation);
    return describeOperation(operation, '', operation.outcome === 'ok' ? String(operation.output.exists) : '?');
  },
  describeState: scalarText,
};

/**
 * `cas from to` replaces the value if it equals `from`, and returns whether it did. A refused cas is an observation:
 * the value was a different one. A cas of unknown outcome may have been applied.
 */
export const casRegister: Model<RegisterOps, RegisterValue> = {
  name: 'cas-register',
  summary: 'A register with reads, writes and compare-and-set; it begins at null.',
  fs: ['read', 'write', 'cas'],
  init: () => null,
  step,
  key: tag,
  partition: partitionByKey,
  operationClass: registerClass,
  readonly: neverChanges,
  overwrites,
  requires,
  produces,
  avoids: (operation) =>
    operation.f === 'cas' && wasRefused(operation) && !previousOf(operation) ? tag(operation.input.from) : undefined,
  describe: describeRegisterOperation,
  describeState: scalarText,
};

function step(state: RegisterValue, operation: Operation<RegisterOps>): readonly RegisterValue[] {
  if (operation.f === 'read')
    return operation.outcome === 'info' || isSame(operation.output.value, state) ? [state] : [];
  const previous = previousOf(operation);
  if (previous !== undefined && !agreesWith(previous, state)) return [];
  if (operation.f === 'write') return [operation.input.value];
  const matches = isSame(state, operation.input.from);
  // A refused cas has no effect, and an operation of unknown outcome need not be placed.
  if (wasRefused(operation)) return matches ? [] : [state];
  return matches ? [operation.input.to] : [];
}

/** Undefined unless the operation is a write or a cas that says what it found. */
export function previousOf(operation: Operation<RegisterOps>): Previous | undefined {
  return operation.f !== 'read' && operation.outcome === 'ok' ? previousIn(operation.output) : undefined;
}

const agreesWith = ({ found, existed }: Previous, state: RegisterValue): boolean =>
  (found === undefined || isSame(found, state)) && (existed === undefined || existed === (state !== null));

/** The only value at which the operation is legal. Undefined if there are several, or if its answers contradict each other. */
export function valueSeenBy(operation: Operation<RegisterOps>): RegisterValue | undefined {
  if (operation.f === 'read') return operation.outcome === 'ok' ? operation.output.value : undefined;
  const expected = operation.f === 'cas' && !wasRefused(operation) ? operation.input.from : undefined;
  const previous = previousOf(operation);
  if (previous === undefined) return expected;
  const { found = previous.existed ? expected : null } = previous;
  return found !== undefined && step(found, operation).length > 0 ? found : undefined;
}

function overwrites(operation: Operation<RegisterOps>): boolean {
  return operation.f === 'write' && previousOf(operation) === undefined;
}

function requires(operation: Operation<RegisterOps>): string | undefined {
  const seen = valueSeenBy(operation);
  return seen === undefined ? undefined : tag(seen);
}

function produces(operation: Operation<RegisterOps>): string | undefined {
  if (operation.f === 'read' || neverChanges(operation)) return undefined;
  return tag(operation.f === 'write' ? operation.input.value : operation.input.to);
}

/** Agrees with `tag`, by which the search tells states apart: vectors and maps are equal if their contents are. */
const isSame = (one: RegisterValue, other: RegisterValue): boolean =>
  one === other || (typeof one === 'object' && typeof other === 'object' && tag(one) === tag(other));

function neverChanges(operation: Operation<RegisterOps>): boolean {
  if (operation.f === 'read') return true;
  if (operation.f === 'cas') return wasRefused(operation) || isSame(operation.input.from, operation.input.to);
  const seen = valueSeenBy(operation);
  return seen !== undefined && isSame(seen, operation.input.value);
}

function wasRefused(operation: Operation<RegisterOps>): boolean {
  return operation.f === 'cas' && operation.outcome === 'ok' && !operation.output.applied;
}

function registerClass(operation: Operation<RegisterOps>): string | number {
  const previous = previousOf(operation);
  if (previous === undefined) return plainClass(operation);
  const { found, existed } = previous;
  return JSON.stringify([plainClass(operation), existed, found !== undefined && tag(found)]);
}

/** A write or cas of unknown outcome has the class of a successful one, because its effect is the same. */
function plainClass(operation: Operation<RegisterOps>): string | number {
  switch (operation.f) {
    case 'read':
      return operation.outcome === 'ok' ? classNamed('r', 0, operation.output.value) : 'r?';
    case 'write':
      return classNamed('w', 1, operation.input.value);
    case 'cas': {
      const { from, to } = operation.input;
      if (operation.outcome === 'ok' && !operation.output.applied) return classNamed('n', 2, from);
      return classNamed('c', 3, from, to);
    }
  }
}

const SMALL = 2 ** 14;

/**
 * The name of a class. It is a number if the values are small whole numbers, because numbers are cheaper than texts.
 */
function classNamed(
  letter: string,
  kind: 0 | 1 | 2 | 3,
  first: RegisterValue,
  second: RegisterValue = 0,
): string | number {
  if (isSmall(first) && isSmall(second)) return (first * SMALL + second) * 4 + kind;
  return `${letter}${tag(first)} ${tag(second)}`;
}

const isSmall = (value: RegisterValue): value is number =>
  typeof value === 'number' && value >= 0 && value < SMALL && (value | 0) === value;

export function describeRegisterOperation(operation: Operation<RegisterOps>): string {
  const previous = previousText(previousOf(operation) ?? {});
  switch (operation.f) {
    case 'read':
      return describeOperation(operation, '', operation.outcome === 'ok' ? scalarText(operation.output.value) : '?');
    case 'write':
      return describeOperation(operation, scalarText(operation.input.value), previous);
    case 'cas': {
      const { from, to } = operation.input;
      const applied = operation.outcome === 'ok' && operation.output.applied;
      return describeOperation(
        operation,
        `${scalarText(from)} to ${scalarText(to)}`,
        `${applied ? 'applied' : 'not applied'}${previous && `, ${previous}`}`,
      );
    }
  }
}

/** `found 3`, `found no value`, or the empty text. */
export function previousText({ found, existed }: Previous): string {
  const ofExisted = existed === undefined ? '' : `found ${existed ? 'a' : 'no'} value`;
  if (found === undefined) return ofExisted;
  return `found ${scalarText(found)}${existed === (found === null) ? `, yet ${ofExisted}` : ''}`;
}
