/**
 * The replicated state machine of the lock service: locks with their leases, and resources. Its state depends only on
 * the log. Only the leader looks at a clock; it proposes expiries as log entries, and changes no state itself.
 */

import { Digest } from '../replication/digest.ts';
import { Malformed, number, numberOrText, type Tuple, text, tuple } from '../replication/fields.ts';
import type { LeaderDuties, StateMachine } from '../replication/service.ts';
import type { Clock, Runtime } from '../runtime.ts';
import { holderOf } from './codec.ts';
import {
  type Command,
  type Holder,
  type LeaseClaim,
  type LockTypes,
  OWN_TOKEN,
  type Query,
  type Result,
  type Work,
} from './messages.ts';
import type { Lease, LockRules } from './rules.ts';
import type { LockSituation } from './situations.ts';

type CommandOf<F extends Command['f']> = Extract<Command, { f: F }>;

export class LockMachine implements StateMachine<LockTypes> {
  /** A checksum of all commands and results. Replicas that have applied the same entries have the same checksum. */
  readonly digest = new Digest();
  readonly #rules: LockRules;
  readonly #leases = new Map<string, Lease>();
  /** The newest token of each lock. */
  readonly #tokens = new Map<string, number>();
  readonly #resources: Resources;
  readonly #leaseClock: LeaseClock;
  /** The number of tokens that this leader has counted on its own. Only a planted bug uses them. */
  #leaderTokens = 0;
  /** The last expiry that this leader has proposed for each resource. */
  readonly #proposedExpiries = new Map<string, string>();

  readonly #reached: (situation: LockSituation) => void;
  readonly #invariant: Runtime['invariant'];

  constructor(
    clock: Clock,
    rules: LockRules,
    { reached = () => {}, invariant }: Pick<Runtime, 'reached' | 'invariant'> = {},
  ) {
    this.#rules = rules;
    this.#reached = reached;
    this.#invariant = invariant;
    this.#resources = new Resources(rules, invariant);
    this.#leaseClock = new LeaseClock(clock, rules);
  }

  execute(command: Command): Result {
    const result = this.#execute(command);
    const situation = situationOf(command, result);
    if (situation !== undefined) this.#reached(situation);
    this.digest.add(command, result);
    return result;
  }

