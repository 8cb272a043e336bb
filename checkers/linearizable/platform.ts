/**
 * The parts of the checker that need Node.js. Loads the compiled core (core.wasm) once per process, and interrupts
 * calls of a model that do not return. Browsers load the core with `checkers/browser.ts` and cannot interrupt calls.
 */
import { existsSync, readFileSync } from 'node:fs';
import { type Context, createContext, Script } from 'node:vm';
import { REBUILD, UserError } from '../../harness/core/errors.ts';
import { type Core, loadCoreNow } from './core.ts';
import { type Interrupter, ModelCallTimeout } from './limits.ts';

const CORE_PATHS = ['./core.wasm', '../../dist/checkers/linearizable/core.wasm'];

let loading: Promise<Core> | undefined;

export function coreFromFile(): Promise<Core> {
  loading ??= read();
  return loading;
}

async function read(): Promise<Core> {
  const file = CORE_PATHS.map((path) => new URL(path, import.meta.url)).find(existsSync);
  if (file !== undefined) return loadCoreNow(readFileSync(file));
  throw new UserError(`the compiled checker core.wasm is missing: ${REBUILD}`);
}

/** Made once, because a context takes a millisecond. */
let caller: { readonly script: Script; readonly context: Context } | undefined;
/** Maximum delay of a timer in Node.js. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Runs the call inside a V8 script with a timeout, which also interrupts an endless loop. This costs some tenths of a
 * millisecond, so it is only used for custom models, and for many steps at a time.
 */
export const callWithTimeout: Interrupter = <T>(call: () => T, ms: number): T => {
  const results: T[] = [];
  caller ??= { script: new Script('call()'), context: createContext({}) };
  const { script, context } = caller;
  context.call = () => {
    results.push(call());
  };
  try {
    script.runInContext(context, { timeout: Math.min(ms, MAX_TIMER_MS) });
  } catch (error) {
    if (isTimeout(error)) throw new ModelCallTimeout(`did not return within ${ms} ms`);
    throw error;
  } finally {
    context.call = undefined;
  }
  return results[0] as T;
};

/** The error comes from another V8 context, so `instanceof Error` is false. */
function isTimeout(error: unknown): boolean {
  const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
  return code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
}
