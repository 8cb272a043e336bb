/** A context of `node:vm` has its own `Date` and `Math`. This gives it the simulated clock and random numbers. */
import vm from 'node:vm';
import type { Realm } from './clocks.ts';
import { around, replace } from './replace.ts';

/** Must be called after the random numbers were replaced. */
export function simulateContexts(replaceClocks: (realm: Realm) => void): void {
  const { random } = Math;
  const { Script, isContext } = vm;
  const { runInContext } = Script.prototype;
  const prepared = new WeakSet<object>();
  const prepare = (context: unknown): unknown => {
    if (Object(context) !== context || !isContext(Object(context)) || prepared.has(Object(context))) return context;
    prepared.add(Object(context));
    const [global, plain]: [Realm & { Math: Math }, object] = runInContext.call(
      new Script('[this, {}]'),
      Object(context),
    );
    // The program may have given the context other values for these names.
    const own = <T>(value: T) =>
      Object.prototype.isPrototypeOf.call(Object.getPrototypeOf(plain), Object(value)) ? value : undefined;
    const realm = { Date: own(global.Date), Intl: own(global.Intl), Temporal: own(global.Temporal) };
    replaceClocks(realm);
    if (realm.Date !== undefined) replace(global, { Date: realm.Date });
    replace(own(global.Math) ?? {}, { random });
    return context;
  };
  around(vm, 'createContext', (_self, _values, call) => prepare(call()));
  // `runInNewContext` comes here, too.
  around(Script.prototype, 'runInContext', (_self, [context, ...rest], call) => call([prepare(context), ...rest]));
}
