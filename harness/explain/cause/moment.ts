/** A step of a story before it is numbered, and its place in the order of the run. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Attempt } from '../attempts.ts';
import type { Brief } from './brief.ts';
import type { Trace, TracedMessage } from './trace.ts';
import type { Turn } from './turns.ts';

export interface Moment {
  readonly timeNs: number;
  /** When the last thing happened that it tells. */
  readonly untilNs?: number | undefined;
  /** Orders moments, also those of one instant: the id of an event, or a number between two ids. */
  readonly place: number;
  readonly node?: NodeId | undefined;
  /** Several nodes that do the same. */
  readonly nodes?: readonly NodeId[] | undefined;
  readonly text: string;
  /** Missing if `text` is short already. */
  readonly brief?: Brief | undefined;
  /** The operation that it tells. */
  readonly attempt?: Attempt | undefined;
  /** The messages that the text names. */
  readonly messages: readonly TracedMessage[];
  /** Further messages that led to it, for the diagram. */
  readonly context?: readonly TracedMessage[] | undefined;
  /** The client whose operation it begins. */
  readonly begins?: NodeId | undefined;
  /** The turn that it tells, or that decided its operation. */
  readonly turn?: Turn | undefined;
  readonly isFault?: true | undefined;
  readonly isViolation?: true | undefined;
  readonly isNeeded?: true | undefined;
  readonly isBackground?: true | undefined;
  readonly isExtra?: true | undefined;
}

/** Smaller than the distance of two events, also if all entries of a history lie between them. */
const GAP = 1e-6;

/** The place of an entry of the history among the events. */
export const placeOf = (index: number, { eventsBefore }: Trace): number =>
  (eventsBefore.get(index) ?? 0) - 0.5 + index * GAP;

/** Continues both wordings of a moment with a sentence. */
export const withSentence = (moment: Moment, sentence: string): Moment => ({
  ...moment,
  text: `${moment.text} ${sentence}`,
  brief: (briefing) => `${moment.brief?.(briefing) ?? moment.text} ${sentence}`,
});
