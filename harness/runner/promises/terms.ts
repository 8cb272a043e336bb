/**
 * Judges the terms that nodes report. A polled status may show a default while the node starts, or a role and a term from
 * two moments, so it counts only with the evidence of status-reports.ts (`see`). That of a simulated protocol counts at once
 * (`step`). Both may show a term before its sync.
 */
import { at, invalid, type Violation } from '../../../checkers/violation.ts';
import { isFreshStart } from '../../../histories/episodes.ts';
import { FaultTimeline, faultEventOf, fieldsIn, isRestartEvent } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { classOf, FAULTY_DISK } from '../../../nemesis/decisions/fault-class.ts';
import { isChangeOfMembers } from '../../../nemesis/operations/operator.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { msToNs } from '../../core/time.ts';
import type { ProtocolStep } from '../../environments/environment.ts';
import { isSteady, type Report, StatusReports } from './status-reports.ts';
import type { PromiseFindings } from './verdict.ts';

/** After this time without a fault, a term is on the disk. */
const STORED_NS = msToNs(1_000);

interface Shown {
  readonly term: number | bigint;
  readonly sinceNs: number;
}

type Claim = Pick<Report, 'node' | 'term' | 'sinceNs'>;

/** A node has reported a lower term than it had stored. */
interface Fall {
  readonly from: Shown;
  readonly to: Report;
  /** If so, the node may have restarted, and show the terms of its log while it applies them. */
  readonly followsFault: boolean;
}

interface StatusSource {
  /** False for a protocol, whose whole status is read between two of its steps. */
  readonly isPolled: boolean;
  /** False if the workload does not name its reads, so that an operation which counts as a write may be none. */
  readonly knowsWrites: boolean;
}

/** What the steps of a node have shown since its term last changed, or its process started. */
interface Tenure extends Shown {
  last: ProtocolStep;
  /** Whether the writes of earlier terms are synced. Until then, the node may send messages that it has held for them. */
  isPastSynced: boolean;
}

export class ReportedTerms {
  readonly #findings: PromiseFindings;
  readonly #timeline = new FaultTimeline();
  readonly source: StatusSource;
  readonly #reports = new StatusReports();
  /** The highest term that each node must remember. */
  readonly #stored = new Map<NodeId, Shown>();
  /** The nodes that have reported a lower term than that, and not yet caught up. */
  readonly #fallen = new Map<NodeId, Fall>();
  /** The reports that prove a fall if they were true. */
  readonly #suspects = new Map<Report, Fall>();
  readonly #leaders = new Map<number | bigint, Claim>();
  #newestLeader: Report | undefined;
  #faultNs = 0;
  /** After a fresh start terms begin anew, and a late answer may be of either system. So only the first one is judged. */
  #isReplaced = false;
  /** A removed member comes back without its data, and a damaged disk may lose a term. That excuses one fall. */
  readonly #emptied = new Set<NodeId>();
  readonly #tenures = new Map<NodeId, Tenure>();
  /** Up to this term, such a node may have forgotten its vote, and elect a second leader. */
  #forgottenTerm: number | bigint = Number.NEGATIVE_INFINITY;
  readonly #seen = { term: false, leader: false, termOfLeader: false, write: false };

