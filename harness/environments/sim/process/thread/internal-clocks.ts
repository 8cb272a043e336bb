/**
 * Gives simulated time to those parts of Node.js that take the real clocks and timers when they are loaded, such as
 * `util.debounce`. Replacing `Date` and `setTimeout` does not reach them.
 */
import fs from 'node:fs';
import hooks, { type PerformanceMarkOptions } from 'node:perf_hooks';
import { NS_PER_MS } from '../../../../core/time.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { builtinModule, internalBinding, internalModule, replace } from './replace.ts';

const WITH_CLOCKS = [
  'internal/file',
  'internal/readline/emitKeypressEvents',
  'internal/readline/interface',
  'internal/streams/fast-utf8-stream',
  'internal/util/debounce',
  'internal/util/throttle',
];

/** Must be called after clocks and timers were replaced. */
export function simulateInternalClocks(kernel: ProcessKernel): void {
  loadAgainOnDemand(kernel);
  const File = () => internalModule<{ readonly File: unknown }>('file').File;
  for (const owner of [globalThis, process.getBuiltinModule('node:buffer')]) replaceOnDemand(owner, 'File', File);
  replaceOnDemand(fs, 'Utf8Stream', () => internalModule('streams/fast-utf8-stream'));
  stampEvents();
  const { now } = performance;
  const PerformanceMark = constructedBy(hooks.PerformanceMark, ([name, options], construct) => {
    const given = options as PerformanceMarkOptions | undefined;
    return construct([name, { ...given, startTime: given?.startTime ?? now() }]);
  });
  for (const owner of [globalThis, hooks]) replace(owner, { PerformanceMark });
}

/** The imports of the harness have loaded some of these modules already. The next `require` runs their code anew. */
function loadAgainOnDemand(kernel: ProcessKernel): void {
  const { compileFunction } = internalBinding<{ compileFunction(id: string): (...values: unknown[]) => void }>(
    'builtins',
  );
  const { primordials } = internalModule<{ readonly primordials: object }>('test/binding');
  const withClock: object = Object.create(primordials, { DateNow: { value: Date.now } });
  const timers = { getLibuvNow: () => Math.floor(kernel.loopTimeNs(kernel.currentClient()) / NS_PER_MS) };
  const bindingOf = (name: string) => (name === 'timers' ? timers : internalBinding(name));
  const load = (id: string) => builtinModule(id).compileForInternalLoader();
  for (const module of WITH_CLOCKS.map(builtinModule)) {
    module.compileForInternalLoader = () => {
      Reflect.deleteProperty(module, 'compileForInternalLoader');
      Object.assign(module, { exports: {}, loaded: true });
      compileFunction(module.id)(module.exports, load, module, process, bindingOf, withClock);
      return module.exports;
    };
  }
}

function replaceOnDemand(owner: object, name: string, get: () => unknown): void {
  Object.defineProperty(owner, name, { get, set: (value: unknown) => replace(owner, { [name]: value }) });
}

/** An event that Node.js makes itself, such as `abort`, has the time at which the program first asks for it. */
function stampEvents(): void {
  const { now } = performance;
  const times = new WeakMap<object, number>();
  Object.defineProperty(Event.prototype, 'timeStamp', {
    get(this: object) {
      return times.getOrInsertComputed(this, now);
    },
  });
  for (const [name, real] of Object.entries({ Event, CustomEvent })) {
    const stamped = constructedBy(real, (values, construct) => {
      const event = construct(values);
      times.set(event, now());
      return event;
    });
    replace(globalThis, { [name]: stamped });
  }
}

type Construct = (values: readonly unknown[], construct: (values: readonly unknown[]) => object) => object;

/** The same class with another constructor. Objects that Node.js makes are still its instances. */
function constructedBy(real: { readonly prototype: object }, wrapper: Construct): object {
  const replaced: object = new Proxy(real as new () => object, {
    construct: (target, values, newTarget) =>
      wrapper(values, (given) => Reflect.construct(target, given, newTarget === replaced ? target : newTarget)),
  });
  replace(real.prototype, { constructor: replaced });
  return replaced;
}
