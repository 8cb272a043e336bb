/**
 * Undoes changes to the settings of Node.js, such as `events.defaultMaxListeners`. Modules keep them in variables, where
 * a snapshot does not see them.
 */

type Call = (...values: unknown[]) => unknown;

/** For each module: the settings with a pair of functions `getNAME` and `setNAME`, and their first arguments. */
const PAIRS: { readonly [module: string]: readonly (readonly [name: string, ...first: unknown[]])[] } = {
  stream: [
    ['DefaultHighWaterMark', false],
    ['DefaultHighWaterMark', true],
  ],
  net: [['DefaultAutoSelectFamily'], ['DefaultAutoSelectFamilyAttemptTimeout']],
  dns: [['DefaultResultOrder']],
  'dns/promises': [['DefaultResultOrder']],
};

export class NodeSettings {
  /** For settings that are always written back. */
  readonly #restores: (() => void)[] = [];
  /** For the assignments of the present process, in their order. */
  readonly #undos: (() => void)[] = [];
  readonly #watched = new Set<object>();

  /** Records the settings of a built-in module, unless they were recorded before. */
  addModule(id: string, exports: object): void {
    for (const [name, ...first] of PAIRS[id] ?? []) {
      const [get, set]: (Call | undefined)[] = [Reflect.get(exports, `get${name}`), Reflect.get(exports, `set${name}`)];
      if (get === undefined || set === undefined || this.#watched.has(exports)) continue;
      const value = get(...first);
      this.#restores.push(() => set(...first, value));
    }
    if (id === 'events' && !this.#watched.has(exports)) {
      // `events.setMaxListeners` changes it without an assignment.
      const value: unknown = Reflect.get(exports, 'defaultMaxListeners');
      this.#restores.push(() => Reflect.set(exports, 'defaultMaxListeners', value));
    }
    this.watchSetters(exports);
  }

  /** Notes each assignment to a property of the object that has a setter, such as `http.globalAgent`. */
  watchSetters(owner: object): void {
    if (this.#watched.has(owner)) return;
    this.#watched.add(owner);
    for (const [name, { get, set, configurable }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (get === undefined || set === undefined || !configurable) continue;
      const undos = this.#undos;
      Object.defineProperty(owner, name, {
        set(this: object, value: unknown) {
          const before: unknown = get.call(this);
          set.call(this, value);
          undos.push(() => set.call(this, before));
        },
      });
    }
  }

  restore(): void {
    for (const undo of this.#undos.splice(0).reverse()) undo();
    for (const restore of this.#restores) restore();
    this.#undos.length = 0;
  }
}
