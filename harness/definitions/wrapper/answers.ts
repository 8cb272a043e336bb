/**
 * What a wrapper has to answer in each workload, and the output that follows from an answer. No compiler has checked
 * a wrapper, so this is stricter than the shapes of histories: the text "17" for 17 would look like an invented value.
 */
import type { Invocation } from '../../../histories/op.ts';
import { serviceShapes } from '../../../histories/service-shapes.ts';
import * as shape from '../../../histories/shape.ts';
import { shapes } from '../../../histories/shapes.ts';
import { beliefIn, DidNotHappen } from '../../../targets/client.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import { excerptOf } from '../../core/errors.ts';
import { inexactNumberIn, isObject, type Json, objectOf, stringifyJson } from '../../core/json.ts';
import { callOf } from '../../workloads/described.ts';
import { builtInWorkload, type WorkloadName } from '../../workloads/index.ts';
import type * as ready from '../../workloads/ready.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { chosenWorkload, nameOfEntry } from '../promises/chosen-workloads.ts';

type Rule = readonly [fits: shape.Shape, expected: string];

export interface AnswerRules {
  readonly shapes?: { readonly [f: string]: Pick<shape.ShapePair, 'output'> } | undefined;
  /** Narrower types of the fields with these names, at any depth. */
  readonly fields?: { readonly [name: string]: Rule };
  /** What a read in a transaction returns. */
  readonly step?: Rule;
  /** Its operations have a `ttlMs`. */
  readonly expires?: true;
}

const { listOf, number, orNull, text } = shape;
const NUMBER: Rule = [orNull(number), 'a number, or null if there is none'];
const FLAG: Rule = [shape.boolean, 'true or false'];
const NUMBERS: Rule = [listOf(number), 'a list of numbers'];
const PAIRS: Rule = [listOf(listOf(number)), 'a list of pairs of numbers'];
const NODE: Rule = [orNull((value) => /^n\d+$/.test(String(value))), 'the name of a node, such as "n1"'];
const isComplete: shape.Shape = (one) =>
  !isObject(one) || ['value', 'create', 'version'].every((field) => one[field] !== undefined);
const VERSIONS: Rule = [listOf(isComplete), 'a list whose versions have key, value, create, mod and version'];

const registers = { shapes: shapes['cas-register'], fields: { value: NUMBER, applied: FLAG } };
const exists = { output: shape.object({ key: shape.name, exists: shape.boolean }) };
const lists: AnswerRules = { step: [orNull(listOf(number)), 'a list of numbers, or null'] };
const store: AnswerRules = {
  shapes: serviceShapes.mvcc,
  fields: { found: VERSIONS, events: VERSIONS, results: VERSIONS, lease: [number, 'a number'] },
  expires: true,
};
const versions: AnswerRules = {
  shapes: serviceShapes.versions,
  fields: {
    value: NUMBER,
    context: [(value) => isObject(value) && Object.values(value).every(number), 'an object of numbers'],
  },
};
const leadership: AnswerRules = {
  shapes: serviceShapes.leadership,
  fields: { leader: NODE, reign: [(value) => value !== '', 'null if the node does not lead'] },
};

export const LEASES: AnswerRules = {
  shapes: serviceShapes['lock-service'],
  fields: { owner: [text, 'the text that was sent'] },
  expires: true,
};

const OF_READY: { readonly [name in keyof typeof ready]: AnswerRules } = {
  registers,
  leadership,
  listAppend: lists,
  counter: { shapes: shapes.counter, fields: { value: [shape.whole, 'a whole number'] } },
  set: { shapes: shapes['g-set'], fields: { elements: NUMBERS } },
  queue: { shapes: shapes['fifo-queue'], fields: { value: NUMBER } },
  consensus: { shapes: shapes.consensus, fields: { decided: NUMBER } },
  uniqueIds: { shapes: shapes['unique-ids'], fields: { id: [shape.name, 'a number or a text'] } },
  mutex: { shapes: shapes.mutex, fields: { acquired: FLAG, released: FLAG } },
  fencedLock: { shapes: shapes['fenced-lock'] },
  bank: { shapes: shapes.bank, fields: { balances: [listOf(listOf(orNull(number))), PAIRS[1]] } },
  log: { shapes: serviceShapes.log, fields: { records: PAIRS } },
};

/** A recipe has the rules of the operations that it sends. */
const OF_BUILT_IN: { readonly [name in WorkloadName]: AnswerRules } = {
  register: registers,
  'rw-register': registers,
  exists: { ...registers, shapes: { ...registers.shapes, exists } },
  convergence: versions,
  siblings: versions,
  'last-write': versions,
  lock: LEASES,
  'exclusive-lock': LEASES,
  'reentrant-lock': { shapes: shapes['reentrant-fenced-mutex'] },
  'fenced-counter': LEASES,
  'fenced-writes': LEASES,
  scheduler: LEASES,
  'key-value': store,
  watch: store,
  'lock-recipe': store,
  'election-recipe': store,
  queue: OF_READY.queue,
  barrier: { shapes: serviceShapes.barrier },
  discovery: { shapes: serviceShapes.discovery, expires: true },
  'queue-recipe': store,
  'barrier-recipe': store,
  'discovery-recipe': store,
  'configuration-recipe': store,
  bank: OF_READY.bank,
  'list-append': lists,
  'txn-register': { step: NUMBER },
  'write-skew': lists,
  'long-fork': lists,
  predicate: lists,
  consensus: OF_READY.consensus,
  leadership,
  'greatest-leader': leadership,
  terms: leadership,
  'leadership-lease': { ...registers, fields: { value: [orNull(text), 'a text, or null if there is none'] } },
};

