/**
 * Groups the recorded events of a run into turns, and links them by their causes. A turn is what a host does because of
 * one message or timer, including what it does after a timer of 0 ms, and when the sync of its writes has finished.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import type { CausalEvent, LogEntry, Trigger } from '../../environments/causality.ts';
import type { Trace, TracedMessage } from './trace.ts';

export interface Turn {
  /** The id of its first event, so turns are ordered by it. */
  readonly id: number;
  readonly host: NodeId;
  readonly timeNs: number;
  readonly trigger: Trigger;
  readonly received: TracedMessage | undefined;
  /** The host has received this message before. */
  readonly isCopy: boolean;
  /** It has received a later message of the same sender before. */
  readonly isOvertaken: boolean;
  /** The turn that sent the message or set the timer. */
  readonly cause: Turn | undefined;
  /** The last status of the node before this turn, also if it has crashed since. */
  readonly before: NodeStatus | undefined;
  /** The status of the node after it. */
  after?: NodeStatus | undefined;
  readonly logs: readonly LogEntry[];
  readonly sent: TracedMessage[];
  /** The names of the files that it wrote. */
  readonly files: string[];
  /** The time of its last effect. */
  untilNs: number;
  /** Set if the role or the term has changed. */
  became?: NodeStatus;
  /** Set if it continued after a sync: the number of messages that it had sent until then. */
  sentBeforeSync?: number;
}

/** Messages of one name that a host collects, such as the votes of one election. */
export interface Round {
  /** Those that it received before the present one, one for each sender. */
  readonly earlier: readonly TracedMessage[];
  /** The copies of its own request that they answer. Empty if they answer none. */
  readonly requests: readonly TracedMessage[];
}

export class Turns {
  readonly all: Turn[] = [];
  readonly #traced: Trace;
  readonly #ofEvent: Turn[] = [];
  readonly #ofHost = new Map<NodeId, Turn[]>();
  readonly #senders = new Map<TracedMessage, Turn>();
  readonly #answers = new Set<TracedMessage>();
  readonly #received = new Set<TracedMessage>();
  /** By link: the highest number of a message that has arrived. */
  readonly #newest = new Map<string, number>();

  constructor(traced: Trace) {
    this.#traced = traced;
    const messages = new Map(traced.messages.map((message) => [message.number, message]));
    const statuses: (NodeStatus | undefined)[] = [];
    for (const event of withTimersOfPrograms(traced.events)) {
      const before = statuses[event.previous ?? -1];
      statuses[event.id] = event.status ?? before;
      const turn = this.#continuedBy(event) ?? this.#begin(event, before, messages);
      this.#ofEvent[event.id] = turn;
      this.#addEffects(turn, event, before, messages);
    }
  }

  of(host: NodeId): readonly Turn[] {
    return this.#ofHost.get(host) ?? [];
  }

  withEvent(id: number): Turn | undefined {
    return this.#ofEvent[id];
  }

  senderOf(message: TracedMessage): Turn | undefined {
    return this.#senders.get(message);
  }

  /** It goes to a client, or back to the sender of a request. */
  isAnswer(message: TracedMessage): boolean {
    return this.#answers.has(message);
  }

  /** The turn and those whose messages led to it, latest first. The chain ends at a timer, a start or an invocation. */
  chainTo(last: Turn | undefined): readonly Turn[] {
    const chain: Turn[] = [];
    for (let turn = last; turn !== undefined; turn = turn.trigger.kind === 'message' ? turn.cause : undefined)
      chain.push(turn);
    return chain;
  }

  /** Messages belong to one round if the same turn caused them. If it was not the host's own, equal contents suffice. */
  roundOf(turn: Turn): Round {
    const { host, received } = turn;
    if (received === undefined) return { earlier: [], requests: [] };
    const origin = originOf(turn);
    const isOwn = origin?.host === host;
    const earlier = new Map<NodeId, TracedMessage>();
    for (const other of this.of(host)) {
      const message = other.received;
      if (other === turn) break;
      if (message === undefined || message.name !== received.name || message.from === received.from) continue;
      const isSame =
        (origin !== undefined && originOf(other) === origin) || (!isOwn && this.#isLike(message, received));
      if (isSame) earlier.set(message.from, message);
    }
    const request = turn.cause?.received;
    const requests = isOwn ? origin.sent.filter(({ name }) => name === request?.name) : [];
    return { earlier: [...earlier.values()], requests };
  }

  #isLike(a: TracedMessage, b: TracedMessage): boolean {
    const { nodes } = this.#traced.plan.reproduction;
    return nodes.includes(a.from) && haveSameBytes(a, b);
  }

