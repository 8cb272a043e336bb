/** Makes the checklist of a run from the verdicts of its checkers. No verdict replaces another one, whatever their names. */

import { freeName, type Item, type Validity, type Verdict } from '../../../checkers/checker.ts';
import { unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import type { Verdicts } from '../result.ts';
import { decide } from './decide.ts';
import { isMissing } from './parts.ts';

export interface Checked {
  readonly valid: Validity;
  readonly checkers: Verdicts;
  /** Stored results may lack it. */
  readonly checklist?: readonly Item[];
}

export const NOT_TRIED = { isOptional: true, attempts: 0 } as const;

export const ofHarness = (verdicts: Verdicts): readonly NamedVerdict[] =>
  Object.entries(verdicts).map(([name, verdict]) => ({ kind: 'check', name, verdict }));

export const validityOf = (items: readonly Item[]): Validity => decide([{ role: 'requested', items }]).valid;

/** Optional verdicts are only in the checklist. */
export function checkedBy(verdicts: readonly NamedVerdict[]): Required<Checked> {
  const checklist = withFreeNames(verdicts.flatMap(itemsOf));
  const checkers = byName(verdicts.filter(({ isOptional }) => !isOptional).map(withoutItems));
  return { valid: validityOf(checklist), checkers, checklist };
}

export const checklistOf = ({ checklist, checkers }: Omit<Checked, 'valid'>): readonly Item[] =>
  checklist ?? ofHarness(checkers).flatMap(itemsOf);

/**
 * Whether a short run or the run with episodes changes the verdict of the first run, and so is shown in its place.
 * `purpose` has those of its items that it was made for, and that it therefore has to judge.
 */
export function overturns(extra: Checked, first: Checked, purpose: readonly Item[] = []): boolean {
  const { valid } = decide([
    { role: 'requested', items: [...checklistOf(first), ...purpose] },
    { role: 'extra', items: checklistOf(extra) },
  ]);
  return valid !== first.valid;
}

/** Adds a check of the harness that could not decide. A violation stays one. */
export function withDoubt<T extends Checked>(run: T, name: string, because: string): T {
  const checklist = withFreeNames([...checklistOf(run), undecided(name, because)]);
  const checkers = byName([{ name, verdict: unknown(because) }, ...ofHarness(run.checkers)]);
  return { ...run, valid: validityOf(checklist), checkers, checklist };
}

export const undecided = (name: string, because: string): Item => ({
  kind: 'check',
  name,
  state: 'undecided',
  because,
});

export const broken = (name: string): Item => ({ kind: 'check', name, state: 'broken' });

export const crashed = (because: string): Item => ({ ...undecided('harness', because), mistakeOf: 'harness' });

function itemsOf({ verdict, key: _key, ...item }: NamedVerdict): readonly Item[] {
  const { kind, name } = item;
  if (verdict.valid === false) return [{ kind, name, state: 'broken' }];
  const inner = kind === 'check' ? (verdict.checklist ?? []) : [];
  if (verdict.valid === true) return [{ kind, name, state: 'held' }, ...inner];
  // A user's checker need not say which kind of unknown it means. It then has to decide in some other run.
  const { because, nothingToJudge = kind === 'checker', isMalformed } = verdict;
  if (!nothingToJudge) return [{ ...item, state: 'undecided', because, ...(isMalformed && { mistakeOf: 'checker' }) }];
  // If a nemesis had no effect, then that nemesis is missing, and not the check of all nemeses.
  const isExplained = inner.some(isMissing);
  return [
    ...(isExplained ? [] : [{ ...item, state: 'nothing to judge', because } as const]),
    ...inner.map((one) => (one.state === 'held' ? one : { ...one, ...item, kind: one.kind, name: one.name })),
  ];
}

function withoutItems(one: NamedVerdict): NamedVerdict {
  if (one.kind !== 'check' || one.verdict.valid === false) return one;
  const { checklist: _listed, ...verdict } = one.verdict;
  return { ...one, verdict };
}

function withFreeNames(items: readonly Item[]): readonly Item[] {
  const taken = new Set<string>();
  return items.map((item) => {
    const name = freeName(item.name, { has: (one) => taken.has(`${item.kind} ${one}`) });
    taken.add(`${item.kind} ${name}`);
    return name === item.name ? item : { ...item, name };
  });
}

const severityOf = ({ valid }: Verdict): number => [true, 'unknown', false].indexOf(valid);

/**
 * Among verdicts with one name, the worst one keeps it, because reproductions and programs look for a violation under
 * that name. Among equally bad ones it is the last.
 */
function byName(verdicts: readonly Pick<NamedVerdict, 'name' | 'key' | 'verdict'>[]): Verdicts {
  const all = new Map<string, Verdict>();
  for (const [shared, same] of Map.groupBy(verdicts, ({ name, key = name }) => key)) {
    for (const { verdict } of same.toReversed().sort((a, b) => severityOf(b.verdict) - severityOf(a.verdict)))
      all.set(freeName(shared, all), verdict);
  }
  return Object.fromEntries(all);
}
