/** Prepares a campaign for `decide`: the checklist of each recorded run, and what each entry demands. It decides nothing. */

import type { Item } from '../../checkers/checker.ts';
import { isAdversary, meansFor } from '../../nemesis/adversary/index.ts';
import { nemesesFor } from '../../nemesis/adversary/means.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { nemeses as builtIn, type NemesisFamilies, traitsOf } from '../../nemesis/index.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { crashed, undecided } from '../runner/verdict/checklist.ts';
import type { Checklist } from '../runner/verdict/decide.ts';
import { type Demands, MANY_RUNS } from '../runner/verdict/parts.ts';
import type { Campaign } from './campaign.ts';
import { fitsCluster } from './draws/index.ts';
import { type Entry, isFixed, testsCorrectSystem } from './entry.ts';
import { heldItem, type RunRecord } from './record.ts';

/** A system may have no disk or no clock. So a nemesis that the user has not named counts only in a long campaign. */
export const demandsOf = ({ entries, shard }: Campaign, runs: number): readonly Demands[] =>
  entries.map((entry) => ({
    workloads: testsCorrectSystem(entry) ? entry.workloads : [],
    nemeses: testsCorrectSystem(entry) ? demandedNemeses(entry) : [],
    needsEffects: isFixed(entry, 'nemeses') ? 'in each workload' : runs >= MANY_RUNS ? 'in some run' : 'nowhere',
    needsCompleteRun: shard.of > 1 ? 'in any entry' : 'in this entry',
    hasRealPrograms: kindOfRun(entry).hasRealPrograms,
  }));

/** A combination such as `compound` has no first run, so hundreds of runs can go by without it. Its parts are demanded. */
function demandedNemeses(entry: Entry): readonly string[] {
  const wanted = wantedNemeses(entry);
  if (isFixed(entry, 'nemeses')) return wanted;
  const effective = wanted.filter((name) => !traitsOf(name).mayFindNothing);
  const families: NemesisFamilies = builtIn;
  const simple = effective.filter((name) => !families[name]?.isCombination);
  return simple.length > 0 ? simple : effective;
}

/** The nemeses that the user has named, or else the families to draw from. A single node has no links to disturb. */
export function wantedNemeses(entry: Entry): readonly string[] {
  const { nemeses, nodes } = entry;
  if (isFixed(entry, 'nemeses')) return nemeses;
  const isAlone = ('choices' in nodes ? Math.max(...nodes.choices) : nodes.high) === 1;
  const fitsOneNode = (family: string): boolean => !traitsOf(family).hitsOnlyMessages && fitsCluster(entry, family, 1);
  return [...new Set(nemeses.map(familyOf))].filter((family) => !isAlone || fitsOneNode(family));
}

/** `ofInvalid` is the role of the runs with a violation. */
export function checklistsOf(
  { entries }: Campaign,
  records: readonly RunRecord[],
  ofInvalid: 'drawn' | 'accepted',
): readonly Checklist[] {
  const wanted = entries.map(wantedNemeses);
  return records.map((record) => {
    const { entry, number, workload, bug, outcome } = record;
    const items = withWantedNames(itemsOf(record), wanted[entry] ?? []);
    if (bug !== null) return { role: 'planted', items };
    const role =
      outcome !== 'invalid' || ofInvalid === 'drawn' ? 'drawn' : hasOnlyRaces(record) ? 'accepted races' : 'accepted';
    return { role, items, drawn: { entry, number, workload } };
  });
}

const hasOnlyRaces = ({ cause, circumstances }: RunRecord): boolean =>
  [cause, ...(circumstances?.others ?? [])].every((failure) => failure?.race !== undefined);

function itemsOf({ held, notHeld = [], outcome, cause, bit }: RunRecord): readonly Item[] {
  if (held !== undefined) return [...held.map(heldItem), ...notHeld];
  // Without a checklist, as after a crash, the outcome stands for the whole run.
  const { checker: name = 'run', because = 'A checker had nothing to judge.' } = cause ?? {};
  const whole: { readonly [one in typeof outcome]: Item } = {
    valid: { kind: 'check', name, state: 'held' },
    invalid: { kind: 'check', name, state: 'broken' },
    idle: { kind: 'check', name, state: 'nothing to judge', because, attempts: 0 },
    unknown: undecided(name, because),
    crashed: crashed(because),
  };
  return [whole[outcome], ...bit.map((family): Item => ({ kind: 'nemesis', name: family, state: 'held' }))];
}

/** Lists each nemesis of a run under the wanted names for which it was drawn. */
export const withWantedNames = (items: readonly Item[], wanted: readonly string[]): readonly Item[] =>
  items.flatMap((item) => {
    const names = item.kind === 'nemesis' ? wantedNamesOf(item.name, wanted) : [];
    return names.length === 0 ? item : names.map((name) => ({ ...item, name }));
  });

/** `partition:ring` is drawn for `partition`, `crash:kill` for `kill`, and `adversary:kill+steps=900` for `adversary:kill`. */
function wantedNamesOf(name: string, wanted: readonly string[]): readonly string[] {
  const family = familyOf(name);
  const { sharpens, lastsWholeRun } = traitsOf(name);
  const ordinary = lastsWholeRun ? undefined : sharpens?.[name.slice(family.length + 1)];
  const names = [name.replace(/\+turn=\d+$/, ''), family, ordinary, ordinary && familyOf(ordinary)];
  const direct = wanted.filter((one) => names.includes(one) || (isAdversary(one) && showsEffectOf(name, one)));
  // Trials are drawn in other orders, and a record without a checklist has only families.
  const isVague = direct.length === 0 && (name === family || !isAdversary(name));
  return isVague ? wanted.filter((one) => familyOf(one) === family) : direct;
}

/** One drawn adversary has the means of all named nemeses, so its kills say nothing about `adversary:partition`. */
function showsEffectOf(name: string, adversary: string): boolean {
  const means = meansFor(adversary);
  if (!isAdversary(name)) return nemesesFor(means).some((one) => one.name === name);
  const drawn = meansFor(name);
  // It holds and repeats messages by itself, so no other nemesis can show that.
  const hitsMessages = drawn.some((one) => means.includes(one) && nemesesFor([one]).length === 0);
  return hitsMessages || drawn.every((one) => means.includes(one));
}
