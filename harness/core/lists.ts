/** Searches, groups, sums by name, the median, and arrays that grow. */

/** The length of the beginning of a sorted list in which the condition holds. No later element may meet it. */
export function countWhile<T>(sorted: ArrayLike<T>, holds: (one: T) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(sorted[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first result of `find` that is not undefined. */
export function firstOf<T, R>(all: readonly T[], find: (one: T) => R | undefined): R | undefined {
  for (const one of all) {
    const found = find(one);
    if (found !== undefined) return found;
  }
  return undefined;
}

export function addTo<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}

type Named<T> = { readonly [name: string]: T };

/** Adds up the values of each name. */
export function merged<T>(all: readonly Named<T>[], add: (a: T, b: T) => T): Named<T> {
  const sums = new Map<string, T>();
  for (const [name, value] of all.flatMap((one) => Object.entries(one))) {
    const sum = sums.get(name);
    sums.set(name, sum === undefined ? value : add(sum, value));
  }
  return Object.fromEntries(sums);
}

/** Of an even number of values, the mean of both in the middle. NaN without values. */
export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const at = (index: number): number => sorted[Math.floor(index)] ?? Number.NaN;
  return (at((sorted.length - 1) / 2) + at(sorted.length / 2)) / 2;
}

/** A copy with twice the length. */
export function doubled(old: Int32Array): Int32Array<ArrayBuffer> {
  const wider = new Int32Array(2 * old.length);
  wider.set(old);
  return wider;
}

export function isSameList<T>(one: readonly T[] | undefined, other: readonly T[] | undefined): boolean {
  if (one === undefined || other === undefined || one.length !== other.length) return one === other;
  for (let i = 0; i < one.length; i++) if (one[i] !== other[i]) return false;
  return true;
}
