/**
 * Judges the waits of scenarios: a connected majority must accept a write within the time for recovery. It blames the system
 * only if the faults stayed the same, left that majority alone, and each of its nodes was asked late in that time.
 */
import { at, invalid } from '../../../checkers/violation.ts';
import { FaultTimeline, faultEventOf } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { waitOf } from '../../../histories/trials.ts';
import { classOf, FAULTY_DISK } from '../../../nemesis/fault-class.ts';
import { isChangeOfMembers } from '../../../nemesis/operator.ts';
import { outageOf } from '../../../nemesis/outage.ts';
import { PROBE_FAULT } from '../../../nemesis/trials.ts';
import { majorityOf } from '../../../nemesis/victims.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import { duration, joinNames } from '../../core/wording.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { ClusterProgress } from '../progress.ts';
import type { PromiseFindings } from './verdict.ts';

/** If timers of the harness are later than this, those of the nodes may keep them from electing a leader. */
const MOST_LATENESS_MS = 1_000;
/** A shorter time without a write is no reason to go on after the time limit. */
const SILENCE_MS = 1_000;

interface MajorityOptions {
  readonly findings: PromiseFindings;
  readonly cluster: Pick<Cluster, 'view'>;
  readonly contacts: readonly NodeId[];
  latenessMs(): number;
  hadStorm(): boolean;
}

export interface Silence {
  /** The answers of clients in that time. */
  readonly progress: Pick<ClusterProgress, 'nowMs' | 'limitMs' | 'writesSince' | 'hasFailedBetween'>;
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
  #latestVictims: readonly NodeId[] = [];
  #faultMs = 0;
  #hasServed = false;
  #hasDamage = false;
  #membersChangedMs: number | undefined;

  constructor(options: MajorityOptions) {
    this.#options = options;
  }

  /** Call this for each event of the history. `progress` is set in runs with scenarios. */
  record(op: Op, progress: Silence['progress'] | undefined): void {
    this.#hasServed ||= op.type === 'ok';
    if (op.process !== 'nemesis') return;
    this.#timeline.record(op);
    const event = faultEventOf(op);
    if (event !== undefined) this.#faultMs = nsToMs(op.time);
    if (event?.decision !== undefined && event.phase !== 'stop' && event.nemesis !== PROBE_FAULT) {
      const fault = { f: event.f, value: event.decision };
      if (isChangeOfMembers(fault)) this.#membersChangedMs = this.#faultMs;
      this.#hasDamage ||= classOf(fault) === FAULTY_DISK;
      const { out } = outageOf(fault, this.#options.cluster.view().nodes);
      if (out.length > 0) this.#latestVictims = out;
      for (const node of out) this.unproven.add(node);
    }
    if (progress !== undefined && waitOf(op) !== undefined) this.#judgeWait(progress, waitOf(op)?.ms ?? 0);
  }

  /** Whether a connected majority has accepted no write lately, or none since the faults last changed. */
  isSilent(progress: Silence['progress']): boolean {
    const out = this.#cleanlyOut();
    if (out === undefined || this.#majorityWithout(out) === undefined) return false;
    const writtenMs = progress.writesSince(this.#faultMs, out).at(-1);
    return writtenMs === undefined || progress.nowMs - writtenMs > SILENCE_MS;
  }

  /** Undefined if a fault also disturbs the other nodes. */
  #cleanlyOut(): readonly NodeId[] | undefined {
    const { nodes } = this.#options.cluster.view();
    const outages = this.#timeline.active.map(({ event: { f, decision = null } }) =>
      outageOf({ f, value: decision }, nodes),
    );
    return outages.every(({ isClean }) => isClean) ? outages.flatMap(({ out }) => out) : undefined;
  }

  #majorityWithout(out: readonly NodeId[]): readonly NodeId[] | undefined {
    const { nodes, members = nodes, up } = this.#options.cluster.view();
    const left = members.filter((node) => up.includes(node) && !out.includes(node));
    return this.#hasServed && left.length >= majorityOf(members.length) ? left : undefined;
  }

