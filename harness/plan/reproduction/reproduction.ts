/**
 * The data of a reproduction: the operations, faults and message fates of a failing run, with their times. With them,
 * the failure no longer depends on what the generator, the nemeses and the network draw. Nodes still draw their own
 * values, such as election timeouts, from the seed of the plan. A reproduction is part of a plan, and runs only in the
 * simulation.
 */

import { isSentOnce } from '../../../histories/api-requests.ts';
import type { Episode } from '../../../histories/episodes.ts';
import { stepOf } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import type { Choice } from '../../environments/choice.ts';

export interface Reproduction {
  readonly version: typeof REPRODUCTION_VERSION;
  /** The failure that the run should show again. */
  readonly failure: Failure;
  /** Names of the nodes. Shrinking may remove nodes in the middle, and leave n1 and n3. */
  readonly nodes: readonly NodeId[];
  readonly timing: Timing;
  readonly operations: readonly ScriptedOperation[];
  readonly faults: readonly ScriptedFault[];
  readonly messages: readonly MessageEvent[];
  /** The orders of resumes and the like that the failure needs. Left out: as in a run of the plan with its seed. */
  readonly choices?: readonly Choice[] | undefined;
  /**
   * With these, only the time of the first operation counts. The operations are sent one after the other, except those of an episode, whose
   * statements reach the databases in its order. Such a reproduction also runs on real processes.
   */
  readonly episodes?: readonly Episode[] | undefined;
  /**
   * When all faults are healed. Set if the failure is about recovery: operations after this time show whether the
   * cluster recovers.
   */
  readonly healAtMs?: number | undefined;
  /** The run ends at this time, even if operations are still in progress. */
  readonly untilMs: number;
  /** The test in which the failure was found. A file may lack it. */
  readonly original?: Original | undefined;
  /** The settings with whose default the failure did not show. Missing if none was tried. */
  readonly neededSettings?: readonly string[] | undefined;
  /** How often runs near this one had the failure when it was written. A file may lack it. */
  readonly hitRate?: HitRate | undefined;
  /** With this, an unchanged reproduction has the history of its run. Shrinking keeps it only if the failure needs it. */
  readonly recording?: Recording | undefined;
}

export interface Recording {
  /** The order of the events that share an instant, such as `c3 ends`, `c3`, `start-kill`. */
  readonly instants: readonly { readonly atMs: number; readonly events: readonly string[] }[];
  /** Each of these clients is closed after its last operation: at once, or when the client `before` begins. */
  readonly closed: readonly { readonly client: number; readonly before?: number }[];
  readonly end?: RecordedEnd;
}

export interface RecordedEnd {
  /** The last event of a fault before the healing. */
  readonly lastFaultMs: number;
  readonly healingMs: number;
  readonly healedMs: number;
  /** In the order in which they heal. */
  readonly nemeses: readonly string[];
  /** The end of the recovery, or the last event of a run that stopped early. */
  readonly atMs: number;
  /** That of the unchanged reproduction. A reproduction with another end does not use these times. */
  readonly untilMs: number;
}

/** Measured with new seeds, because any edit of a system can change what it draws from the recorded one. */
export interface HitRate {
  /** `schedule`: variations of the reproduction. `seed`: the original test. */
  readonly of: 'schedule' | 'seed';
  readonly hits: number;
  readonly runs: number;
  /** For a confirmed stall: its function, and then its callers. Most seeds had their stalls there, and those of a replay do, too. */
  readonly stalledIn?: readonly string[];
  /** The place of the stalls is only that of the original test. No control has shown that they cause the failure. */
  readonly isUnconfirmed?: true;
}

/** The fields of a plan that shrinking changes. */
export interface Original {
  readonly seed: number;
  readonly nemesis: string;
  readonly nodes: number;
  readonly concurrency: number;
  readonly timeLimitSeconds: number;
  /** Missing if shrinking has reset none. */
  readonly settings?: { readonly [name: string]: string | number };
}

export function originalOf({ seed, nemesis, nodes, concurrency, timeLimitSeconds }: Original): Original {
  return { seed, nemesis, nodes, concurrency, timeLimitSeconds };
}

/** Client N uses thread N, even if shrinking has removed other clients. */
export const threadCount = ({ operations }: Pick<Reproduction, 'operations'>): number =>
  operations.reduce((highest, { client }) => Math.max(highest, client + 1), 1);

/** Increase this version when older and newer versions of the harness cannot read each other's reproductions. */
export const REPRODUCTION_VERSION = 1;

/**
 * How long messages and disk syncs take, unless a fault or a message event changes it: drawn as in any other run, or
 * constant. With constant times a failure is easier to understand, and it still happens after changes of the code.
 */
export interface Timing {
  readonly messages: Duration;
  readonly syncs: Duration;
}

