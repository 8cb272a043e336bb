/** Access to the parts of Node.js that a simulated process gets in another form. */
import { createRequire } from 'node:module';

/** A module of Node.js, public or internal, as its own loader keeps it. */
export interface BuiltinModule {
  readonly id: string;
  readonly loaded: boolean;
  exports: object;
  /** Undefined until the module is loaded from outside of Node.js. */
  readonly exportKeys?: readonly string[];
  /** Undefined until `import` loads it. */
  readonly module?: { setExport(name: string, value: unknown): void };
  compileForInternalLoader(): object;
  compileForPublicLoader(this: BuiltinModule): object;
}

interface BuiltinModules {
  readonly map: ReadonlyMap<string, BuiltinModule>;
  readonly prototype: BuiltinModule;
  allowRequireByUsers(id: string): void;
  setRealmAllowRequireByUsers(ids: readonly string[]): void;
}

let registry: BuiltinModules | undefined;

/** The threads of simulated processes can reach it, because of `--expose-internals`. */
export function builtinModules(): BuiltinModules {
  registry ??= createRequire(import.meta.url)('internal/modules/helpers').loadBuiltinModule('fs')
    .constructor as BuiltinModules;
  return registry;
}

export function builtinModule(id: string): BuiltinModule {
  const module = builtinModules().map.get(id);
  if (module === undefined) throw new Error(`Node.js has no module ${id}`);
  return module;
}

/** Loads a module of `node:internal`. */
export const internalModule = <T>(name: string): T => builtinModule(`internal/${name}`).compileForInternalLoader() as T;

/** Loads a native part of Node.js. */
export const internalBinding = <T>(name: string): T =>
  internalModule<{ internalBinding(name: string): T }>('test/binding').internalBinding(name);

/** Replaces properties of Node's own modules and globals, which the compiler believes to be constant. */
export function replace(owner: object, replacements: { readonly [name: string]: unknown }): void {
  for (const [name, value] of Object.entries(replacements)) {
    const { enumerable = true } = Object.getOwnPropertyDescriptor(owner, name) ?? {};
    Object.defineProperty(owner, name, { value, enumerable, configurable: true, writable: true });
  }
}

/** The new function has the name, the length and the properties of the old one. */
export function around<Self>(
  owner: object,
  name: string,
  wrapper: (self: Self, values: readonly unknown[], call: (others?: readonly unknown[]) => unknown) => unknown,
): void {
  const real = Reflect.get(owner, name) as (...values: unknown[]) => unknown;
  const apply = (_real: unknown, self: Self, values: readonly unknown[]) =>
    wrapper(self, values, (others = values) => Reflect.apply(real, self, others));
  replace(owner, { [name]: new Proxy(real, { apply }) });
}