  #judgeWait(progress: Silence['progress'], waitedMs: number): void {
    const [faults, out] = [this.#timeline.active.map(({ event }) => event), this.#cleanlyOut()];
    if (out === undefined) return;
    const isProbe = faults.length === 1 && faults[0]?.nemesis === PROBE_FAULT;
    const sinceMs = Math.max(this.#faultMs, progress.nowMs - waitedMs - 1);
    this.judge({
      progress,
      sinceMs,
      out,
      probed: isProbe ? this.#latestVictims.filter((node) => !out.includes(node)) : [],
    });
  }

  judge({ progress, out, ...wait }: Silence): void {
    const { findings, cluster, contacts } = this.#options;
    const [{ nodes, members }, majority] = [cluster.view(), this.#majorityWithout(out)];
    if (majority === undefined) return;
    const writtenMs = progress.writesSince(wait.sinceMs, out);
    const { sinceMs, untilMs } = longestGapIn([wait.sinceMs, ...writtenMs, progress.nowMs]);
    // One write shows that the former victims count, but excuses no silence.
    const [ms, probed] = [Math.round(untilMs - sinceMs), writtenMs.length > 0 ? [] : wait.probed];
    if (writtenMs.length > 0 && ms < progress.limitMs) {
      if (out.length > 0 && members?.length === nodes.length) this.#membersChangedMs = undefined;
      if (out.length > 0) findings.checked('majorityServes');
      if (majority.length === majorityOf((members ?? nodes).length))
        for (const node of majority) this.unproven.delete(node);
      return;
    }
    const asked = majority.filter((node) => contacts.includes(node));
    if (ms < progress.limitMs || asked.length === 0) return;
    const silence = `${joinNames(majority)} accepted no write for ${duration(ms)} from ${at(msToNs(sinceMs))} on`;
    // The next fault of a scenario can begin at the very end of the silence.
    const parts = { nodes: probed.length > 0 ? probed : majority, timeNs: Math.round(msToNs(untilMs - 1)) };
    const without =
      out.length === 0
        ? 'no fault was active'
        : `they were a connected majority without ${joinNames([...new Set(out)])}`;
    const violation =
      probed.length > 0
        ? invalid(
            'replica-left-behind',
            `A former victim does not count again: the fault of ${joinNames(probed)} was healed, but with ${joinNames(out)} paused, ${silence}.`,
            parts,
          )
        : invalid('standstill', `Standstill: ${silence}, although ${without}.`, parts);
    const doubt = this.#doubtAbout(progress, { sinceMs, untilMs }, asked);
    if (doubt === undefined) findings.broken('majorityServes', violation);
    else findings.undecided('majorityServes', violation, `That proves nothing, because ${doubt}.`);
    this.unproven.clear();
  }

  #doubtAbout(progress: Silence['progress'], { sinceMs, untilMs }: Gap, nodes: readonly NodeId[]): string | undefined {
    const [{ cluster, latenessMs }, changedMs] = [this.#options, this.#membersChangedMs];
    if (this.#options.hadStorm()) return 'the network has lost a storm of messages';
    if (this.#hasDamage) return 'a disk was damaged';
    if (changedMs !== undefined && (cluster.view().members === undefined || sinceMs - changedMs < progress.limitMs))
      return 'a change of members may not have been finished';
    if (latenessMs() > MOST_LATENESS_MS) return 'this machine was too busy';
    const unasked = nodes.find((node) => !progress.hasFailedBetween((sinceMs + untilMs) / 2, untilMs, node));
    return (
      unasked &&
      `no request to ${unasked} began and failed in the second half of that time: raise --recovery, or add --failover 0.5`
    );
  }
}

type Gap = { readonly sinceMs: number; readonly untilMs: number };

const longestGapIn = (timesMs: readonly number[]): Gap =>
  timesMs
    .map((untilMs, at) => ({ sinceMs: timesMs[at - 1] ?? untilMs, untilMs }))
    .reduce((longest, gap) => (gap.untilMs - gap.sinceMs > longest.untilMs - longest.sinceMs ? gap : longest));
