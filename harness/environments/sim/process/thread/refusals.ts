/**
 * Refuses all names of Node.js that `known-names.ts` does not list as pure or simulated. Each gets a stand-in, which a
 * program may import, copy and test for. Only its use is refused. Known names stay untouched, so their calls cost nothing.
 */
import Module from 'node:module';
import type { Kernel } from './kernel.ts';
import { isConstant, isPrimitive, MODULES, type Names, namesBesides, OBJECTS, PURE_BINDINGS } from './known-names.ts';
import { around, type BuiltinModule, builtinModule, builtinModules, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

type Emitter = Pick<Kernel, 'emit'>;

/** Must be called after clocks and timers were replaced, because a look at a global can load a module. */
export function refuseUnknownNames(kernel: Emitter): void {
  for (const [label, known] of Object.entries(OBJECTS)) {
    for (const owner of known.find()) refuseMembers(kernel, label, owner, known);
  }
  refuseExports(kernel, hideInternalModules());
  around(process, 'binding', (_self, [name], call) =>
    PURE_BINDINGS.has(String(name)) ? call() : standIn(kernel, `process.binding('${name}')`, call()),
  );
}

/** Refuses each call of a function of this object that has one of the options. */
export function refuseOptions(kernel: Emitter, label: string, owner: object, options: readonly string[]): void {
  if (options.length === 0) return;
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
    if (typeof value !== 'function' || name === 'constructor') continue;
    around(owner, name, (_self, values, call) => {
      const isGiven = (option: string) =>
        values.some((one) => Object.hasOwn(Object(one), option) && Object(one)[option] !== undefined);
      const given = options.find(isGiven);
      return given === undefined ? call() : refuseCall(kernel, `${label}.${name} with the option ${given}`);
    });
  }
}

/** Only the harness needs `--expose-internals`. Returns the modules that a real process can load. */
function hideInternalModules(): readonly BuiltinModule[] {
  const registry = builtinModules();
  const names = Module.builtinModules.filter((name) => !name.startsWith('internal/'));
  const ids = names.map((name) => name.replace(/^node:/, ''));
  registry.setRealmAllowRequireByUsers([]);
  for (const id of ids) registry.allowRequireByUsers(id);
  replace(Module, { builtinModules: Object.freeze(names) });
  return ids.map(builtinModule);
}

/** Modules are checked when they have been loaded. One can bring another, as `stream` does with `stream.promises`. */
function refuseExports(kernel: Emitter, modules: readonly BuiltinModule[]): void {
  // Node.js does not load this module in a thread.
  const tracing = { createTracing: () => undefined, getEnabledCategories: () => undefined };
  Object.assign(builtinModule('trace_events'), { exports: tracing, loaded: true });
  const unchecked = new Set(modules);
  const checked = new WeakSet<object>();
  const checkLoaded = (): void => {
    for (const module of unchecked) {
      if (!module.loaded) continue;
      unchecked.delete(module);
      // `sys` is `util`, for example.
      if (!checked.has(module.exports)) checkModule(kernel, module);
      checked.add(module.exports);
    }
  };
  for (const module of modules) {
    module.compileForPublicLoader = () => {
      if (unchecked.has(module)) {
        module.compileForInternalLoader();
        checkLoaded();
      }
      return builtinModules().prototype.compileForPublicLoader.call(module);
    };
  }
  checkLoaded();
  around(process, 'getBuiltinModule', (_self, [id], call) => {
    const isKnown = call() !== undefined;
    return isKnown ? builtinModule(String(id).replace(/^node:/, '')).compileForPublicLoader() : undefined;
  });
}

function checkModule(kernel: Emitter, module: BuiltinModule): void {
  const { id, exports } = module;
  const known = MODULES[id] ?? 'refused';
  if (known === 'refused') module.exports = standIn(kernel, id, exports) as object;
  else {
    const fixed = refuseMembers(kernel, id, exports, known);
    if (fixed.length === 0) return;
    // Node.js does not let these change, so the program gets a copy of the module.
    const properties = Object.getOwnPropertyDescriptors(exports);
    module.exports = Object.create(Object.getPrototypeOf(exports), { ...properties, ...Object.fromEntries(fixed) });
  }
  module.module?.setExport('default', module.exports);
}

/** Returns the stand-ins of those members that cannot be replaced. */
function refuseMembers(kernel: Emitter, label: string, owner: object, { pure, simulated }: Names) {
  return namesBesides(owner, pure, simulated).flatMap((name) => {
    const { get, value, enumerable = false } = Object.getOwnPropertyDescriptor(owner, name) ?? {};
    const call = label === 'globalThis' ? name : `${label}.${name}`;
    const property = lazily(name, enumerable, (self) => standIn(kernel, call, get ? get.call(self) : value));
    if (Reflect.defineProperty(owner, name, property)) return [];
    // No copy can stand for these owners, so nothing would notice a use.
    if (label in OBJECTS || typeof owner === 'function') refuseCall(kernel, `${label} with the unknown member ${name}`);
    return [[name, property] as const];
  });
}

/** A property that a program can overwrite, as a polyfill or a tracer does. */
function lazily(name: PropertyKey, enumerable: boolean, make: (self: object) => unknown): PropertyDescriptor {
  const values = new WeakMap<object, unknown>();
  return {
    enumerable,
    configurable: true,
    get(this: object) {
      return values.getOrInsertComputed(this, make);
    },
    set(this: object, value: unknown) {
      Object.defineProperty(this, name, { value, enumerable, configurable: true, writable: true });
    },
  };
}

/** Has the members of the real value, which are stand-ins, too. A number or a text becomes an object that cannot be read. */
function standIn(kernel: Emitter, call: string, real: unknown): unknown {
  // Some callers use `new`, which an arrow function does not allow.
  function refused(): never {
    return refuseCall(kernel, call);
  }
  if (['number', 'bigint', 'string'].includes(typeof real)) return { [Symbol.toPrimitive]: refused, toJSON: refused };
  if (isPrimitive(real)) return real;
  const copy: object = typeof real === 'function' ? refused : {};
  if (typeof real === 'function') {
    Object.defineProperties(refused, { name: { value: real.name }, prototype: { value: real.prototype } });
  }
  let owner = Object(real);
  for (
    ;
    owner !== null && owner !== Object.prototype && owner !== Function.prototype;
    owner = Object.getPrototypeOf(owner)
  ) {
    for (const key of Reflect.ownKeys(owner)) {
      if (Object.hasOwn(copy, key) || key === Symbol.toStringTag) continue;
      const member = (): unknown => {
        const value = Reflect.get(Object(real), key);
        if (typeof key === 'symbol') return standIn(kernel, call, value);
        return isConstant(key, value) ? value : standIn(kernel, `${call}.${key}`, value);
      };
      Object.defineProperty(copy, key, lazily(key, Object.prototype.propertyIsEnumerable.call(real, key), member));
    }
  }
  return copy;
}
