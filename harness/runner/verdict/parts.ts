/**
 * Adds up the checklists of drawn runs. A part, such as a checker or a nemesis, must be judged wherever it was really
 * tried: in its entry, in each workload of that entry, and in their runs with faults. One entry never helps another.
 */

import type { Item } from '../../../checkers/checker.ts';
import { outOfRange } from '../../../checkers/out-of-range.ts';
import { addTo } from '../../core/lists.ts';

export interface Drawn {
  readonly entry: number;
  /** The number of the run. */
  readonly number: number;
  /** A stored record may lack it. */
  readonly workload: string | undefined;
}

/** What an entry demands of its runs. */
export interface Demands {
  readonly workloads: readonly string[];
  readonly nemeses: readonly string[];
  /** Where each of these nemeses must have an effect. */
  readonly needsEffects: 'in each workload' | 'in some run' | 'nowhere';
  /** Where one run must have judged all its items. A shard may have got only a single run of the entry. */
  readonly needsCompleteRun: 'in any entry' | 'in this entry' | 'with faults';
  readonly hasRealPrograms: boolean;
}

/** A checker, promise, kind of operation, nemesis or workload that some runs of an entry have not judged. */
export interface Part extends Pick<Item, 'kind' | 'name'> {
  /** The index of its entry. */
  readonly entry: number;
  /** `not judged` makes the verdict unknown. `not tried`: too few runs had it. `partly judged`: other runs have judged it. */
  readonly state: 'not judged' | 'not tried' | 'partly judged';
  /** Set if this is only about the runs of one workload. */
  readonly workload?: string;
  /** Set if this is only about the runs with faults. */
  readonly withFaults?: true;
  /** The number of runs that tried it in vain, or else of those that had it. */
  readonly runs: number;
  /** Whether any of them has tried it. A promise may have had no occasion in all. */
  readonly hasAttempts?: boolean;
  /** The most frequent reason. */
  readonly because: string;
  /** The number of the first run with that reason; null if no run had this part. */
  readonly run: number | null;
}

/** On the built-in targets, a part has nothing to judge in up to a tenth of the runs, and a rare operation in a quarter. */
const ENOUGH = { runs: 5, longRuns: 2, operations: 20, attemptsOfLongRuns: 200, runsPerNemesis: 25 };
/** In so many runs, each nemesis should have had an effect, however many there are. */
export const MANY_RUNS = 200;

const isJudged = ({ state }: Item): boolean => state === 'held' || state === 'broken';
export const isMissing = (item: Item): boolean => !isJudged(item) && !item.isOptional;

/** Whether a run has judged all that it had to, or has ended at a violation. */
export const isComplete = (items: readonly Item[]): boolean =>
  items.some(({ state }) => state === 'broken') || (items.some(isJudged) && !items.some(isMissing));

interface Run extends Drawn {
  readonly items: readonly Item[];
  readonly hasFaults: boolean;
  readonly isAccepted: boolean;
}

const ACCEPTED = 'The run ended at an accepted bug, so it shows nothing else.';

/** Its faults had their effects, but its checkers have yet to pass in another run. */
const afterAcceptedBug = (items: readonly Item[]): readonly Item[] =>
  items.flatMap((item) => {
    if (!isJudged(item) || item.kind === 'nemesis') return item;
    return item.kind === 'checker' ? { ...item, state: 'nothing to judge' as const, because: ACCEPTED } : [];
  });

export function partsOf(
  lists: readonly { readonly role: string; readonly items: readonly Item[]; readonly drawn?: Drawn }[],
  entries: readonly Demands[],
): readonly Part[] {
  const all = lists
    .flatMap(({ role, items: own, drawn }) => {
      const isAccepted = role === 'accepted';
      const items = isAccepted ? afterAcceptedBug(own) : own;
      const hasFaults = items.some((item) => item.kind === 'nemesis' && isJudged(item));
      return drawn === undefined ? [] : { items, hasFaults, isAccepted, ...drawn };
    })
    .sort((a, b) => a.number - b.number);
  const byEntry = Map.groupBy(all, ({ entry }) => entry);
  return entries.flatMap((demands, entry) => {
    const runs = byEntry.get(entry) ?? [];
    const ofItems = [...itemParts(runs, demands), ...undrawnNemeses(runs, demands)];
    const isExplained = ({ name }: Found): boolean =>
      ofItems.some(({ state, workload = name }) => state === 'not judged' && workload === name);
    const ofWorkloads = workloadParts(runs, all, demands).filter((part) => !isExplained(part));
    return [...ofItems, ...ofWorkloads].map((part) => ({ entry, ...part }));
  });
}

type Found = Omit<Part, 'entry'>;
type Scope = Pick<Part, 'workload' | 'withFaults'>;

/** An item that this run has not judged. */
interface Miss {
  readonly item: Item;
  readonly run: Run;
}

function isReallyTried(misses: readonly Miss[], { hasRealPrograms, nemeses, needsEffects }: Demands): boolean {
  const tries = misses.filter(
    ({ item: { kind, name, attempts } }) =>
      attempts !== 0 && (kind !== 'nemesis' || (needsEffects === 'in each workload' && nemeses.includes(name))),
  );
  const attempts = tries.reduce((sum, { item }) => sum + (item.attempts ?? 1), 0);
  if (attempts < ENOUGH.operations && tries.every(({ item }) => item.kind === 'operation')) return false;
  return runsOf(tries) >= (hasRealPrograms || attempts >= ENOUGH.attemptsOfLongRuns ? ENOUGH.longRuns : ENOUGH.runs);
}

