/**
 * Tries `harness check` of one small file in the main thread, because a thread of its own takes longer to start than
 * such a check. A full heap would abort the process here, so the attempt is ended by force long before it can fill one.
 * It prints only a result that no limit has cut short. Otherwise it prints nothing, and the check starts again in its thread.
 */
import { executionAsyncId } from 'node:async_hooks';
import { getHeapStatistics } from 'node:v8';
import { constants, createContext, Script } from 'node:vm';
import { INTERRUPTIONS } from '../core/interruptions.ts';
import { isGzipFile, loadCheckBundle, sizeOfPlainFile } from './check-bundle.ts';
import { EXIT, type Io, type Output } from './io.ts';

const MAX_FILE_BYTES = 128 * 1_024;
const MAX_MS = 400;
/** More than JavaScript can fill. */
const MAX_BYTES_PER_MS = 4 * 2 ** 20;
/** A call of a model is ended a little after its time limit. */
const LEAST_HEAP_FOR_MODULES = 2 ** 30;

const isModule = (word: string): boolean => /\.[cm]?[jt]s$/.test(word);

/** The number of history files that the command names, or 0 if one of them is large. */
export function smallFilesIn(words: readonly string[]): number {
  const sizes = words.slice(1).flatMap((word) => (isModule(word) ? [] : (sizeOfPlainFile(word) ?? [])));
  return sizes.every((size) => size <= MAX_FILE_BYTES) ? sizes.length : 0;
}

/** Whether another command checks a history that could fill the heap. In Jepsen's folder, that is `history.edn`. */
export function showsLargeHistory([command = '', ...words]: readonly string[]): boolean {
  const isLarge = (word: string): boolean =>
    word === '-' || (sizeOfPlainFile(word) ?? sizeOfPlainFile(`${word}/history.edn`) ?? 0) > MAX_FILE_BYTES;
  const isInput = (word: string, at: number): boolean =>
    words[at - 1] !== '--out' && !sizeOfPlainFile(`${word}/plan.json`);
  return ['inspect', 'report', 'export'].includes(command) && words.filter(isInput).some(isLarge);
}

/** Returns the exit code, or undefined if the check needs its thread. */
export async function trySmallCheck(words: readonly string[], io: Io): Promise<number | undefined> {
  if (smallFilesIn(words) !== 1 || (await arePromisesTracked())) return undefined;
  const held: (() => void)[] = [];
  const holding = (output: Output): Output => ({ ...output, write: (text) => held.push(() => output.write(text)) });
  const silent = { ...io, stdout: holding(io.stdout), stderr: holding(io.stderr), bar: undefined };
  // The timeout is an error. The thread meets any other one again, and reports it.
  const hasModules = words.some(isModule);
  const code = await (hasModules ? attemptWithModules : attempt)(words, silent).catch(() => undefined);
  if (code === undefined || !(hasModules || code === EXIT.valid || code === EXIT.invalid)) return undefined;
  for (const write of held) write();
  return code;
}

/**
 * Debuggers and tracing agents in NODE_OPTIONS give each promise an id. Then Node.js aborts the process after a timeout,
 * because the id of the interrupted promise stays on its stack.
 */
async function arePromisesTracked(): Promise<boolean> {
  const idOfPromise = () => Promise.resolve().then(executionAsyncId);
  const first = await idOfPromise();
  return first !== (await idOfPromise());
}

/**
 * The promises of this context go on only while a script runs in it. So the timeout of the scripts covers all work, and
 * an attempt that was given up does nothing more.
 */
async function attempt(words: readonly string[], io: Io): Promise<number | undefined> {
  const context = createContext(constants.DONT_CONTEXTIFY, { microtaskMode: 'afterEvaluate' });
  for (const name of Object.getOwnPropertyNames(globalThis)) {
    if (!(name in context)) Object.defineProperty(context, name, { get: () => Reflect.get(globalThis, name) });
  }
  // What the bundle imports on demand works outside of the context, such as the threads of a hard search.
  let needsMore = false;
  const bundle = loadCheckBundle(() => {
    needsMore = true;
    return new Promise(() => undefined);
  }, context);
  context.check = () => bundle.checkFiles(words, io);
  const step = new Script('var result, begun; begun ??= check().then((code) => { result = { code }; })');
  let leftMs = Math.min(MAX_MS, getHeapStatistics().total_available_size / MAX_BYTES_PER_MS);
  while (leftMs >= 1) {
    const startedAt = performance.now();
    step.runInContext(context, { timeout: Math.floor(leftMs) });
    leftMs -= performance.now() - startedAt;
    if (needsMore) break;
    if (context.result !== undefined) {
      if (context.result.code !== undefined) bundle.keepCompiled();
      return context.result.code;
    }
    await new Promise((resolve) => setTimeout(resolve));
  }
  return undefined;
}

/**
 * A mapping or a model must share its context with the bundle, or `instanceof Array` would be false in it. So the time
 * limit of the checker ends this attempt. Modules that need compiling would use up that time.
 */
async function attemptWithModules(words: readonly string[], io: Io): Promise<number | undefined> {
  const mayTakeLong = (word: string): boolean => (isModule(word) ? !word.endsWith('.mjs') : isGzipFile(word));
  if (words.slice(1).some(mayTakeLong) || getHeapStatistics().total_available_size < LEAST_HEAP_FOR_MODULES)
    return undefined;
  const bundle = loadCheckBundle((name) => import(name));
  // Without listeners, Ctrl-C also ends an endless loop in a mapping.
  const listeners = INTERRUPTIONS.flatMap((signal) => process.listeners(signal).map((one) => [signal, one] as const));
  for (const [signal, listener] of listeners) process.off(signal, listener);
  try {
    const startedAt = performance.now();
    const late = new Promise<undefined>((resolve) => setTimeout(resolve, MAX_MS, undefined));
    const code = await Promise.race([bundle.checkFiles(words, io, MAX_MS / 1_000), late]);
    if (code === undefined || performance.now() - startedAt >= MAX_MS) return undefined;
    bundle.keepCompiled();
    return code;
  } finally {
    for (const [signal, listener] of listeners) process.on(signal, listener);
  }
}
