/**
 * Follows a wrong answer back to the turns in which its node last got the wrong value, or news of its key. A node
 * answers from its state, so no recorded cause leads from the answer to these turns.
 */
import { attemptsOf } from '../attempts.ts';
import { type Field, fieldsOf } from './content.ts';
import type { Operation, Telling } from './operations.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { haveSameBytes, type Turn } from './turns.ts';
import type { Violation } from './violation.ts';

export interface Sources {
  /** The last turns before the answer that got its value or its key. */
  readonly last: readonly Turn[];
  /** One of them, if its message with the value was a repetition. */
  readonly again?: Turn | undefined;
  /** What a reader asks next: what became of the first such message, and which timer repeated it. */
  readonly related?: readonly Turn[];
}

export function sourcesOf(culprit: Operation | undefined, violation: Violation, { traced, turns }: Telling): Sources {
  if (culprit?.decision === undefined || traced.hasConnections) return { last: [] };
  const { attempt, decision } = culprit;
  const { nodes } = traced.plan.reproduction;
  const asked = fieldsOf(attempt.input);
  const keys = asked.filter(({ path }) => KEY_NAMES.has(path.join()));
  // Deep in an answer, only the value of a write can be recognized.
  const values = fieldsOf(attempt.output)
    .filter((one) => (one.path.length === 1 ? isValue(one) : violation.values.has(one.value)))
    .filter((one) => !asked.some(({ value }) => value === one.value));
  // A small number may be a term or an index, unless its field has the same name.
  const carries = (message: TracedMessage | undefined, wanted: readonly Field[]): boolean =>
    message !== undefined &&
    fieldsOf(traced.decoded(message)).some(({ path, value }) =>
      wanted.some((one) => one.value === value && (violation.values.has(value) || one.path.at(-1) === path.at(-1))),
    );
  const lastBefore = ({ host, id }: Turn, fits: (message: TracedMessage) => boolean): Turn | undefined =>
    turns.of(host).findLast((one) => one.id < id && !culprit.turns.has(one) && one.received && fits(one.received));
  // The node that answers may have fetched the value from another one.
  const senders = turns.chainTo(decision).filter(({ host }) => nodes.includes(host));
  const holder = senders.find(({ received }) => !carries(received, values));
  if (holder === undefined) return { last: [] };
  const withValue = lastBefore(holder, (message) => carries(message, values));
  const withKey = lastBefore(holder, (message) => nodes.includes(message.from) && carries(message, keys));
  const last = [...new Set([withValue, withKey])].filter((turn) => turn !== undefined);
  const repeated = withValue?.received;
  const first = repeated && turns.of(holder.host).find(({ received }) => received && haveSameBytes(received, repeated));
  if (withValue === undefined || first === undefined || first === withValue) return { last };
  const timer = turns.chainTo(withValue).find(({ host, trigger }) => trigger.kind === 'timer' && nodes.includes(host));
  return { last, again: withValue, related: timer === undefined ? [first] : [first, timer] };
}

/**
 * For an element that a read lacks: the first and the last lost message that had it. Those to the node that answered
 * the read count first.
 */
export function lossesOfElement(violation: Violation, traced: Trace): readonly TracedMessage[] {
  if (violation.kind !== 'lost-element' || traced.hasConnections) return [];
  const attempts = attemptsOf(traced.history).filter(({ id }) => violation.operations.has(id));
  const add = attempts.find(({ input }) => input.element !== undefined);
  const read = attempts.find(({ id }) => id === violation.culprit);
  if (add === undefined || read === undefined) return [];
  const { nodes } = traced.plan.reproduction;
  const hasElement = (message: TracedMessage): boolean =>
    fieldsOf(traced.decoded(message)).some(({ value }) => [value].flat().includes(add.input.element));
  const lost = traced.messages.filter(
    (one) =>
      one.isLost && one.sentNs >= add.fromNs && one.sentNs <= read.toNs && nodes.includes(one.to) && hasElement(one),
  );
  const reader = traced.messages.findLast(({ to, sentNs }) => to === `c${read.process}` && sentNs <= read.toNs)?.from;
  const toReader = lost.filter(({ to }) => to === reader);
  return (toReader.length > 0 ? toReader : lost).filter((_, at, all) => at === 0 || at === all.length - 1);
}

const KEY_NAMES = new Set(['key', 'resource']);

const isValue = ({ value }: Field): boolean => typeof value === 'number' || typeof value === 'string';
