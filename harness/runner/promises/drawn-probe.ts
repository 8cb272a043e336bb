/**
 * Ends a simulated run with bare majorities: first a drawn one, which never sees the other nodes healed, and then others
 * until each member was needed. It only pauses nodes and sends requests; majority.ts judges them from the history.
 */
import { isAdversary } from '../../../nemesis/adversary/index.ts';
import { probePause, probeStep } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { asksForFinalProbe } from '../../plan/survived-faults.ts';
import type { Test } from '../../plan/test.ts';
import { clientsFindLeader, contactOf } from '../clients/contacts.ts';
import { type RunContext, waitUntil } from '../phases/phases.ts';
import type { MajorityService } from './majority.ts';

/** The runs of the adversary end in the oddest states, so each has the probe, unless it may wait for locks for seconds. */
const SHARE_OF_OTHER_RUNS = 0.25;
/** These probes never pause the leader, because an election can also end a standstill, and costs most of the steps. */
const SHARE_WITH_LEADER = 0.5;
/** Not round, because the history could not tell the order of a request and a node's timer in one instant. */
const LOOK_MS = 5.003;
const RETRY_MS = 100;
/** For this share of the time for recovery, only leaders are asked. A request that gets lost costs its whole timeout. */
const PATIENCE = 1 / 8;

/** Whether the seed of this run gives it the probe. Limits are about the plain run. */
export function drawsProbe({ plan, target, workload, nemeses, environment: { offers } }: Test): boolean {
  if (kindOfRun(plan).hasRealPrograms || plan.finalProbe || plan.limits || Object.hasOwn(target.nemeses, 'pause'))
    return false;
  // The variants of the built-in protocols list faults to aim a search. All of them survive a pause.
  const promising = clientsFindLeader({ target }) ? { ...target, variants: [] } : target;
  const share =
    workload.independent && nemeses.some(({ name }) => isAdversary(name, target.nemeses)) ? 1 : SHARE_OF_OTHER_RUNS;
  return (
    randomOf(plan.seed).fork('probe').float() < share && asksForFinalProbe(plan.nemesis, promising, { ...plan, offers })
  );
}

interface Probing {
  readonly test: Test;
  readonly cluster: Pick<Cluster, 'view' | 'status' | 'nodes'>;
  readonly majority: MajorityService;
}

export class DrawnProbe {
  readonly #context: RunContext;
  readonly #probing: Probing;
  readonly #requests: Promise<unknown>[] = [];

  constructor(context: RunContext, probing: Probing) {
    this.#context = context;
    this.#probing = probing;
  }

