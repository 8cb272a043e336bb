/**
 * Follows a reproduction during a run. A `Script` provides the recorded operations as a generator, the faults as a
 * schedule for the nemesis loop, and the fates of messages for the simulated network. After the run it lists the events
 * that could not be applied.
 */

import { isCrash } from '../../../checkers/exceptions.ts';
import { fieldsIn } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { awaitedBy } from '../../../nemesis/aiming/cue.ts';
import { isKind } from '../../../nemesis/decisions/parameters.ts';
import type { FaultSchedule, ScheduledFault } from '../../../nemesis/decisions/schedule.ts';
import { type NemesisFamilies, resolveNemesis } from '../../../nemesis/index.ts';
import type { Nemesis } from '../../../nemesis/nemesis.ts';
import { namesFirstStart } from '../../../nemesis/storage/first-start.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { MissingHost } from '../../core/errors.ts';
import { addTo } from '../../core/lists.ts';
import { revealSecretsIn } from '../../core/secrets.ts';
import { NS_PER_US, nsToSeconds } from '../../core/time.ts';
import type { MessageFate, MessageOverrides } from '../../environments/environment.ts';
import type { Generator, GeneratorContext, Next, Thread } from '../../generators/generator.ts';
import { invocationLabel } from '../../plan/reproduction/recording.ts';
import {
  type MessageEvent,
  type Mismatch,
  nsOf,
  type RecordedEnd,
  type Recording,
  type Reproduction,
  type ScriptedFault,
  type ScriptedOperation,
  threadCount,
} from '../../plan/reproduction/reproduction.ts';
import type { RecordedClients } from '../clients/interpreter.ts';
import { CuedCopies } from './cued-copies.ts';
import { Turns } from './turns.ts';

export class Script {
  readonly reproduction: Reproduction;
  readonly messageOverrides: ScriptedMessages;
  readonly faultSchedule: ScriptedFaultSchedule;
  readonly threads: number;
  readonly untilNs: number;
  readonly healAtNs: number | undefined;
  readonly turns: Turns;
  readonly clients: RecordedClients | undefined;
  /** Undefined if the healing or the end has been moved since the recording. */
  readonly recordedEnd: RecordedEnd | undefined;
  readonly #families: NemesisFamilies;

  constructor(reproduction: Reproduction, { nemeses, ...names }: MessageNames & { readonly nemeses: NemesisFamilies }) {
    const { healAtMs, untilMs, faults, operations, recording } = reproduction;
    this.reproduction = reproduction;
    this.#families = nemeses;
    this.messageOverrides = new ScriptedMessages(reproduction, names);
    this.faultSchedule = new ScriptedFaultSchedule(faults, nemeses);
    this.threads = threadCount(reproduction);
    this.untilNs = nsOf(untilMs);
    this.healAtNs = healAtMs === undefined ? undefined : nsOf(healAtMs);
    this.turns = new Turns(recording?.instants ?? []);
    this.clients = recording && recordedClients(operations, recording);
    const end = recording?.end;
    const fits = end?.untilMs === untilMs && [undefined, nsOf(end.healedMs) + 1].includes(this.healAtNs);
    this.recordedEnd = fits ? end : undefined;
  }

