/** What a file and the history of campaigns both keep of a bug. */

import {
  boolean,
  listOf,
  number,
  object,
  optional,
  orNull,
  type Shape,
  text,
  whole,
} from '../../../histories/shape.ts';
import { isObject } from '../../core/json.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
import { areCalls, type Calls } from '../../runner/replay/calls.ts';
import { CAUSE_FIELDS } from '../journal.ts';
import { isCommit } from '../tested-code.ts';
import type { Bug } from './bug.ts';

export interface StoredFinding extends Pick<Bug, 'name' | 'identity' | 'firstNight' | 'nightBefore'> {
  readonly failure: Failure;
  /** That of the campaign whose runs have given its condition. */
  readonly seed?: number | undefined;
  /** The accepted bug with the same rule and place, whose condition its runs did not meet. */
  readonly beside?: string | undefined;
  /** The acceptance under its name had lapsed, so accepting this file replaces that condition. */
  readonly isSuccessor?: boolean | undefined;
  /** For a simulated run that has no reproduction. */
  readonly hitRate?: HitRate | undefined;
  /** Those of the run of its plan, if that has unchanged programs. */
  readonly calls?: Calls | undefined;
}

const isTime: Shape = (value) => typeof value === 'number' && !Number.isNaN(new Date(value).getTime());
const night = orNull(object({ name: text, atMs: isTime, seed: orNull(number), commit: orNull(isCommit) }));
const isFinding = object({
  // It becomes the name of a file.
  name: (value) => typeof value === 'string' && /^[^/\\\p{Cc}]{1,200}$/u.test(value),
  identity: object({
    checker: text,
    kind: text,
    site: optional(text),
    functions: optional(listOf(text)),
    standstill: optional(text),
    race: optional(text),
    needs: optional(listOf(text)),
    settings: optional((value) => isObject(value) && Object.values(value).every((one) => text(one) || number(one))),
    isShrunk: (value) => typeof value === 'boolean',
  }),
  failure: object(CAUSE_FIELDS),
  firstNight: night,
  nightBefore: night,
  seed: optional(number),
  beside: optional(text),
  isSuccessor: optional(boolean),
  hitRate: optional(
    object({
      of: (value) => value === 'seed',
      hits: whole,
      runs: whole,
      stalledIn: optional(listOf(text)),
      isUnconfirmed: optional(boolean),
    }),
  ),
  calls: optional(areCalls),
});

export const findingFields = ({
  name,
  identity,
  failure,
  firstNight,
  nightBefore,
  seed,
  beside,
  isSuccessor,
  hitRate,
  calls,
}: StoredFinding): StoredFinding => ({
  name,
  identity,
  failure,
  firstNight,
  nightBefore,
  ...(seed !== undefined && { seed }),
  ...(beside !== undefined && { beside }),
  ...(isSuccessor && { isSuccessor }),
  ...(hitRate !== undefined && { hitRate }),
  ...(calls !== undefined && { calls }),
});

export const hasFinding: Shape = (value) => isFinding(Object(findingFields(Object(value))));