  /** Call this when the load is suspended, and before any fault is healed. */
  async run(): Promise<void> {
    const [{ plan, readBack, recorder }, { cluster, majority }] = [this.#context, this.#probing];
    const random = randomOf(plan.seed).fork('majorities');
    const keepsLeader = random.float() < SHARE_WITH_LEADER;
    const needed = new Set<NodeId>();
    while (this.#goesOn && majority.quorums.members.some((node) => !needed.has(node))) {
      const termOf = (node: NodeId): number => cluster.status(node)?.term ?? 0;
      const [leader] = cluster.view().primaries.toSorted((a, b) => termOf(b) - termOf(a));
      // A leader that commits nothing keeps its followers, because other ones could end its standstill.
      const { silentWithout: away = [] } = majority;
      const isStuck = leader !== undefined && away.length > 0 && !away.includes(leader);
      const rankOf = (node: NodeId): number => Number(needed.has(node) || (isStuck && away.includes(node)));
      const order = random.shuffle(cluster.nodes).toSorted((a, b) => rankOf(a) - rankOf(b));
      const kept = this.#bareMajority(order, keepsLeader || isStuck || needed.size > 0 ? leader : undefined);
      if (kept === undefined || kept.every((node) => needed.has(node))) break;
      if (needed.size === 0) readBack?.beginProbe(recorder.history);
      readBack?.putOff({ mayOverwrite: false });
      if (!(await this.#round(kept))) break;
      for (const node of kept) needed.add(node);
    }
    await Promise.all(this.#requests);
    if (this.#requests.length > 0) await this.#sleep(LOOK_MS);
  }

  get #goesOn(): boolean {
    const { interpreter, isInterrupted, hasFailed } = this.#context;
    return interpreter.hasLoad && !isInterrupted() && !hasFailed() && this.#probing.majority.canJudge;
  }

  /** The first nodes of `order` are the last to be left out. Undefined if none can be, or clients cannot ask the rest. */
  #bareMajority(order: readonly NodeId[], spared: NodeId | undefined): readonly NodeId[] | undefined {
    const { test, majority } = this.#probing;
    const asked = order.filter((node) => this.#context.interpreter.canAsk(node, this.#contactOf));
    const kept = order.reduceRight((left, node) => {
      const rest = left.filter((other) => other !== node || other === spared);
      return majority.quorums.areMajority(rest) && rest.some((other) => asked.includes(other)) ? rest : left;
    }, order);
    const contacts = kept.filter((node) => test.target.contacts?.includes(node) ?? true);
    const isReached = clientsFindLeader(test) || contacts.every((node) => asked.includes(node));
    return isReached && kept.length < order.length ? kept : undefined;
  }

  readonly #contactOf = (process: number): NodeId => contactOf(this.#probing.test, process);

  /** Returns whether these nodes have accepted a write. */
  async #round(kept: readonly NodeId[]): Promise<boolean> {
    const [{ nemeses, clock }, { cluster, majority }] = [this.#context, this.#probing];
    const out = cluster.nodes.filter((node) => !kept.includes(node));
    const inject = (phase: 'start' | 'stop'): Promise<void> =>
      nemeses.inject({ timeNs: clock.now(), nemesis: probePause(), decide: () => probeStep(phase, out) });
    await inject('start');
    await this.#askUntilJudged(kept, out);
    const { isServed } = majority;
    if (!isServed) majority.giveUp(out);
    await inject('stop');
    await this.#sleep(LOOK_MS);
    return isServed;
  }

  /**
   * The requests get rarer, because each one without an answer makes the history harder to check. A read that must precede
   * the write gets the whole time for recovery. Then the writes get it, too, because only they can prove a standstill.
   */
  async #askUntilJudged(kept: readonly NodeId[], out: readonly NodeId[]): Promise<void> {
    const [{ plan, clock, readBack, recovery }, { majority }] = [this.#context, this.#probing];
    const [beganNs, limitMs] = [clock.now(), plan.recoverySeconds * 1_000];
    const [patienceMs, nextMs] = [limitMs * PATIENCE, new Map<NodeId, number>()];
    for (let ms = 0, readingMs = 0; ms - readingMs < 1.5 * limitMs + 2_000 * recovery.timeoutSeconds;) {
      await this.#sleep(LOOK_MS + Math.min(ms, patienceMs) / 8);
      ms = nsToMs(clock.now() - beganNs);
      if (majority.isServed || !this.#goesOn) return;
      if (ms > patienceMs && majority.doubtWithout(out) !== undefined) return;
      if (ms > 2 * patienceMs && nextMs.size === 0) return;
      readBack?.putOff({ mayOverwrite: ms >= limitMs });
      if (readBack?.needsRead) readingMs = ms;
      for (const node of ms < patienceMs ? this.#likelyServers(kept) : kept) {
        const request = ms < (nextMs.get(node) ?? 0) ? undefined : this.#ask(node);
        if (request === undefined) continue;
        // `run` throws its error.
        request.catch(() => undefined);
        this.#requests.push(request);
        nextMs.set(node, ms + Math.min(RETRY_MS + ms, patienceMs));
      }
    }
  }

  #ask(node: NodeId): Promise<unknown> | undefined {
    const { interpreter, readBack } = this.#context;
    const write = interpreter.ask(node, this.#contactOf, 'write');
    return write ?? (readBack?.needsRead ? interpreter.ask(node, this.#contactOf, 'read') : undefined);
  }

  /** Empty during an election. */
  #likelyServers(kept: readonly NodeId[]): readonly NodeId[] {
    const [{ cluster }, { interpreter, workload }] = [this.#probing, this.#context];
    const leaders = kept.filter((node) => cluster.status(node)?.primary);
    if (leaders.length === 0) return kept.some((node) => cluster.status(node)?.term !== undefined) ? [] : kept;
    return workload.independent && leaders.every((node) => interpreter.canAsk(node, this.#contactOf)) ? leaders : kept;
  }

  #sleep(ms: number): Promise<void> {
    return waitUntil(this.#context, this.#context.clock.now() + Math.round(msToNs(ms)));
  }
}
