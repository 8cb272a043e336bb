/**
 * A violation as a value. The checker or invariant that notices it makes the finding, once. Explanations, shrinking and
 * campaigns read its fields, and never take its sentences apart.
 */
import type { Json } from '../harness/core/json.ts';
import { type DiskLoss, isDiskLoss } from './disk-record.ts';

/** A violation as a value: its kind, headline, operations and nodes. */
export type Finding = {
  /** A stable name in lower case, such as `stale-read`. Two runs fail in the same way if checker and kind are equal. */
  readonly kind: string;
  /** What happened, in one sentence. `because` of the verdict begins with it. */
  readonly headline: string;
  /** More sentences about this violation. */
  readonly details: readonly string[];
  /** The few operations that prove it, in the order of their invocations. */
  readonly operations: readonly FindingOperation[];
  /** The nodes whose state or answers prove it. They need not be the nodes that made the mistake. */
  readonly nodes: readonly string[];
  /** When an invariant broke or a node failed. Other findings have the times of their operations. */
  readonly timeNs?: number;
  /** Named values, such as `key`. `minimal` is true if the operations alone are a violation. */
  readonly facts: { readonly [name: string]: Json | undefined };
  /** Orders of the operations that the object could not have served. */
  readonly tried?: readonly TriedOrder[];
  /** Dependencies between transactions that contradict each other. Each one begins where the last one has ended. */
  readonly dependencies?: readonly DependencyStep[];
  /** All operations that the violation affects, and not only the few that prove it. Missing if the checker cannot list them. */
  readonly affected?: Affected;
  /** Size, time and place of the violation. The harness adds it to what the checker has found. */
  readonly extent?: Extent;
  /** The power failure that fits the violation best, with the lost changes and the last calls of each file. The harness adds it. */
  readonly diskLoss?: DiskLoss;
  /** The kind of a standstill, if the states of the nodes show it: `no-leader`, `no-commit`, `replica-behind` or `request-hangs`. */
  readonly standstill?: string;
  /** For `replica-behind`: the replicas that never catch up. */
  readonly behind?: readonly string[];
  /** For a race of requests: its identity, which is the same in each run that has this race. */
  readonly race?: string;
  /** The other distinct races of the run. */
  readonly others?: readonly Finding[];
};

/** The operations that one violation affects. */
export type Affected = {
  /**
   * `lost`: acknowledged writes that are missing. `missed`: writes that a watcher or a poll did not get. `repeated`:
   * operations whose value or effect came several times. `wrong`: operations with an answer that the checker forbids.
   */
  readonly how: 'lost' | 'missed' | 'repeated' | 'wrong';
  /** The indexes of their invocations in the history, in ascending order. */
  readonly ids: readonly number[];
  /** Set if only so many of them are certainly affected: a dequeue of unknown outcome may have taken a missing value. */
  readonly atLeast?: number;
  /** The reads at the end that lack a lost write. The harness replaces them by their nodes in `extent`. */
  readonly lackedBy?: readonly number[];
  /** All reads that found a lost write. The harness replaces them by a sentence in `extent`. */
  readonly foundBy?: readonly number[];
};

/** The affected operations of a violation in time and place. If they are not listed, the operation with the wrong answer. */
export type Extent = Omit<Period, 'count'> & {
  /** The number of affected operations. Missing if they are not listed. */
  readonly count?: number;
  /** The nodes through which they were answered. Empty if the history does not say it for all. */
  readonly nodes: readonly string[];
  /** The nodes through which reads at the end lacked a lost write. */
  readonly lackingNodes?: readonly string[];
  /** The affected operations, split where a fault begins or ends. */
  readonly periods?: readonly Period[];
  /** The same for people. */
  readonly sentences: readonly string[];
};

/** Operations that were answered under the same faults. */
export type Period = {
  readonly count: number;
  /** The first and the last answer. */
  readonly fromNs: number;
  readonly toNs: number;
  readonly activeFaults?: readonly NearFault[];
  /** The first fault that was complete after these answers. It need not be the cause. */
  readonly nextFault?: NearFault;
};

/** A fault, which took effect between `decidedNs` and `fromNs`. */
export type NearFault = {
  /** `kill:all` */
  readonly nemesis: string;
  /** `n1, n2 and n3 are killed` */
  readonly text: string;
  readonly decidedNs: number;
  readonly fromNs: number;
};

