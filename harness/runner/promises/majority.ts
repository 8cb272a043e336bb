/**
 * Judges the waits of scenarios and the gaps of a history: a connected majority must accept a write within the time for
 * recovery. It blames the system only if the faults left that majority alone, and each of its nodes was asked late enough.
 */

import { isCrash, isUnexplained } from '../../../checkers/exceptions.ts';
import { at, invalid, type Violation } from '../../../checkers/violation.ts';
import { FaultTimeline, faultEventOf, isHealing } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { waitOf } from '../../../histories/trials.ts';
import { outageOf } from '../../../nemesis/aiming/outage.ts';
import type { Steps } from '../../../nemesis/aiming/steps.ts';
import { majorityOf } from '../../../nemesis/aiming/victims.ts';
import { classOf, FAULTY_DISK } from '../../../nemesis/decisions/fault-class.ts';
import { isChangeOfMembers } from '../../../nemesis/operations/operator.ts';
import { isProbeStep, PROBE_FAULT } from '../../../nemesis/scenarios/probe.ts';
import { FAILED_SYNC } from '../../../nemesis/storage/disk.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { isService } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import { duration, joinNames } from '../../core/wording.ts';
import type { Cluster } from '../../environments/environment.ts';
import { longestRttMs } from '../../environments/zones.ts';
import type { Test } from '../../plan/test.ts';
import { obstacleIn } from '../../plan/undecidable.ts';
import { countsAsWrite } from '../../workloads/workload.ts';
import { clientsFindLeader, contactsOf } from '../clients/contacts.ts';
import type { ClusterProgress } from '../faults/progress.ts';
import { type RecentStates, withStandstill } from '../watchers/standstill.ts';
import { Quorums, UNFINISHED_CHANGE } from './quorums.ts';
import type { PromiseFindings } from './verdict.ts';
import { cleanlyOut, REPEATED_FAILURES, type WriteGap, WriteGaps } from './write-gaps.ts';

/** If timers of the harness are later than this, those of the nodes may keep them from electing a leader. */
const MOST_LATENESS_MS = 1_000;
/** A shorter time without a write is no reason to go on after the time limit. */
const SILENCE_MS = 1_000;
/** A bare majority may need so many times as long as the fastest write, because it waits for its slowest node. */
const SLOWDOWN = 4;

interface MajorityOptions {
  readonly findings: PromiseFindings;
  readonly cluster: Pick<Cluster, 'view' | 'nodes' | 'status'>;
  /** Set if the whole history is judged, and not only the waits. */
  readonly history: ClusterProgress | undefined;
  readonly steps?: Steps | undefined;
  readonly test: Test;
  readonly states: RecentStates;
  /** The run repeats the faults of a scenario, so each time between two of them counts as a wait. */
  readonly repeatsWaits: boolean;
  /** That of the clients which are opened now. */
  timeoutMs(): number;
  /** Until when a reproduction has lost or held single messages, which the history does not show. */
  disturbedMs(): number;
  latenessMs(): number;
}

interface Silence {
  /** The answers of clients in that time. */
  readonly progress: Pick<ClusterProgress, 'nowMs' | 'limitMs' | 'writesSince' | 'failuresBetween'>;
  readonly sinceMs: number;
  readonly out: readonly NodeId[];
  /** The former victims for whose sake the nodes of `out` were paused. */
  readonly probed: readonly NodeId[];
}

export class MajorityService {
  readonly #options: MajorityOptions;
  readonly #timeline = new FaultTimeline();
  /** The nodes that a fault has taken out, and that have not been needed since. */
  readonly unproven = new Set<NodeId>();
  /** The nodes that the latest fault has taken out, if no write has succeeded since it began. */
  silentWithout: readonly NodeId[] | undefined;
  #outageMs = 0;
  readonly #gaps: WriteGaps | undefined;
  readonly quorums: Quorums;
  readonly #contacts: readonly NodeId[];
  /** Whether each status is that of this instant. */
  readonly #seesStates: boolean;
  #isProbing = false;
  #fastestWriteMs: number | undefined;
  /** When the last write ended that its client may have given up. */
  #timedOutMs = -1;
  /** When writes ended whose client crashed, or did not understand the answer. None counts as a refusal. */
  readonly #unreadWritesMs: number[] = [];
  #faultMs = 0;
  /** Of all phases so far, because the last gap ends when the healing has begun. */
  #mostLatenessMs = 0;
  #hasServed = false;
  #hasDamage = false;
  #membersChangedMs: number | undefined;

