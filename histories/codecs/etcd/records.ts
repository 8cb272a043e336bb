/**
 * Turns the records of etcd's robustness tests, operations and watches, into the values of our events. It follows the
 * types in etcd's tests/robustness/model, and their older forms since 2023. It knows nothing of files, times or processes.
 */
import type {
  Found,
  RecordedAction,
  RecordedMvccOps,
  RecordedResult,
  SeenEvent,
  SeenVersion,
  Selection,
} from '../../mvcc.ts';
import type { Invocation } from '../../op.ts';
import type { Comparison } from '../../vocabularies.ts';
import type { Field } from './objects.ts';

type Call = Invocation<RecordedMvccOps>;
type Transaction = RecordedMvccOps['txn']['input'];

export interface Exchange {
  readonly call: Call;
  /** The fields that the answer adds to the request. Undefined if the outcome is unknown. */
  readonly answer: object | undefined;
}

const REQUESTS = ['range', 'txn', 'leaseGrant', 'leaseRevoke', 'compact', 'defragment'] as const;
const REFUSALS = {
  'mvcc: required revision has been compacted': 'compacted',
  'mvcc: required revision is a future revision': 'future',
} as const;

/** etcd records a hash in place of a value of this length. */
const HASHED_BYTES = 20;

export class Records {
  /** Most reads return pairs that were read before. Sharing them saves most of the memory of a large report. */
  readonly #pairs = new Map<number, SeenVersion[]>();
  readonly #events: SeenEvent[] = [];