type Duration = 'drawn' | 'constant';
export const DURATIONS: readonly Duration[] = ['drawn', 'constant'];

/** A failure, described so that it can be compared with the failure of another run. */
export interface Failure {
  readonly checker: string;
  /** The kind of the finding. A file may have words of a sentence here, which tell no kind. */
  readonly shape: string;
  /** The checker's message about this run. */
  readonly because: string;
  /** The identity of a race of requests. A file may lack it. */
  readonly race?: string;
  /** The error of a node that has failed or logged a defect, and its place. A file may lack it. */
  readonly site?: ErrorSite;
  /** The kind of a standstill. If the nodes report no state, or the file lacks it, it can be any. */
  readonly standstill?: string;
}

/** An error of a node, without what differs from run to run. */
export interface ErrorSite {
  /** `TypeError: no entry #` */
  readonly error: string;
  /** `log.mjs:12`, the innermost first. */
  readonly frames: readonly string[];
  /** The function of each frame, or `?`. Missing if the stack names none. */
  readonly functions?: readonly string[];
  /** The further frames of the user's code. They tell no bugs apart, but an acceptance can require them. */
  readonly callers?: readonly string[];
}

export interface ScriptedOperation {
  /** The operation begins at this time, or when its client has finished the operation before. */
  readonly atMs: number;
  /** The process that invokes the operation. */
  readonly client: number;
  /** The node that the client contacts first. */
  readonly contact: NodeId;
  /** With zones: a node in the zone of the client. Left out: its contact. */
  readonly home?: NodeId;
  readonly f: string;
  readonly value: Json;
}

/** A decision of a nemesis. `value` contains the name of the nemesis. A crash waits from `atMs` for its event. */
export interface ScriptedFault {
  readonly atMs: number;
  readonly f: string;
  readonly value: Json;
  /** With a cue: how long after `atMs` the fault began when the file was written. */
  readonly waitedMs?: number;
}

/**
 * Changes the fate of one message: the first one with this sender, receiver and name that is sent at `afterMs` or
 * later. The event still finds its message if other messages are added or removed.
 */
export interface MessageEvent {
  readonly afterMs: number;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The target's name for the type of the message; left out if the target names none. */
  readonly name?: string;
  readonly fate: Fate;
  /** For `delay` and `duplicate`: the additional time until the message arrives. */
  readonly delayMs?: number;
  /** For `duplicate`: the time from the message to its copy. Left out: they arrive together. */
  readonly againMs?: number;
  /** For `delay` of a TCP segment. `connection`: the later segments wait for it, retransmissions included. */
  readonly holds?: 'connection';
  /** With `cue`: so many matching messages pass first. */
  readonly skip?: number;
  /** For `duplicate`: the copy waits for another message. One message can have several such events, and one other. */
  readonly cue?: MessageCue;
}

/** Selects a message as an event does. A copy arrives `lagMs` after that message was sent. */
export interface MessageCue extends Pick<MessageEvent, 'afterMs' | 'from' | 'to' | 'name' | 'skip'> {
  readonly lagMs: number;
}

export type MessageAddress = Omit<MessageCue, 'lagMs'>;

/** The messages that an event selects: its own, and its cue. */
export const addressesOf = (event: MessageEvent): readonly MessageAddress[] =>
  event.cue === undefined ? [event] : [event, event.cue];

/** Makes the same change to both of them. */
export function mapAddresses(
  event: MessageEvent,
  change: (address: MessageAddress) => Partial<MessageAddress>,
): MessageEvent {
  const { cue } = event;
  return { ...event, ...change(event), ...(cue && { cue: { ...cue, ...change(cue) } }) };
}

/** The change that replaces each listed choice. An empty list removes it. */
export const mapChoices = (
  choices: Reproduction['choices'],
  change: (choice: Choice) => Choice | readonly Choice[],
): Pick<Reproduction, 'choices'> => (choices === undefined ? {} : { choices: choices.flatMap(change) });

/** The change that moves each time of a reproduction. */
export function mapTimes(
  { operations, faults, messages, choices, healAtMs, untilMs }: Reproduction,
  to: (ms: number) => number,
): Partial<Reproduction> {
  return {
    operations: operations.map((operation) => ({ ...operation, atMs: to(operation.atMs) })),
    faults: faults.map((fault) => ({ ...fault, atMs: to(fault.atMs) })),
    messages: messages.map((message) => mapAddresses(message, ({ afterMs }) => ({ afterMs: to(afterMs) }))),
    ...mapChoices(choices, (choice) => ({ ...choice, afterMs: to(choice.afterMs) })),
    healAtMs: healAtMs === undefined ? undefined : to(healAtMs),
    untilMs: to(untilMs),
  };
}

type Fate = 'drop' | 'delay' | 'duplicate';
export const FATES: readonly Fate[] = ['drop', 'delay', 'duplicate'];

