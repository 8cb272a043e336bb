/**
 * The one function that turns checklists into a verdict: for a run, its short runs, a series, a campaign, merged shards
 * and `search()`. No name and no sentence changes its result. docs/reference/verdict-rules.md has the same table.
 */
import type { Item, Validity } from '../../../checkers/checker.ts';
import { type Demands, type Drawn, isComplete, type Part, partsOf } from './parts.ts';

export interface Checklist {
  readonly role: keyof typeof EFFECTS;
  readonly items: readonly Item[];
  /** Set for a run of a campaign or a search. */
  readonly drawn?: Drawn;
}

export interface Decision {
  readonly valid: Validity;
  /** Whether it is unknown, and a bug of the harness is among the reasons. */
  readonly hasCrashed: boolean;
  /** What some or all of the drawn runs have not judged. */
  readonly parts: readonly Part[];
}

/** `open`: another run of the same entry has to judge the item, once the runs have really tried it (parts.ts). */
type Effect = 'evidence' | 'violation' | 'doubt' | 'open' | 'none';

const EFFECTS = {
  /** The user has asked for exactly this run: a test, or a seed of a series. */
  requested: { held: 'evidence', broken: 'violation', undecided: 'doubt', 'nothing to judge': 'doubt' },
  /** It follows a requested run, which has had something to judge: a short run, or the run with episodes. */
  extra: { held: 'none', broken: 'violation', undecided: 'doubt', 'nothing to judge': 'none' },
  /** A campaign or a search has drawn it. */
  drawn: { held: 'evidence', broken: 'violation', undecided: 'doubt', 'nothing to judge': 'open' },
  /** It has ended at an accepted bug, so it is no evidence that anything else holds. */
  accepted: { held: 'none', broken: 'none', undecided: 'open', 'nothing to judge': 'open' },
  /** It has only accepted races. It went on after them, and has judged each other group of requests by itself. */
  'accepted races': { held: 'evidence', broken: 'evidence', undecided: 'open', 'nothing to judge': 'open' },
  /** It has a planted bug, which it should find. */
  planted: { held: 'none', broken: 'evidence', undecided: 'none', 'nothing to judge': 'none' },
} as const satisfies { readonly [role: string]: { readonly [state in Item['state']]: Effect } };

/** `entries` says what each entry of a campaign or a search demands. */
export function decide(lists: readonly Checklist[], entries: readonly Demands[] = []): Decision {
  const parts = partsOf(lists, entries);
  if (lists.some((list) => firstWith('violation', list))) return { valid: false, hasCrashed: false, parts };
  const isChecked =
    lists.some((list) => firstWith('evidence', list) && isComplete(list.items)) &&
    !lists.some((list) => firstWith('doubt', list)) &&
    !parts.some(({ state }) => state === 'not judged');
  const hasCrashed = lists.some(({ items }) => items.some(({ mistakeOf }) => mistakeOf === 'harness'));
  return { valid: isChecked || 'unknown', hasCrashed, parts };
}

export const firstWith = (effect: Effect, { role, items }: Checklist): Item | undefined =>
  items.find((item) => effectOf(item, role) === effect);

function effectOf({ state, isOptional, mistakeOf }: Item, role: Checklist['role']): Effect {
  if (mistakeOf !== undefined) return 'doubt';
  const effect = EFFECTS[role][state];
  return effect === 'doubt' && isOptional ? 'open' : effect;
}
