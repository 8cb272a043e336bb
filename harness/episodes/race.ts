/**
 * Sends a few requests, and lets their statements pass the gate one at a time, in the order that a chooser gives.
 *
 * Only one request runs at any time, so a statement belongs to the request that ran last. To keep it so, the answer to a
 * statement that has waited for a lock is held until the request that freed the lock has come to rest. If a statement is
 * taken for that of another request, the order is still one that the system can have by itself.
 */
import type { EpisodeStep } from '../../histories/episodes.ts';
import { nsToMs } from '../core/time.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Connection, GateListener, Statement } from '../environments/gate/gate.ts';
import { redisCommand } from '../environments/wire/redis-commands.ts';
import { type Access, conflict, type Destination, type Footprint, NO_ACCESS, together } from './footprint.ts';
import { type Footprints, footprintsOn } from './footprints.ts';
import { IMPLICIT_COMMIT, isSentAgain, labelOf } from './labels.ts';
import type { Step } from './orders.ts';
import { mayServe, type Request, type Stage, serviceOf, Waiter } from './stage.ts';

/** What is known of the requests from runs without a rival. */
export interface Habits {
  /** The longest time in which this request sent nothing and waited for no database. */
  pauseMs(name: string): number;
  durationMs(name: string): number;
  /** Whether it sends several statements at once, or some after its answer. */
  overlaps(name: string): boolean;
  /** Whether a service also sends this statement without a request. */
  isBackground(statement: Statement): boolean;
  /** The requests that have waited outside of the databases in a race. */
  readonly waiting?: Set<string>;
}

export interface Offer extends Step {
  /** Missing for the start of a request. */
  readonly statement?: Statement;
  /** How many statements its request has at the gate. */
  readonly atOnce?: number;
  /** If its implicit commit becomes a step of its own, the label of that step. A chooser may decide otherwise. */
  readonly commit?: string | undefined;
}

export interface Chooser {
  choose(offered: readonly Offer[]): Offer;
  /** The actor that should go next, if that is known. The race waits longer for it. */
  awaited?(): number | undefined;
}

export interface RacedStep extends Readonly<Pick<Statement, 'error' | 'isEmpty'>> {
  /** A place in `requests`. */
  readonly request: number;
  readonly access: Access;
  readonly destination?: Destination | undefined;
}

export interface Raced {
  /** The indexes of the invocations. */
  readonly requests: readonly number[];
  readonly order: readonly EpisodeStep[];
  /** One for each entry of `order`. */
  readonly steps: readonly RacedStep[];
  /** Why these requests may have orders that the gate cannot choose, as a clause. */
  readonly doubt?: string;
  /** False if the gate was opened, or a client gave up, before the requests had ended. */
  readonly isWhole: boolean;
  /** A request was neither ready nor waiting for a lock when a step was chosen, so some orders were out of reach. */
  readonly hasWaitedElsewhere: boolean;
}

/**
 * `patience`: for the next statement of a request, beside its own pauses. `quiet`: for a further one at the same time.
 * `lock`: for an answer, before the server is asked whether it waits for a lock. `again`: the patience with a request that
 * has used it up before. It hardly needs more for a busy machine, because its orders are in doubt already.
 */
const WAIT_MS = {
  simulated: { patience: 100, again: 100, quiet: 10, lock: 20 },
  real: { patience: 1_000, again: 50, quiet: 15, lock: 5 },
};
/** For a slow statement, and for the actor that a reproduction names. */
const LONG_WAIT_MS = 2_000;
/** Nothing may be held longer than this, beside the time of the requests. Otherwise a lock with a lifetime would expire. */
const HOLD_MS = 1_000;
/** For anything at all to happen, such as the end of a deadlock. */
const STANDSTILL_MS = 15_000;
const MAX_STEPS = 2_000;
/** With this many equal statements in a row, a request polls for what another one has to do. */
const SPINS = 2;
export const START = '(start)';
/** A timer may fire a little early. */
const SHARE_OF_TIMEOUT = 0.95;
const DOUBTS = {
  elsewhere: 'a request waited outside of the databases',
  inseparable: 'a statement could not be separated from its commit',
};

interface Pending {
  readonly statement: Statement;
  readonly label: string;
  readonly sinceNs: number;
  /** `blocked`: it waits for a lock. `unblocked`: its answer is held. */
  state: 'held' | 'running' | 'blocked' | 'unblocked';
  footprint?: Footprint;
  isInseparable?: boolean;
}

interface Ready {
  readonly actor: Actor;
  readonly pending: Pending;
}

