/**
 * Writes histories for checkers in other languages, as 32-bit little-endian words. The header has a magic number, the
 * number of operations and the number of texts. Each operation has seven words: call, return (or -1), key, function, a,
 * b, output. Then follows each text with its length in bytes and its UTF-8 bytes. Values are numbered in the order in
 * which they occur, and 0 is the initial value. Strings are indices of texts. Reads with an unknown outcome are left
 * out.
 */
import { Buffer } from 'node:buffer';
import { UserError } from '../../harness/core/errors.ts';
import type { Operation } from '../../histories/op.ts';
import type { KvOps, QueueOps, RegisterOps, StackOps } from '../../histories/vocabularies.ts';
import type { OwnOps } from '../own-models/objects.ts';

const MAGIC = 0x54534948;
const HEADER_WORDS = 3;
const OPERATION_WORDS = 7;
const NEVER_RETURNED = -1;
const EMPTY = -1;

/** Key, function, a, b and output. Undefined for an operation that is left out. */
type Words = readonly [key: number, f: number, a: number, b: number, output: number] | undefined;

class Numbering<T> {
  readonly #numbers = new Map<T, number>();

  of(value: T): number {
    const number = this.#numbers.get(value) ?? this.#numbers.size;
    this.#numbers.set(value, number);
    return number;
  }

  get all(): readonly T[] {
    return [...this.#numbers.keys()];
  }
}

/** Maps the names of our models to those of the peer. */
const peerModels: { readonly [model: string]: string } = {
  register: 'register',
  'cas-register': 'register',
  kv: 'kv',
  'kv-map': 'kv-map',
  'fifo-queue': 'queue',
  stack: 'stack',
};

export function peerModelOf(model: string): string | undefined {
  return Object.hasOwn(peerModels, model) ? peerModels[model] : undefined;
}

/** Encodes a history. The operations must have the vocabulary of the model. */
export function encodeForPeer(model: string, operations: readonly Operation[]): Uint8Array {
  // The compiler does not know the vocabulary, which depends on the name of the model.
  switch (peerModelOf(model)) {
    case 'register':
      return encodeRegister(operations as unknown as readonly Operation<RegisterOps>[]);
    case 'kv':
    case 'kv-map':
      return encodeKv(operations as unknown as readonly Operation<KvOps>[]);
    case 'queue':
      return encodeQueue(operations as unknown as readonly Operation<QueueOps>[]);
    case 'stack':
      return encodeStack(operations as unknown as readonly Operation<StackOps>[]);
    default:
      throw new UserError(`the peer does not support model ${model}; supported: ${Object.keys(peerModels).join(', ')}`);
  }
}

/** For the models of bench/own-models, whose first function is the read. */
export function encodeOwn(fs: readonly string[], operations: readonly Operation[]): Uint8Array {
  return encode(operations as readonly Operation<OwnOps>[], [], (operation) => {
    const { key, a, b } = operation.input;
    const f = fs.indexOf(operation.f);
    if (operation.outcome === 'ok') return [key, f, a, b, operation.output];
    return f === 0 ? undefined : [key, f, a, b, 0];
  });
}

function encodeRegister(operations: readonly Operation<RegisterOps>[]): Uint8Array {
  const keys = new Numbering<unknown>();
  const values = new Numbering<unknown>();
  values.of(null);
  return encode(operations, [], (operation) => {
    const key = keys.of(operation.input.key);
    const completed = operation.outcome === 'ok';
    if (operation.f === 'read') return completed ? [key, 0, 0, 0, values.of(operation.output.value)] : undefined;
    if (operation.f === 'write') return [key, 1, values.of(operation.input.value), 0, 0];
    const { from, to } = operation.input;
    return [key, 2, values.of(from), values.of(to), completed && operation.output.applied ? 1 : 0];
  });
}

function encodeKv(operations: readonly Operation<KvOps>[]): Uint8Array {
  const keys = new Numbering<string>();
  const texts = new Numbering<string>();
  const words = (operation: Operation<KvOps>): Words => {
    const key = keys.of(operation.input.key);
    switch (operation.f) {
      case 'get':
        return operation.outcome === 'ok' ? [key, 0, 0, 0, texts.of(operation.output.value)] : undefined;
      case 'put':
        return [key, 1, texts.of(operation.input.value), 0, 0];
      case 'append':
        return [key, 2, texts.of(operation.input.value), 0, 0];
      default:
        throw new Error(`the peer does not support ${operation.f}`);
    }
  };
  // Collect all texts first, because the header has their number.
  for (const operation of operations) words(operation);
  return encode(operations, texts.all, words);
}

function encodeQueue(operations: readonly Operation<QueueOps>[]): Uint8Array {
  return encode(operations, [], (operation) => {
    if (operation.f === 'enqueue') return [0, 0, Number(operation.input.value), 0, 0];
    return [0, 1, 0, 0, operation.outcome === 'ok' ? Number(operation.output.value ?? EMPTY) : 0];
  });
}

function encodeStack(operations: readonly Operation<StackOps>[]): Uint8Array {
  return encode(operations, [], (operation) => {
    if (operation.f === 'push') return [0, 0, Number(operation.input.value), 0, 0];
    return [0, 1, 0, 0, operation.outcome === 'ok' ? Number(operation.output.value ?? EMPTY) : 0];
  });
}

function encode<O extends Operation>(
  operations: readonly O[],
  texts: readonly string[],
  wordsOf: (operation: O) => Words,
): Uint8Array {
  const words = new Int32Array(HEADER_WORDS + OPERATION_WORDS * operations.length);
  let count = 0;
  for (const operation of operations) {
    const some = wordsOf(operation);
    if (some === undefined) continue;
    const end = operation.outcome === 'ok' ? operation.return : NEVER_RETURNED;
    words.set([operation.call, end, ...some], HEADER_WORDS + OPERATION_WORDS * count++);
  }
  words.set([MAGIC, count, texts.length]);
  const used = words.subarray(0, HEADER_WORDS + OPERATION_WORDS * count);
  const encoded = texts.map((text) => {
    const bytes = Buffer.from(text, 'utf8');
    return Buffer.concat([new Uint8Array(Int32Array.of(bytes.length).buffer), bytes]);
  });
  return Buffer.concat([new Uint8Array(used.buffer, used.byteOffset, used.byteLength), ...encoded]);
}