/** An operation that takes part in a violation. */
export type FindingOperation = {
  /** The index of the invocation in the history. */
  readonly id: number;
  /**
   * `culprit` has the wrong answer. The others are `evidence`, or have a role of their kind, such as `newer-write`. Two
   * roles are no operations of their own: `holding` is the time for which a grant was used, and `replica` is the part of
   * one node in an answer.
   */
  readonly role: string;
  /** A client, or the node of a `replica`. */
  readonly process: number | string;
  /** The node through which it was answered, if the history has it. */
  readonly node?: string;
  readonly fromNs: number;
  /** Missing if the outcome is unknown. */
  readonly toNs?: number;
  /** The index of the completion in the history. */
  readonly completion?: number;
  /** In a history file: the line of the invocation, and that of the completion if it is another one. */
  readonly lines?: readonly number[];
  /** `read -> 4` */
  readonly text: string;
};

export type TriedOrder = {
  /** The operations in the order that was tried. A long order has only its last operations. */
  readonly order: readonly string[];
  /** The state of the object after these operations. */
  readonly state: string;
  /** The operations that are illegal in this state, and why. */
  readonly rejected: string;
};

export type DependencyStep = {
  /** The names of transactions, such as `T17`. `from` must come before `to`. */
  readonly from: string;
  readonly to: string;
  readonly relation: string;
  /** A clause after "because". */
  readonly because: string;
};

/** A finding, and the other races that it lists. */
export const withOthers = (finding: Finding | undefined): readonly Finding[] =>
  finding === undefined ? [] : [finding, ...(finding.others ?? [])];

/** What `--checker` calls the finding at this place of `withOthers`: `serial`, `serial:2`. */
export const findingName = (checker: string, place: number): string =>
  place === 0 ? checker : `${checker}:${place + 1}`;

/** The kind of all violations of a checker that names none. */
export const UNNAMED_KIND = 'violation';

/** The kind for a name that a user has chosen: `log matching` gives `log-matching`, and `longestGapMs` `longest-gap-ms`. */
export const kindNamed = (name: string): string => joined(name, /[\p{L}\p{N}]+/gu);

/** The same for an invariant, an assertion or the `kind` of a checker, which can be a formula: `used <= limit` gives `used-<=-limit`. */
export const kindStated = (name: string): string => joined(name, /[\p{L}\p{N}]+|[\p{Sm}!&*/%^]+/gu);

function joined(name: string, word: RegExp): string {
  const words = name
    .replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .toLowerCase()
    .match(word);
  return words?.join('-') ?? UNNAMED_KIND;
}

type Fields = { readonly [name: string]: unknown };

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isText = (value: unknown): boolean => typeof value === 'string';
const isOptionalNumber = (value: unknown): boolean => value === undefined || Number.isFinite(value);
const isListOf = (list: unknown, fits: (one: unknown) => boolean): boolean => Array.isArray(list) && list.every(fits);

const isOperation = (one: unknown): boolean =>
  isFields(one) &&
  [one.id, one.fromNs].every(Number.isFinite) &&
  [one.role, one.text, one.node ?? ''].every(isText) &&
  [one.toNs, one.completion].every(isOptionalNumber) &&
  isListOf(one.lines ?? [], Number.isFinite) &&
  (isText(one.process) || Number.isFinite(one.process));

const isAffected = (one: unknown): boolean => isFields(one) && isText(one.how) && isListOf(one.ids, Number.isFinite);

/** Whether a value from a file, or from a user's checker, is a finding. */
export function isFinding(value: unknown): value is Finding {
  if (!isFields(value)) return false;
  const { kind, headline, details, operations, nodes, timeNs, facts, tried = [], dependencies = [] } = value;
  return (
    [kind, headline].every(isText) &&
    [details, nodes, value.behind ?? []].every((list) => isListOf(list, isText)) &&
    isListOf(operations, isOperation) &&
    isOptionalNumber(timeNs) &&
    isFields(facts) &&
    isText(value.race ?? '') &&
    isListOf(value.others ?? [], isFinding) &&
    (value.affected === undefined || isAffected(value.affected)) &&
    (value.extent === undefined || (isFields(value.extent) && isListOf(value.extent.sentences, isText))) &&
    (value.diskLoss === undefined || isDiskLoss(value.diskLoss as Json)) &&
    isListOf(tried, (one) => isFields(one) && isListOf(one.order, isText) && [one.state, one.rejected].every(isText)) &&
    isListOf(dependencies, (one) => isFields(one) && [one.from, one.to, one.relation, one.because].every(isText))
  );
}
