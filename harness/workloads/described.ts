/**
 * Remembers which ready workload a target has chosen, and with which options. A stored run keeps that, so its checkers
 * can be made again without the target file.
 */
import { isDeepStrictEqual } from 'node:util';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import type { FinalKeys } from './final-keys.ts';
import * as ready from './ready.ts';
import type { AnyWorkload } from './workload.ts';

/** `workloads.queue({ redelivers: true })` as data. */
export interface ReadyCall {
  readonly ready: string;
  readonly options: Json;
}

/** The mark is on the function `checkers`, because a user may copy a workload and replace that function. */
const CALL = Symbol.for('consistency-harness.ready-call');

/** A user may replace these fields of a ready workload without changing how a history is judged. */
const NOT_JUDGING: ReadonlySet<string> = new Set(['name', 'summary', 'generator', 'finalGenerator', 'finalKeys']);

type Make = (options?: object) => AnyWorkload;

/** Marks `finalKeys` with the functions that it fits, because a user may copy the workload and replace them. */
export function forUsers<W extends Pick<AnyWorkload, 'readsOf' | 'finalKeys'> & { readonly generator: unknown }>(
  workload: W,
): W {
  const { finalKeys, generator, readsOf } = workload;
  return finalKeys ? { ...workload, finalKeys: { ...finalKeys, madeFor: { generator, readsOf } } } : workload;
}

/** What is left of `finalKeys` in such a copy. The final check must not invent operations that its clients do not know. */
export function fittingKeys({ finalKeys, generator, readsOf }: AnyWorkload): FinalKeys | undefined {
  if (finalKeys?.madeFor === undefined) return finalKeys;
  const { madeFor, ...keys } = finalKeys;
  if (madeFor.readsOf !== readsOf) return undefined;
  if (madeFor.generator === generator) return keys;
  const { write, afterWrites, read, ...rest } = keys;
  return { ...rest, ...(read && (readsOf ? { read } : { lacksRead: true })) };
}

const described = Object.entries(ready).map(([name, make]) => [
  name,
  (options: object = {}) => {
    const workload = (make as Make)(options);
    const checkers: AnyWorkload['checkers'] = (judging) => workload.checkers(judging);
    const made = { ...forUsers(workload), checkers };
    Object.assign(checkers, { [CALL]: { ready: name, options, made } });
    return { ...made };
  },
]);

/** The functions of `ready.ts`, whose results `callOf` recognizes. */
export const describedWorkloads = Object.fromEntries(described) as typeof ready;

/** Whether this field is still that of a ready workload. */
export const isReadyMade = (workload: AnyWorkload, field: string): boolean =>
  Object(workload.checkers)[CALL]?.made[field] === Reflect.get(workload, field);

/** Undefined if the workload has code of the user that judges, or options that JSON cannot express. */
export function callOf(workload: AnyWorkload): ReadyCall | undefined {
  const call: (ReadyCall & { readonly made: AnyWorkload }) | undefined = Reflect.get(workload.checkers, CALL);
  if (call === undefined) return undefined;
  const isChanged = (field: string): boolean => Reflect.get(workload, field) !== Reflect.get(call.made, field);
  if (Object.keys({ ...call.made, ...workload }).some((field) => isChanged(field) && !NOT_JUDGING.has(field)))
    return undefined;
  const options = Object.fromEntries(Object.entries(Object(call.options)).filter(([, value]) => value !== undefined));
  const stored: Json = JSON.parse(JSON.stringify(options, (_, value) => (typeof value === 'bigint' ? null : value)));
  return isDeepStrictEqual(stored, options) ? { ready: call.ready, options: stored } : undefined;
}

/** Throws UserError if the name or the options are wrong. */
export function workloadOfCall({ ready: name, options }: ReadyCall): AnyWorkload {
  const make = Object.entries(ready).find(([own]) => own === name)?.[1] as Make | undefined;
  if (make === undefined) throw new UserError(`this version has no workloads.${name}: check the run with a newer one`);
  return make(Object(options));
}
