/**
 * One execution of a history on a sequential store, which a search extends step by step and takes back. A step either
 * fits all evidence or returns a mismatch; the caller then has to undo it. This file makes no choices.
 */
import type { LeaseId } from '../../histories/mvcc.ts';
import { precedes } from '../../histories/operations.ts';
import { Evidence, type Mismatch, mismatch } from './evidence.ts';
import { contradiction } from './lookahead.ts';
import { isLenient, type MvccOperation, type Request, type Step, type Transaction } from './requests.ts';
import type { RevisionLog } from './revision-log.ts';
import { Schedule, type Window } from './schedule.ts';
import { type Change, Store } from './store.ts';
import { proven } from './texts.ts';
import { Trail } from './trail.ts';
import { Unknowns } from './unknowns.ts';

/** A lease that removed keys without a request. */
export interface Expiry {
  readonly lease: LeaseId;
  readonly revision: number;
  readonly key: string;
  /** The first operation that returned after it. */
  readonly by: MvccOperation | undefined;
}

/** A step does not fit at this point, but that alone proves nothing. */
export const NOT_NOW: Mismatch = mismatch(() => {
  throw new Error('defect in a checker: a step that only has to wait was reported');
});

export class Execution {
  readonly trail = new Trail();
  readonly log: RevisionLog;
  readonly unknowns: Unknowns;
  readonly store: Store;
  readonly schedule: Schedule;
  readonly evidence: Evidence;
  readonly expiries: Expiry[] = [];
  /** The revisions whose changes the log does not prove. */
  readonly guesses: number[] = [];
  /** The answered reads of old revisions and compactions, in the order that compactions must keep. */
  readonly #compactionOrder: readonly Request[];
  #firstUncompacted = 0;

  constructor(log: RevisionLog) {
    this.log = log;
    this.unknowns = new Unknowns(log);
    this.store = new Store(this.trail, this.unknowns.relevance, log.start);
    this.schedule = new Schedule(log.requests, log.watches, this.trail);
    this.evidence = new Evidence(log, this.store);
    this.#compactionOrder = log.requests
      .filter((request) => Number.isFinite(compactionLimit(request)))
      .sort((a, b) => compactionLimit(a) - compactionLimit(b));
  }

  window(): Window {
    return this.schedule.window(this.store.revision);
  }

  /** Lets a request take effect now. It must be ready. */
  run(request: Request, window: Window): Mismatch | undefined {
    const changes: Change[] = [];
    const wrong = this.#apply(request, changes, window);
    if (wrong !== undefined) return wrong;
    // A transaction of unknown outcome that changes nothing is as good as one that never ran.
    if (changes.length === 0 && request.transaction !== undefined && request.answer === undefined) return NOT_NOW;
    const revision = this.store.revision + Math.min(1, changes.length);
    if (request.revision !== undefined && request.revision !== revision)
      return otherRevision(request, changes, revision);
    this.schedule.place(request);
    return changes.length === 0 ? undefined : this.#commit(changes, request);
  }

  expire(lease: LeaseId, { first }: Window): Mismatch | undefined {
    const changes: Change[] = [];
    const wrong = this.#endLease(lease, undefined, changes);
    const key = changes[0]?.after.key;
    if (wrong !== undefined || key === undefined) return wrong;
    this.#push(this.expiries, { lease, key, revision: this.store.revision + 1, by: first?.operation });
    return this.#commit(changes, undefined);
  }

  /** Lets clients that are not in the history make all revisions up to this one, on other keys. */
  skipTo(revision: number): Mismatch | undefined {
    return this.#commit([], undefined, revision);
  }

