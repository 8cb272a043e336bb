/**
 * The field `when` in the file of a bug: what a failing run must have, so that the acceptance covers it. This file compares,
 * proposes and widens conditions, and runs nothing.
 */

import { POWER, RESTART, withRestart } from '../../../nemesis/decisions/fault-class.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Target } from '../../../targets/target.ts';
import { joinNames } from '../../core/wording.ts';
import { isSameSymptom, type Symptom, TOLERANCES, type Tolerance } from '../../runner/bug/symptom.ts';
import { situationOfLog } from '../../runner/watchers/node-logs.ts';
import { faultsAmong, type Identity, racesAmong } from './identity.ts';

/** A violation that an acceptance names. */
export type Named = {
  /** The checker and the kind of the violation: `invariants: leader-completeness`. */
  readonly rule: string;
  /** The error of a node with its frames, or the identity of a race. Left out: any place. */
  readonly place?: string;
};

/** A run must have its rule and place, and meet all other parts. */
export interface Condition extends Named {
  /** The further violations that a covered run may have. Any other one makes the night red. */
  readonly also?: readonly Named[];
  /** The frames that follow those of the place, because two assertions can fail in the same helpers. */
  readonly callers?: readonly string[];
  /** If the run has failed after episodes, one of them had these requests. */
  readonly requests?: readonly string[];
  /** For each setting, the values that are covered. */
  readonly settings: { readonly [name: string]: Covered };
  /** Classes of faults. */
  readonly faults: readonly string[];
  readonly reached: readonly string[];
  /** Each text is part of a line that a node has logged. */
  readonly log: readonly string[];
}

type Value = Settings[string];
export type Covered = readonly Value[] | { readonly not: Value };

const isCovered = (covered: Covered, value: Value | undefined): boolean =>
  'not' in covered ? covered.not !== value : covered.some((one) => one === value);

const coveredText = (covered: Covered): string =>
  'not' in covered ? `other than ${covered.not}` : covered.join(' or ');

/** Undefined if that is every value. */
function eitherOf(one: Covered, other: Covered): Covered | undefined {
  if ('not' in one) return isCovered(other, one.not) ? undefined : one;
  return 'not' in other ? eitherOf(other, one) : [...new Set([...one, ...other])];
}

/** What a failing run had, beside its rule and place. */
export interface Facts {
  readonly settings: Settings;
  readonly faults: readonly string[];
  /** A node can also restart without a kill, for example after errors of its disk. */
  readonly hasRestart?: boolean;
  readonly requests: readonly string[];
  readonly situations: readonly string[];
  /** Those of a crash. */
  readonly callers?: readonly string[] | undefined;
}

/** A condition is about what has happened to the nodes, whichever nemesis has caused it. */
const effectsOn = ({ faults, hasRestart }: Facts) => ({ faults: hasRestart ? [...faults, RESTART] : faults });

export const ruleOf = ({ checker, kind, standstill }: Symptom): string =>
  `${checker}: ${kind}${standstill === undefined ? '' : ` (${standstill})`}`;
export const placeOf = ({ site, race }: Symptom): string | undefined => race ?? site;

export function namedOf(symptom: Symptom): Named {
  const place = placeOf(symptom);
  return { rule: ruleOf(symptom), ...(place !== undefined && { place }) };
}

export const namedText = ({ rule, place }: Named): string => `"${rule}"${place === undefined ? '' : ` at "${place}"`}`;

export function withAlso(condition: Condition, more: readonly Named[]): Condition {
  const all = Map.groupBy([...(condition.also ?? []), ...more], namedText);
  all.delete(namedText(condition));
  const also = [...all.values()].flatMap((same) => same.slice(0, 1));
  return also.length === 0 ? condition : { ...condition, also };
}

export const beginsWith = (callers: readonly string[] = [], wanted: readonly string[] = []): boolean =>
  wanted.every((frame, at) => callers[at] === frame);

/** One mistake can be reached on several paths, which share their innermost frames. */
function commonCallers(all: readonly Pick<Facts, 'callers'>[]): Pick<Condition, 'callers'> {
  const first = all[0]?.callers ?? [];
  const end = first.findIndex((frame, at) => all.some(({ callers }) => callers?.[at] !== frame));
  const callers = end < 0 ? first : first.slice(0, end);
  return callers.length === 0 ? {} : { callers };
}

/** The form that `ruleOf` writes. */
const RULE = /^(.*): (.*?)(?: \((.*)\))?$/;

/** A condition without a place, or without a kind of standstill, covers all. */
export function hasRuleAndPlace(
  { rule, place }: Named,
  symptom: Symptom,
  tolerance: Tolerance = TOLERANCES.acceptance,
): boolean {
  const [, checker = '', kind = '', standstill] = RULE.exec(rule) ?? [];
  const where = place !== undefined && (symptom.race === undefined ? { site: place } : { race: place });
  return isSameSymptom({ checker, kind, ...(standstill && { standstill }), ...where }, symptom, tolerance);
}

/** A run under random load does not say which requests have raced. */
export const mayBeSameRequests = (some: readonly string[], others: readonly string[]): boolean =>
  some.length === 0 || others.length === 0 || some.some((one) => others.includes(one));

interface Part {
  readonly text: string;
  isMet(run: Facts): boolean;
}

