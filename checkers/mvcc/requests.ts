/**
 * Gives the operations of a store with revisions one form: a put, a removal and a read are transactions of one step.
 * Also defines the order of keys, and which keys a range covers. It judges nothing.
 */
import type {
  Found,
  KeyRange,
  LeaseId,
  RecordedAction,
  RecordedMvccOps,
  RecordedResult,
  SeenEvent,
  SeenVersion,
  Selection,
} from '../../histories/mvcc.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { Comparison } from '../../histories/vocabularies.ts';
import type { AnyChecker, Verdict } from '../checker.ts';

export type MvccOperation = Operation<RecordedMvccOps>;
export type MvccHistory = readonly Op<RecordedMvccOps>[];
/** A checker for all of these operations, and so also for a workload that uses only some of them. */
export interface MvccChecker extends AnyChecker {
  check(history: MvccHistory, signal?: AbortSignal): Promise<Verdict>;
}
export type Watch = Extract<MvccOperation, { f: 'watch'; outcome: 'ok' }>;

/** The revision of an empty store. */
export const FIRST_REVISION = 1;

/** A store at the beginning of a history. By default it is empty. */
export type InitialStore = {
  /** Default: 1. */
  readonly revision?: number;
  /** The versions of the keys at that revision. */
  readonly keys?: readonly KeyVersion[];
  /** The leases that were alive. They may expire at any time. */
  readonly leases?: readonly LeaseId[];
  /** The revision of the last compaction. */
  readonly compacted?: number;
};

type KeyVersion = SeenVersion & Required<Pick<SeenVersion, 'value' | 'create' | 'version'>>;

export type WriteStep =
  | { readonly f: 'put'; readonly key: string; readonly value: string; readonly lease: LeaseId | undefined }
  | { readonly f: 'remove'; readonly key: string };
export type Step = WriteStep | { readonly f: 'read'; readonly selection: Selection };
export type Branch = 'success' | 'failure';

export interface Transaction {
  readonly compare: readonly Comparison[];
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
  readonly skipsMissingLease: boolean;
}

export interface Answer {
  readonly branch: Branch;
  /** What each read found, whether each removal found its key, and null for each put. */
  readonly results: readonly (Found | boolean | null)[];
}

export interface Request {
  readonly operation: MvccOperation;
  /** The revision of the store that the answer names. */
  readonly revision: number | undefined;
  readonly transaction: Transaction | undefined;
  readonly answer: Answer | undefined;
  /** The revision whose state a read asked for, if it named one. */
  readonly at: number | undefined;
  /** The last answered request of the same process. */
  readonly after: Request | undefined;
  /** The newest revision in a watch of the same process that ended at the instant of this call, or 0. */
  readonly watched: number;
}

export interface Requests {
  /** In the order of their calls, without watches. */
  readonly requests: readonly Request[];
  readonly watches: readonly Watch[];
  /** The values of writes that certainly failed. */
  readonly failedValues: ReadonlySet<string>;
  readonly start: Required<InitialStore>;
}

export function requestsOf(history: MvccHistory, initial: InitialStore = {}): Requests {
  // etcd accepts a compaction up to revision 0.
  const start = { revision: FIRST_REVISION, keys: [], leases: [], compacted: -1, ...initial };
  const requests: Request[] = [];
  const watches: Watch[] = [];
  const lastOf = new Map<number, Request>();
  const watchedBy = new Map<number, { readonly revision: number; readonly return: number }>();
  for (const operation of operationsOf(history)) {
    const { process } = operation;
    const lastWatch = watchedBy.get(process);
    const watched = lastWatch !== undefined && lastWatch.return > operation.call ? lastWatch.revision : 0;
    if (operation.f === 'watch') {
      if (operation.outcome !== 'ok') continue;
      watches.push(operation);
      watchedBy.set(process, { revision: Math.max(watched, lastEventOf(operation)), return: operation.return });
      continue;
    }
    const request: Request = {
      operation,
      revision: revisionOf(operation),
      transaction: transactionOf(operation),
      answer: answerOf(operation),
      at: operation.f === 'range' && operation.input.at !== 0 ? operation.input.at : undefined,
      after: lastOf.get(process),
      watched,
    };
    requests.push(request);
    if (operation.outcome === 'ok') lastOf.set(process, request);
  }
  return {
    requests,
    watches,
    start,
    failedValues: new Set(history.filter(({ type }) => type === 'fail').flatMap(valuesIn)),
  };
}

function revisionOf(operation: MvccOperation): number | undefined {
  if (operation.outcome !== 'ok') return undefined;
  const { f, output } = operation;
  return f === 'compact' || f === 'keepAlive' || f === 'watch' ? undefined : output.revision;
}

const NONE: readonly never[] = [];

