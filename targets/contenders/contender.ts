/**
 * A client that contends for leadership through one record in a register with compare-and-set, like client-go of
 * Kubernetes. The leader renews the record. The others read it, note by their own clock when it changed, and take over
 * when it has not changed for the time of the lease.
 */
import { ClientMistake } from '../../harness/core/errors.ts';
import { sleep } from '../../harness/core/sleep.ts';
import { msToNs, nsToMs } from '../../harness/core/time.ts';
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { LeadershipOps, RegisterOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen, isDefect } from '../client.ts';
import type { Timer } from '../runtime.ts';
import { contenderBugs } from './bugs.ts';
import { CONTENDER_RULES, type ContenderRules, type LeaderRecord } from './rules.ts';
import { type LeaseTimes, timesOf } from './settings.ts';
import type { ContenderSituation } from './situations.ts';

/** The register with the record. */
const KEY = 'leader';
/** Clients that do not lead wait up to 2.2 retry periods, so that they do not all try at the same time. */
const JITTER = 1.2;

/** The content of the register, as this client read or wrote it last. */
interface Seen {
  readonly text: string | null;
  /** Null: nobody has led yet. */
  readonly record: LeaderRecord | null;
  /** When this client saw the change, by its monotonic clock. */
  readonly sinceNs: number;
}

export class Contender implements Client<LeadershipOps> {
  readonly #store: Client<RegisterOps>;
  readonly #host: RecipeHost;
  readonly #times: LeaseTimes;
  readonly #rules: ContenderRules;
  #seen: Seen | undefined;
  #leadsUntilNs = Number.NEGATIVE_INFINITY;
  /** The number of times that this client began to lead. */
  #reigns = 0;
  #timer: Timer | undefined;
  #isClosed = false;
  /** An error in the code of a client, which the next question reports. */
  #defect: unknown;

  constructor(store: Client<RegisterOps>, host: RecipeHost) {
    this.#store = store;
    this.#host = host;
    this.#times = timesOf(host.settings);
    this.#rules = { ...CONTENDER_RULES, ...contenderBugs.find(({ name }) => name === host.bug)?.overrides };
    this.#scheduleAttempt(host.random.float());
  }

  async invoke({ value }: Invocation<LeadershipOps>): Promise<Output<LeadershipOps>> {
    const { self } = this.#host;
    await this.#nextEvent();
    if (this.#defect !== undefined) throw this.#defect;
    if (value.node !== self) throw new DidNotHappen(`this client is ${self}, and not ${value.node}`);
    const term = this.#seen?.record?.transitions ?? null;
    const leads = this.#leads;
    return {
      ...value,
      leader: leads ? self : this.#otherLeader,
      term,
      reign: leads ? `${self} ${this.#reigns}` : null,
    };
  }

  close(): void | Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    return this.#store.close();
  }

  get #nowNs(): number {
    return this.#host.clock.monotonic();
  }

  get #leads(): boolean {
    return this.#nowNs < this.#leadsUntilNs;
  }

  get #otherLeader(): string | null {
    if (this.#seen === undefined || this.#seen.record === null) return null;
    const { record } = this.#seen;
    return record.holder === this.#host.self || this.#isExpired(this.#seen) ? null : record.holder;
  }

  #isExpired({ record, sinceNs }: Seen): boolean {
    const { clock } = this.#host;
    return record === null || this.#rules.isExpired(record, nsToMs(this.#nowNs - sinceNs), clock.wall());
  }

  #scheduleAttempt(periods: number): void {
    this.#timer = this.#host.timers.after(periods * this.#times.retryPeriodMs, () => void this.#attempt());
  }

  async #attempt(): Promise<void> {
    try {
      await this.#contend();
    } catch (error) {
      // The store did not answer or refused the request. The next attempt reads the record again.
      if (isDefect(error) || error instanceof ClientMistake) this.#defect = error;
    }
    if (!this.#isClosed) this.#scheduleAttempt(this.#leads ? 1 : 1 + JITTER * this.#host.random.float());
  }

  async #contend(): Promise<void> {
    const { renewDeadlineMs, countsFromLastRenewal } = this.#times;
    if (this.#leadsUntilNs === Number.POSITIVE_INFINITY) this.#leadsUntilNs = this.#nowNs + msToNs(renewDeadlineMs);
    if (this.#seen !== undefined && this.#isOwn(this.#seen) && (await this.#put(this.#seen))) return;
    const seen = await this.#look();
    if (this.#isOwn(seen) || this.#isExpired(seen)) {
      if (!(await this.#put(seen))) this.#reached('takeover was too late');
    } else if (this.#leads && countsFromLastRenewal) {
      this.#reached('leader replaced');
      this.#leadsUntilNs = Number.NEGATIVE_INFINITY;
    }
  }

  #isOwn({ record }: Seen): boolean {
    return record?.holder === this.#host.self;
  }

  /** Reads the record. */
  async #look(): Promise<Seen> {
    const output = await this.#call({ f: 'read', value: { key: KEY } });
    const text = 'value' in output ? output.value : null;
    if (this.#seen === undefined || text !== this.#seen.text)
      this.#seen = { text: text === null ? null : String(text), record: recordOf(text), sinceNs: this.#nowNs };
    return this.#seen;
  }

  /** Renews the record, or takes over. Returns false if the record was no longer the one that this client has seen. */
  async #put(seen: Seen): Promise<boolean> {
    const { self, clock } = this.#host;
    const isRenewal = this.#isOwn(seen);
    const { transitions, version } = seen.record ?? { transitions: -1, version: 0 };
    const record: LeaderRecord = {
      holder: self,
      leaseMs: this.#times.leaseMs,
      transitions: isRenewal ? transitions : transitions + 1,
      renewedAt: clock.wall(),
      version: version + 1,
    };
    const text = JSON.stringify(record);
    const sentNs = this.#nowNs;
    const output = await this.#call(
      isRenewal && !this.#rules.renewsByCompare
        ? { f: 'write', value: { key: KEY, value: text } }
        : { f: 'cas', value: { key: KEY, from: seen.text, to: text } },
    );
    if ('applied' in output && !output.applied) return false;
    this.#seen = { text, record, sinceNs: this.#nowNs };
    this.#lead(sentNs, isRenewal);
    return true;
  }

  #lead(sentNs: number, isRenewal: boolean): void {
    const { renewDeadlineMs, countsFromLastRenewal } = this.#times;
    if (!this.#leads) {
      this.#reigns++;
      this.#reached(isRenewal ? 'led again after a gap' : 'client took over');
    }
    // Client-go has no time limit between a renewal and the next attempt.
    this.#leadsUntilNs = countsFromLastRenewal ? sentNs + msToNs(renewDeadlineMs) : Number.POSITIVE_INFINITY;
  }

  async #call(invocation: Invocation<RegisterOps>): Promise<Output<RegisterOps>> {
    const output = await this.#store.invoke(invocation);
    await this.#nextEvent();
    return output;
  }

  /**
   * Continues as a new event. If this client is paused, that happens after the pause, even if the answer of a real
   * store has already arrived.
   */
  #nextEvent(): Promise<void> {
    return sleep(this.#host.timers, 0);
  }

  #reached(situation: ContenderSituation): void {
    this.#host.reached?.(situation);
  }
}

function recordOf(text: unknown): LeaderRecord | null {
  if (text === null) return null;
  const record: unknown = typeof text === 'string' ? parsed(text) : undefined;
  if (typeof record === 'object' && record !== null && 'holder' in record && 'version' in record)
    return record as LeaderRecord;
  throw new ClientMistake(`the register ${KEY} holds ${String(text)}, which no client has written`);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
