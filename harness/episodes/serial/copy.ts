/** What the copies of PostgreSQL and Redis have in common: the changes that they report, and how they ask their server. */
import type { Inspector, Question } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';

/** The pieces of a key that are compared like the rows of a table, each with its name in a sentence. */
export const PARTS = {
  entries: 'entries',
  groups: 'consumer groups',
  pending: 'pending entries',
  elements: 'elements',
  samples: 'samples',
  expiring: 'expiring fields',
} as const;

export type Part = keyof typeof PARTS;

/** A row, a key, a part of a key, or a call to a stand-in. `before` is missing if it was added, and `after` if it was removed. */
export interface Change {
  readonly kind: 'table' | 'key' | 'call';
  readonly name: string;
  readonly before?: Json | undefined;
  /** It is the same object as `before` if only the lifetime has changed. */
  readonly after?: Json | undefined;
  /** Why its content is not known and what to do, as the rest of a sentence about it. Then it has no values. */
  readonly unread?: string;
  /** The partition of the table that has the row. */
  readonly partition?: string | undefined;
  /** The table was created during the run, so its name may hold an id. */
  readonly isCreated?: boolean;
  readonly part?: Part | undefined;
  /** The number of the database of Redis. */
  readonly database?: number;
  /** The id that the server has made for an entry of a stream. */
  readonly generatedId?: string | undefined;
  /** When its own lifetime ends, before and after. Infinity if it has none. */
  readonly endsMs?: readonly [before: number, after: number] | undefined;
  /** It has a lifetime, or its key has. */
  readonly expires?: boolean;
  /** It is gone before the end of its lifetime. */
  readonly isDeleted?: boolean;
  /** Its lifetime has ended, or ends within a second. */
  readonly endsSoon?: boolean;
}

export interface Copy {
  /** Of one look, in episodes. */
  readonly cost: number;
  changes(): Promise<readonly Change[]>;
  changedLargeTables?(): Promise<readonly Change[]>;
}

/** Its message is a clause. */
export class Unreadable extends Error {}

/** Throws `Unreadable`. */
export async function ask<T>(inspector: Inspector, question: Question): Promise<T> {
  const reply = await inspector.ask(question);
  if ('problem' in reply) throw new Unreadable(`a database could not be read (${reply.error})`);
  return reply.value as T;
}