/** Whether each nemesis should have had an effect by now. One may never be drawn, such as a partition of a single node. */
const areNemesesDue = ({ length }: readonly Run[], { nemeses, needsEffects }: Demands): boolean =>
  needsEffects !== 'nowhere' && length >= Math.min(MANY_RUNS, ENOUGH.runsPerNemesis * nemeses.length);

function itemParts(runs: readonly Run[], demands: Demands): readonly Found[] {
  const missed = new Map<string, Miss[]>();
  for (const run of runs)
    for (const item of run.items)
      if (!isJudged(item) && item.mistakeOf !== 'harness') addTo(missed, `${item.kind} ${item.name}`, { item, run });
  return [...missed.values()].flatMap((misses) => {
    const { kind, name } = firstOf(misses).item;
    if (kind === 'nemesis' && !demands.nemeses.includes(name)) return [];
    const judges = ({ items }: Run): boolean =>
      items.some((one) => one.kind === kind && one.name === name && isJudged(one));
    const isDue =
      areNemesesDue(runs, demands) || (demands.needsEffects !== 'nowhere' && runsOf(triesIn(misses)) >= ENOUGH.runs);
    const isOverdue = kind === 'nemesis' && isDue && !runs.some(judges);
    const found: Found[] = [];
    for (const scope of scopesOf(misses)) {
      const own = misses.filter(({ run }) => isIn(scope, run));
      const isListed = found.some((wider) => own.every(({ run }) => isIn(wider, run)));
      if (own.length === 0 || isListed || runs.some((run) => isIn(scope, run) && judges(run))) continue;
      const state = isOverdue || isReallyTried(own, demands) ? 'not judged' : 'not tried';
      found.push({ kind, name, state, ...scope, ...reasonOf(own) });
    }
    const others = misses.filter(({ run }) => !run.isAccepted);
    if (found.length > 0 || others.length === 0) return found;
    return { kind, name, state: 'partly judged' as const, ...reasonOf(others) };
  });
}

/** The wider ones come first. */
function scopesOf(misses: readonly Miss[]): readonly Scope[] {
  const workloads = [...new Set(misses.flatMap(({ run }) => run.workload ?? []))];
  const scopes = [{}, ...workloads.map((workload) => ({ workload }))];
  return [...scopes, ...scopes.map((scope) => ({ ...scope, withFaults: true as const }))];
}

const isIn = ({ workload, withFaults }: Scope, run: Run): boolean =>
  (workload === undefined || run.workload === workload) && (!withFaults || run.hasFaults);

function undrawnNemeses(runs: readonly Run[], demands: Demands): readonly Found[] {
  const state = areNemesesDue(runs, demands) ? 'not judged' : 'not tried';
  return demands.nemeses
    .filter((name) => !runs.some(({ items }) => items.some((one) => one.kind === 'nemesis' && one.name === name)))
    .map((name) => ({ kind: 'nemesis', name, state, runs: 0, because: 'No run had a fault of it.', run: null }));
}

/** A workload is judged by a complete run. `all` are the runs of all entries. */
function workloadParts(ofEntry: readonly Run[], all: readonly Run[], demands: Demands): readonly Found[] {
  const { workloads, needsCompleteRun } = demands;
  const hasComplete = (some: readonly Run[]): boolean => some.some((run) => !run.isAccepted && isComplete(run.items));
  const withNemeses = ofEntry.filter(({ items }) => items.some(({ kind }) => kind === 'nemesis'));
  const lacksFaults = needsCompleteRun === 'with faults' && withNemeses.length > 0 && !hasComplete(withNemeses);
  const runs = lacksFaults ? withNemeses : ofEntry;
  const isShared = needsCompleteRun === 'in any entry';
  const lacksCompleteRun = !hasComplete(isShared ? all : runs);
  return workloads.flatMap((name): readonly Found[] => {
    const own = runs.filter(({ workload = name }) => workload === name);
    if (hasComplete(own)) return [];
    const part = { kind: 'workload', name, ...(lacksFaults && { withFaults: true as const }) } as const;
    const misses = own.flatMap((run) => {
      const item = run.items.find((one) => isMissing(one) && one.attempts !== 0) ?? run.items.find(isMissing);
      return item === undefined ? [] : { item, run };
    });
    if (misses.length === 0) return [{ ...part, state: 'not tried', runs: 0, because: 'No run had it.', run: null }];
    const isDue = lacksCompleteRun || (!isShared && isReallyTried(misses, demands));
    return [{ ...part, state: isDue ? 'not judged' : 'not tried', ...reasonOf(misses) }];
  });
}

/** Only for people. Sentences that differ in their numbers count as one reason. */
function reasonOf(all: readonly Miss[]): Pick<Part, 'runs' | 'hasAttempts' | 'because' | 'run'> {
  const tries = triesIn(all);
  const misses = tries.length > 0 ? tries : all;
  const alike = Map.groupBy(misses, ({ item }) => item.because?.replaceAll(/\d+/g, ''));
  const { item, run } = firstOf(firstOf([...alike.values()].sort((a, b) => b.length - a.length)));
  return { runs: runsOf(misses), hasAttempts: tries.length > 0, because: item.because ?? '', run: run.number };
}

const triesIn = (misses: readonly Miss[]): readonly Miss[] => misses.filter(({ item }) => item.attempts !== 0);

/** A run can have several shapes of one nemesis. */
const runsOf = (misses: readonly Miss[]): number => new Set(misses.map(({ run }) => run)).size;

const firstOf = <T>(some: readonly T[]): T => some[0] ?? outOfRange();
