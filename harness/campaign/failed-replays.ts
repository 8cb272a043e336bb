/**
 * The invalid runs that a campaign made when it tried earlier failures again. They have no run number, so they are in a
 * file beside the journal. Resuming and merging read that file, and need no history of campaigns.
 */

import { join } from 'node:path';
import { readJsonIfExists, writeFileAtomically } from '../../histories/runs/json-file.ts';
import { listOf, object, optional, orNull, text } from '../../histories/shape.ts';
import { UserError } from '../core/errors.ts';
import { presentReplay } from '../old-formats/failures.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { CAUSE_FIELDS, DamagedJournal } from './journal.ts';

export const FAILED_REPLAYS = 'failed-replays.json';

export interface FailedReplay extends Failure {
  readonly target: string;
  /** The bug that was replayed. The run may have failed in another way. */
  readonly earlier: Pick<Failure, 'checker' | 'shape'> & { readonly name?: string };
  /** The folder of the run; null if it could not be stored. */
  readonly run: string | null;
  /** A hash of its seed, and of all that decides to which bug it belongs. */
  readonly key?: string;
}

const isList = listOf(
  object({
    ...CAUSE_FIELDS,
    target: text,
    earlier: object({ checker: text, shape: text, name: optional(text) }),
    run: orNull(text),
    key: optional(text),
  }),
);

export function readFailedReplays(directory: string): readonly FailedReplay[] {
  const path = join(directory, FAILED_REPLAYS);
  try {
    const read = readJsonIfExists(path) ?? [];
    if (isList(read)) return (read as unknown as readonly FailedReplay[]).map(presentReplay);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
  }
  throw new DamagedJournal(`${path}: cannot read the failed replays: delete this file, and resume the campaign`);
}

export function writeFailedReplays(directory: string, replays: readonly FailedReplay[]): void {
  if (replays.length === 0) return;
  const path = join(directory, FAILED_REPLAYS);
  writeFileAtomically(path, `${JSON.stringify(replays, null, 2)}\n`);
}

/** Shards with the same history make the same replays. */
export function distinctReplays(replays: readonly FailedReplay[]): readonly FailedReplay[] {
  const groups = Map.groupBy(replays, ({ target, earlier, key }) => JSON.stringify([target, earlier.name, key]));
  return [...groups.values()].flatMap((same) => same.find(({ run }) => run !== null) ?? same.slice(0, 1));
}