  constructor(findings: PromiseFindings, source: StatusSource) {
    this.source = source;
    this.#findings = findings;
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    if (op.process !== 'nemesis') return;
    this.#isReplaced ||= isFreshStart(op);
    this.#timeline.record(op);
    if (isRestartEvent(op)) this.#faultNs = op.time;
    const { f, decision } = faultEventOf(op) ?? {};
    if (f === undefined || fieldsIn(decision) === undefined) return;
    this.#faultNs = op.time;
    const fault = { f, value: decision ?? null };
    const { nodes } = fieldsIn(decision) ?? {};
    for (const node of this.#tenures.keys()) if (isChangeOfMembers(fault)) this.#emptied.add(node);
    for (const node of this.#reports.latest.keys()) {
      const isNamed = Array.isArray(nodes) && nodes.includes(node);
      if (isNamed ? classOf(fault) === FAULTY_DISK : isChangeOfMembers(fault)) this.#emptied.add(node);
    }
  }

  /** Call this when a write has succeeded. Unless the client has named the node, it is only the one that was contacted. */
  served(node: NodeId, invokedNs: number, { isNamed = false } = {}): void {
    this.#seen.write = true;
    this.#reports.served(node, invokedNs, { isCertain: isNamed && this.source.knowsWrites });
  }

  /** Call this after the last status. It judges the reports that a later one could have corrected. */
  conclude(): void {
    if (!this.source.isPolled) return;
    this.#reports.complete();
    for (const [report, fall] of this.#suspects)
      if (!this.#judgeFall(report, fall))
        this.#suspect('risingTerms', fallOf(report.node, fall.from, fall.to, ''), false);
    for (const [term, claims] of this.#reports.claims) {
      this.#judgeClaims(term);
      // The last report of a node that is down never ends, so the claims must overlap.
      const open = claims.filter((claim) => claim.next === undefined && isSteady(claim));
      const lasting = twoLeadersIn(open.filter(({ untilNs }) => open.every(({ sinceNs }) => sinceNs < untilNs)));
      const violation = lasting ?? twoLeadersIn(claims);
      if (violation !== undefined) this.#suspect('oneLeaderPerTerm', violation, lasting !== undefined);
    }
  }

  /** A suspicion that lasts until the end, or that no write could have proven, leaves the promise undecided. */
  #suspect(promise: 'risingTerms' | 'oneLeaderPerTerm', violation: Violation, lasts: boolean): void {
    if (this.#seen.write && !lasts) this.#findings.broken(promise, violation, UNCONFIRMED);
    else this.#findings.undecided(promise, violation, { doubt: UNCONFIRMED, nothingToJudge: !lasts });
  }

  /** Why the statuses so far cannot show a broken promise, and what to change. A repaired reproduction may elect nobody. */
  obstacles({ needsLeader }: { readonly needsLeader: boolean }): Parameters<PromiseFindings['conclude']>[0] {
    const { term, leader, termOfLeader } = this.#seen;
    if (!term) return { risingTerms: NO_TERM, oneLeaderPerTerm: NO_TERM };
    if (!leader) return needsLeader ? { oneLeaderPerTerm: NO_LEADER } : {};
    return termOfLeader ? {} : { oneLeaderPerTerm: NO_TERM_OF_LEADER };
  }

  /** Takes each step of a simulated protocol. Within one process, any fall counts. After a restart, one below the stored term does. */
  step(step: ProtocolStep): void {
    const [{ node, status, timeNs }, term] = [step, this.#termIn(step.status)];
    if (term === undefined) return;
    const known = this.#tenures.get(node);
    const running = known?.last.starts === step.starts ? known : undefined;
    const tenure =
      running?.term === term
        ? running
        : { term, sinceNs: timeNs, last: step, isPastSynced: running?.last.isSynced ?? true };
    const floor = running ?? this.#stored.get(node);
    const hasFallen = floor !== undefined && term < floor.term;
    // 0 may mean that the node is still reading its disk, until it acts in that term.
    if (hasFallen && running === undefined && term === 0 && !status.primary && !step.hasSent) {
      if (known?.last.damages === step.damages && !this.#emptied.has(node))
        this.#findings.broken('risingTerms', fallOf(node, floor, tenure, RESTARTED), STARTING);
      return;
    }
    if (known !== undefined && (known.last.damages < step.damages || (hasFallen && this.#emptied.delete(node)))) {
      if (known.term > this.#forgottenTerm) this.#forgottenTerm = known.term;
      this.#stored.delete(node);
    } else if (hasFallen) this.#findings.broken('risingTerms', fallOf(node, floor, tenure, running ? '' : RESTARTED));
    this.#findings.checked('risingTerms');
    if (status.primary) this.#seeLeader(node, { term, sinceNs: timeNs });
    if (this.#stored.get(node)?.term !== term && (reliesOnTerm(step, tenure) || this.#isCalm(tenure, timeNs)))
      this.#stored.set(node, tenure);
    tenure.last = step;
    tenure.isPastSynced ||= step.isSynced;
    this.#tenures.set(node, tenure);
  }

  see(node: NodeId, status: NodeStatus, nowNs: number): void {
    if (this.#isReplaced) return;
    const [{ primary }, term] = [status, this.#termIn(status)];
    if (term === undefined) return;
    const report = this.#reports.see(node, { term, primary }, nowNs);
    const leads = primary && isSteady(report);
    if (leads) this.#findings.checked('oneLeaderPerTerm');
    if (leads && this.source.isPolled) this.#judgeClaims(term);
    else if (leads) this.#seeLeader(node, report);
    if (leads && report.sinceNs > (this.#newestLeader?.sinceNs ?? -1)) this.#newestLeader = report;
    if (term < (this.#stored.get(node)?.term ?? term) && this.#emptied.delete(node)) this.#stored.delete(node);
    this.#seeTerm(node, report, leads || this.#isCalm(report, nowNs));
    const fall = this.#suspects.get(report);
    if (fall !== undefined) this.#judgeFall(report, fall);
  }

  /** The status of a target in JavaScript can have anything as its term. */
  #termIn({ term, exactTerm, primary }: NodeStatus): number | bigint | undefined {
    const isNumber = Number.isFinite(term) || typeof term === 'bigint';
    if (!isNumber && typeof term !== 'number' && term !== undefined && term !== null) this.#findings.unreadable(term);
    this.#seen.term ||= isNumber;
    this.#seen.leader ||= primary;
    this.#seen.termOfLeader ||= isNumber && primary;
    if (exactTerm !== undefined) return BigInt(exactTerm);
    return isNumber ? term : undefined;
  }

  #isCalm({ sinceNs }: Shown, nowNs: number): boolean {
    return nowNs - Math.max(sinceNs, this.#faultNs) >= STORED_NS && this.#timeline.active.length === 0;
  }

  #seeLeader(node: NodeId, { term, sinceNs }: Shown): void {
    const first = this.#leaders.getOrInsertComputed(term, () => ({ node, term, sinceNs }));
    this.#findings.checked('oneLeaderPerTerm');
    if (first.node === node) return;
    const doubt = term <= this.#forgottenTerm ? FORGOTTEN : undefined;
    this.#findings.broken('oneLeaderPerTerm', twoLeaders(first, { node, term, sinceNs }), doubt);
  }

  #judgeClaims(term: number | bigint): void {
    const violation = twoLeadersIn(this.#reports.provenClaims(term));
    if (violation !== undefined) this.#findings.broken('oneLeaderPerTerm', violation);
  }

  #seeTerm(node: NodeId, report: Report, isSettled: boolean): void {
    const [{ term, primary }, stored] = [report, this.#stored.get(node)];
    if (stored === undefined || term > stored.term) {
      this.#fallen.delete(node);
      if (isSettled) this.#stored.set(node, report);
      return;
    }
    this.#findings.checked('risingTerms');
    if (term < stored.term && !this.#fallen.has(node)) {
      const followsFault = this.#faultNs > (report.previous?.sinceNs ?? 0);
      this.#fallen.set(node, { from: stored, to: report, followsFault });
    }
    const fall = this.#fallen.get(node);
    if (fall === undefined) return;
    // A node that still loads its log neither leads nor stays in an old term. 0 may mean that it does not know yet.
    const hasNewLeader = this.#newestLeader?.term === term && this.#newestLeader.sinceNs > fall.to.sinceNs;
    const isSuspect = (isSettled && primary) || ((isSettled || hasNewLeader) && term < stored.term && term > 0);
    if (isSuspect) this.#suspects.set(report, fall);
    else this.#findings.broken('risingTerms', fallOf(node, stored, fall.to, ''), STARTING);
    if (term === stored.term && isSettled) this.#fallen.delete(node);
  }

  /** Returns whether the report proves the fall. */
  #judgeFall(report: Report, fall: Fall): boolean {
    if (this.source.isPolled && !this.#wasTrue(report, fall)) return false;
    const then = report.primary ? ` Then it led in term ${report.term}.` : '';
    this.#findings.broken('risingTerms', fallOf(report.node, fall.from, fall.to, then));
    return true;
  }

  #wasTrue(report: Report, { to, followsFault }: Fall): boolean {
    const claims = this.#reports.provenClaims(report.term);
    if (report.primary) return claims.includes(report);
    if (claims.some(({ currentNs = -1 }) => currentNs > to.sinceNs)) return true;
    return followsFault ? this.#reports.hasStayed(report) : report.hasServed === true;
  }
}

function twoLeadersIn([first, ...later]: readonly Claim[]): Violation | undefined {
  const second = later.find(({ node }) => node !== first?.node);
  return first && second && twoLeaders(first, second);
}

function twoLeaders(first: Claim, { node, term, sinceNs }: Claim): Violation {
  const headline = `Two leaders in one term: ${first.node} reported at ${at(first.sinceNs)} that it leads in term ${term}, and ${node} at ${at(sinceNs)}.`;
  return invalid('election-safety', headline, { nodes: [first.node, node], timeNs: sinceNs, facts: { term } });
}

/**
 * Whether the node must remember its term from this step on. One sign alone is not enough: a correct node may write its term
 * in a later step, or send older messages while it syncs. The only member needs no vote, so it may lead before its sync.
 */
function reliesOnTerm({ status, peers, hasSent, isSynced }: ProtocolStep, { isPastSynced }: Tenure): boolean {
  const isElected = status.primary && (status.members?.length ?? peers + 1) > 1;
  return isElected ? hasSent || isSynced : hasSent && isSynced && isPastSynced;
}

function fallOf(node: NodeId, from: Shown, to: Shown, then: string): Violation {
  const headline = `A term fell: ${node} reported term ${from.term} at ${at(from.sinceNs)}, and term ${to.term} at ${at(to.sinceNs)}.${then}`;
  return invalid('term-never-falls', headline, { nodes: [node], timeNs: to.sinceNs });
}

const NO_TERM =
  'no node reported a number as its term: add or correct term in the status of the target, or remove the promise';
const NO_LEADER = 'no node reported that it leads: correct primary in the status of the target, or raise --time-limit';
const NO_TERM_OF_LEADER = 'no leader reported a number as its term: correct term in the status of the target';
const RESTARTED = ' It restarted in between.';
const FORGOTTEN = 'This is only a warning, because a node may have lost its vote with its data.';
const UNCONFIRMED = 'That proves nothing, because a status may be old, and no write has confirmed this one.';
const STARTING = 'This is only a warning, because the node may have answered before it had read its disk.';