  /**
   * A node that syncs once at a time begins the next sync when the last one ends. That sync continues the turn that
   * wrote last, and not the turn of the sync before.
   */
  #continuedBy({ trigger, cause }: CausalEvent): Turn | undefined {
    if (cause === undefined) return undefined;
    if (trigger.kind === 'callback' || (trigger.kind === 'timer' && trigger.ms <= 0)) return this.#ofEvent[cause];
    if (trigger.kind !== 'sync') return undefined;
    const { events } = this.#traced;
    const began = events[cause];
    if (began?.trigger.kind !== 'sync') return this.#ofEvent[cause];
    let writer: CausalEvent | undefined = began;
    while (writer !== undefined && writer.writes.length === 0 && writer.id > (began.cause ?? 0))
      writer = events[writer.previous ?? -1];
    return this.#ofEvent[writer?.id ?? cause];
  }

  #begin(event: CausalEvent, before: NodeStatus | undefined, messages: ReadonlyMap<number, TracedMessage>): Turn {
    const { id, host, timeNs, trigger, logs } = event;
    const own = this.#ofHost.get(host) ?? [];
    const received = trigger.kind === 'message' ? messages.get(trigger.message) : undefined;
    const link = `${received?.from} ${host}`;
    const turn: Turn = {
      id,
      host,
      timeNs,
      untilNs: timeNs,
      trigger,
      received,
      isCopy: received !== undefined && this.#received.has(received),
      isOvertaken: received !== undefined && received.number < (this.#newest.get(link) ?? 0),
      cause: this.#ofEvent[event.cause ?? -1],
      before,
      logs,
      sent: [],
      files: [],
    };
    if (received !== undefined) this.#received.add(received);
    if (received !== undefined && !turn.isOvertaken) this.#newest.set(link, received.number);
    own.push(turn);
    this.#ofHost.set(host, own);
    this.all.push(turn);
    return turn;
  }

  #addEffects(
    turn: Turn,
    { timeNs, trigger, sent, writes, status }: CausalEvent,
    before: NodeStatus | undefined,
    messages: ReadonlyMap<number, TracedMessage>,
  ): void {
    const hasChanged = status !== undefined && (status.role !== before?.role || status.term !== before.term);
    if (hasChanged) turn.became = status;
    turn.after = status ?? turn.after;
    const request = turn.received && !this.#answers.has(turn.received) ? turn.received : undefined;
    if (hasChanged || sent.length > 0) turn.untilNs = timeNs;
    if (trigger.kind === 'sync') turn.sentBeforeSync ??= turn.sent.length;
    for (const message of sent.flatMap((number) => messages.get(number) ?? [])) {
      turn.sent.push(message);
      this.#senders.set(message, turn);
      const isBack = message.to === request?.from && message.name !== request.name;
      if (isBack || /^c\d+$/.test(message.to)) this.#answers.add(message);
    }
    for (const { file } of writes) if (!turn.files.includes(file)) turn.files.push(file);
  }
}

/** Replaces each alarm of a Node.js process by the timer that it ran, or by a call if that timer was cancelled. */
function withTimersOfPrograms(events: readonly CausalEvent[]): readonly CausalEvent[] {
  const delays = new Map<CausalEvent, number>();
  for (const event of events) {
    if (event.timerMs === undefined) continue;
    let alarm: CausalEvent | undefined = event;
    while (alarm?.trigger.kind === 'callback') alarm = events[alarm.cause ?? -1];
    if (alarm?.trigger.kind === 'timer' && alarm.timerMs !== undefined && !delays.get(alarm))
      delays.set(alarm, event.timerMs);
  }
  return events.map((event) => {
    const ms = delays.get(event);
    return ms === undefined ? event : { ...event, trigger: ms === 0 ? { kind: 'call' } : { kind: 'timer', ms } };
  });
}

/** The role of every node that reports none. */
const NO_ROLE = 'node';

/** Undefined unless the node has got a role that its program has named. */
export const newRoleOf = ({ became }: Turn): NodeStatus | undefined => (became?.role === NO_ROLE ? undefined : became);

/** Nothing is known of such a turn that a step could tell, for example of the set-up of a node. */
export const isBlank = (turn: Turn): boolean =>
  turn.sent.length + turn.files.length + turn.logs.length === 0 &&
  newRoleOf(turn) === undefined &&
  (turn.trigger.kind === 'start' ? turn.before === undefined : ['call', 'callback'].includes(turn.trigger.kind));

/** The turn that sent the request to which the message of this turn is a reaction. */
const originOf = ({ cause }: Turn): Turn | undefined => (cause?.received === undefined ? undefined : cause.cause);

export const haveSameBytes = (a: TracedMessage, b: TracedMessage): boolean => a.key === b.key;

export const becomesPrimary = ({ became, before, trigger }: Turn): boolean =>
  became?.primary === true && (trigger.kind === 'start' || before?.primary !== true || before.term !== became.term);
