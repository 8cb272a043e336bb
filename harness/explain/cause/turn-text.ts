/** Puts a turn into words: what the host received, with its contents, and what it did then. */
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import { count, duration, joinNames } from '../../core/wording.ts';
import { contentText, type Field, fieldsOf, isOpaque, textOfValue } from './content.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { haveSameBytes, newRoleOf, type Turn, type Turns } from './turns.ts';

/** A part of a sentence, and the messages that it names. */
export interface Told {
  readonly text: string;
  readonly messages: readonly TracedMessage[];
}

/** Names clients as in the operations: `c0` is client 0. */
export const hostName = (host: NodeId): string => host.replace(/^c(\d+)$/, 'client $1');

/** The lengths of contents. The diagram has more of them. */
export const LENGTH = { main: 80, side: 56, none: 0 } as const;
/** A turn names only so many different messages that it sends. */
const SENT_LENGTHS = [LENGTH.main, LENGTH.side];
/** The age of a message is told from this on. */
const LATE_NS = msToNs(5);

export class TurnWords {
  readonly #traced: Trace;
  readonly #turns: Turns;
  readonly #values: ReadonlySet<unknown>;
  readonly #wanted: readonly TracedMessage[];
  readonly #texts = new Map<string, string>();
  /** By the name of a message: the fields that differ among the messages of this name. */
  readonly #varying = new Map<string | undefined, ReadonlySet<string>>();

  /**
   * `values` are those that the violation is about. A shortened content keeps them. A turn that sends many messages names
   * those that are `wanted`.
   */
  constructor(traced: Trace, turns: Turns, values: ReadonlySet<unknown>, wanted: readonly TracedMessage[] = []) {
    this.#wanted = wanted;
    this.#traced = traced;
    this.#turns = turns;
    this.#values = values;
  }

  isWanted(message: TracedMessage): boolean {
    return this.#wanted.includes(message);
  }

  /** Continues `n2`: `gets prepare (ballot 1) from n1, syncs a write, and sends promise (ballot 1) to n1` */
  deeds(turn: Turn): Told {
    const reception = this.reception(turn);
    const trigger =
      reception === undefined ? this.wakeUp(turn, { hasLog: true, hasDelay: true }) : `gets ${reception.text}`;
    const messages = [...(reception?.messages ?? [])];
    const deeds = deedsText(turn, {
      trigger: trigger === undefined ? [] : [trigger],
      became: newRoleOf(turn),
      hasDisk: true,
      sent: (some) => {
        const told = this.#sent(some);
        messages.push(...told.messages);
        return `sends ${told.text}`;
      },
    });
    const request = this.#requestOf(turn);
    return { text: `${deeds}${request?.text ?? ''}`, messages: [...messages, ...(request?.messages ?? [])] };
  }

