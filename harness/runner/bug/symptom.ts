/**
 * Says which bug a run has, and whether two runs have the same one. Shrinking, replays, grouping and acceptances all use
 * `isSameSymptom`, and differ only in their row of `TOLERANCES`. No sentence, client, key or time counts.
 */

import { GENERAL_KIND } from '../../../checkers/kinds.ts';
import { kindNamed, kindStated, UNNAMED_KIND } from '../../../histories/finding.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';

export interface Symptom {
  readonly checker: string;
  /** The broken rule or invariant. */
  readonly kind: string;
  /** The error of a node and its place: `TypeError: no entry # (log.mjs:12, node.mjs:80)`. */
  readonly site?: string;
  /** The functions of those frames. They tell two crashes apart after an edit has moved their lines. */
  readonly functions?: readonly string[] | undefined;
  /** The identity of a race that no serial order explains. It names the requests, so the needs add nothing to it. */
  readonly race?: string;
  /** The kind of a standstill, such as `no-leader`. */
  readonly standstill?: string;
}

export interface Tolerance {
  /** Which different kinds match: those of `MISSED_WRITE`, or each kind and one that its checker could not name. */
  readonly kinds: 'missed write' | 'unnamed';
  /** What two crashes must share. */
  readonly site: keyof typeof SITE_PARTS;
  /** Unless their sites are equal, two crashes must also share their functions, if both name them. */
  readonly needsFunctions?: boolean;
  /** Which side matches any place or kind of standstill by having none, as a stored file may. */
  readonly mayOmit: 'neither' | 'wanted' | 'both';
}

export const TOLERANCES = {
  /** Two runs of one build: in a night, or before and after a step of shrinking. */
  sameCode: { kinds: 'missed write', site: 'error and lines', mayOmit: 'neither' },
  /** The rule and place of a condition, and a run. */
  acceptance: { kinds: 'missed write', site: 'error and lines', mayOmit: 'wanted' },
  /** A known bug, and a run after edits that have moved lines. */
  knownBug: { kinds: 'missed write', site: 'error and files', needsFunctions: true, mayOmit: 'wanted' },
  /** A reproduction, and a run of its own events. Code may have moved to another file. */
  replay: { kinds: 'unnamed', site: 'error', needsFunctions: true, mayOmit: 'both' },
  /** For the rate of hits. Another seed can put other data into the message of an error. */
  hit: { kinds: 'unnamed', site: 'error or lines', mayOmit: 'both' },
  /** For real processes, whose last output differs from run to run, and for runs with delayed requests. */
  sameRule: { kinds: 'unnamed', site: 'nothing', mayOmit: 'both' },
} as const satisfies Record<string, Tolerance>;

/** A crash in other functions may be the same one after a rename. */
export const allowingRenames = (tolerance: Tolerance): Tolerance => ({ ...tolerance, needsFunctions: false });

export function isSameSymptom(sought: Symptom | Failure, shown: Symptom | Failure, tolerance: Tolerance): boolean {
  const { kinds, site, needsFunctions, mayOmit } = tolerance;
  const wanted = 'kind' in sought ? sought : symptomOf(sought);
  const found = 'kind' in shown ? shown : symptomOf(shown);
  const agree = (one: string | undefined, other: string | undefined, partsOf = (text: string) => [text]): boolean => {
    if (one === undefined) return other === undefined || mayOmit !== 'neither';
    if (other === undefined) return mayOmit === 'both';
    return partsOf(one).some((part) => partsOf(other).includes(part));
  };
  const hasItsKind =
    kinds === 'missed write'
      ? groupedKindOf(wanted) === groupedKindOf(found)
      : wanted.kind === found.kind || lacksSymbols(wanted, found) || lacksKind(sought) || lacksKind(shown);
  const hasOtherFunctions = wanted.functions && found.functions && wanted.functions.join() !== found.functions.join();
  if (needsFunctions && hasOtherFunctions && wanted.site !== found.site) return false;
  return (
    wanted.checker === found.checker &&
    hasItsKind &&
    agree(wanted.race, found.race) &&
    agree(wanted.standstill, found.standstill) &&
    agree(wanted.site, found.site, SITE_PARTS[site])
  );
}

/**
 * Whether `stored` has the kind of `shown` without its symbols. A file may have lost those of a user's checker, and only its
 * replay can tell them. The readers restore those of invariants and assertions.
 */
export const lacksSymbols = (stored: Symptom, shown: Symptom): boolean =>
  stored.checker === shown.checker &&
  stored.kind !== shown.kind &&
  stored.kind === kindNamed(shown.kind) &&
  !['invariants', 'assertions'].includes(shown.checker);

/** `violation` is a kind: the only one of a checker that names none. */
const lacksKind = (one: Symptom | Failure): boolean =>
  preciseKindOf('kind' in one ? { shape: one.kind } : one) === undefined;

/** Equal for symptoms that are the same with `sameCode`. The names of stored bugs have its hash, so it must not change. */
export const symptomKey = (symptom: Symptom): string =>
  JSON.stringify([symptom.checker, groupedKindOf(symptom), symptom.race ?? symptom.site ?? symptom.standstill]);

/** If a node lacks a write, chance decides whether a read or an update notices it first. */
const MISSED_WRITE = ['stale-read', 'lost-update', GENERAL_KIND];

const groupedKindOf = ({ checker, kind }: Symptom): string =>
  checker === 'linearizable' && MISSED_WRITE.includes(kind) ? GENERAL_KIND : kind;

/** The end of a site, as `symptomOf` writes it. Its error has no digits. */
const FRAMES = / \([^(]+:\d+\)$/;
const errorIn = (site: string): string => site.replace(FRAMES, '').toLowerCase();

/** Two sites match if they have one of these parts in common. */
const SITE_PARTS = {
  'error and lines': (site: string) => [site],
  'error and files': (site: string) => [site.replaceAll(/:\d+/g, '').toLowerCase()],
  error: (site: string) => [errorIn(site)],
  'error or lines': (site: string) => [errorIn(site), ...(FRAMES.exec(site) ?? [])],
  nothing: () => [''],
};

export function symptomOf(failure: Omit<Failure, 'because'>): Symptom {
  const { checker, race, standstill, site } = failure;
  const kind = preciseKindOf(failure) ?? unnamedKindOf(failure);
  if (race !== undefined) return { checker, kind, race };
  if (standstill !== undefined) return { checker, kind, standstill };
  if (site === undefined) return { checker, kind };
  const { error, frames, functions } = site;
  const place = frames.length === 0 ? error : `${error} (${frames.join(', ')})`;
  return { checker, kind, site: place, ...(functions && { functions }) };
}

/** Kinds that one bug gives by chance: has the newer write returned yet, and which value does a cas expect? */
const SAME_AS = new Map([
  ['non-monotonic-read', 'stale-read'],
  ['wrong-success', 'lost-update'],
  ['wrong-refusal', 'lost-update'],
]);

/** Undefined if the checker could not name the kind, or a stored file does not say it. */
export const preciseKindOf = ({ shape }: Pick<Failure, 'shape'>): string | undefined =>
  shape === GENERAL_KIND || shape !== kindStated(shape) ? undefined : (SAME_AS.get(shape) ?? shape);

export const unnamedKindOf = ({ checker }: Pick<Failure, 'checker'>): string =>
  checker === 'linearizable' ? GENERAL_KIND : UNNAMED_KIND;