  #commit(
    changes: readonly Change[],
    by: Request | undefined,
    revision = this.store.revision + 1,
  ): Mismatch | undefined {
    const owner = this.log.ownerOf(revision)?.request;
    const behind = this.schedule.waitingAt(this.store.revision) ?? (owner === by ? undefined : owner);
    if (behind !== undefined) return outlived(changes, by, behind);
    const isGuess = owner === undefined || isLenient(owner);
    if (isGuess) this.#push(this.guesses, revision);
    this.store.set('revision', revision);
    return this.evidence.wrongRevision(changes) ?? (isGuess ? contradiction(this.log, this.store, changes) : undefined);
  }

  #push<T>(list: T[], element: T): void {
    list.push(element);
    this.trail.onUndo(() => list.pop());
  }

  #apply(request: Request, changes: Change[], window: Window): Mismatch | undefined {
    const { operation, transaction, at } = request;
    if (at !== undefined) return at < this.store.compacted ? NOT_NOW : undefined;
    if (transaction !== undefined) return this.#transact(request, transaction, changes, window);
    switch (operation.f) {
      case 'grant':
        if (this.store.lease(operation.input.lease) === 'live') return wrongLease(operation, 'existed already');
        this.store.setLease(operation.input.lease, 'live');
        return undefined;
      case 'keepAlive': {
        // etcd renews leases without its log. Whether a lease expired too early is for the checker `leases` to say.
        const { lease } = operation.input;
        const exists = this.#isLive(lease, window) || this.store.lease(lease) === 'expired';
        return exists ? undefined : wrongLease(operation, 'did not exist');
      }
      case 'revoke':
        if (this.#isLive(operation.input.lease, window)) return this.#endLease(operation.input.lease, request, changes);
        return isLenient(request) ? undefined : wrongLease(operation, 'did not exist');
      case 'compact':
        return this.#compact(request, operation, window);
      default:
        throw new Error(`a store with revisions has no operation ${operation.f}`);
    }
  }

  #transact(request: Request, transaction: Transaction, changes: Change[], window: Window): Mismatch | undefined {
    const { operation, answer } = request;
    const failed = transaction.compare.find((comparison) => !this.store.holds(comparison));
    const branch = failed === undefined ? 'success' : 'failure';
    const owner = this.log.ownerOf(this.store.revision + 1);
    const taken = answer?.branch ?? (owner?.request === request ? owner.branch : branch);
    if (taken !== branch) return this.evidence.wrongBranch(request, taken, failed);
    for (const [index, step] of transaction[branch].entries()) {
      if (step.f === 'put' && step.lease !== undefined && !this.#isLive(step.lease, window)) {
        if (transaction.skipsMissingLease) continue;
        return wrongLease(operation, 'did not exist', step.lease);
      }
      const result = answer?.results[index];
      const wrong = result === undefined ? undefined : this.#wrongResult(step, result, operation);
      if (wrong !== undefined) return isLenient(request) ? { ...wrong, since: 0 } : wrong;
      const change = step.f === 'read' ? undefined : this.store.write(step, operation);
      if (change !== undefined) changes.push(change);
    }
    return undefined;
  }

  #wrongResult(step: Step, result: NonNullable<Request['answer']>['results'][number], by: MvccOperation) {
    if (step.f === 'put' || result === null) return undefined;
    if (step.f === 'read')
      return typeof result === 'object' ? this.evidence.wrongRead(step.selection, result, by) : undefined;
    if (result === (this.store.get(step.key) !== undefined)) return undefined;
    return result ? this.evidence.phantom(step.key, `removed ${step.key}`, by) : this.evidence.lost(step.key, by);
  }

  /** A grant of unknown outcome takes effect when its lease is first needed. */
  #isLive(id: LeaseId, { horizon }: Window): boolean {
    const state = this.store.lease(id);
    if (state !== undefined) return state === 'live';
    const { grant, isTangled } = this.unknowns.leases.get(id) ?? {};
    if (grant === undefined || isTangled || grant.operation.outcome === 'ok') return false;
    if (!this.schedule.isReady(grant, this.store.revision, horizon)) return false;
    this.store.setLease(id, 'live');
    return true;
  }

  /** `revoke` is undefined if the lease expires. */
  #endLease(id: LeaseId, revoke: Request | undefined, changes: Change[]): Mismatch | undefined {
    const lease = this.unknowns.leases.get(id);
    const needsLease = (request: Request): boolean => {
      const isDue = this.schedule.isWaiting(request) || this.#writesLater(request, id);
      if (request === revoke || !isDue) return false;
      return request.operation.f === 'keepAlive' ? revoke !== undefined : !isLenient(request);
    };
    const user = lease?.isTangled ? undefined : lease?.requests.find(needsLease)?.operation;
    if (user !== undefined) {
      if (revoke === undefined || !precedes(revoke.operation, user)) return NOT_NOW;
      const because = `Client ${user.process} used lease ${id} after it was revoked.`;
      return mismatch(() => proven('revoked-lease-lives', because, revoke.operation, user), Number.POSITIVE_INFINITY);
    }
    this.store.setLease(id, revoke === undefined ? 'expired' : 'revoked');
    for (const key of this.store.keysOf(id)) {
      const change = this.store.write({ f: 'remove', key }, revoke?.operation);
      if (change !== undefined) changes.push(change);
    }
    return undefined;
  }

  /** Whether a request of unknown outcome is known to make a later revision, and needs the lease for it. */
  #writesLater(request: Request, lease: LeaseId): boolean {
    const revision = request.answer === undefined ? this.log.revisionOf(request) : undefined;
    const owner = revision !== undefined && revision > this.store.revision ? this.log.ownerOf(revision) : undefined;
    const steps = owner === undefined ? [] : (request.transaction?.[owner.branch] ?? []);
    return steps.some((step) => step.f === 'put' && step.lease === lease);
  }

  #compact(
    request: Request,
    operation: Extract<MvccOperation, { f: 'compact' }>,
    window: Window,
  ): Mismatch | undefined {
    const { revision } = operation.input;
    const refused = operation.outcome === 'ok' ? operation.output.refused : undefined;
    const wrong = (why: string, other?: MvccOperation) => {
      const did = `The compaction of client ${operation.process} up to revision ${revision} ${refused ? 'was refused' : 'succeeded'}`;
      return mismatch(() => proven('wrong-compaction', `${did}${why}.`, other, operation));
    };
    if (refused === 'future') {
      const reached = this.store.revision;
      return revision > reached ? undefined : wrong(` as a future one, but the store was at revision ${reached}`);
    }
    if (refused === 'compacted') {
      return this.#isCompacted(revision, window)
        ? undefined
        : wrong(' as done already, but nobody had compacted so far');
    }
    if (revision <= this.store.compacted) return wrong(', although the store was compacted so far already');
    if (revision > this.store.revision)
      return wrong(', before the store had reached this revision', window.first?.operation);
    const next = this.#nextUncompacted();
    if (next === undefined || next === request) {
      this.store.set('compacted', revision);
      return undefined;
    }
    if (!precedes(operation, next.operation)) return NOT_NOW;
    const { process, f } = next.operation;
    const did = f === 'range' ? `read revision ${next.at}` : 'compacted a revision that was compacted already';
    return { ...wrong(`, but client ${process} ${did} afterwards`, next.operation), since: Number.POSITIVE_INFINITY };
  }

  /** A compaction of unknown outcome takes effect when a refusal needs it. */
  #isCompacted(revision: number, { horizon }: Window): boolean {
    if (revision <= this.store.compacted) return true;
    const next = this.#nextUncompacted();
    const limit = Math.min(this.store.revision, next === undefined ? Number.POSITIVE_INFINITY : compactionLimit(next));
    for (const request of this.unknowns.compactions) {
      const { f, input } = request.operation;
      if (f !== 'compact' || input.revision < revision || input.revision > limit) continue;
      if (!this.schedule.isReady(request, this.store.revision, horizon)) continue;
      this.store.set('compacted', input.revision);
      return true;
    }
    return false;
  }

  /** The waiting request that a compaction would harm first. */
  #nextUncompacted(): Request | undefined {
    const before = this.#firstUncompacted;
    let next = this.#compactionOrder[before];
    while (next !== undefined && !this.schedule.isWaiting(next)) next = this.#compactionOrder[++this.#firstUncompacted];
    this.trail.onUndo(() => {
      this.#firstUncompacted = before;
    });
    return next;
  }
}

