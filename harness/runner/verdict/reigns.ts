/**
 * Reads from the recorded states of real nodes who led, and which of two leaders is the newer one. A node that resumes
 * or restarts with its old role was not elected again.
 */
import type { StateChange } from '../../../histories/states.ts';

/** The time in which a node reported that it leads, in one term. */
export interface Reign {
  readonly node: string;
  readonly role: string;
  readonly term: number | undefined;
  /** Its first report. */
  readonly fromNs: number;
  /** It had reported another role before. Otherwise it has led since it was first seen. */
  readonly isPromoted: boolean;
}

/** A paused node reports nothing: its state repeats the last report. */
const isReport = ({ up, paused, primary }: StateChange): boolean => up && !paused && primary !== undefined;

export class Reigns {
  /** In the order of their beginnings. */
  readonly all: Reign[] = [];
  readonly #reports: { readonly state: StateChange; readonly reign: Reign | undefined }[] = [];

  constructor(states: readonly StateChange[]) {
    const last = new Map<string, Reign | undefined>();
    for (const state of states.filter(isReport)) {
      const { node, time: fromNs, role = 'leader', term } = state;
      const before = term === undefined ? last.get(node) : this.all.findLast((reign) => reign.node === node);
      const begun = { node, role, term, fromNs, isPromoted: last.has(node) };
      const reign = state.primary !== true ? undefined : before !== undefined && before.term === term ? before : begun;
      if (reign === begun) this.all.push(begun);
      last.set(node, reign);
      this.#reports.push({ state, reign });
    }
  }

  /** Undefined unless the last report of the node until this time says that it leads. */
  of(node: string | undefined, timeNs: number): Reign | undefined {
    return this.#reports.findLast(({ state }) => state.node === node && state.time <= timeNs)?.reign;
  }

  /** The reigns of other nodes that are known to be newer. Without terms, that needs a promotion. */
  newerThan(reign: Reign): readonly Reign[] {
    return this.all.filter(({ node, term, fromNs, isPromoted }) => {
      if (node === reign.node) return false;
      if (term !== undefined && reign.term !== undefined) return term > reign.term;
      return term === reign.term && isPromoted && fromNs > reign.fromNs;
    });
  }
}

/** `leader of term 8` */
export const roleText = ({ role, term }: Reign): string => (term === undefined ? role : `${role} of term ${term}`);

/** When an operation ran, and the node through which it was answered. */
export interface Answer {
  readonly node?: string | undefined;
  readonly fromNs: number;
  readonly toNs: number;
}

/** The node reported the same reign during the whole operation, and a newer one was known before the operation began. */
export function successorOf(
  { node, fromNs, toNs }: Answer,
  reigns: Reigns,
): readonly [own: Reign, newer: Reign] | undefined {
  const own = reigns.of(node, fromNs);
  if (own === undefined || reigns.of(node, toNs) !== own) return undefined;
  const newer = reigns.newerThan(own).findLast((reign) => reign.fromNs <= fromNs);
  return newer && [own, newer];
}

/** The reign of the node that gave the later answer, if it has replaced the leader that gave the earlier one. */
export function failoverBetween(earlier: Answer, later: Answer, reigns: Reigns): Reign | undefined {
  const [before, after] = [reigns.of(earlier.node, earlier.toNs), reigns.of(later.node, later.fromNs)];
  const isReplaced = before !== undefined && after !== undefined && reigns.newerThan(before).includes(after);
  return isReplaced && successorOf(later, reigns) === undefined ? after : undefined;
}