  /** `vote (term 2) from n4, and before that vote (term 2) from n1 (2 of 4 answers)`. Undefined if no message began the turn. */
  reception(turn: Turn, { isOfOperation = false } = {}): Told | undefined {
    const { received } = turn;
    if (received === undefined) return undefined;
    const length = isOfOperation ? LENGTH.side : LENGTH.main;
    const { earlier, requests } = this.#turns.roundOf(turn);
    const asked = receiversOf(requests);
    const before = groupsOf(earlier).map(([first, ...rest], at) => {
      const what = haveSameBytes(first, received) ? 'the same' : this.message(first, at === 0 ? length : LENGTH.none);
      return `${what} from ${joinNames([first, ...rest].map(({ from }) => hostName(from)))}`;
    });
    const after = before.length === 0 ? '' : `, and before that ${joinNames(before)}`;
    // An operation is decided by the nodes that were asked for it.
    const whom = isOfOperation ? ` to ${requests[0]?.name ?? 'a message'}, sent to ${joinNames(asked)}` : '';
    const share = asked.length < 2 ? '' : ` (${earlier.length + 1} of ${asked.length} answers${whom})`;
    const message = this.message(received, length);
    const origin = arrivalText({ message, sender: ` from ${hostName(received.from)}` }, turn, this.#turns);
    return {
      text: `${origin}${after}${share}`,
      messages: [...(isOfOperation && asked.length > 1 ? requests : []), ...earlier, received],
    };
  }

  /** `vote (term 2, voteGranted true)` */
  message(message: TracedMessage, maxLength: number = LENGTH.main): string {
    const name = message.name ?? 'a message';
    if (maxLength === LENGTH.none) return name;
    const key = `${message.number} ${maxLength}`;
    const text = this.#texts.get(key) ?? this.#withContent(message, name, maxLength);
    this.#texts.set(key, text);
    return text;
  }

  #withContent(message: TracedMessage, name: string, maxLength: number): string {
    const varying = this.#varyingIn(message.name);
    const importanceOf = ({ path, value }: Field): number => {
      if (this.#values.has(value)) return 4;
      if (isOpaque(value)) return 0;
      // Words and flags say more than counters.
      return varying.has(path.join()) ? (typeof value === 'number' ? 2 : 3) : 1;
    };
    const content = contentText(this.#traced.decoded(message), { maxLength, importanceOf });
    return content === undefined ? name : `${name} (${content})`;
  }

  /** The request of the client that this turn answers, unless it began the turn. */
  #requestAnsweredBy(turn: Turn): TracedMessage | undefined {
    const { nodes } = this.#traced.plan.reproduction;
    const client = turn.sent.find(({ to }) => !nodes.includes(to))?.to;
    if (client === undefined || turn.received?.from === client) return undefined;
    return this.#turns.of(turn.host).findLast(({ id, received }) => id < turn.id && received?.from === client)
      ?.received;
  }

  #requestOf(turn: Turn): Told | undefined {
    const request = this.#requestAnsweredBy(turn);
    if (request === undefined) return undefined;
    return {
      text: `. The last request of ${hostName(request.from)} was ${this.message(request)}`,
      messages: [request],
    };
  }

  /** The timer or the start that began the turn. `hasLog` adds what the node has logged at its start. */
  wakeUp(
    { trigger, logs, before }: Turn,
    { hasLog, hasDelay }: { readonly hasLog: boolean; readonly hasDelay: boolean },
  ): string | undefined {
    if (trigger.kind === 'timer') return `runs a timer${hasDelay ? ` of ${duration(trigger.ms)}` : ''}`;
    if (trigger.kind !== 'start') return undefined;
    const [logged] = logs.flatMap(({ detail }) => contentText(detail, { maxLength: LENGTH.main }) ?? []);
    return `${before === undefined ? 'starts' : 'restarts'}${logged === undefined || !hasLog ? '' : ` (${logged})`}`;
  }

  /** The messages that a step names. Answers to clients come first, because heartbeats often leave with them. */
  sentGroups(messages: readonly TracedMessage[]): readonly Group[] {
    const { nodes } = this.#traced.plan.reproduction;
    const isAnswer = ([{ to }]: Group): number => (nodes.includes(to) ? 0 : 1);
    const rank = (group: Group): number => (group.some((one) => this.isWanted(one)) ? 2 : isAnswer(group));
    return groupsOf(messages)
      .toSorted((a, b) => rank(b) - rank(a))
      .slice(0, SENT_LENGTHS.length);
  }

  #sent(messages: readonly TracedMessage[]): Told {
    const shown = this.sentGroups(messages);
    const texts = shown.map(
      (group, at) =>
        `${this.message(group[0], SENT_LENGTHS[at])} to ${joinNames(receiversOf(group))}${fateText(group)}`,
    );
    const hidden = messages.length - shown.flat().length;
    return {
      text: [...texts, ...(hidden === 0 ? [] : [`${count(hidden, 'messages')} more`])].join(' plus '),
      messages: shown.flat(),
    };
  }

  #varyingIn(name: string | undefined): ReadonlySet<string> {
    const known = this.#varying.get(name);
    if (known !== undefined) return known;
    const seen = new Map<string, string>();
    const varying = new Set<string>();
    const named = this.#traced.messages.filter((message) => message.name === name).slice(0, MAX_COMPARED);
    for (const [at, message] of named.entries()) {
      for (const { path, value } of fieldsOf(this.#traced.decoded(message))) {
        const [key, text] = [path.join(), textOfValue(value)];
        if (at > 0 && seen.get(key) !== text) varying.add(key);
        seen.set(key, text);
      }
    }
    this.#varying.set(name, varying);
    return varying;
  }
}

