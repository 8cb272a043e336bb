/**
 * What a history proves about the revisions of a store without a search: who made a revision, and which versions a key
 * had. A write of unknown outcome has a revision if somebody has seen a value that only this write contains.
 *
 * It reports answers that contradict each other directly. Whether the store could have given all of them is decided by
 * the search, which these facts guide.
 */
import { addTo, countWhile } from '../../harness/core/lists.ts';
import type { Found, LeaseId, SeenVersion, Selection } from '../../histories/mvcc.ts';
import { precedes } from '../../histories/operations.ts';
import type { Violation } from '../contents/history.ts';
import type { Kind } from '../kinds.ts';
import { scalarText } from '../models/texts.ts';
import {
  type Branch,
  compareKeys,
  covers,
  eventsOf,
  FIRST_REVISION,
  hasWritten,
  isLenient,
  type MvccOperation,
  type Request,
  type Requests,
  type Step,
  stepsOf,
  type Watch,
  type WriteStep,
} from './requests.ts';
import { changeText, proven, rangeText, sightingText, versionText } from './texts.ts';

/** A version, as far as it is known. `value` is null for a removal, and `lease` for a key without a lease. */
export interface KnownVersion {
  readonly key: string;
  readonly mod: number;
  value: string | null | undefined;
  lease: LeaseId | null | undefined;
  create: number | undefined;
  version: number | undefined;
  /** The operation that proves it. */
  readonly by: MvccOperation;
  /** The last revision at which somebody saw it, and who did. */
  until: number;
  untilBy: MvccOperation;
}

/** The request that made a revision. */
export interface Owner {
  readonly request: Request;
  readonly branch: Branch;
}

interface Put extends Owner {
  readonly key: string;
}

export const VERSION_FIELDS = ['value', 'lease', 'create', 'version'] as const;

export class RevisionLog {
  readonly requests: readonly Request[];
  /** The watches whose events count as evidence. */
  readonly watches: readonly Watch[];
  readonly start: Requests['start'];
  /** The first contradiction. */
  violation: Violation | undefined;
  /** All versions that are known, in the order of their revisions. */
  readonly versions: readonly KnownVersion[];
  /** etcd refuses a transaction that writes one key twice, but other stores may run it. */
  readonly writesKeyTwice: boolean;
  readonly #failedValues: ReadonlySet<string>;
  readonly #puts = new Map<string, Put[]>();
  readonly #owners = new Map<number, Owner>();
  readonly #made = new Map<Request, number>();
  readonly #byRevision = new Map<number, Map<string, KnownVersion>>();
  readonly #byKey = new Map<string, KnownVersion[]>();

