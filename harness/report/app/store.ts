/** An observable value for the state that several components share, and hooks to use it. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

export class Observable<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    if (value === this.#value) return;
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Returns a function that removes the listener. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useObservable<T>(store: Observable<T>): T {
  const [, redraw] = useState(0);
  // A later effect would miss a change right after the first rendering.
  useLayoutEffect(() => store.subscribe(() => redraw((n) => n + 1)), [store]);
  return store.value;
}

/** The value of a promise; undefined until it resolves. `make` must be the same function in every call. */
export function usePromise<T>(make: () => Promise<T>): T | undefined {
  const [value, setValue] = useState<T>();
  useEffect(() => {
    let isWanted = true;
    void make().then((made) => {
      if (isWanted) setValue(() => made);
    });
    return () => {
      isWanted = false;
    };
  }, [make]);
  return value;
}
