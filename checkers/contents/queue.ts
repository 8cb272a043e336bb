/**
 * Jepsen's total-queue: every acknowledged value is dequeued exactly once, and no other value is dequeued. This checker
 * ignores the order; the model `fifo-queue` checks it.
 *
 * An enqueue of unknown outcome may or may not have added its value. A dequeue of unknown outcome may have removed one
 * value that no client received. So values are lost only if more are missing than there are such dequeues.
 */

import type { Json } from '../../harness/core/json.ts';
import { nsToMs } from '../../harness/core/time.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import type { Element, Key, QueueOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { elementsOfKey } from '../models/beginnings.ts';
import { describeQueueOperation } from '../models/queues.ts';
import { scalarText } from '../models/texts.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned, withAdvice } from '../violation.ts';
import {
  afterAll,
  failedValues,
  finalPhaseOf,
  type InFinalPhase,
  type Judgement,
  judgeKeys,
  LATER,
  listValues,
  MORE_TIME,
  ofKey,
  otherType,
  type Undecided,
  type Violation,
  violation,
} from './history.ts';

interface TotalQueueOptions {
  /** Whether the queue delivers at least once, so that a value may be dequeued several times. Default: false. */
  readonly redelivers?: boolean;
  /** The indices of the events of drains, as in `facts.finalEvents` of a decoded file. */
  readonly finalEvents?: ReadonlySet<number> | undefined;
  /** The values with which the queue began: a list, or an object with that of each key. Default: none. */
  readonly initial?: Json | undefined;
}

type Enqueue = Extract<Operation<QueueOps>, { f: 'enqueue' }>;
type Dequeue = Extract<Operation<QueueOps>, { f: 'dequeue'; outcome: 'ok' }>;

/** Creates the checker `total-queue`, for lost and repeated values of a queue. */
export const totalQueue = ({
  redelivers = false,
  finalEvents,
  initial,
}: TotalQueueOptions = {}): Checker<QueueOps> => ({
  name: 'total-queue',
  summary: redelivers
    ? 'Every acknowledged value is dequeued, and no value that was never enqueued.'
    : 'Every acknowledged value is dequeued exactly once, and no value that was never enqueued.',
  check: inEachOrder(async (history) => {
    const hasFailed = failedValues(history, (op) => (op.f === 'enqueue' ? op.value : undefined));
    const inFinalPhase = finalPhaseOf(history);
    return judgeKeys<QueueOps>(history, (operations, key) => {
      const queue = queueOf(operations, key, elementsOfKey(initial, key), (value) => hasFailed(key, value));
      return judge(queue, redelivers, { inFinalPhase, finalEvents });
    });
  }),
});

interface Queue {
  /** ` of queue jobs`, for sentences. */
  readonly of: string;
  /** The values with which the queue began. */
  readonly initial: ReadonlySet<Element>;
  readonly enqueues: ReadonlyMap<Element, Enqueue>;
  readonly acknowledged: readonly Enqueue[];
  /** Values that several operations enqueued, so that their deliveries cannot be told apart. */
  readonly ambiguous: ReadonlySet<Element>;
  /** Dequeues that returned a value, in the order of their calls. */
  readonly deliveries: readonly (readonly [value: Element, by: Dequeue])[];
  /** Dequeues that found the queue empty. */
  readonly empties: readonly Dequeue[];
  /** Dequeues of unknown outcome. */
  readonly open: number;
  hasFailed(value: Element): boolean;
}

function queueOf(
  operations: readonly Operation<QueueOps>[],
  key: Key | undefined,
  first: readonly Element[],
  hasFailed: (value: Element) => boolean,
): Queue {
  const enqueues = new Map<Element, Enqueue>();
  const deliveries: (readonly [Element, Dequeue])[] = [];
  const empties: Dequeue[] = [];
  const acknowledged: Enqueue[] = [];
  const ambiguous = new Set<Element>();
  const initial = new Set<Element>();
  for (const value of first) (initial.has(value) ? ambiguous : initial).add(value);
  let open = 0;
  for (const operation of operations) {
    if (operation.f === 'enqueue') {
      const { value } = operation.input;
      if (enqueues.has(value) || initial.has(value)) ambiguous.add(value);
      if (operation.outcome === 'ok') acknowledged.push(operation);
      enqueues.set(value, operation);
    } else if (operation.outcome === 'info') {
      open++;
    } else {
      const { value } = operation.output;
      if (value === null) empties.push(operation);
      else deliveries.push([value, operation]);
    }
  }
  return { of: ofKey('queue', key), initial, enqueues, acknowledged, ambiguous, deliveries, empties, open, hasFailed };
}

