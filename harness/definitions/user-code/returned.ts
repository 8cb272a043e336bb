/**
 * Checks what the functions of a user's definition return. The harness would fail on a wrong value only later, in its
 * own code, where the stack no longer shows whose mistake it was.
 */
import type { AnyDefinition } from '../../../targets/definition.ts';
import { CodeMistake, excerptOf } from '../../core/errors.ts';
import { fittingKeys, isReadyMade } from '../../workloads/described.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { errorAt, type Source } from '../fields/problems.ts';

interface Expected {
  readonly text: string;
  fits(value: unknown): boolean;
}

const withMethods = (what: string, ...names: readonly string[]): Expected => ({
  text: `${what} with the ${names.length > 1 ? 'functions' : 'function'} ${names.join(', ')}`,
  fits: (value) => names.every((name) => typeof Object(value)[name] === 'function'),
});
const GENERATOR = withMethods('a generator of the harness', 'op');
const OF_WORKLOAD = {
  generator: GENERATOR,
  finalGenerator: GENERATOR,
  checkers: { text: 'a list of checkers', fits: (value) => Array.isArray(value) && value.every(Boolean) },
  readsOf: { text: 'a list of operations', fits: Array.isArray },
  companion: withMethods('an object', 'invoke', 'start', 'finish', 'stop'),
} satisfies { readonly [name in keyof AnyWorkload]?: Expected };
const OF_DEFINITION = { monitor: withMethods('an object', 'started', 'step', 'counts') };

export function withCheckedResults(definition: AnyDefinition, source: Source): AnyDefinition {
  const workloads = definition.workloads?.map((one) =>
    typeof one === 'object' && 'generator' in one ? checking(withFittingKeys(one), ownFunctionsOf(one), source) : one,
  );
  return { ...checking(definition, OF_DEFINITION, source), ...(workloads && { workloads }) };
}

/** A stored run recognizes a ready workload by its functions, so those stay as they are. */
const ownFunctionsOf = (workload: AnyWorkload): { readonly [name: string]: Expected } =>
  Object.fromEntries(Object.entries(OF_WORKLOAD).filter(([name]) => !isReadyMade(workload, name)));

/** A copy of an instance of a class would lack its methods and private fields. */
const isPlain = (owner: object): boolean => Object.getPrototypeOf(owner) === Object.prototype;

/** `fittingKeys` compares the functions of a workload, so it has to see them before they are wrapped. */
const withFittingKeys = (workload: AnyWorkload): AnyWorkload =>
  isPlain(workload) ? { ...workload, finalKeys: fittingKeys(workload) } : workload;

function checking<T extends object>(owner: T, all: { readonly [name: string]: Expected }, source: Source): T {
  if (!isPlain(owner)) return owner;
  const checked = Object.entries(all).flatMap(([name, { text, fits }]) => {
    const own: unknown = Reflect.get(owner, name);
    if (typeof own !== 'function') return [];
    const call = function (this: unknown, ...values: readonly unknown[]): unknown {
      const result: unknown = own.apply(this, values);
      if (fits(result)) return result;
      const got = result instanceof Promise ? 'a promise' : excerptOf(result);
      throw new CodeMistake(errorAt(source, { path: [name], text: `returned ${got}: return ${text}` }).message);
    };
    return [[name, call] as const];
  });
  return { ...owner, ...Object.fromEntries(checked) };
}
