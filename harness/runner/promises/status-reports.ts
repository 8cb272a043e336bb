/**
 * Keeps the roles and terms that nodes have reported, and the evidence that they were true. The two fields of one answer may
 * differ in age: etcd says at once that it leads, but shows the term of its last applied entry. terms.ts judges the reports.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { addTo } from '../../core/lists.ts';
import { msToNs } from '../../core/time.ts';

/** Longer than two polls. */
const STEADY_NS = msToNs(250);
/** A node has one poll at a time. So the first answer after a write may be from before it, and the second is not. */
const ANSWERS_AFTER_WRITE = 2;

/** Equal answers of one node in a row. */
export interface Report {
  readonly node: NodeId;
  readonly term: number | bigint;
  readonly primary: boolean;
  readonly sinceNs: number;
  untilNs: number;
  readonly previous: Report | undefined;
  next?: Report;
  /** A write that began during the report has succeeded at the node, and waits for further answers. */
  write?: { readonly invokedNs: number; answers: number } | undefined;
  /** The node has repeated the report after such a write. */
  hasServed?: true;
  /** When the last of those writes began, before a leader of a higher term appeared. */
  currentNs?: number;
  isSuperseded?: true;
}

export class StatusReports {
  readonly latest = new Map<NodeId, Report>();
  /** The reports of leaders, by term. */
  readonly claims = new Map<number | bigint, Report[]>();
  /** The longest time for which a field has turned out to be old, although its leader served. */
  #lagNs = 0;
  #isComplete = false;

  see(node: NodeId, { term, primary }: Pick<Report, 'term' | 'primary'>, nowNs: number): Report {
    const previous = this.latest.get(node);
    if (previous?.term === term && previous.primary === primary) return repeated(previous, nowNs);
    const report: Report = { node, term, primary, sinceNs: nowNs, untilNs: nowNs, previous };
    this.latest.set(node, report);
    if (previous !== undefined) previous.next = report;
    if (previous?.hasServed && wasCorrected(previous)) this.#lagNs = Math.max(this.#lagNs, lengthNs(previous));
    if (!primary) return report;
    addTo(this.claims, term, report);
    for (const other of this.latest.values()) if (other.term < term) other.isSuperseded = true;
    return report;
  }

  /** Call this when a write has succeeded at this node. */
  served(node: NodeId, invokedNs: number): void {
    const report = this.latest.get(node);
    if (report !== undefined && invokedNs >= report.sinceNs) report.write ??= { invokedNs, answers: 0 };
  }

  /** No later answer can correct a report. */
  complete(): void {
    this.#isComplete = true;
  }

  /**
   * The claims of this term that were true. A leader that serves a write shows that no later term had a leader when the write
   * began. So all earlier claims have their right term, also that of a node which is cut off and serves nothing.
   */
  provenClaims(term: number | bigint): readonly Report[] {
    const claims = (this.claims.get(term) ?? []).filter((claim) => this.#stands(claim));
    const currentNs = claims.reduce((latest, claim) => Math.max(latest, claim.currentNs ?? latest), -1);
    return claims.filter((claim) => claim.hasServed || (claim.sinceNs <= currentNs && !keptRole(claim)));
  }

  /** Whether the node has served in this report, and has shown no higher term next. A follower may forward while it catches up. */
  hasStayed(report: Report): boolean {
    const { hasServed, term, next } = report;
    return hasServed === true && this.#outlastsLag(report) && (next === undefined || next.term <= term);
  }

  /** If only one field has changed, the other may still follow. */
  #stands(claim: Report): boolean {
    if (!keptTerm(claim) && !isSteady(claim)) return false;
    return !(keptTerm(claim) || keptRole(claim)) || (this.#outlastsLag(claim) && !wasCorrected(claim));
  }

  /** A kill or the end of the run can come before the correction. */
  #outlastsLag(report: Report): boolean {
    return this.#isComplete && lengthNs(report) >= 2 * this.#lagNs;
  }
}

function repeated(report: Report, nowNs: number): Report {
  report.untilNs = nowNs;
  if (report.write === undefined || ++report.write.answers < ANSWERS_AFTER_WRITE) return report;
  report.hasServed = true;
  if (!report.isSuperseded) report.currentNs = report.write.invokedNs;
  report.write = undefined;
  return report;
}

export const isSteady = (report: Report): boolean => lengthNs(report) >= STEADY_NS;

const lengthNs = ({ sinceNs, untilNs }: Report): number => untilNs - sinceNs;
const keptTerm = ({ previous, term }: Report): boolean => previous?.term === term;
const keptRole = ({ previous, primary, term }: Report): boolean =>
  previous?.primary === primary && previous.term < term;

/** Whether the other field has followed: "follows in 6, leads in 6, leads in 8", or "leads in 6, leads in 8, follows in 8". */
function wasCorrected(claim: Report): boolean {
  const { primary, next } = claim;
  if (!primary || next === undefined) return false;
  return keptRole(claim) ? keptTerm(next) || keptRole(next) : keptTerm(claim) && keptRole(next);
}
