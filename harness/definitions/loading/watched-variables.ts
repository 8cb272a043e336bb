/**
 * A replacement of `process.env` that notes which variables are read, and that shows the values from stored files to
 * users' code alone. The harness shares `process` with that code, so the stack tells who asks.
 */
import { ALL_VARIABLES, isOfTools, restoredFor, type Sources } from '../../core/variables.ts';
import { isCalledByUser } from '../user-code/user-code.ts';

interface Watch {
  /** Gets each name that code asks for, and `ALL_VARIABLES` if users' code copies or lists them. */
  onRead(name: string): void;
  /** The target files that get the restored variables. */
  readonly files?: ReadonlyMap<string, () => Sources>;
  /** Gets the variables that code assigns or deletes. Their restored values no longer count. */
  readonly assigned?: Set<string | symbol>;
}

export function watchedVariables(env: NodeJS.ProcessEnv, watch: Watch): NodeJS.ProcessEnv {
  const { onRead, files = new Map<string, () => Sources>(), assigned = new Set() } = watch;
  const restored = () =>
    [...files.values()]
      .flatMap((sources) => Object.entries(restoredFor(sources)).map(([name, value]) => ({ name, value, sources })))
      .filter(({ name }) => !assigned.has(name));
  const restoredValue = (name: string | symbol, trap: (...all: never[]) => unknown): string | undefined => {
    // `restored` reads a variable of the harness through this object.
    if (typeof name !== 'string' || name.startsWith('HARNESS_')) return undefined;
    const found = restored().find((one) => one.name === name);
    return found && isCalledByUser(trap) ? found.value : undefined;
  };
  // A copy reads the variables in the order of their list, and may read each of them twice.
  let listed: readonly string[] = [];
  let copied = 0;
  const traps: Required<Pick<ProxyHandler<NodeJS.ProcessEnv>, Trap>> = {
    get(_, name) {
      if (name === listed[copied]) copied++;
      else if (typeof name === 'string' && name !== listed[copied - 1] && !isOfTools(name)) onRead(name);
      return restoredValue(name, traps.get) ?? Reflect.get(env, name);
    },
    has: (_, name) => name in env || restoredValue(name, traps.has) !== undefined,
    getOwnPropertyDescriptor(_, name) {
      const value = restoredValue(name, traps.getOwnPropertyDescriptor);
      if (value === undefined) return Reflect.getOwnPropertyDescriptor(env, name);
      return { value, writable: true, enumerable: true, configurable: true };
    },
    set(_, name, value) {
      assigned.add(name);
      return Reflect.set(env, name, value);
    },
    deleteProperty(_, name) {
      assigned.add(name);
      return Reflect.deleteProperty(env, name);
    },
    ownKeys() {
      const isUser = isCalledByUser(traps.ownKeys);
      if (isUser) onRead(ALL_VARIABLES);
      // A program that the target starts inherits this list, so it has no name that only a stored file knows.
      const named = isUser ? restored().filter(({ name, sources }) => sources().words.has(name)) : [];
      listed = [...new Set([...Object.keys(env), ...named.map(({ name }) => name)])];
      copied = 0;
      queueMicrotask(() => {
        listed = [];
      });
      return listed;
    },
  };
  return new Proxy(env, traps);
}

type Trap = 'get' | 'has' | 'getOwnPropertyDescriptor' | 'set' | 'deleteProperty' | 'ownKeys';