const MAX_COMPARED = 40;

type Group = readonly [TracedMessage, ...TracedMessage[]];

/** Messages with the same bytes. */
export function groupsOf(messages: readonly TracedMessage[]): readonly Group[] {
  const groups: [TracedMessage, ...TracedMessage[]][] = [];
  for (const message of messages) {
    const own = groups.find(([first]) => haveSameBytes(first, message));
    if (own === undefined) groups.push([message]);
    else own.push(message);
  }
  return groups;
}

export const receiversOf = (messages: readonly TracedMessage[]): readonly string[] => [
  ...new Set(messages.map(({ to }) => hostName(to))),
];

export function fateText(group: Group): string {
  const lost = group.filter(({ isLost }) => isLost);
  if (lost.length === 0) return '';
  return lost.length === group.length ? ' (lost)' : ` (lost to ${joinNames(receiversOf(lost))})`;
}

/** `a second copy of vote from n2 (sent 40 ms before)` */
export function arrivalText(
  { message, sender }: { message: string; sender: string },
  turn: Turn,
  turns: Turns,
): string {
  const text = oldMessageText(message, turn, turns) ?? `${message}${sender}${ageText(turn)}`;
  return turn.isCopy ? `a second copy of ${text}` : text;
}

/** `the heartbeat that n1 sent in term 1`. Undefined unless the message is late, and its sender has left that term. */
function oldMessageText(message: string, turn: Turn, turns: Turns): string | undefined {
  const { received } = turn;
  const term = received && turns.senderOf(received)?.after?.term;
  if (received === undefined || term === undefined || !isLate(turn)) return undefined;
  if (turns.of(received.from).findLast(({ id, after }) => id < turn.id && after)?.after?.term === term)
    return undefined;
  return `${received.name === undefined ? '' : 'the '}${message} that ${hostName(received.from)} sent in term ${term}`;
}

const ageNsOf = ({ received, timeNs }: Turn): number => timeNs - (received?.sentNs ?? timeNs);

/** Whether the words of the turn show that its message was delayed. */
export const isLate = (turn: Turn): boolean => turn.isOvertaken || ageNsOf(turn) >= LATE_NS;

function ageText(turn: Turn): string {
  if (ageNsOf(turn) >= LATE_NS) return ` (sent ${duration(nsToMs(ageNsOf(turn)))} before)`;
  return turn.isOvertaken ? ' (out of order)' : '';
}

interface Deeds {
  readonly trigger: readonly string[];
  readonly became: NodeStatus | undefined;
  /** Whether writes and syncs are told. */
  readonly hasDisk: boolean;
  sent(messages: readonly TracedMessage[]): string;
}

/** What the turn did, in its order: `gets ..., syncs a write, and sends ...` */
export function deedsText(turn: Turn, { trigger, became, hasDisk, sent }: Deeds): string {
  const { files, sentBeforeSync } = turn;
  const part = (messages: readonly TracedMessage[]): readonly string[] => (messages.length > 0 ? [sent(messages)] : []);
  // What a node answers to its set-up is not recorded.
  const isSilent = turn.sent.length + files.length === 0 && became === undefined && turn.trigger.kind !== 'start';
  const isSyncedFirst = sentBeforeSync === 0;
  const withDisk = (): readonly string[] => [
    ...(files.length === 0 ? [] : [isSyncedFirst ? 'syncs a write' : 'writes to disk']),
    ...part(turn.sent.slice(0, sentBeforeSync)),
    ...(sentBeforeSync === undefined || (isSyncedFirst && files.length > 0) ? [] : ['syncs']),
    ...part(turn.sent.slice(sentBeforeSync ?? turn.sent.length)),
  ];
  const texts = [
    ...trigger,
    ...(became === undefined ? [] : [`becomes ${roleText(became)}`]),
    ...(hasDisk ? withDisk() : part(turn.sent)),
    ...(isSilent ? ['sends nothing'] : []),
  ];
  return texts.length === 1 ? texts.join('') : `${texts.slice(0, -1).join(', ')}, and ${texts.at(-1)}`;
}

export const roleText = ({ role, term }: NodeStatus): string => (term === undefined ? role : `${role} of term ${term}`);
