/**
 * The title of a cause: what happened before, and what a node did wrong then. Without such a sentence the title is what
 * clients saw.
 */

import { isHealing } from '../../../histories/faults.ts';
import type { StateChange } from '../../../histories/states.ts';
import { count, joinNames } from '../../core/wording.ts';
import { capitalize, instant } from '../telling.ts';
import { type Event, MAX_CLAUSE_LENGTH } from './events.ts';
import type { Answer, Operation } from './operations.ts';
import type { Phrase } from './phrases.ts';
import type { Trace } from './trace.ts';

/** What was wrong at one moment, as a part of a sentence. */
export interface WrongState {
  readonly clause: string;
  readonly timeNs: number;
}

interface Wrong {
  /** A broken invariant, or why the cluster stands still. */
  readonly state: WrongState | undefined;
  /** The operation whose answer is wrong, if nothing else is. */
  readonly culprit: Operation | undefined;
}

export function titleOf(needed: readonly Event[], { state, culprit }: Wrong, traced: Trace): string | undefined {
  const triggers = triggersOf(needed, state?.timeNs ?? culprit?.attempt.toNs ?? Number.POSITIVE_INFINITY);
  const after = afterText(triggers);
  const { checker } = traced.plan.reproduction.failure;
  if (state !== undefined)
    return after === '' && checker !== 'liveness' && checker !== 'majority'
      ? undefined
      : capitalize(`${after}${state.clause}.`, traced.plan.reproduction.nodes);
  // These are not about a single answer.
  if (culprit?.answer === undefined || checker === 'limits' || checker === 'liveness') return undefined;
  const { answer, phrase, attempt } = culprit;
  if (attempt.f === 'replicas') return missedWrite(needed);
  const old = oldLeader(answer, phrase, traced);
  if (old !== undefined) return old;
  // That the node asked no other one is no cause: the tail of a chain, or a leader with a lease, is right to do so.
  const trigger = triggers.at(-1);
  if (trigger === undefined || after === '') return undefined;
  return `${after}${withNewRole(answer, trigger.moment.timeNs, traced)} ${phrase.deed}.`;
}

/** If the replicas differ at the end, the cause is a write that one of them did not receive. */
function missedWrite(needed: readonly Event[]): string | undefined {
  const write = needed.find(({ operation }) => operation !== undefined && operation.missing.length > 0)?.operation;
  if (write === undefined) return undefined;
  const { missing, phrase, attempt } = write;
  const after = afterText(triggersOf(needed, attempt.toNs));
  return `${after}${joinNames(missing)} ${missing.length === 1 ? 'misses' : 'miss'} ${phrase.what ?? phrase.label}.`;
}

/** What a title can blame. */
const NOUNS = { fault: 'faults', loss: 'lost messages', copy: 'repeated messages', late: 'late messages' } as const;

const triggersOf = (needed: readonly Event[], untilNs: number): readonly Event[] =>
  needed.filter(({ moment, kind, effect }) => moment.timeNs <= untilNs && (effect ?? kind) in NOUNS);

/** None of them is more to blame than another, so it names all, or else counts them. */
function afterText(triggers: readonly Event[]): string {
  if (triggers.length === 0) return '';
  const clauses = [...new Set(triggers.flatMap(({ clause }) => clause ?? []))];
  const named = clauses.join(', and ');
  if (clauses.length === triggers.length && (clauses.length === 1 || named.length <= MAX_CLAUSE_LENGTH))
    return `After ${named}, `;
  const counts = Object.entries(NOUNS).flatMap(([name, noun]) => {
    const { length } = triggers.filter(({ kind, effect }) => (effect ?? kind) === name);
    return length === 0 ? [] : count(length, noun);
  });
  return `After ${joinNames(counts)}, `;
}

/** A leader that answered although the cluster had a newer one. */
function oldLeader({ node, atNs }: Answer, { deed }: Phrase, { states }: Trace): string | undefined {
  const before = states.filter(({ time }) => time <= atNs);
  const own = before.findLast((state) => state.node === node);
  if (own?.primary !== true || own.term === undefined) return undefined;
  const { term } = own;
  const newer = before.find((state) => state.primary === true && (state.term ?? 0) > term);
  if (newer === undefined) return undefined;
  return `${node} ${deed} as ${roleOf(own)} of term ${term}, although ${newer.node} has become ${roleOf(newer)} of term ${newer.term}.`;
}

/** `the new leader n2`, if the node began to lead after the fault. */
function withNewRole({ node, atNs }: Answer, faultNs: number, { states }: Trace): string {
  const before = states.filter(({ time }) => time <= atNs);
  const own = before.filter((state) => state.node === node);
  const since = own.findLastIndex((state) => state.primary !== true) + 1;
  const first = own[since];
  const isNew = first !== undefined && first.time >= faultNs;
  const hasOther = before.some((state) => state.node !== node && state.primary === true && state.time < faultNs);
  if (!isNew || !hasOther) return node;
  const role = roleOf(first);
  return role.includes(' ') ? `${node}, the new ${role},` : `the new ${role} ${node}`;
}

const roleOf = ({ role }: StateChange): string => role ?? 'leader';

/** Why no request succeeds at the end of a run, as far as the states of the nodes show it. */
export function standstill({ states, history }: Trace): WrongState | undefined {
  if (!states.some(({ primary }) => primary !== undefined)) return undefined;
  const healed = history.findLast((op) => isHealing(op))?.time ?? 0;
  const at = (timeNs: number, clause: string) => ({ timeNs: Math.max(healed, timeNs), clause });
  const changes = states.filter(({ time, primary }) => time > healed && primary === true).length;
  if (changes > MANY_CHANGES)
    return at(
      states.findLast(({ primary }) => primary === true)?.time ?? healed,
      `the leader changes ${changes} times, each time before a request succeeds`,
    );
  const now = new Map(states.map((state) => [state.node, state]));
  const leader = [...now.values()].find(({ up, primary }) => up && primary === true);
  if (leader !== undefined) {
    const term = leader.term === undefined ? '' : ` of term ${leader.term}`;
    return at(leader.time, `${leader.node} stays ${roleOf(leader)}${term}, and no request succeeds`);
  }
  const last = states.findLast(({ primary }) => primary === true);
  const end = last && states.find(({ node, time, primary }) => node === last.node && time > last.time && !primary);
  if (end === undefined) return at(healed, 'no node ever becomes the leader');
  return at(end.time, `no node is the leader from ${instant(end.time)} to the end`);
}

const MANY_CHANGES = 5;

/** Undefined for any other failure. */
export function standstillOfMajority({
  plan,
  result: {
    checkers: { majority },
  },
}: Trace): WrongState | undefined {
  if (plan.reproduction.failure.checker !== 'majority' || majority?.valid !== false || !majority.finding)
    return undefined;
  const { nodes, timeNs = 0 } = majority.finding;
  return { timeNs, clause: `the connected majority of ${joinNames(nodes)} accepts no write` };
}