interface End {
  readonly inFinalPhase: InFinalPhase;
  readonly finalEvents: TotalQueueOptions['finalEvents'];
}

function judge(queue: Queue, redelivers: boolean, end: End): Judgement {
  const { acknowledged, deliveries, ambiguous, open } = queue;
  const delivered = new Map<Element, Dequeue>();
  const repeated: Element[] = [];
  let wrong: Violation | Undecided | undefined;
  for (const [value, by] of deliveries) {
    const first = delivered.get(value);
    if (!ambiguous.has(value) && !queue.initial.has(value)) wrong ??= inventedBy(queue, value, by);
    if (first === undefined) delivered.set(value, by);
    else {
      repeated.push(value);
      if (!redelivers && !ambiguous.has(value)) wrong ??= deliveredTwice(queue, value, first, by);
    }
  }
  if (wrong?.valid === false && wrong.finding.kind === 'duplicate-element') {
    const enqueues = repeated.flatMap((value) => (ambiguous.has(value) ? [] : (queue.enqueues.get(value) ?? [])));
    wrong = affecting(wrong, 'repeated', idsOf(enqueues));
  }
  const isMissing = (value: Element): boolean => !delivered.has(value) && !ambiguous.has(value);
  const missing = acknowledged.filter(({ input }) => isMissing(input.value));
  const found = wrong ?? enqueuedNil(queue) ?? lossOf(queue, missing, [...queue.initial].filter(isMissing), end);
  const verdict = found?.valid === false ? found : (enqueuedTwice(queue) ?? found);
  const counts = {
    acknowledged: acknowledged.length,
    delivered: delivered.size,
    ...(redelivers ? { redelivered: repeated.length } : {}),
    missing: missing.length,
    dequeuesOfUnknownOutcome: open,
    ...waitedFor(queue, acknowledged, delivered),
  };
  return { verdict, counts };
}

function enqueuedTwice({ ambiguous: [value], of }: Queue): Undecided | undefined {
  if (value === undefined) return undefined;
  return unknown(
    `Value ${scalarText(value)}${of} was enqueued more than once, so its deliveries cannot be told apart: enqueue each value once.`,
  );
}

/** The vocabulary has no such value, but files can have it. */
function enqueuedNil({ enqueues, of }: Queue): Undecided | undefined {
  if (!(enqueues as ReadonlyMap<Element | null, Enqueue>).has(null)) return undefined;
  return unknown(`Value null${of} was enqueued, so its delivery looks like an empty queue: enqueue other values.`);
}

/** If the queue seemed empty at the end and delivered later: the time from the last enqueue to the last new value. */
function waitedFor(
  { empties }: Queue,
  acknowledged: readonly Enqueue[],
  delivered: ReadonlyMap<Element, Dequeue>,
): { readonly completeAfterMs?: number } {
  const empty = empties.find(afterAll<QueueOps>(acknowledged));
  const last = [...delivered.values()].at(-1);
  if (empty === undefined || last === undefined || !precedes(empty, last)) return {};
  const lastEnqueueNs = acknowledged.reduce((latest, { returnTime }) => Math.max(latest, returnTime), 0);
  return { completeAfterMs: Math.round(nsToMs(last.returnTime - lastEnqueueNs)) };
}