function partsOf({ callers = [], requests = [], settings, faults, reached, log }: Condition): readonly Part[] {
  const part = (text: string, isMet: Part['isMet']): Part => ({ text, isMet });
  const ofRequests = part(`the requests ${requests.join(', or ')}`, (run) => mayBeSameRequests(requests, run.requests));
  const ofCallers = part(`the callers ${callers.join(', ')}`, (run) => beginsWith(run.callers, callers));
  return [
    ...(callers.length === 0 ? [] : [ofCallers]),
    ...(requests.length === 0 ? [] : [ofRequests]),
    ...faults.map((fault) => part(fault, (run) => effectsOn(run).faults.includes(fault))),
    ...Object.entries(settings).map(([name, values]) =>
      part(`${name} ${coveredText(values)}`, (run) => isCovered(values, run.settings[name])),
    ),
    ...marksOf({ reached, log }).map(({ text, situation }) => part(text, (run) => run.situations.includes(situation))),
  ];
}

type Marks = Pick<Condition, 'reached' | 'log'>;

/** The parts that only the owner of the system can state. */
export const marksOf = ({ reached, log }: Marks): readonly { readonly text: string; readonly situation: string }[] => [
  ...reached.map((situation) => ({ text: `the situation "${situation}"`, situation })),
  ...log.map((line) => ({ text: `the log line "${line}"`, situation: situationOfLog(line) })),
];

/** The parts that the run does not meet, in words. */
export const lacksOf = (condition: Condition, run: Facts): readonly string[] =>
  partsOf(condition).flatMap(({ text, isMet }) => (isMet(run) ? [] : text));

export const partTexts = (condition: Condition): readonly string[] => partsOf(condition).map(({ text }) => text);

/** `each run that breaks "invariants: log-matching", and has a restart` */
export function conditionText(condition: Condition): string {
  const [{ also = [] }, parts] = [condition, partTexts(condition)];
  const has = parts.length === 0 ? '' : `, and has ${joinNames(parts)}`;
  const further = also.length === 0 ? '' : `. Such a run may also break ${joinNames(also.map(namedText))}`;
  return `each run that breaks ${namedText(condition)}${has}${further}`;
}

export function commonFaults(all: readonly Pick<Facts, 'faults'>[]): readonly string[] {
  const [first = [], ...others] = all.map(({ faults }) => withRestart(faults));
  const common = first.filter((fault) => others.every((faults) => faults.includes(fault)));
  return common.filter((fault) => fault !== RESTART || !common.includes(POWER)).sort();
}

/** What the finding needs, as far as all these runs had it, so that each of them is covered. `stated` are earlier conditions. */
export function proposal(
  identity: Identity,
  runs: readonly Facts[],
  declared: Target['settings'] = {},
  stated: readonly Marks[] = [],
): Condition {
  const { needs = [], settings = {}, race } = identity;
  const requests = race === undefined ? racesAmong(needs) : [];
  const isEverywhere = (situation: string): boolean => runs.every(({ situations }) => situations.includes(situation));
  // Shrinking has only shown that the default passes. A bug at a snapshot every 20 entries also shows with every 5.
  const shared = Object.entries(settings).flatMap(([name, value]) => {
    const fallback = declared[name]?.fallback;
    const covered: Covered = typeof fallback === 'number' ? { not: fallback } : [value];
    return runs.every((run) => isCovered(covered, run.settings[name])) ? [[name, covered] as const] : [];
  });
  return {
    ...namedOf(identity),
    ...commonCallers(runs),
    ...(requests.length > 0 && runs.every((run) => mayBeSameRequests(requests, run.requests)) && { requests }),
    settings: Object.fromEntries(shared),
    faults: commonFaults([{ faults: faultsAmong(needs) }, ...runs.map(effectsOn)]),
    reached: [...new Set(stated.flatMap(({ reached }) => reached))].filter(isEverywhere),
    log: [...new Set(stated.flatMap(({ log }) => log))].filter((line) => isEverywhere(situationOfLog(line))),
  };
}

/** The narrowest condition that covers the runs of both. It has the rule and place of the first. */
export function widened({ rule, place, requests, also = [], ...one }: Condition, other: Condition): Condition {
  const settings = Object.entries(one.settings).flatMap(([name, values]) => {
    const more = other.settings[name];
    const either = more && eitherOf(values, more);
    return either === undefined ? [] : [[name, either]];
  });
  const wider = {
    rule,
    ...(place !== undefined && other.place !== undefined && { place }),
    ...commonCallers([one, other]),
    ...(requests && other.requests && { requests: [...new Set([...requests, ...other.requests])] }),
    settings: Object.fromEntries(settings),
    faults: commonFaults([one, other]),
    reached: one.reached.filter((name) => other.reached.includes(name)),
    log: one.log.filter((line) => other.log.includes(line)),
  };
  return withAlso(wider, [...also, ...(other.also ?? [])]);
}

interface WithCondition {
  readonly identity: Identity;
  readonly when?: Condition | undefined;
}

/** A file without `when` has only its needs. */
export const conditionOf = ({ when, identity }: WithCondition): Condition => when ?? proposal(identity, []);

/** What the runs must record for these bugs. */
export interface Watched {
  readonly logs: readonly string[];
  readonly situations: readonly string[];
}

export function watchedBy(bugs: readonly WithCondition[]): Watched {
  const all = bugs.map(conditionOf);
  return { logs: all.flatMap(({ log }) => log), situations: all.flatMap(marksOf).map(({ situation }) => situation) };
}