/** How far the store may be compacted before this request. A compaction comes before the reads of its own revision. */
function compactionLimit({ operation, at }: Request): number {
  if (operation.outcome !== 'ok') return Number.POSITIVE_INFINITY;
  if (operation.f === 'compact' && operation.output.refused === undefined) return operation.input.revision - 0.5;
  return at ?? Number.POSITIVE_INFINITY;
}

function wrongLease(
  by: MvccOperation,
  fact: string,
  lease = 'lease' in by.input ? by.input.lease : undefined,
): Mismatch {
  return mismatch(() =>
    proven(
      'revoked-lease-lives',
      `The ${by.f} of client ${by.process} took effect, although lease ${lease} ${fact}.`,
      by,
    ),
  );
}

function otherRevision({ operation, revision }: Request, changes: readonly Change[], made: number): Mismatch {
  return mismatch(() => {
    const [change] = changes;
    const did =
      change === undefined ? 'changed nothing, so the store stayed at' : `changed ${change.after.key}, which makes`;
    const because = `The ${operation.f} of client ${operation.process} ${did} revision ${made}, but it got revision ${revision}.`;
    return proven('wrong-revision', because, change?.before?.by, operation);
  });
}

/** A revoke has to remove keys now, but `behind` has to come first. */
function outlived(changes: readonly Change[], by: Request | undefined, behind: Request): Mismatch {
  const held = changes[0]?.before;
  if (by?.operation.f !== 'revoke' || held === undefined || !precedes(by.operation, behind.operation)) return NOT_NOW;
  return mismatch(() => {
    const because =
      `Lease ${held.lease} was revoked, but its key ${held.key} was not removed: no revision is left for the removal ` +
      `before the later ${behind.operation.f} of client ${behind.operation.process}.`;
    return proven('revoked-lease-lives', because, held.by, by.operation, behind.operation);
  });
}
