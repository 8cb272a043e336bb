/** Keeps what the waits of scenarios ask for: the answers that clients got from each node, and the log lines that came. */

import { recoveryTimeoutSeconds } from '../../../checkers/liveness.ts';
import type { Op } from '../../../histories/op.ts';
import type { Check } from '../../../histories/trials.ts';
import type { CheckResult, Progress } from '../../../nemesis/scenarios/waits.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { nsToMs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { Test } from '../../plan/test.ts';
import { promisesIn } from '../../plan/test.ts';
import { countsAsWrite } from '../../workloads/workload.ts';
import { contactsOf } from '../clients/contacts.ts';
import type { TrialChecks } from '../trials/checks.ts';
import type { LeaderChanges } from '../watchers/leader-changes.ts';

const VISIT_EVERY_MS = 300;
/** A node that does not answer gets so many visitors within the limit of a wait. */
const UNANSWERED_VISITS = 8;

interface Answer {
  readonly node: NodeId;
  readonly server: NodeId | undefined;
  readonly invokedMs: number;
  readonly endedMs: number;
  readonly isOk: boolean;
  readonly isWrite: boolean;
  readonly mayBeService: boolean;
}

interface Sources {
  readonly test: Test;
  readonly cluster: Cluster;
  contactOf(process: number): NodeId;
  /** Without waits, only the latest answer is kept. */
  readonly hasWaits: boolean;
  isReadBack(): boolean;
  readonly leaders: LeaderChanges;
  /** Undefined unless trials are the only nemesis. */
  readonly checks?: TrialChecks | undefined;
  /** A write has succeeded. `server` is set if the client tells which node has answered. */
  onWritten(process: number, server: NodeId | undefined, invokedMs: number): void;
  /** When each awaited text was last logged. */
  readonly loggedMs?: ReadonlyMap<string, number>;
}

