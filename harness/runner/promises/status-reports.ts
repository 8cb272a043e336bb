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
/** An operation that may be a read, or served by another node, confirms only a report that outlasts it by this time. */
const LASTING_NS = msToNs(1_000);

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
  write?: { readonly invokedNs: number; readonly dueNs: number; answers: number } | undefined;
  /** The node has repeated the report after such a write. */
  hasServed?: true;
  /** When the last of those writes began, before a node reported a higher term. */
  currentNs?: number;
  isSuperseded?: true;
}

export class StatusReports {
  readonly latest = new Map<NodeId, Report>();
  /** The reports of leaders, by term. */
  readonly claims = new Map<number | bigint, Report[]>();
  #isComplete = false;

  see(node: NodeId, { term, primary }: Pick<Report, 'term' | 'primary'>, nowNs: number): Report {
    const previous = this.latest.get(node);
    if (previous?.term === term && previous.primary === primary) return repeated(previous, nowNs);
    const report: Report = { node, term, primary, sinceNs: nowNs, untilNs: nowNs, previous };
    this.latest.set(node, report);
    if (previous !== undefined) previous.next = report;
    if (primary) addTo(this.claims, term, report);
    for (const other of this.latest.values()) if (other.term < term) other.isSuperseded = true;
    return report;
  }

  /** Call this when a write has succeeded at this node. */
  served(node: NodeId, invokedNs: number, { isCertain }: { readonly isCertain: boolean }): void {
    const report = this.latest.get(node);
    if (report === undefined || invokedNs < report.sinceNs) return;
    report.write ??= { invokedNs, dueNs: isCertain ? 0 : Math.max(invokedNs, report.untilNs) + LASTING_NS, answers: 0 };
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
    // A short claim of a new term may be one torn answer, with the role of the term before.
    const all = (this.claims.get(term) ?? []).filter((claim) => keptTerm(claim) || isSteady(claim));
    const claims = all.filter((claim) => !this.#mayLag(claim) || all.some((other) => servedSideBySide(claim, other)));
    const currentNs = claims.reduce((latest, claim) => Math.max(latest, claim.currentNs ?? latest), -1);
    return claims.filter((claim) => claim.hasServed || (claim.sinceNs <= currentNs && !keptRole(claim)));
  }

  /** Whether the node has served in this report, and has shown no higher term next. A follower may forward while it catches up. */
  hasStayed(report: Report): boolean {
    const { hasServed, term, next } = report;
    return hasServed === true && (next === undefined ? this.#isComplete : next.term <= term);
  }

  /** Whether its term has followed its role, or still can: "follows in 6, leads in 6, leads in 8". */
  #mayLag(claim: Report): boolean {
    return keptTerm(claim) && (claim.next === undefined ? !this.#isComplete : keptRole(claim.next));
  }
}

function repeated(report: Report, nowNs: number): Report {
  report.untilNs = nowNs;
  if (report.write === undefined || ++report.write.answers < ANSWERS_AFTER_WRITE || nowNs < report.write.dueNs)
    return report;
  report.hasServed = true;
  if (!report.isSuperseded) report.currentNs = report.write.invokedNs;
  report.write = undefined;
  return report;
}

export const isSteady = (report: Report): boolean => report.untilNs - report.sinceNs >= STEADY_NS;

const keptTerm = ({ previous, term }: Report): boolean => previous?.term === term;
const keptRole = ({ previous, primary, term }: Report): boolean =>
  previous?.primary === primary && previous.term < term;

const servedSideBySide = (a: Report, b: Report): boolean =>
  a.node !== b.node && a.hasServed === true && b.hasServed === true && a.sinceNs < b.untilNs && b.sinceNs < a.untilNs;
