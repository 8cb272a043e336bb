/** Caches for pure functions that a run calls at each event with the same few arguments. */

const MAX_RESULTS = 1_000;

/** Keeps the results of a pure function. A full cache is emptied, so arguments with data cannot fill the memory. */
export function memoized<K, V extends NonNullable<unknown>>(compute: (key: K) => V): (key: K) => V {
  const results = new Map<K, V>();
  return (key) => {
    const known = results.get(key);
    if (known !== undefined) return known;
    if (results.size === MAX_RESULTS) results.clear();
    const result = compute(key);
    results.set(key, result);
    return result;
  };
}

/** The same text as the name of a property. V8 keeps one copy of each such name, and compares them by address. */
export const interned = (text: string): string => Object.keys({ [text]: true })[0] ?? text;
