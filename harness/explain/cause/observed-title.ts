/**
 * What the records of real processes show about a violation, beyond its operations: an outdated leader has answered,
 * the leader has changed, or a confirmed write is gone. A node is named only with such evidence.
 */
import type { Loss } from '../../runner/verdict/lost-write.ts';
import { failoverBetween, type Reign, type Reigns, roleText, successorOf } from '../../runner/verdict/reigns.ts';
import type { Attempt } from '../attempts.ts';
import type { Phrase } from './phrases.ts';

export interface Told {
  readonly attempt: Attempt;
  readonly phrase: Phrase;
}

export interface Observation {
  readonly title?: string;
  /** Replaces the headline of the checker, which knows nothing about the nodes. */
  readonly symptom?: string;
  readonly kind?: string;
  /** What these sentences name, so that the steps show it. */
  readonly operations: readonly Told[];
  readonly reigns: readonly Reign[];
  /** The steps also show the faults that came last before these times. */
  readonly timesNs: readonly number[];
}

interface Evidence {
  /** Undefined if no single answer is wrong. */
  readonly culprit: Told | undefined;
  /** The other operations of the witness. */
  readonly others: readonly Told[];
  readonly reigns: Reigns;
  readonly loss: Loss | undefined;
}

export function observationOf(evidence: Evidence): Observation {
  const lost = lostWrite(evidence);
  const leader = outdatedLeader(evidence) ?? (lost === undefined ? newLeader(evidence) : undefined);
  const both = [lost, leader].filter((one) => one !== undefined);
  return {
    ...lost,
    ...leader,
    operations: both.flatMap(({ operations }) => operations),
    reigns: both.flatMap(({ reigns }) => reigns),
    timesNs: both.flatMap(({ timesNs }) => timesNs),
  };
}

/** The answer of an outdated leader explains more than the wrong answer, which may come from the new one. */
function outdatedLeader({ culprit, others, reigns, loss }: Evidence): Observation | undefined {
  // The reader is not the cause of a loss. It may seem outdated only because the nodes have lost their terms, too.
  for (const told of [...(culprit === undefined || loss !== undefined ? [] : [culprit]), ...others.toReversed()]) {
    const [own, newer] = successorOf(told.attempt, reigns) ?? [];
    if (own === undefined || newer === undefined) continue;
    const title = `${own.node}, last seen as ${roleText(own)}, ${told.phrase.deed}, although ${newer.node} has become ${roleText(newer)}.`;
    return { title, operations: [told], reigns: [newer], timesNs: [newer.fromNs] };
  }
  return undefined;
}

function newLeader({ culprit, others, reigns }: Evidence): Observation | undefined {
  if (culprit === undefined) return undefined;
  for (const told of others.toReversed()) {
    const reign = failoverBetween(told.attempt, culprit.attempt, reigns);
    if (reign === undefined) continue;
    const title = `${reign.node} ${culprit.phrase.deed}, after it has become ${roleText(reign)} in place of ${told.attempt.node}.`;
    return { title, operations: [told], reigns: [reign], timesNs: [reign.fromNs] };
  }
  return undefined;
}

function lostWrite({ loss, others }: Evidence): Observation | undefined {
  if (loss === undefined) return undefined;
  return {
    ...(loss.isShown && { kind: 'Lost write' }),
    symptom: loss.headline,
    operations: others.filter(({ attempt }) => attempt.id === loss.writeId),
    reigns: loss.reign === undefined ? [] : [loss.reign],
    timesNs: [loss.timeNs],
  };
}