  /** Undefined for a request that can neither have changed nor have shown anything. */
  exchange(input: Field, output: Field): Exchange | undefined {
    const call = callOf(input);
    if (call === undefined) return undefined;
    if (!output.isPresent) throw output.refusal('an answer or an error');
    const isPartial = output.get('Persisted').isTrue() || output.get('PartialResponse').isTrue();
    if (output.get('Error').text() === '' && !isPartial) return { call, answer: this.#answer(call, output) };
    return canChange(call) ? { call, answer: undefined } : undefined;
  }

  #answer({ f, value }: Call, output: Field): object {
    const refusal = output.get('ClientError');
    if (refusal.text() !== '') {
      if (f !== 'compact') throw refusal.refusal('no refusal, because etcd records them only for compactions');
      return { refused: REFUSALS[refusal.oneOf(Object.keys(REFUSALS) as (keyof typeof REFUSALS)[])] };
    }
    if (f === 'compact') return {};
    const revision = output.get('Revision').whole(1);
    if (f === 'range') return { ...this.#found(output.get('Range'), value), revision };
    if (f !== 'txn') return { revision };
    const succeeded = !output.get('Txn').get('Failure').isTrue();
    const actions = succeeded ? value.success : value.failure;
    const results = output.get('Txn').get('Results').list();
    return { succeeded, results: results.map((result, at) => this.#result(result, actions[at])), revision };
  }

  /** An answer that its step cannot give becomes a result of another kind, which the checker reports. */
  #result(result: Field, action: RecordedAction | undefined): RecordedResult {
    const deleted = result.get('Deleted').whole();
    if (action?.[0] === 'remove') return deleted > 1 ? null : deleted === 1;
    if (deleted > 0) return true;
    const found = this.#found(result, action?.[0] === 'range' ? action[1] : undefined);
    return action?.[0] === 'range' || found.found.length > 0 ? found : null;
  }

  #found(range: Field, selection: Selection | undefined): Found {
    const pairs = range.get('KVs').list();
    const found = pairs.map((pair) => this.#pair(pair.get('Key').text(), pair, selection?.keysOnly));
    return { found, count: range.get('Count').whole() };
  }

  #pair(key: string, pair: Field, isKeyOnly = false): SeenVersion {
    const [text, mod, count] = [
      valueText(pair.get('Value')),
      pair.get('ModRevision').whole(),
      pair.get('Version').whole(),
    ];
    const value = isKeyOnly && text === '' ? undefined : text;
    // Reports before 2025 have no versions.
    const version = count === 0 ? undefined : count;
    const known = this.#pairs.get(mod) ?? [];
    const same = known.find((other) => other.key === key && other.value === value && other.version === version);
    if (same !== undefined) return same;
    const seen = { key, mod, ...(value !== undefined && { value }), ...(version !== undefined && { version }) };
    if (known.length < MOST_SHARED) this.#pairs.set(mod, [...known, seen]);
    return seen;
  }

  /** Undefined for a watch that received neither an event nor a progress mark. */
  watch(record: Field, oneChangePerRevision: boolean): Exchange | undefined {
    const request = record.get('Request');
    if (!request.isPresent && !record.get('Responses').isPresent) throw request.refusal('the request of a watch');
    const [key, withPrevious] = [request.get('Key').text(), request.get('WithPrevKV').isTrue()];
    const range = request.get('WithPrefix').isTrue() ? { prefix: key } : { key };
    const value = {
      ...range,
      from: request.get('Revision').whole(),
      ...(oneChangePerRevision && { oneChangePerRevision }),
    };
    const responses = record.get('Responses').list();
    const messages = responses.flatMap((response) => {
      const received = response.get('Events').list();
      const events = received.map((event) => this.#event(event, withPrevious));
      if (response.get('IsProgressNotify').isTrue()) return [{ events, progress: response.get('Revision').whole() }];
      return events.length === 0 ? [] : [{ events }];
    });
    return messages.length === 0 ? undefined : { call: { f: 'watch', value }, answer: { messages } };
  }

  #event(record: Field, withPrevious: boolean): SeenEvent {
    const isPut = record.get('Type').oneOf(['put-operation', 'delete-operation']) === 'put-operation';
    const [key, isCreate, previous] = [record.get('Key').text(), record.get('IsCreate'), record.get('PrevValue')];
    const event: SeenEvent = {
      key,
      mod: record.get('Revision').whole(),
      value: isPut ? valueText(record.get('Value')) : null,
    };
    if (isCreate.isPresent) event.isCreate = isCreate.isTrue();
    if (withPrevious && previous.isPresent) event.previous = this.#pair(key, previous);
    this.#events.push(event);
    return event;
  }

  /** Call it after the last watch. A missing `IsCreate` is false, unless the report is older than this field. */
  finish(): void {
    if (this.#events.some(({ isCreate }) => isCreate !== undefined)) {
      for (const event of this.#events) event.isCreate ??= false;
    }
  }
}

/** Bounds the search for an equal pair, if one revision has changed very many keys. */
const MOST_SHARED = 16;

function callOf(input: Field): Call | undefined {
  const type = input.get('Type').oneOf(REQUESTS);
  switch (type) {
    case 'range': {
      const at = input.get('Range').get('Revision').whole();
      return { f: 'range', value: { ...selectionOf(input.get('Range')), ...(at > 0 && { at }) } };
    }
    case 'txn':
      return { f: 'txn', value: transactionOf(input.get('Txn')) };
    case 'leaseGrant': {
      // The id is 0 if no answer came. Nobody can use such a lease.
      const lease = input.get('LeaseGrant').get('LeaseID').id();
      return lease === 0 ? undefined : { f: 'grant', value: { lease } };
    }
    case 'leaseRevoke':
      return { f: 'revoke', value: { lease: input.get('LeaseRevoke').get('LeaseID').id(), skipsMissingLease: true } };
    case 'compact':
      return { f: 'compact', value: { revision: input.get('Compact').get('Revision').whole() } };
    case 'defragment':
      return undefined;
  }
}

function canChange({ f, value }: Call): boolean {
  if (f !== 'txn') return f !== 'range';
  return [...value.success, ...value.failure].some(([action]) => action !== 'range');
}

function transactionOf(txn: Field): Transaction {
  const compare = txn.get('Conditions').list().map(comparisonOf);
  const success = txn.get('OperationsOnSuccess').list().map(actionOf);
  const failure = txn.get('OperationsOnFailure').list().map(actionOf);
  const hasLease = [...success, ...failure].some((action) => action.length === 4);
  return { compare, success, failure, ...(hasLease && { skipsMissingLease: true }) };
}

function comparisonOf(condition: Field): Comparison {
  const [key, version] = [condition.get('Key').text(), condition.get('ExpectedVersion').whole()];
  return version > 0 ? [key, 'version', '=', version] : [key, 'mod', '=', condition.get('ExpectedRevision').whole()];
}

function actionOf(step: Field): RecordedAction {
  const type = step.get('Type').oneOf(['range-operation', 'put-operation', 'delete-operation']);
  if (type === 'range-operation') return ['range', selectionOf(step.get('Range'))];
  if (type === 'delete-operation') return ['remove', step.get('Delete').get('Key').text()];
  const put = step.get('Put');
  const [key, value, lease] = [put.get('Key').text(), valueText(put.get('Value')), put.get('LeaseID').id()];
  return lease === 0 ? ['put', key, value] : ['put', key, value, lease];
}

/** etcd's model ignores the limit and `KeysOnly` in the read of a single key. */
function selectionOf(range: Field): Selection {
  const [key, end, limit] = [range.get('Start').text(), range.get('End').text(), range.get('Limit').whole()];
  if (end === '') return { key };
  return { key, end, ...(limit > 0 && { limit }), ...(range.get('KeysOnly').isTrue() && { keysOnly: true }) };
}

/** The text for a hash is too long to be a recorded value. Puts in transactions keep long values, so these are hashed. */
function valueText(value: Field): string {
  const [text, recorded] = [value.get('Value').text(), value.get('Hash').whole()];
  const isLong = Buffer.byteLength(text) >= HASHED_BYTES;
  return recorded === 0 && !isLong ? text : `long value with hash ${isLong ? fnv1a(text) : recorded}`;
}

function fnv1a(text: string): number {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(text)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}