function inventedBy(queue: Queue, value: Element, by: Dequeue): Violation | Undecided | undefined {
  const enqueue = queue.enqueues.get(value);
  const got = `Client ${by.process} dequeued ${scalarText(value)}${queue.of} at ${returned(by)}`;
  if (enqueue === undefined) {
    if (queue.hasFailed(value)) {
      return violation('unwritten-value', `${got}, although its enqueue had failed.`, describeQueueOperation, by);
    }
    return (
      otherType(value, (other) => queue.enqueues.has(other)) ??
      violation('unwritten-value', `${got}, which nobody ever enqueued.`, describeQueueOperation, by)
    );
  }
  if (!precedes(by, enqueue)) return undefined;
  return violation('future-read', `${got}, before anybody enqueued it.`, describeQueueOperation, enqueue, by);
}

function deliveredTwice(queue: Queue, value: Element, first: Dequeue, second: Dequeue): Violation {
  const who =
    first.process === second.process
      ? `to client ${first.process}, at ${returned(first)} and at ${returned(second)}`
      : `to client ${first.process} at ${returned(first)} and to client ${second.process} at ${returned(second)}`;
  return violation(
    'duplicate-element',
    `Value ${scalarText(value)}${queue.of} was delivered twice: ${who}.`,
    describeQueueOperation,
    queue.enqueues.get(value),
    first,
    second,
  );
}

function lossOf(
  queue: Queue,
  missing: readonly Enqueue[],
  missingFromStart: readonly Element[],
  { inFinalPhase, finalEvents }: End,
): Violation | Undecided | undefined {
  const { of, acknowledged, deliveries, empties, open } = queue;
  if (acknowledged.length === 0 && queue.initial.size === 0) {
    return nothingToJudge(`No enqueue${of} was acknowledged, so no value can be lost.`);
  }
  const count = missing.length + missingFromStart.length;
  if (count === 0) return undefined;
  const isAtTheEnd = afterAll<QueueOps>([...acknowledged, ...deliveries.map(([, by]) => by)]);
  // A drain overlaps its own deliveries, and those of other drains. It found the queue empty when it returned.
  const isAfterEnqueues = afterAll<QueueOps>(acknowledged);
  const lastDelivery = deliveries.reduce((last, [, by]) => Math.max(last, by.return), -1);
  const isLastDrain = (empty: Dequeue): boolean =>
    finalEvents?.has(empty.id) === true && empty.return > lastDelivery && isAfterEnqueues(empty);
  const drained = empties.findLast((empty) => isLastDrain(empty) || (isAtTheEnd(empty) && inFinalPhase(empty)));
  if (drained === undefined) {
    const because =
      `The queue${of} was not emptied at the end: ${count} acknowledged values were not dequeued, and no dequeue ` +
      'after the last delivery found the queue empty.';
    return withAdvice(unknown(because), MORE_TIME);
  }
  if (count <= open) return undefined;
  const [first] = missing;
  if (first === undefined || missing.length <= open) {
    const because = `The queue${of} began with ${listValues(missingFromStart)}, which no dequeue returned, and at ${returned(drained)} it was empty.`;
    return violation('lost-element', because, describeQueueOperation, ...missing, drained);
  }
  const values = listValues(missing.map(({ input }) => input.value));
  const lost =
    missing.length === 1
      ? `Value ${values}${of} is lost: its enqueue was acknowledged to client ${first.process} at ${returned(first)}, `
      : `${missing.length - open}${open === 0 ? '' : ` or more`} acknowledged values${of} are lost (${values}): the first was acknowledged to client ` +
        `${first.process} at ${returned(first)}, `;
  const openDequeues =
    open === 0 ? '' : ` The ${open} dequeues of unknown outcome can have taken no more than ${open} values.`;
  const verdict = violation(
    'lost-element',
    `${lost}no dequeue returned ${missing.length === 1 ? 'it' : 'them'}, and at ${returned(drained)} the queue was empty.${openDequeues}`,
    describeQueueOperation,
    // One more than the dequeues of unknown outcome can have taken.
    ...missing.slice(0, open + 1),
    drained,
  );
  const certain = open === 0 ? {} : { atLeast: missing.length - open };
  return withAdvice(affecting(verdict, 'lost', idsOf(missing), certain), LATER);
}
