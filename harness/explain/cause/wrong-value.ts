/**
 * Follows a wrong answer back to the turns in which its node last got the wrong value, or news of its key. A node
 * answers from its state, so no recorded cause leads from the answer to these turns.
 */
import { type Attempt, attemptsOf } from '../attempts.ts';
import { type Field, fieldsOf, isSerial, nameOf } from './content.ts';
import type { Operation, Telling } from './operations.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { haveSameBytes, type Turn } from './turns.ts';
import { LOWEST_VALUE, type Violation } from './violation.ts';

export interface Sources {
  /** The last turns before the answer that got its value or its key. */
  readonly last: readonly Turn[];
  /** One of them, if its message with the value was a repetition. */
  readonly again?: Turn | undefined;
  /** What a reader asks next: what became of the first such message, and which timer repeated it. */
  readonly related?: readonly Turn[];
  /** One of `last`, if no later message has the element that it has lost. */
  readonly givenUp?: Turn | undefined;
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
  const carries = (message: TracedMessage | undefined, wanted: readonly Field[]): boolean =>
    message !== undefined &&
    fieldsOf(traced.decoded(message)).some((field) => wanted.some((one) => isSame(field, one, attempt.input.key)));
  const lastBefore = ({ host, id }: Turn, fits: (message: TracedMessage) => boolean): Turn | undefined =>
    turns.of(host).findLast((one) => one.id < id && !culprit.turns.has(one) && one.received && fits(one.received));
  // The node that answers may have fetched the value from another one.
  const senders = turns.chainTo(decision).filter(({ host }) => nodes.includes(host));
  const holder = senders.find(({ received }) => !carries(received, values));
  // An answer such as `ok` does not show the value that the nodes have agreed on.
  const passes = ({ sent }: Turn): boolean => sent.some((one) => nodes.includes(one.to) && carries(one, values));
  const passing = holder === decision ? senders.slice(1).find(passes) : undefined;
  if (holder === undefined) return { last: [] };
  const withValue = lastBefore(holder, (message) => carries(message, values));
  const withKey = lastBefore(holder, (message) => nodes.includes(message.from) && carries(message, keys));
  const last = [...new Set([withValue, withKey, passing])].filter((turn) => turn !== undefined);
  const repeated = withValue?.received;
  const first = repeated && turns.of(holder.host).find(({ received }) => received && haveSameBytes(received, repeated));
  if (withValue === undefined || first === undefined || first === withValue) return { last };
  const timer = turns.chainTo(withValue).find(({ host, trigger }) => trigger.kind === 'timer' && nodes.includes(host));
  return { last, again: withValue, related: timer === undefined ? [first] : [first, timer] };
}

/** Of so many operations. */
const MAX_UNHEEDED = 2;

/**
 * The turns in which a service such as `lin-kv` answers a node that has answered its client already, and the last one in
 * which a node does nothing about it. They come after the violation, so no cause leads to them.
 */
export function unheededAnswers(operations: readonly Operation[], { traced }: Telling): readonly Turn[] {
  if (traced.hasConnections) return [];
  const { nodes } = traced.plan.reproduction;
  const unheeded = operations.slice(-MAX_UNHEEDED).flatMap(({ attempt, decision, turns }) => {
    const isService = (host: string): boolean => !nodes.includes(host) && host !== `c${attempt.process}`;
    const after = [...turns].filter(({ id, host }) => host === decision?.host && id > decision.id);
    return after.findLast(({ received, sent }) => received && isService(received.from) && sent.length === 0) ?? [];
  });
  return [...unheeded.flatMap(({ cause }) => cause ?? []), ...unheeded.slice(-1)];
}

/**
 * For an element that a read lacks: the first and the last lost message that had it. Those to the node that answered
 * the read count first.
 */
export function lossesOfElement(violation: Violation, traced: Trace): readonly TracedMessage[] {
  if (violation.kind !== 'lost-element' || traced.hasConnections) return [];
  const add = addOf(violation, traced);
  const read = attemptsOf(traced.history).find(({ id }) => id === violation.culprit);
  if (add === undefined || read === undefined) return [];
  const { nodes } = traced.plan.reproduction;
  const lost = traced.messages
    .filter((one) => one.isLost && one.sentNs >= add.fromNs && one.sentNs <= read.toNs && nodes.includes(one.to))
    .filter((one) => hasElement(traced.decoded(one), add.input.element));
  const reader = traced.messages.findLast(({ to, sentNs }) => to === `c${read.process}` && sentNs <= read.toNs)?.from;
  const toReader = lost.filter(({ to }) => to === reader);
  return (toReader.length > 0 ? toReader : lost).filter((_, at, all) => at === 0 || at === all.length - 1);
}

/** The senders of the losses. */
export function sourcesOfElement(losses: readonly TracedMessage[], violation: Violation, telling: Telling): Sources {
  const { traced, turns } = telling;
  const [last, element] = [losses.at(-1), addOf(violation, traced)?.input.element];
  const isAgain = (one: TracedMessage): boolean =>
    last !== undefined && one.number > last.number && one.to === last.to && hasElement(traced.decoded(one), element);
  return {
    last: [...new Set(losses.flatMap((message) => turns.senderOf(message) ?? []))],
    givenUp: last && !traced.messages.some(isAgain) ? turns.senderOf(last) : undefined,
  };
}

const addOf = ({ operations }: Violation, { history }: Trace): Attempt | undefined =>
  attemptsOf(history).find(({ id, input }) => operations.has(id) && input.element !== undefined);

const hasElement = (content: unknown, element: unknown): boolean =>
  fieldsOf(content).some((field) => !isSerial(field) && [field.value].flat().includes(element));

/** Recognizes the values that these operations have written or read. Keys and durations are none. */
export function carrierOf(attempts: readonly Attempt[]): (field: Field) => boolean {
  const isData = (field: Field): boolean => !/^(?:key|resource)$|Ms$/.test(nameOf(field));
  const values = attempts.flatMap(({ input, output }) =>
    [...fieldsOf(input), ...fieldsOf(output)]
      .filter((one) => isValue(one) && isData(one))
      .map((one) => ({ one, key: input.key })),
  );
  return (field) => isData(field) && values.some(({ one, key }) => isSame(field, one, key));
}

/**
 * Whether a field of a message has this value of an operation. A small number may be a term or an index, unless the field
 * has the same name, the usual name of a value, or that of the key.
 */
function isSame(field: Field, { path, value }: Field, key: unknown): boolean {
  if (![field.value].flat(2).includes(value) || isSerial(field)) return false;
  const [name, own = ''] = [nameOf(field), path.at(-1)];
  if (name === own || (typeof value === 'number' && value >= LOWEST_VALUE)) return true;
  return !KEY_NAMES.has(own) && (hasNameOfValue(field) || name === String(key));
}

const hasNameOfValue = (field: Field): boolean => /^(?:v|val|value|message|element|item|data)s?$/i.test(nameOf(field));

const KEY_NAMES = new Set(['key', 'resource']);

const isValue = ({ value }: Field): boolean => typeof value === 'number' || typeof value === 'string';
