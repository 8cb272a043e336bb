/**
 * Judges the terms that nodes report. A status is weaker evidence than a message: it may show a term before its sync, a
 * default while the node starts, or a role and a term from two moments. So a report counts only when it has lasted.
 */
import { at, invalid } from '../../../checkers/violation.ts';
import { FaultTimeline, faultEventOf, fieldsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { classOf, FAULTY_DISK } from '../../../nemesis/fault-class.ts';
import { isChangeOfMembers } from '../../../nemesis/operator.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { msToNs } from '../../core/time.ts';
import type { PromiseFindings } from './verdict.ts';

/** Longer than two polls. */
const STEADY_NS = msToNs(250);
/** After this time without a fault, a term is on the disk. */
const STORED_NS = msToNs(1_000);

interface Report {
  readonly term: number;
  readonly primary: boolean;
  readonly sinceNs: number;
}

export class ReportedTerms {
  readonly #findings: PromiseFindings;
  readonly #timeline = new FaultTimeline();
  readonly #latest = new Map<NodeId, Report>();
  /** The highest term that each node must remember. */
  readonly #stored = new Map<NodeId, Report>();
  /** The nodes that have reported a lower term than that, and not yet caught up. */
  readonly #fallen = new Map<NodeId, Report>();
  readonly #leaders = new Map<number, { readonly node: NodeId; readonly sinceNs: number }>();
  #newestLeader: Report | undefined;
  #faultNs = 0;
  /** A removed member comes back without its data, and a damaged disk may lose a term. That excuses one fall. */
  readonly #emptied = new Set<NodeId>();

  constructor(findings: PromiseFindings) {
    this.#findings = findings;
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    if (op.process !== 'nemesis') return;
    this.#timeline.record(op);
    const { f, decision } = faultEventOf(op) ?? {};
    if (f === undefined || fieldsIn(decision) === undefined) return;
    this.#faultNs = op.time;
    const fault = { f, value: decision ?? null };
    const { nodes } = fieldsIn(decision) ?? {};
    for (const node of this.#latest.keys()) {
      const isNamed = Array.isArray(nodes) && nodes.includes(node);
      if (isNamed ? classOf(fault) === FAULTY_DISK : isChangeOfMembers(fault)) this.#emptied.add(node);
    }
  }

  see(node: NodeId, { term, primary }: NodeStatus, nowNs: number): void {
    if (term === undefined) return;
    const last = this.#latest.get(node);
    const report = last?.term === term && last.primary === primary ? last : { term, primary, sinceNs: nowNs };
    this.#latest.set(node, report);
    const leads = primary && nowNs - report.sinceNs >= STEADY_NS;
    if (leads) this.#seeLeader(node, report);
    if (leads && report.sinceNs > (this.#newestLeader?.sinceNs ?? -1)) this.#newestLeader = report;
    const isCalm = nowNs - Math.max(report.sinceNs, this.#faultNs) >= STORED_NS && this.#timeline.active.length === 0;
    if (term < (this.#stored.get(node)?.term ?? term) && this.#emptied.delete(node)) this.#stored.delete(node);
    this.#seeTerm(node, report, leads || isCalm);
  }

  #seeLeader(node: NodeId, { term, sinceNs }: Report): void {
    const first = this.#leaders.get(term) ?? { node, sinceNs };
    this.#leaders.set(term, first);
    this.#findings.checked('oneLeaderPerTerm');
    if (first.node === node) return;
    const headline = `Two leaders in one term: ${first.node} reported at ${at(first.sinceNs)} that it leads in term ${term}, and ${node} at ${at(sinceNs)}.`;
    const parts = { nodes: [first.node, node], timeNs: sinceNs, facts: { term } };
    this.#findings.broken('oneLeaderPerTerm', invalid('election-safety', headline, parts));
  }

  #seeTerm(node: NodeId, report: Report, isSettled: boolean): void {
    const [{ term, primary }, stored] = [report, this.#stored.get(node)];
    if (stored === undefined || term > stored.term) {
      this.#fallen.delete(node);
      if (isSettled) this.#stored.set(node, report);
      return;
    }
    this.#findings.checked('risingTerms');
    if (term < stored.term && !this.#fallen.has(node)) this.#fallen.set(node, report);
    const fall = this.#fallen.get(node);
    if (fall === undefined) return;
    // A node that still loads its log neither leads nor stays in an old term. 0 may mean that it does not know yet.
    const hasNewLeader = this.#newestLeader?.term === term && this.#newestLeader.sinceNs > fall.sinceNs;
    const isProven = (isSettled && primary) || ((isSettled || hasNewLeader) && term < stored.term && term > 0);
    const then = isProven && primary ? ` Then it led in term ${term}.` : '';
    const headline = `A term fell: ${node} reported term ${stored.term} at ${at(stored.sinceNs)}, and term ${fall.term} at ${at(fall.sinceNs)}.${then}`;
    const violation = invalid('term-never-falls', headline, { nodes: [node], timeNs: fall.sinceNs });
    this.#findings.broken('risingTerms', violation, isProven ? undefined : STARTING);
    if (term === stored.term && isSettled) this.#fallen.delete(node);
  }
}

const STARTING = 'This is only a warning, because the node may have answered before it had read its disk.';