  constructor({ requests, watches, failedValues, start }: Requests) {
    this.start = start;
    this.requests = requests;
    this.watches = watches;
    this.#failedValues = failedValues;
    this.writesKeyTwice = requests.some(
      ({ transaction }) => repeatsKey(transaction?.success) || repeatsKey(transaction?.failure),
    );
    for (const request of requests) {
      for (const branch of ['success', 'failure'] as const) {
        for (const step of request.transaction?.[branch] ?? []) {
          if (step.f === 'put') addTo(this.#puts, step.value, { request, branch, key: step.key });
        }
      }
    }
    for (const request of requests) this.#read(request);
    for (const watch of watches) {
      for (const event of eventsOf(watch)) {
        this.#see(event, event.mod, watch);
        if (event.previous !== undefined) this.#seePrevious(event.previous, event, watch);
      }
    }
    this.#addCreations();
    this.versions = [...this.#byRevision].sort(([a], [b]) => a - b).flatMap(([, byKey]) => [...byKey.values()]);
    for (const version of this.versions) this.#append(version);
  }

  ownerOf(revision: number): Owner | undefined {
    return this.#owners.get(revision);
  }

  /** The revision that a request is known to have made. */
  revisionOf(request: Request): number | undefined {
    return this.#made.get(request);
  }

  /** The changes that a revision is known to contain, by key. */
  changesAt(revision: number): ReadonlyMap<string, KnownVersion> | undefined {
    return this.#byRevision.get(revision);
  }

  /** The newest known version of a key below a revision. */
  lastBefore(key: string, revision: number): KnownVersion | undefined {
    const versions = this.#byKey.get(key) ?? [];
    return versions[countWhile(versions, ({ mod }) => mod < revision) - 1];
  }

  /** A version also shows the write that created its key. This adds those writes that nobody else has seen. */
  #addCreations(): void {
    const seen = [...this.#byRevision.values()].flatMap((changes) => [...changes.values()]);
    for (const { key, mod, create = mod, value, untilBy } of seen) {
      if (value === null || create >= mod || create <= this.start.revision || this.#owners.has(create)) continue;
      const created = this.#versionAt(key, create, untilBy);
      created.create ??= create;
      if (!this.writesKeyTwice) created.version ??= 1;
    }
  }

  #report(kind: Kind, because: string, ...operations: readonly (MvccOperation | undefined)[]): void {
    this.violation ??= proven(kind, because, ...operations);
  }

  #read(request: Request): void {
    const { operation: by, revision, answer, at } = request;
    if (revision === undefined) return;
    const isWrite = hasWritten(request);
    const before = isWrite ? revision - 1 : revision;
    if (before < this.start.revision) {
      const store = this.start.revision === FIRST_REVISION ? 'an empty store has' : 'the store began with';
      this.#report(
        'wrong-revision',
        `Client ${by.process} got revision ${revision}, but ${store} revision ${this.start.revision} already.`,
        by,
      );
    }
    if (at !== undefined && at > revision) {
      this.#report(
        'wrong-revision',
        `Client ${by.process} read revision ${at}, but the store was only at revision ${revision}.`,
        by,
      );
    }
    if (answer === undefined) return;
    const steps = stepsOf(request);
    const fits = steps.every(({ f }, index) => f === stepThatAnswers(answer.results[index]));
    if (!fits || steps.length !== answer.results.length) {
      this.#report(
        'malformed-answer',
        `The results that client ${by.process} got do not fit the steps of its transaction.`,
        by,
      );
    }
    for (const [index, step] of steps.entries()) {
      const result = answer.results[index];
      if (step.f === 'read' && typeof result === 'object' && result !== null)
        this.#checkSelection(step.selection, result, by);
    }
    if (isLenient(request)) return;
    if (isWrite) this.#own(revision, { request, branch: answer.branch });
    const writes = new Map<string, WriteStep>();
    for (const [index, step] of steps.entries()) {
      const result = answer.results[index];
      if (step.f === 'put' || (step.f === 'remove' && result === true)) writes.set(step.key, step);
      if (step.f !== 'read' || typeof result !== 'object' || result === null) continue;
      for (const seen of result.found) if (!writes.has(seen.key)) this.#see(seen, at ?? before, by);
    }
    for (const write of writes.values()) this.#addWrite(write, revision, by);
  }

  #checkSelection(selection: Selection, { found }: Found, by: MvccOperation): void {
    const read = () => `Client ${by.process} read ${rangeText(selection)} and got`;
    if (selection.limit && found.length > selection.limit) {
      this.#report(
        'malformed-answer',
        `${read()} ${found.length} keys, although its limit was ${selection.limit}.`,
        by,
      );
    }
    let last: string | undefined;
    for (const { key, value } of found) {
      if (!covers(selection, key))
        this.#report('malformed-answer', `${read()} ${key}, which it had not asked for.`, by);
      if (selection.keysOnly && value !== undefined)
        this.#report('malformed-answer', `${read()} a value, but had asked for keys only.`, by);
      if (value === null) this.#report('malformed-answer', `${read()} ${key}, which is marked as removed.`, by);
      if (last !== undefined && compareKeys(last, key) >= 0) {
        this.#report(
          'malformed-answer',
          `${read()} ${key} ${last === key ? 'twice' : `after ${last}, but keys must be in order`}.`,
          by,
        );
      }
      last = key;
    }
  }

  #own(revision: number, owner: Owner): void {
    const other = this.#owners.get(revision)?.request;
    this.#owners.set(revision, owner);
    this.#made.set(owner.request, revision);
    if (other === undefined || other === owner.request) return;
    this.#report(
      'wrong-revision',
      `Two writes have the same revision ${revision}.`,
      other.operation,
      owner.request.operation,
    );
  }

  #addWrite(write: WriteStep, mod: number, by: MvccOperation): void {
    const known = this.#versionAt(write.key, mod, by);
    this.#learn(known, 'value', write.f === 'put' ? write.value : null, by);
    if (write.f === 'put') this.#learn(known, 'lease', write.lease ?? null, by);
  }

  #versionAt(key: string, mod: number, by: MvccOperation): KnownVersion {
    const changes = this.#byRevision.getOrInsert(mod, new Map());
    let known = changes.get(key);
    if (known === undefined) {
      const none = undefined;
      known = { key, mod, value: none, lease: none, create: none, version: none, by, until: mod, untilBy: by };
      changes.set(key, known);
    }
    return known;
  }

  /** Adds one field of a version, and reports a difference to what is known of it. */
  #learn<F extends (typeof VERSION_FIELDS)[number]>(
    known: KnownVersion,
    field: F,
    seen: KnownVersion[F],
    by: MvccOperation,
  ): void {
    if (seen === undefined || known[field] === seen) return;
    if (known[field] === undefined) {
      known[field] = seen;
      return;
    }
    const noun = field === 'value' ? 'values' : `different numbers (${field})`;
    const values = `${known[field] ?? 'none'} and ${seen ?? 'none'}`;
    this.#report('wrong-answer', `${known.key} has two ${noun} at revision ${known.mod}: ${values}.`, known.by, by);
  }

  #seePrevious(previous: SeenVersion, event: SeenVersion, by: Watch): void {
    const said = () =>
      `${sightingText(event, by)} at revision ${event.mod}, and as its previous value ${scalarText(previous.value ?? null)}`;
    if (previous.mod >= event.mod)
      this.#report('wrong-change', `${said()} of revision ${previous.mod}, which is not older.`, by);
    this.#see(previous, event.mod - 1, by, said);
  }

  /** Notes that an operation found this version at a revision. `said` tells that in words. */
  #see(seen: SeenVersion, revision: number, by: MvccOperation, said = () => sightingText(seen, by)): void {
    const { key, mod, value, create } = seen;
    if (mod > revision) {
      this.#report(
        'wrong-answer',
        `A read at revision ${revision} returned ${key} with ${versionText(seen)}, which is newer.`,
        by,
      );
    }
    // The search compares such a version with the store as it began.
    if (mod <= this.start.revision && this.start.revision > FIRST_REVISION) return;
    if (typeof value === 'string') this.#attribute(seen, value, by, said);
    const known = this.#versionAt(key, mod, by);
    this.#learn(known, 'value', value, by);
    this.#learn(known, 'lease', leaseOf(seen), by);
    this.#learn(known, 'create', create, by);
    this.#learn(known, 'version', seen.version, by);
    if (revision <= known.until) return;
    known.until = revision;
    known.untilBy = by;
  }

  /** Finds the write of a value, and with it the revision of a request with unknown outcome. */
  #attribute(seen: SeenVersion, value: string, by: MvccOperation, said: () => string): void {
    const puts = this.#puts.get(value) ?? [];
    const [put] = puts;
    if (put === undefined) {
      const nobody = by.f === 'watch' ? 'which nobody had written' : 'which nobody wrote';
      const why = this.#failedValues.has(value) ? 'although its write had failed' : nobody;
      this.#report('unwritten-value', `${said()}, ${why}.`, by);
      return;
    }
    if (puts.length > 1) return;
    const { request, branch, key } = put;
    const report = (why: string) => this.#report('wrong-answer', `${said()}${why}.`, request.operation, by);
    const made = request.revision ?? this.#made.get(request);
    const taken = request.answer?.branch ?? (made === undefined ? branch : this.#owners.get(made)?.branch);
    if (key !== seen.key) report(`, but it was written to ${key}`);
    else if (precedes(by, request.operation)) report(', before it was written');
    else if (taken !== branch) report(', although its transaction did not write it');
    else if (made === undefined) this.#place(put, seen.mod);
    else if (made !== seen.mod) report(` with revision ${seen.mod}, but it was written at revision ${made}`);
  }

  /** All puts of a transaction have one revision. Whether its removals found something is not known. */
  #place(owner: Owner, revision: number): void {
    const { request, branch } = owner;
    this.#own(revision, owner);
    if (isLenient(request)) return;
    const last = new Map<string, WriteStep>();
    for (const step of request.transaction?.[branch] ?? []) if (step.f !== 'read') last.set(step.key, step);
    for (const step of last.values()) if (step.f === 'put') this.#addWrite(step, revision, request.operation);
  }

  /** Adds the next version of its key, and checks it against the one before and against the owner of its revision. */
  #append(version: KnownVersion): void {
    const { key, mod, by } = version;
    const last = this.#byKey.get(key)?.at(-1);
    addTo(this.#byKey, key, version);
    if (last !== undefined && last.until >= mod) {
      const older = `At revision ${last.until}, ${key} had ${versionText(last)} for client ${last.untilBy.process}`;
      const newer = `client ${by.process} saw ${changeText(version)} at revision ${mod}`;
      this.#report('wrong-answer', `${older}, but ${newer}.`, last.untilBy, by);
    }
    const seen = () => `${sightingText(version, by)} with revision ${mod}`;
    if (mod <= FIRST_REVISION) this.#report('wrong-revision', `${seen()}, but the store was empty then.`, by);
    const owner = this.#owners.get(mod);
    if (owner === undefined) return;
    const { operation, transaction } = owner.request;
    if (transaction?.[owner.branch].some((step) => step.f !== 'read' && step.key === key)) return;
    this.#report(
      'wrong-answer',
      `${seen()}, but client ${operation.process} made this revision and did not change ${key}.`,
      operation,
      by,
    );
  }
}

/** Null if the version has no lease, and undefined if that was not recorded. */
export const leaseOf = ({ lease, create }: SeenVersion): LeaseId | null | undefined =>
  lease ?? (create === undefined ? undefined : null);

function repeatsKey(steps: readonly Step[] = []): boolean {
  if (steps.length < 2) return false;
  const keys = steps.flatMap((step) => (step.f === 'read' ? [] : [step.key]));
  return new Set(keys).size < keys.length;
}

function stepThatAnswers(result: Found | boolean | null | undefined): string | undefined {
  if (result === undefined) return undefined;
  if (result === null) return 'put';
  return typeof result === 'boolean' ? 'remove' : 'read';
}
