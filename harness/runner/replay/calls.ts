/**
 * What a result says about the system calls of unchanged programs. Such a program can read what the simulation does not
 * control, such as the random numbers of the processor. So a failure is exact only if a second run has made the same calls.
 */
import { boolean, listOf, object, optional, text, whole } from '../../../histories/shape.ts';
import type { Breakpoints } from '../../../nemesis/stalls/threads.ts';
import { type Json, objectOf } from '../../core/json.ts';
import { count, number } from '../../core/wording.ts';

/** The system calls of all unchanged programs of a simulated run. */
export type Calls = {
  /** Their number. */
  readonly count: number;
  /** A hash of the calls, their results and the written bytes. */
  readonly hash: string;
  /** Whether a replay of the failure has made the same calls. Missing if no replay was compared. */
  readonly isExact?: boolean;
  /** Where the replay first differed, as a clause. */
  readonly difference?: string;
  /** Missing if the nemesis `stall` has watched no locks. */
  readonly breakpoints?: Breakpoints;
};

export const areCalls = object({
  count: whole,
  hash: text,
  isExact: optional(boolean),
  difference: optional(text),
  breakpoints: optional(object({ files: listOf(text), missed: listOf(object({ file: text, because: text })) })),
});

/** The field `calls` of stored results, or of the finding in a file. */
export function callsIn(holder: Json | undefined): Calls | undefined {
  const { count, hash, isExact, difference, breakpoints } = objectOf(objectOf(holder).calls);
  return areCalls({ count, hash, isExact, difference, breakpoints })
    ? (objectOf(holder).calls as unknown as Calls)
    : undefined;
}

type Hashed = Pick<Calls, 'count' | 'hash'>;

export const areSameCalls = (one: Hashed, other: Hashed): boolean =>
  one.hash === other.hash && one.count === other.count;

export const notExact = (calls: Calls, difference: string): Calls => ({ ...calls, isExact: false, difference });

/** For two runs of which only the hashes are left. */
export const hashDifference = (first: Hashed, second: Hashed): string =>
  first.count === second.count
    ? `two runs made ${count(first.count, 'system calls')} with different data`
    : `one run made ${count(first.count, 'system calls')}, and another one ${number(second.count)}`;

export const NO_VIOLATION = 'the replay showed no violation';

/** The calls of a failure whose repetition has not failed. */
export const unrepeated = (first: Calls, again: { readonly calls?: Calls; readonly interrupted: boolean }): Calls =>
  again.interrupted ? first : notExact(first, [again.calls?.difference ?? [], NO_VIOLATION].flat().join('; '));

/** The answer to "Is the failure exact?", for screens, pages and the reports of campaigns. */
export function exactText({ count: made, isExact, difference = 'a replay differed' }: Calls): string {
  if (isExact === undefined) return 'not known, because no whole replay was compared';
  return isExact
    ? `yes, a replay made the same ${count(made, 'system calls')}`
    : `no: ${difference}. The violation stands, but a replay may miss it`;
}