  query(query: Query): Result {
    if (query.f === 'content') return this.#resources.content(query.resource, query.isFenced);
    const isQueried = (resource: string): boolean =>
      query.f === 'lock' ? resource === query.resource : resource.startsWith(query.prefix);
    const leases = [...this.#leases].filter(([resource]) => isQueried(resource));
    return { is: 'locks', locks: leases.map(([resource, { owner, token }]) => ({ resource, owner, token })) };
  }

  save(): Tuple {
    const leases = [...this.#leases].map(([resource, { owner, token, ttlMs, renewals, expiresAtMs, reentries }]) => {
      return [resource, owner, token, ttlMs, renewals, expiresAtMs, ...(reentries ? [reentries] : [])];
    });
    return [this.digest.value, leases, [...this.#tokens], this.#resources.save()];
  }

  load(saved: unknown): void {
    const [digest, leases, tokens, resources] = tuple(saved);
    this.digest.value = Number(digest);
    this.#leases.clear();
    for (const fields of tuple(leases).map(tuple)) {
      const [resource, owner, token, ttlMs, renewals, expiresAtMs, reentries = 0] = fields;
      const lease = {
        owner: numberOrText(owner),
        token: number(token),
        ttlMs: number(ttlMs),
        reentries: number(reentries),
      };
      this.#leases.set(text(resource), { ...lease, renewals: number(renewals), expiresAtMs: Number(expiresAtMs) });
    }
    this.#tokens.clear();
    for (const [resource, token] of tuple(tokens).map(tuple)) this.#tokens.set(text(resource), number(token));
    this.#resources.load(resources);
  }

  readonly leaderDuties: LeaderDuties<Command> = {
    startLeading: () => {
      this.#leaderTokens = 0;
      this.#proposedExpiries.clear();
      if (this.#leases.size > 0) this.#reached('leases restarted by a new leader');
      this.#leaseClock.startLeading(this.#leases);
    },
    stopLeading: () => this.#leaseClock.stopLeading(),
    prepare: (command) => {
      if (command.f === 'expire')
        throw new Malformed('leases expire when the leader says so: a client cannot ask for it');
      if (command.f !== 'acquire' && command.f !== 'renew') return command;
      const expiresAtMs = this.#leaseClock.expiresAtMs(command.ttlMs);
      return { ...command, stamp: { expiresAtMs, token: command.f === 'acquire' ? ++this.#leaderTokens : 0 } };
    },
    proposals: () => {
      const expiries: Command[] = [];
      for (const [resource, lease] of this.#leases) expiries.push(...this.#expiryOf(resource, lease));
      return expiries;
    },
  };

  #expiryOf(resource: string, lease: Lease): Command[] {
    if (!this.#leaseClock.hasExpired(resource, lease)) return [];
    const { token, renewals } = lease;
    // Each leader proposes an expiry only once.
    const leaseKey = `${token}/${renewals}`;
    if (this.#proposedExpiries.get(resource) === leaseKey) return [];
    this.#proposedExpiries.set(resource, leaseKey);
    return [{ f: 'expire', resource, token, renewals }];
  }

  #execute(command: Command): Result {
    switch (command.f) {
      case 'acquire':
        return this.#acquire(command);
      case 'renew':
        return this.#renew(command);
      case 'release':
        return this.#release(command);
      case 'expire': {
        const lease = this.#leases.get(command.resource);
        if (lease === undefined || !this.#rules.mayExpire(lease, command)) return { is: 'not-held' };
        this.#freeLock(command.resource);
        return { is: 'done' };
      }
      default:
        return this.#resources.execute(command);
    }
  }

  #acquire({ resource, owner, ttlMs, stamp }: CommandOf<'acquire'>): Result {
    const lease = this.#leases.get(resource);
    const isReentry = this.#rules.isReentrant && lease?.owner === owner;
    if (lease !== undefined && (isReentry || this.#rules.mayAcquireHeld(lease, owner))) {
      const [renewals, reentries] = [lease.renewals + 1, (lease.reentries ?? 0) + Number(isReentry)];
      this.#startLease(resource, { ...lease, ttlMs, renewals, reentries, expiresAtMs: stamp.expiresAtMs });
      return { is: 'granted', token: lease.token };
    }
    const hasExpired =
      lease !== undefined && !this.#rules.expiresThroughLog && this.#leaseClock.hasExpired(resource, lease);
    if (lease !== undefined && !hasExpired) return { is: 'held', owner: lease.owner, token: lease.token };
    const token = this.#rules.nextToken(this.#tokens.get(resource) ?? 0, stamp.token);
    this.#tokens.set(resource, token);
    // The checksum of all earlier commands tells two grants to the same owner apart.
    const grant = { owner, checksum: this.digest.value >>> 0 };
    this.#invariant?.({ name: 'a token names one grant', kind: 'agreed', key: { resource, token }, value: grant });
    this.#startLease(resource, { owner, token, ttlMs, renewals: 0, expiresAtMs: stamp.expiresAtMs });
    return { is: 'granted', token };
  }

  #renew({ resource, ttlMs, stamp, ...claim }: CommandOf<'renew'>): Result {
    const lease = this.#leases.get(resource);
    if (!this.#rules.mayRenew(lease, { resource, ...claim })) return { is: 'not-held' };
    const { owner, token }: Omit<LeaseClaim, 'resource'> = claim;
    this.#startLease(resource, {
      owner,
      token,
      ttlMs,
      renewals: (lease?.renewals ?? 0) + 1,
      reentries: lease?.reentries ?? 0,
      expiresAtMs: stamp.expiresAtMs,
    });
    return { is: 'done' };
  }

  #release({ resource, owner, token }: CommandOf<'release'>): Result {
    const lease = this.#leases.get(resource);
    const claim = { resource, owner, token: token === OWN_TOKEN ? (lease?.token ?? token) : token };
    if (!this.#rules.mayRelease(lease, claim)) return { is: 'not-held' };
    if (lease?.reentries) this.#leases.set(resource, { ...lease, reentries: lease.reentries - 1 });
    else this.#freeLock(resource);
    return { is: 'done' };
  }

  #startLease(resource: string, lease: Lease): void {
    // Volatile, because a restarted node applies its log again.
    this.#invariant?.({
      name: 'token never falls',
      kind: 'never-falls',
      key: { resource },
      value: lease.token,
      isVolatile: true,
    });
    this.#leases.set(resource, lease);
    this.#leaseClock.leaseStarted(resource, lease);
  }

  #freeLock(resource: string): void {
    this.#leases.delete(resource);
    this.#leaseClock.leaseEnded(resource);
    if (!this.#rules.remembersTokens) this.#tokens.delete(resource);
  }
}

/** Returns the situation that a command led to. Every replica reports it, and reports it again after a restart. */
function situationOf({ f }: Command, { is }: Result): LockSituation | undefined {
  if (is === 'held') return 'lock was taken';
  if (is === 'stale') return 'stale token refused';
  if (f === 'expire') return is === 'done' ? 'lease expired while held' : 'expiry met a renewal';
  if (is !== 'not-held') return undefined;
  return f === 'renew' ? 'renewal too late' : 'release too late';
}

/**
 * The leader's knowledge about the age of leases, by its own clock. It is not replicated, and is lost in a restart. It
 * decides when the leader *proposes* an expiry; the log decides whether the lease expires. A lease never ends before
 * its holder expects it: the holder counts from when it sent its request, the leader from when it applied it.
 */
class LeaseClock {
  readonly #clock: Clock;
  readonly #rules: LockRules;
  /** When each lease expires, in milliseconds of the monotonic clock. Empty while this node does not lead. */
  readonly #deadlines = new Map<string, number>();
  #leads = false;

  constructor(clock: Clock, rules: LockRules) {
    this.#clock = clock;
    this.#rules = rules;
  }

  get #nowMs(): number {
    return this.#clock.monotonic() / 1e6;
  }

  startLeading(leases: Iterable<readonly [resource: string, lease: Lease]>): void {
    this.#leads = true;
    if (this.#rules.newLeaderRestartsLeases) for (const [resource, lease] of leases) this.#start(resource, lease);
  }

  stopLeading(): void {
    this.#leads = false;
    this.#deadlines.clear();
  }

  /** Called when a lease was granted or renewed. */
  leaseStarted(resource: string, lease: Lease): void {
    if (this.#leads) this.#start(resource, lease);
  }

  leaseEnded(resource: string): void {
    this.#deadlines.delete(resource);
  }

  hasExpired(resource: string, lease: Lease): boolean {
    if (!this.#leads || !this.#rules.leasesExpire) return false;
    if (this.#rules.expiresByWallClock) return this.#clock.wall() >= lease.expiresAtMs;
    return this.#nowMs >= (this.#deadlines.get(resource) ?? Number.NEGATIVE_INFINITY);
  }

  /** The wall clock time that goes into the log, for `--expiry absolute`. */
  expiresAtMs(ttlMs: number): number {
    return this.#rules.expiresByWallClock ? this.#clock.wall() + ttlMs : 0;
  }

  #start(resource: string, { ttlMs }: Lease): void {
    this.#deadlines.set(resource, this.#nowMs + ttlMs);
  }
}

/** The data of one resource. */
interface Content {
  value: number;
  readonly effects: Holder[];
  /** The newest token that the resource has seen. */
  newest: number;
}

/**
 * The data that lock holders work on: for each resource name a number and a list of effects, once behind a fence and
 * once without. The fence follows Kleppmann ("How to do distributed locking", 2016): it remembers the newest token and
 * refuses older ones. A resource knows only tokens, not leases.
 */
class Resources {
  readonly #rules: LockRules;
  readonly #fenced = new Map<string, Content>();
  readonly #unfenced = new Map<string, Content>();
  readonly #invariant: Runtime['invariant'];

  constructor(rules: LockRules, invariant: Runtime['invariant']) {
    this.#invariant = invariant;
    this.#rules = rules;
  }

  content(resource: string, isFenced: boolean): Result {
    return contentResult((isFenced ? this.#fenced : this.#unfenced).get(resource));
  }

  save(): Tuple {
    return [this.#fenced, this.#unfenced].map((contents) => {
      return [...contents].map(([resource, { value, effects, newest }]) => {
        return [resource, value, newest, effects.map(({ owner, token }) => [owner, token])];
      });
    });
  }

  load(saved: unknown): void {
    const [fenced, unfenced] = tuple(saved);
    loadContents(this.#fenced, fenced);
    loadContents(this.#unfenced, unfenced);
  }

  execute(work: Work): Result {
    const all = work.isFenced ? this.#fenced : this.#unfenced;
    const content = all.get(work.resource) ?? { value: 0, effects: [], newest: 0 };
    all.set(work.resource, content);
    if (work.isFenced) {
      if (!this.#rules.admits(work.token, content.newest)) return { is: 'stale', newest: content.newest };
      if (work.f !== 'fetch' || this.#rules.readsRaiseFence) content.newest = Math.max(content.newest, work.token);
      const key = { resource: work.resource };
      this.#invariant?.({
        name: 'fence never falls',
        kind: 'never-falls',
        key,
        value: content.newest,
        isVolatile: true,
      });
    }
    if (work.f === 'store') content.value = work.value;
    if (work.f === 'perform') content.effects.push({ owner: work.owner, token: work.token });
    return contentResult(content);
  }
}

function loadContents(contents: Map<string, Content>, saved: unknown): void {
  contents.clear();
  for (const [resource, value, newest, effects] of tuple(saved).map(tuple)) {
    const holders = tuple(effects).map((holder) => holderOf(tuple(holder)));
    contents.set(text(resource), { value: number(value), effects: holders, newest: number(newest) });
  }
}

/** Copies the data, because the session table may keep the result for a retry. */
function contentResult(content: Content | undefined): Result {
  return { is: 'content', value: content?.value ?? 0, effects: [...(content?.effects ?? [])] };
}