  constructor(options: MajorityOptions) {
    this.#options = options;
    const { history, cluster, findings, test } = options;
    this.#contacts = contactsOf(test);
    this.#seesStates = kindOfRun(test.plan).hasVirtualTime && !isService(test.target);
    this.quorums = new Quorums(cluster, this.#seesStates ? options.steps : undefined);
    this.#gaps =
      history &&
      new WriteGaps({
        nodes: cluster.nodes,
        timeline: this.#timeline,
        progress: history,
        clientsFindLeader: clientsFindLeader(test),
        onServed: (out) => {
          if (out.length > 0 && this.#majorityWithout(out) !== undefined) findings.checked('majorityServes');
        },
        onRefusals: () =>
          findings.passOver('majorityServes', 'all operations were refused, which this workload allows'),
        onGap: (gap) => this.#judgeGap(gap, history.limitMs),
      });
  }

  /** Call this for each event of the history. `progress` is set in runs with scenarios. */
  record(op: Op, progress: Silence['progress'] | undefined): void {
    this.#hasServed ||= op.type === 'ok';
    const event = faultEventOf(op);
    const answer = this.#options.history?.latestAnswer;
    const write = op.type === 'ok' && answer?.isWrite ? answer : undefined;
    if (write) this.#fastestWriteMs = Math.min(this.#fastestWriteMs ?? Infinity, write.endedMs - write.invokedMs);
    if (write && write.invokedMs >= this.#outageMs) this.silentWithout = undefined;
    const isUnknown = op.type === 'info' && op.process !== 'nemesis';
    if (answer?.isOk === false && (isUnknown || answer.endedMs - answer.invokedMs >= this.#options.timeoutMs() / 2))
      this.#timedOutMs = answer.endedMs;
    const isUnread = isUnexplained(op) || (isUnknown && isCrash(op.error));
    if (isUnread && countsAsWrite(this.#options.test.workload, op.f)) this.#unreadWritesMs.push(nsToMs(op.time));
    this.quorums.record(op, write?.invokedMs);
    if (progress && this.#options.repeatsWaits && !this.#isProbing && (event !== undefined || isHealing(op, 'start')))
      this.#judgeWait(progress, progress.nowMs);
    this.#isProbing ||= isProbeStep(event?.decision);
    if (op.process === 'nemesis') this.#timeline.record(op);
    this.#mostLatenessMs = Math.max(this.#mostLatenessMs, this.#options.latenessMs());
    this.#gaps?.record(op);
    if (op.process !== 'nemesis') return;
    if (event !== undefined || isHealing(op)) this.#faultMs = nsToMs(op.time);
    if (event?.decision !== undefined && event.phase !== 'stop' && event.nemesis !== PROBE_FAULT) {
      const fault = { f: event.f, value: event.decision };
      if (isChangeOfMembers(fault)) this.#membersChangedMs = this.#faultMs;
      const isSurvived =
        event.nemesis.startsWith(FAILED_SYNC) && this.#options.test.target.promises?.survivesFailedSync;
      this.#hasDamage ||= classOf(fault) === FAULTY_DISK && !isSurvived;
      const { out } = outageOf(fault, this.#options.cluster.nodes);
      for (const node of out) this.unproven.add(node);
      if (out.length > 0) [this.silentWithout, this.#outageMs] = [out, this.#faultMs];
    }
    if (progress !== undefined && waitOf(op) !== undefined) this.#judgeWait(progress, waitOf(op)?.ms ?? 0);
  }

  /** Whether a connected majority has accepted no write lately, or none since the faults last changed. */
  isSilent(progress: Silence['progress']): boolean {
    const out = cleanlyOut(this.#timeline, this.#options.cluster.nodes);
    if (out === undefined || this.#majorityWithout(out) === undefined) return false;
    const writtenMs = progress.writesSince(this.#faultMs, out).at(-1);
    return writtenMs === undefined || progress.nowMs - writtenMs > SILENCE_MS;
  }

  /** Whether a write has succeeded since the faults last changed. */
  get isServed(): boolean {
    return this.#gaps?.isServed === true;
  }

  /** Whether a further standstill could change the verdict. */
  get canJudge(): boolean {
    return this.#fastestWriteMs !== undefined && !this.#hasDamage && !this.#options.findings.isBroken('majorityServes');
  }

  /** Why the other nodes do not have to serve. */
  doubtWithout(out: readonly NodeId[]): string | undefined {
    if (this.#majorityWithout(out) === undefined) return 'too few members were up';
    const { cluster, states } = this.#options;
    const hasLastingLeader = (states.standstill({ out })?.kind ?? 'no-leader') !== 'no-leader';
    return this.quorums.doubtAbout(
      cluster.view().up.filter((node) => !out.includes(node)),
      hasLastingLeader,
    );
  }

  /** A probe stops waiting for a write. */
  giveUp(out: readonly NodeId[]): void {
    this.#options.findings.passOver(
      'majorityServes',
      this.doubtWithout(out) ?? 'the probe could not send enough writes',
    );
  }

  #majorityWithout(out: readonly NodeId[]): readonly NodeId[] | undefined {
    const { nodes, members = this.#seesStates ? this.quorums.members : nodes, up } = this.#options.cluster.view();
    const left = members.filter((node) => up.includes(node) && !out.includes(node));
    return this.#hasServed && left.length >= majorityOf(members.length) ? left : undefined;
  }

  #judgeWait(progress: Silence['progress'], waitedMs: number): void {
    const [faults, out] = [
      this.#timeline.active.map(({ event }) => event),
      cleanlyOut(this.#timeline, this.#options.cluster.nodes),
    ];
    if (out === undefined) return;
    const isProbe = faults.length === 1 && faults[0]?.nemesis === PROBE_FAULT;
    const sinceMs = Math.max(this.#faultMs, progress.nowMs - waitedMs - 1);
    this.#judge({ progress, sinceMs, out, probed: isProbe ? [...this.unproven] : [] });
  }

  #judge({ progress, out, ...wait }: Silence): void {
    const [{ findings, cluster, repeatsWaits }, contacts] = [this.#options, this.#contacts];
    const [{ nodes, members }, majority] = [cluster.view(), this.#majorityWithout(out)];
    if (majority === undefined) return;
    const writtenMs = progress.writesSince(wait.sinceMs, out);
    const { sinceMs, untilMs } = longestGapIn([wait.sinceMs, ...writtenMs, progress.nowMs]);
    // One write shows that the former victims count, but excuses no silence.
    const probed = writtenMs.length > 0 ? [] : majority.filter((node) => wait.probed.includes(node));
    const ms = Math.round(untilMs - sinceMs);
    if (writtenMs.length > 0 && ms < progress.limitMs) {
      if (out.length > 0 && members?.length === nodes.length) this.#membersChangedMs = undefined;
      if (out.length > 0) findings.checked('majorityServes');
      if (majority.length === majorityOf((members ?? nodes).length))
        for (const node of majority) this.unproven.delete(node);
      return;
    }
    const asked = majority.filter((node) => contacts.includes(node));
    if (ms < progress.limitMs || asked.length === 0) return;
    const failuresOf = (node: NodeId): number => progress.failuresBetween((sinceMs + untilMs) / 2, untilMs, node);
    const facts = { askedShare: askedShareOf(majority, failuresOf) };
    const violation = this.#withKind(violationOf({ sinceMs, untilMs }, { majority, out, probed }, facts), out);
    const unasked = asked.find((node) => failuresOf(node) === 0);
    const because =
      this.#disturbance(this.#options.latenessMs()) ??
      this.#excuse(out, { sinceMs, untilMs }, progress.limitMs) ??
      (unasked &&
        `no request to ${unasked} began and failed in the second half of that time: raise --recovery, or add --failover 0.5`);
    if (because === undefined) findings.broken('majorityServes', violation);
    else if (repeatsWaits && unasked) return;
    else findings.undecided('majorityServes', violation, { doubt: noProof(because), nothingToJudge: false });
    this.unproven.clear();
  }

  /** Outside of a wait, no visitor asks idle nodes. All clients may still wait for requests that the fault has lost. */
  #judgeGap({ out, failedAfterMs, lateFailures, isOver, ...gap }: WriteGap, limitMs: number): void {
    const [{ findings, cluster, test }, contacts, majority] = [
      this.#options,
      this.#contacts,
      this.#majorityWithout(out),
    ];
    if (!majority?.some((node) => contacts.includes(node))) return;
    const overdue = majority.filter((node) => (failedAfterMs.get(node) ?? 0) >= limitMs);
    // Followers may refuse by design. Unless the leader has failed, any node that was not asked may have served.
    const leaders = cluster.view().primaries.filter((node) => majority.includes(node));
    // A polled status may name a former leader.
    const hasLeaderFailed = clientsFindLeader(test)
      ? overdue.length > 0
      : !isService(test.target) && leaders.length > 0 && leaders.every((node) => overdue.includes(node));
    const isUnasked = (node: NodeId): boolean => overdue.length === 0 || (failedAfterMs.get(node) ?? 0) < limitMs / 2;
    const unasked = hasLeaderFailed ? undefined : majority.find((node) => contacts.includes(node) && isUnasked(node));
    const disturbance = this.#disturbance(this.#mostLatenessMs);
    const because =
      disturbance ??
      this.#excuse(out, gap, limitMs) ??
      (unasked &&
        `no write to ${unasked} began and failed late enough: raise --rate or --concurrency, or lower --op-timeout`);
    if (because !== undefined && !isOver) return;
    const facts = {
      askedShare: askedShareOf(majority, (node) => lateFailures.filter((one) => one === node).length),
      isOfProbe: this.#isProbing,
    };
    const violation = this.#withKind(violationOf(gap, { majority, out, probed: [] }, facts), out);
    const doubt = because && noProof(because);
    // The user has asked for neither a probe nor the promise of a built-in protocol, so a doubt leaves the run valid.
    if (because !== undefined && test.plan.reproduction === undefined && (this.#isProbing || clientsFindLeader(test)))
      findings.passOver('majorityServes', because);
    else if (doubt === undefined || overdue.length === 0) findings.broken('majorityServes', violation, doubt);
    else findings.undecided('majorityServes', violation, { doubt, nothingToJudge: disturbance === undefined });
  }

  #withKind(violation: Violation, out: readonly NodeId[]): Violation {
    return withStandstill(violation, this.#options.states.standstill({ out }));
  }

  /** What has happened to the run outside of its plan. */
  #disturbance(latenessMs: number): string | undefined {
    return latenessMs > MOST_LATENESS_MS ? 'this machine was too busy' : undefined;
  }

  /** Why a correct system may stand still, too. */
  #excuse(out: readonly NodeId[], { sinceMs, untilMs }: Gap, limitMs: number): string | undefined {
    const [{ cluster, test, timeoutMs, disturbedMs }, changedMs] = [this.#options, this.#membersChangedMs];
    if (this.#hasDamage) return 'a disk was damaged';
    // An election may still change the members, and the last faults may still hit their messages.
    const earlyMs = sinceMs + limitMs / 4;
    // An early unread write is none of the late failures that prove the standstill. It only shortens it.
    const unreadMs = this.#unreadWritesMs.findLast((ms) => ms > sinceMs && ms <= untilMs);
    if (unreadMs !== undefined && (unreadMs > earlyMs || untilMs - unreadMs < limitMs))
      return 'clients crashed in writes, or did not understand their answers (see exceptions)';
    const writeMs = Math.max(this.#fastestWriteMs ?? 0, longestRttMs(test.plan) ?? 0) * SLOWDOWN;
    if (this.#timedOutMs >= sinceMs && writeMs >= timeoutMs())
      return 'a write may need longer than its client waits: raise --op-timeout';
    if (disturbedMs() > earlyMs) return 'the reproduction has lost or held a message meanwhile';
    if (this.#seesStates) return this.quorums.changedMs > earlyMs ? UNFINISHED_CHANGE : this.doubtWithout(out);
    const isChanging =
      changedMs !== undefined && (cluster.view().members === undefined || sinceMs - changedMs < limitMs);
    return isChanging ? UNFINISHED_CHANGE : undefined;
  }
}

/** Why no run of this target in this environment can show that a majority serves, and what to change. */
export function obstacleToMajority({ plan, target, environment }: Test): string | undefined {
  const ofTarget = obstacleIn(target, 'majorityServes');
  if (ofTarget !== undefined) return ofTarget;
  if ((['network', 'process', 'pause'] as const).some((fault) => environment.offers.has(fault))) return undefined;
  return `--env ${plan.env} cannot take a node out: use another environment, or remove the promise`;
}

/** 1 if each node has failed repeatedly, late in the silence. Shrinking must not lower it. */
const askedShareOf = (nodes: readonly NodeId[], failuresOf: (node: NodeId) => number): number =>
  nodes.reduce((sum, node) => sum + Math.min(REPEATED_FAILURES, failuresOf(node)), 0) /
  (REPEATED_FAILURES * nodes.length);

const noProof = (because: string): string => `That proves nothing, because ${because}.`;

function violationOf(
  { sinceMs, untilMs }: Gap,
  { majority, out, probed }: Pick<Silence, 'out' | 'probed'> & { readonly majority: readonly NodeId[] },
  facts: Violation['finding']['facts'] = {},
): Violation {
  const silence = `${joinNames(majority)} accepted no write for ${duration(Math.round(untilMs - sinceMs))} from ${at(msToNs(sinceMs))} on`;
  // The next fault of a scenario can begin at the very end of the silence.
  const parts = { nodes: probed.length > 0 ? probed : majority, timeNs: Math.round(msToNs(untilMs - 1)), facts };
  const without = out.length === 0 ? 'no fault was active' : `they were a connected majority without ${joinNames(out)}`;
  return probed.length > 0
    ? invalid(
        'replica-left-behind',
        `A former victim does not count again: the fault of ${joinNames(probed)} was healed, but with ${joinNames(out)} paused, ${silence}.`,
        parts,
      )
    : invalid('standstill', `Standstill: ${silence}, although ${without}.`, parts);
}

type Gap = { readonly sinceMs: number; readonly untilMs: number };

const longestGapIn = (timesMs: readonly number[]): Gap =>
  timesMs
    .map((untilMs, at) => ({ sinceMs: timesMs[at - 1] ?? untilMs, untilMs }))
    .reduce((longest, gap) => (gap.untilMs - gap.sinceMs > longest.untilMs - longest.sinceMs ? gap : longest));
