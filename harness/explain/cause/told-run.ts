/**
 * A failure with a stored cause is told by the run of that cause, which may be another than the stored one. The terminal
 * and all pages take that story from here.
 */
import { count } from '../../core/wording.ts';
import type { Story } from '../story-data.ts';
import type { Cause } from './steps.ts';
import { isOfShrunkRun, type StoredCause } from './stored-cause.ts';

/** The steps tell the faults and elections, so the list of those is left out. */
export function storyOfCause(story: Story, cause: Cause | undefined): Story {
  if (cause === undefined) return story;
  if (cause.isRecorded) return { ...story, around: [] };
  // An episode is replayed with other times and numbers, but it has the same differences.
  if (!isOfShrunkRun(cause) && cause.picture.violation === undefined) return { ...story, witness: [], around: [] };
  const { witness = [], dependencies = [], sentences = [], tried = [] } = cause.picture.violation ?? {};
  return { ...story, headline: cause.symptom, witness, dependencies, sentences, tried, around: [] };
}

/** For a reader who comes to the stored run from the told one. Undefined if they are the same run. */
export function otherRunText(cause: StoredCause | undefined, headline: string): string | undefined {
  if (cause === undefined || cause.isRecorded) return undefined;
  const told = `${isOfShrunkRun(cause) ? 'a shrunk run' : 'a replay'} with ${count(cause.size.operations, 'operations')}`;
  const same = `This is the whole run. The summary and the steps tell ${told}, which breaks the same rule`;
  return cause.symptom === headline
    ? `${same}, perhaps at other times and nodes.`
    : `${same} and may have other clients, values, nodes and times. Its violation is "${cause.symptom}"`;
}
