/** What a file and the history of campaigns both keep of a bug. */
import { listOf, number, object, optional, orNull, type Shape, text } from '../../../histories/shape.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { CAUSE_FIELDS } from '../journal.ts';
import { isCommit } from '../tested-code.ts';
import type { Bug } from './bug.ts';

export interface StoredFinding extends Pick<Bug, 'name' | 'identity' | 'firstNight' | 'nightBefore'> {
  readonly failure: Failure;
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
    race: optional(text),
    needs: optional(listOf(text)),
    isShrunk: (value) => typeof value === 'boolean',
  }),
  failure: object(CAUSE_FIELDS),
  firstNight: night,
  nightBefore: night,
});

export const findingFields = ({ name, identity, failure, firstNight, nightBefore }: StoredFinding): StoredFinding => ({
  name,
  identity,
  failure,
  firstNight,
  nightBefore,
});

export const hasFinding: Shape = (value) => isFinding(Object(findingFields(Object(value))));
