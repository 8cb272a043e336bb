/**
 * Writes a report in the form of etcd's robustness tests, with traffic like that of Kubernetes: lists in pages, writes on
 * the condition of a revision, and some blind writes. A sequential store gives the answers.
 */
import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { type Random, randomOf } from '../../harness/core/random.ts';

export interface ReportOptions {
  readonly operations: number;
  /** The share of all operations that are writes of unknown outcome. Half of them take effect, some of those late. */
  readonly unknownShare: number;
  readonly hasWatches: boolean;
  /** Near the end, the store forgets a write, or applies one twice. */
  readonly fault?: 'lost write' | 'applied twice';
}

const CLIENTS = 12;
const KEYS = 12;
const PREFIX = '/registry/pods/default/';
const PAGE = { Start: '/registry/pods/', End: '/registry/pods0', Limit: 10 };
const WRITE_SHARE = 0.5;
const STEP_NS = 100_000;
const EVENTS_PER_WATCH = 500;

interface Pair {
  readonly Key: string;
  readonly Value: { readonly Value: string };
  readonly ModRevision: number;
  readonly Version: number;
}

interface Write {
  readonly key: string;
  /** Undefined for a delete. */
  readonly value: string | undefined;
  /** Undefined for a blind write. */
  readonly expected: number | undefined;
}

export function writeReport(folder: string, options: ReportOptions): void {
  const random = randomOf(1);
  const store = new Store();
  const files = Array.from({ length: CLIENTS }, (_, client) => open(folder, client, 'operations.json'));
  const ids = files.map((_, client) => client);
  const late: Write[] = [];
  let fault = options.fault;
  for (let index = 0; index < options.operations; index++) {
    const client = index % CLIENTS;
    const now = (index + CLIENTS) * STEP_NS;
    for (const write of random.chance(0.1) ? late.splice(0, 1) : []) store.apply(write, now);
    const [Call, Return] = [now - random.int(5 * STEP_NS), now + 1 + random.int(5 * STEP_NS)];
    const record = (Input: object, Output: object) =>
      print(files[client], { ClientId: ids[client], Input, Call, Output, Return });
    if (!random.chance(WRITE_SHARE)) {
      record({ Type: 'range', Range: PAGE }, { Range: store.page(), Revision: store.revision });
      continue;
    }
    const write = store.draw(random, String(index));
    if (random.chance(options.unknownShare / WRITE_SHARE)) {
      record(requestOf(write), { Error: 'context deadline exceeded' });
      ids[client] = CLIENTS + index;
      if (random.chance(0.1)) late.push(write);
      else if (random.chance(0.45)) store.apply(write, now);
      continue;
    }
    const isFaulty =
      fault !== undefined &&
      index > 0.9 * options.operations &&
      write.value !== undefined &&
      write.expected === undefined;
    record(requestOf(write), { Txn: store.apply(write, now), Revision: store.revision });
    if (!isFaulty) continue;
    if (fault === 'lost write') store.pairs.delete(write.key);
    else store.apply(write, now);
    fault = undefined;
  }
  for (const file of files) closeSync(file);
  for (const member of options.hasWatches ? [0, 1, 2] : [])
    writeWatches(open(folder, CLIENTS + member, 'watch.json'), store);
}

function writeWatches(file: number, { responses }: Store): void {
  for (let first = 0; first < responses.length; first += EVENTS_PER_WATCH) {
    const Request = { Key: PAGE.Start, Revision: first + 2, WithPrefix: true, WithPrevKV: true };
    print(file, { Request, Responses: responses.slice(first, first + EVENTS_PER_WATCH) });
  }
  closeSync(file);
}

function open(folder: string, client: number, name: string): number {
  mkdirSync(join(folder, `client-${client}`), { recursive: true });
  return openSync(join(folder, `client-${client}`, name), 'w');
}

function print(file: number | undefined, record: object): void {
  if (file !== undefined) writeSync(file, `${JSON.stringify(record, undefined, 2)}\n`);
}

function requestOf({ key: Key, value, expected }: Write): object {
  const step =
    value === undefined
      ? { Type: 'delete-operation', Delete: { Key } }
      : { Type: 'put-operation', Put: { Key, Value: { Value: value } } };
  if (expected === undefined) return { Type: 'txn', Txn: { OperationsOnSuccess: [step] } };
  const OperationsOnFailure = [{ Type: 'range-operation', Range: { Start: Key } }];
  return {
    Type: 'txn',
    Txn: { Conditions: [{ Key, ExpectedRevision: expected }], OperationsOnSuccess: [step], OperationsOnFailure },
  };
}

class Store {
  revision = 1;
  readonly pairs = new Map<string, Pair>();
  /** One response of a watch for each revision. */
  readonly responses: object[] = [];

  draw(random: Random, value: string): Write {
    if (this.pairs.size < KEYS - random.int(3))
      return { key: `${PREFIX}${random.int(1e9).toString(36)}`, value, expected: 0 };
    const { Key, ModRevision } = random.pick([...this.pairs.values()]);
    const expected = random.chance(0.2) ? undefined : ModRevision - (random.chance(0.1) ? 1 : 0);
    return { key: Key, value: random.chance(0.1) ? undefined : value, expected };
  }

  page(): object {
    const sorted = [...this.pairs.values()].sort((a, b) => (a.Key < b.Key ? -1 : 1));
    return { KVs: sorted.slice(0, PAGE.Limit), Count: sorted.length };
  }

  apply({ key: Key, value, expected }: Write, now: number): object {
    const old = this.pairs.get(Key);
    if (expected !== undefined && expected !== (old?.ModRevision ?? 0)) {
      return { Failure: true, Results: [old === undefined ? {} : { KVs: [old], Count: 1 }] };
    }
    if (value === undefined && old === undefined) return { Results: [{}] };
    const Revision = ++this.revision;
    const Value = { Value: value ?? '' };
    if (value === undefined) this.pairs.delete(Key);
    else this.pairs.set(Key, { Key, Value, ModRevision: Revision, Version: (old?.Version ?? 0) + 1 });
    const Type = value === undefined ? 'delete-operation' : 'put-operation';
    const event = { Type, Key, Value, Revision, IsCreate: old === undefined, PrevValue: old };
    this.responses.push({ Events: [event], Revision, Time: now + STEP_NS });
    return { Results: [value === undefined ? { Deleted: 1 } : {}] };
  }
}