export class ClusterProgress implements Progress {
  readonly #contacts = new Map<number, NodeId>();
  readonly #sources: Sources;
  readonly #open = new Map<number, Pick<Answer, 'invokedMs' | 'isWrite'>>();
  readonly #servers = new Map<number, NodeId>();
  readonly #answers: Answer[] = [];
  readonly #nextVisitMs = new Map<NodeId, number>();

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  get nowMs(): number {
    return nsToMs(this.#sources.cluster.clock.now());
  }

  get limitMs(): number {
    return Math.round(this.#sources.test.plan.recoverySeconds * 1_000);
  }

  get isReadBack(): boolean {
    return this.#sources.isReadBack();
  }

  get majorityServes(): boolean | undefined {
    return promisesIn(this.#sources.test).majorityServes;
  }

  get hasLeaders(): boolean {
    return this.#sources.leaders.count !== undefined;
  }

  get failoverMs(): number {
    return nsToMs(this.#sources.leaders.longestNs);
  }

  hasTakenOver(node: NodeId, sinceMs: number): boolean {
    return this.#sources.leaders.takeovers.some((one) => one.node === node && nsToMs(one.timeNs) >= sinceMs);
  }

  get hasOnlyTrials(): boolean {
    return this.#sources.checks !== undefined;
  }

  check(name: Check): CheckResult | undefined {
    const { checks } = this.#sources;
    return checks === undefined ? 'skipped' : checks.check(name);
  }

  /** Call this for each event. */
  record({ process, type, time, f }: Op): void {
    if (process === 'nemesis') return;
    const { test } = this.#sources;
    const endedMs = nsToMs(time);
    const isWrite = countsAsWrite(test.workload, f);
    if (type === 'invoke') {
      this.#open.set(process, { invokedMs: endedMs, isWrite });
      return;
    }
    const invokedMs = this.#open.get(process)?.invokedMs ?? endedMs;
    this.#open.delete(process);
    const node = this.#contactOf(process);
    const server = this.#servers.get(process);
    this.#servers.delete(process);
    // A lock that is taken is refused by a cluster that works.
    const mayBeService =
      type === 'fail' &&
      !test.workload.independent &&
      Math.ceil(endedMs - invokedMs) < recoveryTimeoutSeconds(test.plan.opTimeoutSeconds) * 1_000;
    if (!this.#sources.hasWaits) this.#answers.pop();
    // What takes no time has not left its client, such as the crash of a lock's holder.
    const isLocal = !test.workload.independent && endedMs === invokedMs;
    this.#answers.push({
      node,
      server,
      invokedMs,
      endedMs,
      isOk: type === 'ok',
      isWrite: isWrite && !isLocal,
      mayBeService,
    });
    if (type === 'ok' && isWrite) this.#sources.onWritten(process, server, invokedMs);
  }

  get latestAnswer(): Answer | undefined {
    return this.#answers.at(-1);
  }

  get openWrites(): readonly Pick<Answer, 'node' | 'invokedMs'>[] {
    return [...this.#open]
      .filter(([, { isWrite }]) => isWrite)
      .map(([process, { invokedMs }]) => ({ node: this.#contactOf(process), invokedMs }));
  }

  #contactOf(process: number): NodeId {
    const node = this.#contacts.get(process) ?? this.#sources.contactOf(process);
    this.#contacts.set(process, node);
    return node;
  }

  termOf(node: NodeId): number | undefined {
    return this.#sources.cluster.status(node)?.term;
  }

  /** A client may follow redirects, so this can be another node than its contact. Call it before the answer is recorded. */
  noteServer(process: number, node: NodeId): void {
    this.#servers.set(process, node);
  }

  writesSince(ms: number, except: readonly NodeId[]): readonly number[] {
    return this.#since(ms)
      .filter(({ isOk, isWrite, node, server = node }) => isOk && isWrite && !except.includes(server))
      .map(({ endedMs }) => endedMs);
  }

  /** How many operations this node was sent in that time, which did not succeed, or were open for its whole second half. */
  failuresBetween(fromMs: number, toMs: number, node: NodeId): number {
    const isEarly = (atMs: number): boolean => atMs >= fromMs && atMs <= (fromMs + toMs) / 2;
    const open = [...this.#open].filter(
      ([process, { invokedMs }]) => isEarly(invokedMs) && this.#sources.contactOf(process) === node,
    );
    const failed = this.#since(fromMs).filter(
      (answer) =>
        answer.node === node &&
        ((answer.endedMs <= toMs && !answer.isOk) || (answer.endedMs >= toMs && isEarly(answer.invokedMs))),
    );
    return open.length + failed.length;
  }

  /** Call this during a wait. Clients avoid a node that has refused them, and would notice a new leader only seconds later. */
  visitIdleNodes(write: (node: NodeId) => Promise<unknown>): void {
    const [{ test, cluster }, { nowMs }] = [this.#sources, this];
    const { up, paused } = cluster.view();
    const busy = this.#since(nowMs - VISIT_EVERY_MS)
      .filter(({ isOk, isWrite }) => isOk && isWrite)
      .map(({ node, server }) => server ?? node);
    for (const node of contactsOf(test)) {
      const isIdle = up.includes(node) && !paused.includes(node) && !busy.includes(node);
      if (!isIdle || nowMs < (this.#nextVisitMs.get(node) ?? 0)) continue;
      this.#nextVisitMs.set(node, nowMs + this.limitMs / UNANSWERED_VISITS);
      void write(node).then(() => this.#nextVisitMs.set(node, nowMs + VISIT_EVERY_MS));
    }
  }

  hasLogged(text: string, sinceMs: number): boolean {
    return (this.#sources.loggedMs?.get(text) ?? -1) >= sinceMs;
  }

  #since(ms: number): readonly Answer[] {
    const first = this.#answers.findLastIndex(({ endedMs }) => endedMs < ms) + 1;
    return this.#answers.slice(first).filter(({ invokedMs }) => invokedMs >= ms);
  }
}