/** Converts milliseconds to nanoseconds. Times in the file are milliseconds with enough decimals for one nanosecond. */
export const nsOf = (ms: number): number => Math.round(ms * 1e6);
export const msOf = (ns: number): number => ns / 1e6;

/** Formats a plan as JSON with one event on each line, so that a diff between two versions is readable. */
export function formatReproduction({
  reproduction,
  ...plan
}: {
  readonly reproduction?: Reproduction | undefined;
}): string {
  const fields = Object.entries(reproduction ?? {}).filter(([, value]) => value !== undefined);
  const inner = fields.map(([name, value]) => `    ${stringifyJson(name)}: ${formattedValue(value as Json)}`);
  const outer = Object.entries(plan).map(([name, value]) => `  ${stringifyJson(name)}: ${stringifyJson(value)}`);
  if (reproduction !== undefined) outer.push(`  "reproduction": {\n${inner.join(',\n')}\n  }`);
  return `{\n${outer.join(',\n')}\n}\n`;
}

function formattedValue(value: Json): string {
  if (!Array.isArray(value) || value.every((one) => typeof one !== 'object')) return stringifyJson(value);
  // The steps of an episode are events, too. A quote within a text is escaped, so this matches no text.
  const lineOf = (one: Json): string => stringifyJson(one).replaceAll(/\{"request":\d+,"statement":/g, '\n        $&');
  return `[\n${value.map((one) => `      ${'order' in Object(one) ? lineOf(one) : stringifyJson(one)}`).join(',\n')}\n    ]`;
}

/** A recorded event that could not be applied, because the code has changed since the recording. */
export interface Mismatch {
  /** The event, such as `start-kill at 1.2 s`. */
  readonly event: string;
  readonly why: string;
  /** The node or client that the cluster did not have, if that is why a fault failed. */
  readonly missingHost?: string;
  /** The cue or message that never came, and the field of the reproduction that names it. */
  readonly awaited?: { readonly event: string; readonly field: string };
}

/** The size of a reproduction, as reported to the user. */
export interface Size {
  readonly operations: number;
  readonly faults: number;
  readonly messages: number;
  readonly nodes: number;
  readonly clients: number;
  readonly keys: number;
  readonly seconds: number;
}

/** Whether a reproduction has the operation of this event. Each run sends the requests with `once` by itself. */
export const isScripted = (op: Op): op is Op & { readonly process: number } =>
  op.process !== 'nemesis' && !isSentOnce(op.value);

/** A fault that changes counts again, because it hits other nodes then. */
export const countsAsFault = ({ f }: { readonly f: string }): boolean => !['stop', 'heal'].includes(stepOf(f).phase);

/** The entries of the script that begin, change or end a fault, and the kills of episodes. */
export const faultEventCount = ({ faults, episodes = [] }: Reproduction): number =>
  faults.length + episodes.filter(({ kill }) => kill !== undefined).length;

export function sizeOf(reproduction: Reproduction): Size {
  const { operations, faults, messages, nodes, untilMs } = reproduction;
  return {
    operations: operations.length,
    faults: faultEventCount({ ...reproduction, faults: faults.filter(countsAsFault) }),
    messages: messages.length,
    nodes: nodes.length,
    clients: new Set(operations.map(({ client }) => client)).size,
    keys: new Set(operations.map(keyOf)).size,
    seconds: untilMs / 1000,
  };
}

/** The key of an operation. Locks call it `resource`. */
export function keyOf({ value }: Pick<ScriptedOperation, 'value'>): string {
  if (typeof value !== 'object' || value === null) return '';
  const { key, resource } = value as { readonly key?: Json; readonly resource?: Json };
  return String(key ?? resource ?? '');
}

/** Removes names of nodes from the decision of a nemesis. The names may be elements of lists and keys of objects. */
export function removeNodeNames(value: Json, removed: readonly string[]): Json {
  if (typeof value !== 'object' || value === null) return value;
  const isRemoved = (one: Json): boolean => typeof one === 'string' && removed.includes(one);
  if (Array.isArray(value)) {
    return (value as readonly Json[]).filter((one) => !isRemoved(one)).map((one) => removeNodeNames(one, removed));
  }
  const fields = Object.entries(value).filter(([name]) => !removed.includes(name));
  return Object.fromEntries(fields.map(([name, field]) => [name, removeNodeNames(field ?? null, removed)]));
}

/**
 * Replaces names of nodes and clients in the decision of a nemesis: as texts, as elements of lists and as keys of
 * objects.
 */
export function replaceNames(value: Json, names: ReadonlyMap<string, string>): Json {
  if (typeof value === 'string') return names.get(value) ?? value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return (value as readonly Json[]).map((one) => replaceNames(one, names));
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [names.get(name) ?? name, replaceNames(field ?? null, names)]),
  );
}