function transactionOf({ f, input }: MvccOperation): Transaction | undefined {
  const only = (step: Step) => ({ compare: NONE, success: [step], failure: NONE, skipsMissingLease: false });
  switch (f) {
    case 'put':
      return only({ f, key: input.key, value: input.value, lease: input.lease });
    case 'remove':
      return only({ f, key: input.key });
    case 'range':
      return only({ f: 'read', selection: input });
    case 'txn': {
      const { compare, success, failure, skipsMissingLease = false } = input;
      return { compare, success: success.map(stepOf), failure: failure.map(stepOf), skipsMissingLease };
    }
    default:
      return undefined;
  }
}

function stepOf(action: RecordedAction): Step {
  switch (action[0]) {
    case 'get':
      return { f: 'read', selection: { key: action[1] } };
    case 'range':
      return { f: 'read', selection: action[1] };
    case 'put':
      return { f: 'put', key: action[1], value: action[2], lease: action[3] };
    case 'remove':
      return { f: 'remove', key: action[1] };
  }
}

function answerOf(operation: MvccOperation): Answer | undefined {
  if (operation.outcome !== 'ok') return undefined;
  switch (operation.f) {
    case 'put':
      return { branch: 'success', results: [null] };
    case 'remove':
      return { branch: 'success', results: [operation.output.removed] };
    case 'range':
      return { branch: 'success', results: [operation.output] };
    case 'txn': {
      const branch = operation.output.succeeded ? 'success' : 'failure';
      const actions = operation.input[branch];
      return { branch, results: operation.output.results.map((result, at) => resultOf(result, actions[at])) };
    }
    default:
      return undefined;
  }
}

function resultOf(result: RecordedResult, action: RecordedAction | undefined): Found | boolean | null {
  if (result === null) return action?.[0] === 'get' ? { found: NONE } : null;
  return typeof result === 'boolean' || 'found' in result ? result : { found: [result] };
}

function valuesIn(op: Op<RecordedMvccOps>): readonly string[] {
  if (op.f === 'put') return [op.value.value];
  if (op.f !== 'txn') return [];
  return [...op.value.success, ...op.value.failure].flatMap((action) => (action[0] === 'put' ? [action[2]] : []));
}

/** The steps that ran, or those of both branches if the outcome is unknown. */
export function stepsOf({ transaction, answer }: Request): readonly Step[] {
  if (transaction === undefined) return NONE;
  return answer === undefined ? [...transaction.success, ...transaction.failure] : transaction[answer.branch];
}

/** The leases that a request names. */
export function leasesOf(request: Request): readonly LeaseId[] {
  const { f, input } = request.operation;
  if (f === 'grant' || f === 'keepAlive' || f === 'revoke') return [input.lease];
  return stepsOf(request).flatMap((step) => (step.f === 'put' && step.lease !== undefined ? [step.lease] : []));
}

/** Whether the request succeeds even if its lease does not exist. Its answer then does not show what it changed. */
export function isLenient(request: Request): boolean {
  const { f, input } = request.operation;
  if (f === 'revoke') return input.skipsMissingLease === true;
  return request.transaction?.skipsMissingLease === true && leasesOf(request).length > 0;
}

/** Whether the answer shows that the request made the revision that it names. */
export function hasWritten(request: Request): boolean {
  const { answer } = request;
  if (answer === undefined || isLenient(request)) return false;
  return stepsOf(request).some(({ f }, at) => f === 'put' || (f === 'remove' && answer.results[at] === true));
}

export const eventsOf = ({ output }: Watch): readonly SeenEvent[] => output.messages.flatMap(({ events }) => events);

/** The revision of the newest event, or 0. */
export const lastEventOf = (watch: Watch): number => eventsOf(watch).reduce((last, { mod }) => Math.max(last, mod), 0);

/** The revisions of which a watcher must have all changes. It is empty if `first` is above `last`. */
export function spanOf(watch: Watch): { readonly first: number; readonly last: number } {
  const { messages } = watch.output;
  const last = messages.reduce((most, { progress = 0 }) => Math.max(most, progress), lastEventOf(watch));
  if (watch.input.from > 0) return { first: watch.input.from, last };
  const start = messages.find(({ events, progress }) => events.length > 0 || progress !== undefined);
  return { first: start?.events[0]?.mod ?? (start?.progress ?? last) + 1, last };
}

export function covers(range: KeyRange, key: string): boolean {
  if ('prefix' in range) return key.startsWith(range.prefix);
  if (range.end === undefined) return key === range.key;
  return compareKeys(range.key, key) <= 0 && (range.end === '\0' || compareKeys(key, range.end) < 0);
}

/** Orders keys by their bytes in UTF-8. The operator `<` differs from that for characters such as emoji. */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
