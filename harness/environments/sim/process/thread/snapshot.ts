/**
 * Records objects, and undoes later changes to them. It follows properties and prototypes, but calls no getter, and
 * cannot see private fields and the variables of closures.
 */
import { types } from 'node:util';

// A program may replace these, too.
const {
  defineProperty,
  deleteProperty,
  getOwnPropertyDescriptor,
  getPrototypeOf,
  isExtensible,
  ownKeys,
  setPrototypeOf,
} = Reflect;

interface Recorded {
  readonly prototype: object | null;
  readonly wasExtensible: boolean;
  readonly properties: ReadonlyMap<string | symbol, PropertyDescriptor>;
}

export class Snapshot {
  readonly #objects = new Map<object, Recorded>();
  readonly #maps = new Map<Map<unknown, unknown>, readonly [unknown, unknown][]>();
  readonly #ignored: ReadonlySet<string | symbol>;

  /** Properties with the names in `ignored` are neither followed nor restored. */
  constructor(ignored: readonly (string | symbol)[] = []) {
    this.#ignored = new Set(ignored);
  }

  /** Records the value and all objects that it leads to, unless they were recorded before. Returns the value. */
  add<T>(root: T): T {
    const waiting: unknown[] = [root];
    for (const object of waiting) {
      if (!isObject(object) || this.#objects.has(object) || ArrayBuffer.isView(object)) continue;
      const prototype = getPrototypeOf(object);
      const properties = new Map<string | symbol, PropertyDescriptor>();
      for (const name of ownKeys(object)) {
        const property = this.#ignored.has(name) ? undefined : getOwnPropertyDescriptor(object, name);
        if (property === undefined) continue;
        properties.set(name, property);
        waiting.push(property.value);
      }
      waiting.push(prototype);
      this.#objects.set(object, { prototype, properties, wasExtensible: isExtensible(object) });
      if (types.isMap(object)) this.#maps.set(object as Map<unknown, unknown>, [...object]);
    }
    return root;
  }

  /** Returns false if a change cannot be undone, such as `Object.freeze`. */
  restore(): boolean {
    for (const [object, recorded] of this.#objects) if (!this.#restoreOne(object, recorded)) return false;
    for (const [map, entries] of this.#maps) {
      map.clear();
      for (const [key, value] of entries) map.set(key, value);
    }
    return true;
  }

  #restoreOne(object: object, { prototype, properties, wasExtensible }: Recorded): boolean {
    if (isExtensible(object) !== wasExtensible) return false;
    if (getPrototypeOf(object) !== prototype && !setPrototypeOf(object, prototype)) return false;
    for (const name of ownKeys(object)) {
      if (!properties.has(name) && !this.#ignored.has(name) && !deleteProperty(object, name)) return false;
    }
    // Only what has changed is written, because a write makes V8 discard optimized code.
    for (const [name, property] of properties) {
      if (!isSame(property, getOwnPropertyDescriptor(object, name)) && !defineProperty(object, name, property))
        return false;
    }
    return true;
  }
}

const isObject = (value: unknown): value is object =>
  typeof value === 'function' || (typeof value === 'object' && value !== null);

const isSame = (a: PropertyDescriptor, b: PropertyDescriptor | undefined): boolean =>
  b !== undefined &&
  Object.is(a.value, b.value) &&
  a.get === b.get &&
  a.set === b.set &&
  a.writable === b.writable &&
  a.enumerable === b.enumerable &&
  a.configurable === b.configurable;