/** Undefined for a workload with a user's own checkers, whose answers only its author knows. */
export function rulesOf(workload: string | AnyWorkload): AnswerRules | undefined {
  if (typeof workload === 'string') return builtInWorkload(workload) && OF_BUILT_IN[workload as WorkloadName];
  const call = callOf(workload);
  return call && OF_READY[call.ready as keyof typeof ready];
}

/** The workload whose operations reach the system: for a recipe, the one on which it builds. */
export interface ServedWorkload {
  readonly name: string;
  readonly reads: readonly string[];
  readonly rules: AnswerRules;
}

/** Without a name, it is the first one of the definition. */
export function servedWorkload({ workloads }: AnyDefinition, name: string | undefined): ServedWorkload {
  const entry = workloads?.find((one) => name === undefined || nameOfEntry(one) === name);
  const chosen = entry && chosenWorkload(entry);
  const workload = typeof chosen === 'string' ? builtInWorkload(chosen) : chosen;
  const rules = chosen && rulesOf(chosen);
  if (!workload || !rules) throw new TypeError(`the checks did not refuse the workload ${name}`);
  const reads = (workload.recipe ? builtInWorkload(workload.recipe.on) : workload)?.independent?.reads ?? [];
  return { name: workload.recipe?.on ?? workload.name, reads, rules };
}

type Result = { readonly output: Json } | { readonly problem: string };

/** An answer has the fields that the output adds to the input. It may repeat those of the input. Throws DidNotHappen if a lease is refused. */
export function outputOf({ f, value }: Invocation, answer: Json | undefined, rules: AnswerRules): Result {
  if (rules === LEASES && isRefusal(answer, value)) {
    const refusal = new DidNotHappen(f === 'acquire' || f === 'tryAcquire' ? 'the lock is held' : 'refused');
    throw Object.assign(refusal, f === 'renew' ? beliefIn(answer) : undefined);
  }
  const inexact = inexactNumberIn(answer);
  if (inexact !== undefined) return { problem: `the number ${inexact} is not exact: write all its digits` };
  if (rules.step !== undefined) return stepsOf(value as Steps, answer, rules.step);
  // A handler that lacks this operation often answers nothing or null, which must not acknowledge a write.
  if (!isObject(answer)) return { problem: 'it must be a JSON object, and {} if there is nothing to return' };
  const input = isObject(value) ? value : {};
  const output = { ...input, ...answer };
  const changed = Object.keys(input).find((field) => !isSame(input[field], output[field]));
  if (changed !== undefined) return { problem: `the field ${changed} differs from the request: leave it out` };
  const fits = rules.shapes?.[f]?.output;
  if (fits === undefined) return { problem: `this workload has no operation ${f}` };
  const added = Object.fromEntries(Object.entries(answer).filter(([field]) => !Object.hasOwn(input, field)));
  // Shapes allow a key everywhere, and checkers would take it for another object.
  if ('key' in added) return { problem: 'the request has no key: leave it out' };
  const problem =
    misfitIn(added, rules) ?? (fits(output) ? undefined : (fits.complaintAbout?.(output) ?? 'it does not fit'));
  return problem === undefined ? { output } : { problem };
}

/** Not `{ token: null, error: "timeout" }`, after which the owner may have the lock. */
const isRefusal = (answer: Json | undefined, input: Json): boolean =>
  objectOf(answer).token === null &&
  Object.entries(objectOf(answer)).every(
    ([name, value]) => ['token', 'waitedMs', 'beliefMs'].includes(name) || value === objectOf(input)[name],
  );

const isSame = (a: Json = null, b: Json = null): boolean => stringifyJson(a) === stringifyJson(b);

function misfitIn(value: Json | undefined, { fields = {} }: AnswerRules): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  for (const [name, inner] of Object.entries(value)) {
    const rule = Object.hasOwn(fields, name) ? fields[name] : undefined;
    const problem = rule?.[0](inner) === false ? `the field ${name} must be ${rule[1]}` : misfitIn(inner, { fields });
    if (problem !== undefined) return problem;
  }
  return undefined;
}

type Steps = readonly (readonly [f: string, key: Json, value: Json])[];

function stepsOf(sent: Steps, answer: Json | undefined, [fits, expected]: Rule): Result {
  if (!Array.isArray(answer) || answer.length !== sent.length) {
    return { problem: 'it must be the list of all steps, with what was read' };
  }
  for (const [i, [f, key, value]] of sent.entries()) {
    const result: Json = f === 'r' ? (answer[i]?.[2] ?? null) : value;
    if (isSame(answer[i], [f, key, result]) && (f !== 'r' || fits(result))) continue;
    const step = f === 'r' ? `["r",${excerptOf(key)},X], where X is ${expected}` : excerptOf([f, key, value]);
    return { problem: `step ${i + 1} must be ${step}` };
  }
  return { output: answer };
}