interface Actor {
  readonly request: Request;
  /** The index of its invocation. */
  index?: number;
  isSent: boolean;
  isAnswered: boolean;
  /** Its statements that it has no answer to. */
  pending: Pending[];
  /** It has sent a statement since it was last let go on. */
  hasMoved: boolean;
  last?: Statement;
}

export class Race implements GateListener {
  readonly #stage: Stage;
  readonly #habits: Habits;
  readonly #footprints: Pick<Footprints, 'of'>;
  readonly #waiter: Waiter;
  readonly #waitMs: (typeof WAIT_MS)['real'];
  readonly #actors: readonly Actor[];
  /** Null for a transaction in the background. */
  readonly #owners = new WeakMap<readonly Command[], Actor | null>();
  readonly #steps: Ready[] = [];
  readonly #order: EpisodeStep[] = [];
  readonly #outcomes: Promise<unknown>[] = [];
  #running: Actor | undefined;
  #chosen: Step | undefined;
  #hasWaitedElsewhere = false;
  /** On a busy machine, a request may send its statements only when its client has given up. */
  #hasTimedOut = false;

  constructor(
    stage: Stage,
    known: { habits: Habits; footprints: Pick<Footprints, 'of'> },
    requests: readonly Request[],
  ) {
    this.#stage = stage;
    this.#habits = known.habits;
    this.#footprints = known.footprints;
    this.#waiter = new Waiter(stage.clock);
    this.#waitMs = WAIT_MS[stage.isReal ? 'real' : 'simulated'];
    this.#actors = requests.map((request) => ({
      request,
      isSent: false,
      isAnswered: false,
      pending: [],
      hasMoved: false,
    }));
  }

  async run(chooser: Chooser): Promise<Raced> {
    const { gate } = this.#stage;
    let isWhole = false;
    gate.listen(this);
    try {
      for (const actor of this.#actors) {
        if (!this.#sharesProcess(actor)) await this.#letRun(actor, () => this.#send(actor));
      }
      isWhole = await this.#takeSteps(chooser);
    } finally {
      gate.listen(undefined);
    }
    for (const actor of this.#actors) if (!actor.isSent) this.#send(actor);
    await Promise.all(this.#outcomes);
    const doubt = this.#doubt();
    return {
      requests: this.#actors.flatMap(({ index }) => index ?? []),
      order: this.#order,
      steps: await this.#racedSteps(),
      ...(doubt !== undefined && { doubt }),
      isWhole: isWhole && !this.#hasTimedOut,
      hasWaitedElsewhere: this.#hasWaitedElsewhere,
    };
  }

  async #racedSteps(): Promise<readonly RacedStep[]> {
    const [passed, steps]: [Statement[], RacedStep[]] = [this.#steps.map(({ pending }) => pending.statement), []];
    for (const { request, statement: label } of this.#order) {
      const statement = label === START ? undefined : passed.shift();
      const access = statement === undefined ? NO_ACCESS : await footprintsOn(this.#stage).accessOf(statement);
      const destination = statement && (await footprintsOn(this.#stage).destinationOf(statement));
      const { error, isEmpty } = statement ?? {};
      steps.push({ request, access, destination, ...(error && { error }), ...(isEmpty !== undefined && { isEmpty }) });
    }
    return steps;
  }

  #doubt(): string | undefined {
    if (this.#hasWaitedElsewhere) return DOUBTS.elsewhere;
    const hasRival = ({ actor, pending: { footprint = 'all' } }: Ready): boolean =>
      this.#steps.some((other) => other.actor !== actor && conflict(footprint, other.pending.footprint ?? 'all'));
    return this.#steps.some((step) => step.pending.isInseparable && hasRival(step)) ? DOUBTS.inseparable : undefined;
  }

  #send(actor: Actor): void {
    const { clock, timeoutMs } = this.#stage;
    const [sentNs, limitMs] = [clock.now(), Math.min(timeoutMs, actor.request.value.timeoutMs ?? timeoutMs)];
    const { index, outcome } = this.#stage.send(actor.request);
    this.#outcomes.push(
      outcome.then((type) => {
        this.#hasTimedOut ||= type !== 'ok' && nsToMs(clock.now() - sentNs) >= SHARE_OF_TIMEOUT * limitMs;
        this.#change(() => Object.assign(actor, { isAnswered: true }));
      }),
    );
    [actor.index, actor.isSent] = [index, true];
  }

  /**
   * Then its start is a step, too. Statements on one connection cannot overtake each other, and most processes have one
   * connection to Redis: only a later start lets the other request get ahead.
   */
  #sharesProcess(actor: Actor): boolean {
    return this.#actors.some((other) => other !== actor && this.#contactOf(other) === this.#contactOf(actor));
  }

  #contactOf({ request }: Actor): string {
    return this.#stage.contactOf(request.client);
  }

  arrived(statement: Statement): boolean {
    if (!statement.isBoundary) return false;
    const actor = this.#ownerOf(statement);
    this.#owners.set(statement.connection.transaction, actor ?? null);
    if (actor === undefined || isSentAgain(statement, actor.last)) return false;
    this.#noteQueue(actor, statement);
    this.#change(() => {
      actor.pending.push({ statement, label: labelOf(statement), sinceNs: this.#stage.clock.now(), state: 'held' });
      actor.hasMoved = true;
    });
    return true;
  }

  /**
   * On a shared connection, the step after which a statement is sent decides its place, whatever that step has touched.
   * That is expected of Redis. With PostgreSQL it shows too late, because only a full pool shares a connection.
   */
  #noteQueue(actor: Actor, { connection }: Statement): void {
    if (connection.route.protocol === 'postgres') {
      const isAhead = ({ statement }: Pending): boolean => statement.connection === connection;
      this.#hasWaitedElsewhere ||= this.#actors.some((other) => other !== actor && other.pending.some(isAhead));
    } else if (connection.route.protocol === 'redis' && this.#chosen !== undefined) {
      this.#chosen.footprint = together([this.#chosen.footprint, this.#shared('queue', actor, 'writes')]);
    }
  }

  answered(statement: Statement): boolean {
    const pending = this.#all().find((one) => one.statement === statement);
    if (pending?.state === 'blocked') this.#change(() => Object.assign(pending, { state: 'unblocked' }));
    // Also for a statement in the background, behind which a held one may have waited.
    else this.#forget((one) => one === pending);
    return pending?.state === 'unblocked';
  }

  closed(connection: Connection): void {
    this.#forget(({ statement }) => statement.connection === connection);
  }

  #ownerOf(statement: Statement): Actor | undefined {
    const { transaction, session, route } = statement.connection;
    const owner = session.isInTransaction ? this.#owners.get(transaction) : undefined;
    if (owner !== undefined) return owner ?? undefined;
    if (this.#habits.isBackground(statement)) return undefined;
    const near = this.#actors.filter((actor) => actor.isSent && this.#mayServe(route.from, actor));
    const running = near.find((actor) => actor === this.#running);
    if (running?.hasMoved === false) return running;
    return near.find(isElsewhere) ?? running ?? near.find(({ isAnswered }) => !isAnswered);
  }

  #mayServe(node: string, { request }: Actor): boolean {
    return mayServe(this.#stage.services, node, this.#stage.contactOf(request.client));
  }

  /** Returns whether all requests have ended. */
  async #takeSteps(chooser: Chooser): Promise<boolean> {
    const hasEnded = (): boolean => this.#actors.every(({ isAnswered, pending }) => isAnswered && pending.length === 0);
    const isUnblocked = (): boolean => this.#all().some(({ state }) => state === 'unblocked');
    while (this.#steps.length < MAX_STEPS && !this.#stage.isOver()) {
      this.#running = undefined;
      const canGoOn = (): boolean =>
        hasEnded() || isUnblocked() || this.#actors.some((one) => !one.isSent || nextOf(one));
      if (!(await this.#waiter.until(canGoOn, STANDSTILL_MS))) return false;
      if (hasEnded()) return true;
      const awaited = this.#actors[chooser.awaited?.() ?? -1];
      if (awaited !== undefined) await this.#waiter.until(() => !isElsewhere(awaited), LONG_WAIT_MS);
      if (!isUnblocked()) await this.#takeStep(chooser);
      await this.#resumeUnblocked();
    }
    return false;
  }

  async #takeStep(chooser: Chooser): Promise<void> {
    const ready = this.#fair(this.#actors.flatMap((actor) => nextOf(actor) ?? []));
    const unsent = this.#actors.filter(({ isSent }) => !isSent);
    if (ready.length + unsent.length === 0) return;
    this.#hasWaitedElsewhere ||= this.#actors.some(isElsewhere);
    // A statement that waits for a lock takes effect in the step that frees it.
    const blocked = this.#all().flatMap(({ state, footprint = 'all' }) => (state === 'blocked' ? [footprint] : []));
    const offered = unsent.map(
      (actor): Offer => ({
        actor: this.#actors.indexOf(actor),
        label: START,
        footprint: together([this.#shared('memory', actor, 'writes'), this.#shared('queue', actor, 'reads')]),
      }),
    );
    for (const { actor, pending } of ready) {
      const { statement, label } = pending;
      // The step before may have changed the schema.
      const commit = await footprintsOn(this.#stage).commitOf(statement);
      pending.isInseparable = commit === 'inseparable';
      pending.footprint = await this.#footprints.of(
        statement,
        [...statement.connection.transaction],
        commit === 'separable',
      );
      offered.push({
        actor: this.#actors.indexOf(actor),
        label,
        footprint: together([pending.footprint, ...blocked, this.#shared('queue', actor, 'reads')]),
        statement,
        atOnce: actor.pending.length,
        isInseparable: pending.isInseparable,
        commit: commit === 'separable' ? IMPLICIT_COMMIT : undefined,
      });
    }
    const chosen = chooser.choose(offered.sort((a, b) => a.actor - b.actor));
    this.#chosen = chosen;
    const starting = unsent.find((actor) => actor === this.#actors[chosen.actor]);
    if (starting !== undefined) {
      this.#order.push({ request: chosen.actor, statement: START });
      return this.#letRun(starting, () => this.#send(starting));
    }
    const partners = offered.filter(({ actor, statement }) => actor !== chosen.actor && statement !== undefined);
    if (chosen.withNext && partners.length > 0) {
      return passTogether([this.#take(chosen, ready, true), this.#take(chooser.choose(partners), ready)]);
    }
    const { actor, pending } = this.#take(chosen, ready);
    await this.#letRun(actor, () => pending.statement.connection.pass(pending.statement), pending);
  }

  /** Records a step, and prepares its statement to pass. */
  #take({ actor: request, label, commit }: Offer, ready: readonly Ready[], withNext = false): Ready {
    const step = ready.find(({ actor }) => actor === this.#actors[request]);
    if (step === undefined) throw new RangeError('the chosen step was not offered');
    const { actor, pending } = step;
    this.#order.push({ request, statement: label, ...(withNext && { withNext }) });
    this.#steps.push(step);
    actor.last = pending.statement;
    pending.statement.request = actor.index;
    pending.state = 'running';
    if (commit === undefined) return step;
    const statement = pending.statement.connection.separate(pending.statement);
    if (statement === undefined) pending.isInseparable = true;
    else actor.pending.push({ statement, label: commit, sinceNs: this.#stage.clock.now(), state: 'held' });
    return step;
  }

  /** What a request has in common with others in its process, as a footprint. */
  #shared(what: 'memory' | 'queue', actor: Actor, use: 'reads' | 'writes'): Footprint {
    const none = new Set<string>();
    return { reads: none, locks: none, writes: none, [use]: new Set([`${what} of ${this.#contactOf(actor)}`]) };
  }

  /** Leaves out a request that polls, and all others if one was held too long. Without that, a walk might never end. */
  #fair(ready: readonly Ready[]): readonly Ready[] {
    const ownMs = this.#actors.reduce((sum, { request }) => sum + this.#habits.durationMs(request.f), 0);
    // Each step of a race takes longer than it does without a gate.
    const limitMs = HOLD_MS + 3 * ownMs + this.#steps.length * this.#waitMs.quiet;
    const overdue = ready.filter(({ pending }) => nsToMs(this.#stage.clock.now() - pending.sinceNs) > limitMs);
    if (overdue.length > 0 && overdue.length < ready.length) {
      this.#hasWaitedElsewhere = true;
      return overdue;
    }
    const latest = this.#steps.filter(({ pending }) => pending.label !== IMPLICIT_COMMIT).slice(-SPINS);
    const spins = ({ actor, pending }: Ready): boolean =>
      latest.length === SPINS &&
      latest.every((one) => one.actor === actor && one.pending.statement.bytes.equals(pending.statement.bytes));
    if (ready.length === 1 || !ready.some(spins)) return ready;
    this.#hasWaitedElsewhere = true;
    return ready.filter((one) => !spins(one));
  }

  /** Lets a request run until it has sent its next statement, has its answer, or waits. */
  async #letRun(actor: Actor, begin: () => void, passed?: Pending): Promise<void> {
    const { f } = actor.request;
    [this.#running, actor.hasMoved] = [actor, false];
    begin();
    if (passed !== undefined && (await this.#waitsForLock(passed, this.#waitMs.lock))) {
      passed.state = 'blocked';
      return;
    }
    const hasRested = (): boolean => actor.isAnswered || actor.pending.length > 0;
    const { waiting } = this.#habits;
    const patienceMs = this.#waitMs[waiting?.has(f) ? 'again' : 'patience'] + 2 * this.#habits.pauseMs(f);
    if (!(await this.#waiter.until(hasRested, patienceMs))) waiting?.add(f);
    const isCrowded = this.#actors.some((other) => other !== actor && isElsewhere(other));
    if (isCrowded || this.#habits.overlaps(f)) await this.#waiter.sleep(this.#waitMs.quiet);
    // Its last act has woken a request in the same process, which waited for a mutex or a connection.
    const woken =
      actor.isAnswered && actor.pending.find(({ state, label }) => state === 'held' && label !== IMPLICIT_COMMIT);
    const owner = woken && this.#actors.find((one) => isElsewhere(one) && this.#mayServe(fromOf(woken), one));
    if (!woken || !owner) return;
    actor.pending = actor.pending.filter((one) => one !== woken);
    owner.pending.push(woken);
    this.#owners.set(woken.statement.connection.transaction, owner);
  }

  /** Resolves when the statement is answered, or when it is certain that it waits. */
  async #waitsForLock(pending: Pending, firstWaitMs: number): Promise<boolean> {
    const isAnswered = (): boolean => pending.state === 'unblocked' || !this.#all().includes(pending);
    let waitMs = firstWaitMs;
    for (let allMs = 0; allMs < LONG_WAIT_MS; allMs += waitMs, waitMs = 2 * waitMs || this.#waitMs.lock) {
      if (await this.#waiter.until(isAnswered, waitMs)) return false;
      if (await this.#isBlocked(pending.statement)) return !isAnswered();
    }
    this.#hasWaitedElsewhere ||= !isAnswered();
    return !isAnswered();
  }

  /** As in PostgreSQL's isolationtester. Redis has no locks, but commands that wait for data. */
  async #isBlocked({ connection: { route, session }, commands }: Statement): Promise<boolean> {
    if (route.protocol === 'outside') return false;
    if (route.protocol === 'redis') {
      if (!redisCommand(commands[0] ?? []).mayBlock) return false;
      await this.#waiter.sleep(this.#waitMs.quiet);
      return true;
    }
    const reply = await this.#stage.inspector.ask({
      kind: 'sql',
      database: serviceOf(this.#stage, route.server)?.name,
      query: "select where pg_blocking_pids($1) || pg_safe_snapshot_blocking_pids($1) <> '{}'",
      values: [session.backend ?? 0],
    });
    return 'value' in reply && Array.isArray(reply.value) && reply.value.length > 0;
  }

  /** Lets the requests go on whose locks are free now, one after the other. Each may free further ones. */
  async #resumeUnblocked(): Promise<void> {
    for (;;) {
      for (const pending of this.#all()) if (pending.state === 'blocked') await this.#waitsForLock(pending, 0);
      const actor = this.#actors.find(({ pending }) => pending.some(({ state }) => state === 'unblocked'));
      const freed = actor?.pending.find(({ state }) => state === 'unblocked');
      if (actor === undefined || freed === undefined) return;
      this.#forget((one) => one === freed);
      await this.#letRun(actor, () => freed.statement.connection.deliver());
    }
  }

  #all(): readonly Pending[] {
    return this.#actors.flatMap(({ pending }) => pending);
  }

  #forget(isOver: (pending: Pending) => boolean): void {
    this.#change(() => {
      for (const actor of this.#actors) actor.pending = actor.pending.filter((one) => !isOver(one));
    });
  }

  #change(change: () => void): void {
    change();
    this.#waiter.notify();
  }
}

/** Their answers are held as those of blocked statements are, so the requests still go on one after the other. */
function passTogether(steps: readonly Ready[]): void {
  for (const { pending } of steps) {
    pending.state = 'blocked';
    pending.statement.isRushed = true;
    pending.statement.connection.pass(pending.statement);
  }
}

const fromOf = ({ statement }: Pending): string => statement.connection.route.from;

/** It sleeps, computes, or waits for something other than a database. */
const isElsewhere = ({ isSent, isAnswered, pending }: Actor): boolean => isSent && !isAnswered && pending.length === 0;

/** Statements that a request sends at once arrive in any order, so their labels decide. */
function nextOf(actor: Actor): Ready | undefined {
  const [pending] = actor.pending
    .filter(({ state, statement }) => state === 'held' && statement.connection.isNext(statement))
    .sort((a, b) => Number(a.label > b.label) - Number(a.label < b.label));
  return pending && { actor, pending };
}