  /** The nemeses of the recorded faults. They must heal at the end of the run. */
  get nemeses(): readonly Nemesis[] {
    const names = new Set([...(this.recordedEnd?.nemeses ?? []), ...this.reproduction.faults.map(nemesisNameOf)]);
    return [...names].flatMap((name) => (name === undefined ? [] : (resolveNemesis(name, this.#families) ?? [])));
  }

  /** `mustWait` holds an operation back, and the later ones of its client, until another one has ended. */
  operations(mustWait?: MustWait): Generator<Invocation> {
    const { recordedEnd: end, turns, reproduction } = this;
    // The file has the first operations of the recovery two nanoseconds late, behind `healAtMs`.
    const operations = reproduction.operations.map((one) =>
      end !== undefined && nsOf(one.atMs) === nsOf(end.healedMs) + 2 ? { ...one, atMs: end.healedMs } : one,
    );
    return scriptedOperations(operations, { mustWait, turns });
  }

  mismatches(history: readonly Op[]): readonly Mismatch[] {
    return [
      ...crashedOperations(history),
      ...this.faultSchedule.mismatches,
      ...this.messageOverrides.neverSent(this.reproduction.messages),
    ];
  }
}

/** A client with operations to come stays open, because the name of an endpoint cannot be used twice. */
function recordedClients(operations: readonly ScriptedOperation[], { closed }: Recording): RecordedClients {
  const open = Map.groupBy(operations, ({ client }): Thread => client);
  const atEnd = new Set(closed.flatMap(({ client, before }) => (before === undefined ? [client] : [])));
  const former = new Map(closed.map(({ client, before }) => [before, client]));
  return {
    visits: (thread, node) => open.get(thread)?.[0]?.contact === node,
    closedAt(process, type) {
      if (type !== 'invoke') open.get(process)?.pop();
      const client = type === 'invoke' ? former.get(process) : atEnd.has(process) ? process : undefined;
      return client !== undefined && open.get(client)?.length === 0 ? client : undefined;
    },
  };
}

type MustWait = (invocation: Invocation) => boolean;

function scriptedOperations(
  operations: readonly ScriptedOperation[],
  waits: Omit<Queues, 'ofClients'>,
): Generator<Invocation> {
  const ofClients = new Map<Thread, Queued[]>();
  for (const [place, operation] of operations.toSorted((a, b) => a.atMs - b.atMs).entries())
    addTo(ofClients, operation.client, { operation, place });
  return new ScriptedOperations({ ofClients, ...waits }, new Map(), operations.length);
}

interface Queues {
  readonly ofClients: ReadonlyMap<Thread, readonly Queued[]>;
  readonly mustWait: MustWait | undefined;
  readonly turns: Turns;
}

interface Queued {
  readonly operation: ScriptedOperation;
  /** Its place in the order of all operations. */
  readonly place: number;
}

/** Generates the recorded operations. Each begins at its recorded time, or as soon as its client is free. */
class ScriptedOperations implements Generator<Invocation> {
  private readonly queues: Queues;
  /** For each client, the number of its operations that were invoked. */
  private readonly invoked: ReadonlyMap<Thread, number>;
  private readonly left: number;

  constructor(queues: Queues, invoked: ReadonlyMap<Thread, number>, left: number) {
    this.queues = queues;
    this.invoked = invoked;
    this.left = left;
  }

  /** Looks at one operation of each free client: a script can have many thousands. */
  op({ free, time, isExtra }: GeneratorContext): Next<Invocation> {
    const { ofClients, mustWait, turns } = this.queues;
    let next: Queued | undefined;
    for (const client of free) {
      const own = ofClients.get(client)?.[this.invoked.get(client) ?? 0];
      if (own === undefined || mustWait?.(own.operation)) continue;
      if (next === undefined || own.place < next.place) next = own;
    }
    if (next === undefined)
      return this.left === 0 ? null : { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    const { client, atMs, f, value } = next.operation;
    if (nsOf(atMs) === time && turns.mustWait(time, invocationLabel(client)))
      return { scheduled: 'pending', until: time + 1, rest: this };
    // A fault whose timer is due now must be able to send its visitors itself.
    if (nsOf(atMs) === time && !isExtra && turns.yieldsOnce(time))
      return { scheduled: 'pending', until: time, rest: this };
    const invoked = new Map(this.invoked).set(client, (this.invoked.get(client) ?? 0) + 1);
    return {
      scheduled: { thread: client, time: Math.max(nsOf(atMs), time), op: { f, value: revealSecretsIn(value) } },
      rest: new ScriptedOperations(this.queues, invoked, this.left - 1),
    };
  }

  update(): Generator<Invocation> {
    return this;
  }
}

/**
 * Operations that crashed their client. Either the client or the recorded operation has changed since the recording.
 */
function crashedOperations(history: readonly Op[]): Mismatch[] {
  return history.flatMap((op) => {
    const { process, type, f, time } = op;
    if (process === 'nemesis' || type !== 'info' || op.error === undefined || !isCrash(op.error)) return [];
    return [{ event: `${f} of client ${process}, ended at ${nsToSeconds(time)} s`, why: op.error }];
  });
}

/**
 * The recorded faults, at their recorded times. A recorded decision is complete, so its nemesis can carry it out again.
 * If the nemesis or a node no longer exists, the fault does nothing and is listed as a mismatch; the run continues,
 * because the other events may still cause the failure.
 */
class ScriptedFaultSchedule implements FaultSchedule {
  readonly mismatches: Mismatch[] = [];
  readonly #faults: readonly ScriptedFault[];
  readonly #remaining: ScriptedFault[];
  readonly #families: NemesisFamilies;

  constructor(faults: readonly ScriptedFault[], families: NemesisFamilies) {
    this.#families = families;
    this.#faults = faults;
    this.#remaining = faults.toSorted((a, b) => a.atMs - b.atMs);
  }

  peek(): (ScheduledFault & Pick<ScriptedFault, 'f' | 'value'>) | undefined {
    const [fault] = this.#remaining;
    if (fault === undefined) return undefined;
    const { f, value, atMs } = fault;
    const missed = (): void => {
      const cue = awaitedBy(fault);
      this.mismatches.push({
        event: faultLabel(fault, 'after'),
        why: 'the event that it waits for did not happen',
        ...(cue && { awaited: { ...cue, field: `faults[${this.#faults.indexOf(fault)}].${cue.field}` } }),
      });
    };
    return { f, value, timeNs: nsOf(atMs), nemesis: this.#nemesisOf(fault), decide: () => ({ f, value }), missed };
  }

  take(): void {
    this.#remaining.shift();
  }

  #nemesisOf(fault: ScriptedFault): Nemesis {
    const name = nemesisNameOf(fault);
    const nemesis = name === undefined ? undefined : resolveNemesis(name, this.#families);
    const mismatch = (error: unknown) => {
      const ofHosts: readonly unknown[] = error instanceof AggregateError ? error.errors : [];
      for (const [why, [one]] of Map.groupBy(ofHosts.length > 0 ? ofHosts : [error], messageOf)) {
        const host = one instanceof MissingHost && { missingHost: one.host };
        this.mismatches.push({ event: faultLabel(fault, 'at'), why, ...host });
      }
      return { bites: 0, detail: { missed: messageOf(error) } };
    };
    if (nemesis === undefined) {
      return {
        ...UNKNOWN_NEMESIS,
        name: name ?? 'nobody',
        invoke: async () => mismatch(`there is no nemesis ${name ?? 'named'}`),
      };
    }
    return {
      ...nemesis,
      invoke: async (faults, op) => {
        try {
          return await nemesis.invoke(faults, op);
        } catch (error) {
          return mismatch(error);
        }
      },
    };
  }
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

const faultLabel = ({ f, atMs }: ScriptedFault, when: 'at' | 'after'): string => `${f} ${when} ${atMs / 1000} s`;

const messageLabel = ({ fate, name, from, to, afterMs }: MessageEvent): string =>
  `${fate} of ${name ?? 'a message'} from ${from} to ${to} after ${afterMs / 1000} s`;

/** Events of one kind at the same time are not told apart. */
export const isMismatchOf = ({ event }: Mismatch, one: ScriptedFault | MessageEvent): boolean =>
  'fate' in one ? event === messageLabel(one) : event === faultLabel(one, 'at') || event === faultLabel(one, 'after');

/** The full name of the nemesis that made a decision. */
export function nemesisNameOf({ value }: Pick<ScriptedFault, 'value'>): string | undefined {
  const nemesis = fieldsIn(value)?.nemesis;
  return typeof nemesis === 'string' ? nemesis : undefined;
}

/** The field `nemesis` of a plan with these faults. */
export const nemesisOfPlan = (faults: readonly ScriptedFault[], before: string): string => {
  // It has no faults in the history, but the load begins with the files that it leaves.
  const ofStart = before.split(',').filter(namesFirstStart);
  return [...new Set([...ofStart, ...faults.flatMap((fault) => nemesisNameOf(fault) ?? [])])].join() || 'none';
};

const UNKNOWN_NEMESIS = {
  summary: '',
  needs: [],
  bites: '',
  next: () => ({ f: '', value: null }),
  heal: async () => ({ bites: 0 }),
} as const;

/** Latency of messages with constant timing. */
export const LATENCY_NS = 300 * NS_PER_US;
const SYNC_NS = 300 * NS_PER_US;

/** An event can name its message in both ways. */
interface MessageNames {
  /** The target's name for the type of a message. */
  nameOf(bytes: Uint8Array): string | undefined;
  /** The kind by which faults select it, which messages without a name have, too. */
  kindOf?(bytes: Uint8Array): string | undefined;
}

/**
 * Applies the recorded fates of messages in the simulated network. Each event changes the first message that matches
 * it. Events that remain at the end never found their message.
 */
class ScriptedMessages implements MessageOverrides {
  readonly latencyNs?: number;
  readonly syncNs?: number;
  /** Until when the events have lost or held a message so far. */
  disturbedNs = 0;
  readonly #names: MessageNames;
  readonly #copies: CuedCopies;
  /** Events that have not found their message, by link and in the order of their times. */
  readonly #pending = new Map<string, MessageEvent[]>();

  constructor({ messages, timing }: Pick<Reproduction, 'messages' | 'timing'>, names: MessageNames) {
    this.#names = names;
    this.#copies = new CuedCopies(messages);
    if (timing.messages === 'constant') this.latencyNs = LATENCY_NS;
    if (timing.syncs === 'constant') this.syncNs = SYNC_NS;
    for (const event of messages.toSorted((a, b) => a.afterMs - b.afterMs)) {
      if (event.cue !== undefined) continue;
      const link = linkOf(event.from, event.to);
      this.#pending.set(link, [...(this.#pending.get(link) ?? []), event]);
    }
  }

  fateOf(timeNs: number, from: NodeId, to: NodeId, bytes: Uint8Array): MessageFate | undefined {
    const keep = this.#copies.keeperOf(timeNs, from, to, () => this.#namesOf(bytes));
    const fate = this.#takeFate(timeNs, from, to, bytes);
    return keep === undefined ? fate : { ...fate, keep };
  }

  #namesOf(bytes: Uint8Array): readonly (string | undefined)[] {
    return [undefined, this.#names.nameOf(bytes), this.#names.kindOf?.(bytes)];
  }

  #takeFate(timeNs: number, from: NodeId, to: NodeId, bytes: Uint8Array): MessageFate | undefined {
    if (this.#pending.size === 0) return undefined;
    const pending = this.#pending.get(linkOf(from, to));
    if (pending?.[0] === undefined || nsOf(pending[0].afterMs) > timeNs) return undefined;
    const names = this.#namesOf(bytes);
    const index = pending.findIndex(
      (event) => nsOf(event.afterMs) <= timeNs && names.some((name) => isKind(event.name, name)),
    );
    const event = pending[index];
    if (event === undefined) return undefined;
    pending.splice(index, 1);
    this.disturbedNs = Math.max(this.disturbedNs, timeNs + nsOf(event.delayMs ?? 0));
    return toFate(event);
  }

  neverSent(all: readonly MessageEvent[]): Mismatch[] {
    const pending = [...this.#pending.values()].flat().map((event) => [event, event] as const);
    return [...pending, ...this.#copies.unfinished].map(([event, address]) => ({
      event: messageLabel(event),
      why: 'no such message was sent',
      awaited: {
        event: `${address.from} sends ${address.name ?? 'a message'}`,
        field: `messages[${all.indexOf(event)}].${address === event ? 'name' : 'cue.name'}`,
      },
    }));
  }
}

function toFate({ fate, delayMs = 0, againMs, holds }: MessageEvent): MessageFate {
  switch (fate) {
    case 'drop':
      return { isLost: true };
    case 'delay':
      return { delayNs: nsOf(delayMs), ...(holds && { holdsConnection: true }) };
    case 'duplicate':
      return { delayNs: nsOf(delayMs), ...(againMs === undefined ? { copies: 2 } : { repeatAfterNs: nsOf(againMs) }) };
  }
}

const linkOf = (from: NodeId, to: NodeId): string => `${from} ${to}`;
