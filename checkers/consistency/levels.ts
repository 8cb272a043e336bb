/**
 * The consistency levels for histories of registers, which of them imply others, and the verdict about them.
 * Linearizability and coherence are checked per key. Sequential and causal consistency must be checked for the whole
 * history, because each key alone can be sequentially consistent although all keys together are not. A history can have
 * several strongest levels, because some levels do not imply each other.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Evidence, Verdict } from '../checker.ts';
import { unknown } from '../unknown.ts';
import { invalid, shownAs, withMore } from '../violation.ts';
import type { Answer } from './findings.ts';

interface Level {
  /** Completes "The history is ...". */
  readonly words: string;
  /** A sentence for people. */
  readonly means: string;
  readonly implies: readonly string[];
}

/** All levels. A level comes after those that imply it. */
export const levels = {
  linearizable: {
    words: 'linearizable',
    means: 'Each operation took effect at one instant between its call and its return.',
    implies: ['sequential'],
  },
  sequential: {
    words: 'sequentially consistent',
    means: 'All operations fit into one order that keeps the order of each session, but not real time.',
    implies: ['causal-memory', 'causal-convergence'],
  },
  'causal-memory': {
    words: 'a causal memory',
    means: 'For each session there is one order of the writes that explains its reads, with causes before effects.',
    implies: ['causal', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads'],
  },
  'causal-convergence': {
    words: 'causally convergent',
    means: 'All sessions share one order of the writes, and read the last one of those that they causally depend on.',
    // If all operations are sorted by that order, with each read after its source, the operations on each key are in
    // session order.
    implies: ['causal', 'coherent', 'monotonic-writes', 'writes-follow-reads'],
  },
  coherent: {
    words: 'coherent',
    means: 'The operations on each key, by themselves, fit into one order that keeps the order of each session.',
    implies: ['read-your-writes', 'monotonic-reads'],
  },
  causal: {
    words: 'causally consistent',
    means: 'No read returned a value that had been overwritten by a write that it causally depends on.',
    implies: ['read-your-writes'],
  },
  'writes-follow-reads': {
    words: 'writes-follow-reads consistent',
    means: 'A session that saw a write also sees what its writer had read before it.',
    implies: [],
  },
  'monotonic-writes': {
    words: 'monotonic-write consistent',
    means: 'A session that saw a write also sees the earlier writes of the same writer.',
    implies: [],
  },
  'monotonic-reads': {
    words: 'monotonic-read consistent',
    means: 'No session read an older value than it had read before.',
    implies: [],
  },
  'read-your-writes': {
    words: 'read-your-writes consistent',
    means: 'No session read an older value than it had written before.',
    implies: [],
  },
} as const satisfies { readonly [name: string]: Level };

/** The name of a consistency level of registers. */
export type LevelName = keyof typeof levels;
/** The names of the consistency levels of registers. */
export const levelNames = Object.keys(levels) as LevelName[];

/** Its violation is shown if no level holds. */
const WEAKEST: LevelName = 'read-your-writes';

export type Answers = { readonly [name in LevelName]: Answer };

/** All levels that a level implies, including itself. */
export function impliedBy(name: LevelName): ReadonlySet<LevelName> {
  const implied = new Set<LevelName>([name]);
  for (const one of implied) for (const weaker of levels[one].implies) implied.add(weaker);
  return implied;
}

/** Adds the answers that follow from others: implied levels hold, and a level fails if one that it implies fails. */
export function completed(answers: Answers): Answers {
  const complete: { [name in LevelName]: Answer } = { ...answers };
  for (const strong of levelNames) {
    for (const weak of impliedBy(strong)) {
      if (complete[strong].valid === true && complete[weak].valid === 'unknown') complete[weak] = { valid: true };
    }
  }
  for (const strong of levelNames) {
    const broken = [...impliedBy(strong)].map((weak) => complete[weak]).find(({ valid }) => valid === false);
    if (complete[strong].valid === 'unknown' && broken) complete[strong] = broken;
  }
  return complete;
}

/** The levels that hold and are not implied by another one that holds. */
function strongestOf(answers: Answers): readonly LevelName[] {
  return strongestAmong(levelNames.filter((name) => answers[name].valid === true));
}

export function strongestAmong(present: readonly LevelName[]): readonly LevelName[] {
  return present.filter((name) => !present.some((other) => other !== name && impliedBy(other).has(name)));
}

/**
 * Turns the answers for all levels into a verdict: the strongest level that holds, and a sentence about the first that
 * does not. If a required level is violated, the verdict is invalid, with the operations that prove it. Without one, some
 * level has to hold.
 */
export function verdictOf(answers: Answers, operations: number, atLeast: LevelName | undefined): Verdict {
  const strongest = strongestOf(answers);
  const evidence: Evidence = {
    ...(atLeast === undefined ? {} : { atLeast }),
    strongest: strongest.length === 0 ? 'none' : strongest.join(' + '),
    levels: Object.fromEntries(levelNames.map((name) => [name, answers[name].valid])),
    says: summaryOf(answers, strongest),
    undecided: Object.fromEntries(
      levelNames.flatMap((name) => {
        const answer = answers[name];
        return answer.valid === 'unknown' ? [[name, answer.because]] : [];
      }),
    ),
    operations,
  };
  const level = atLeast ?? strongest[0] ?? levelNames.findLast((name) => answers[name].valid === 'unknown') ?? WEAKEST;
  const required = answers[level];
  if (required.valid === true) return { valid: true, evidence };
  if (required.valid === 'unknown') {
    const because = `It is unknown whether the history is ${levels[level].words}: ${required.because}.`;
    return { ...unknown(because), evidence };
  }
  const { because, pattern, operations: shown, isPartial, found } = required.reason;
  const last = shown.at(-1);
  const violation = invalid(found?.kind ?? `not-${level}`, `Not ${levels[level].words}: ${because}`, {
    details: found?.details ?? [levels[level].means],
    operations: found?.operations ?? shown.map((one) => shownAs(one, one === last ? 'culprit' : 'evidence', one.text)),
    facts: { ...found?.facts, level, pattern, minimal: !isPartial },
  });
  return {
    ...withMore(violation, describeHeld(strongest)),
    witness: { level, pattern, minimal: !isPartial, operations: shown as readonly Json[] },
    evidence,
  };
}

/** The levels that a history has according to a stored verdict of this checker; undefined for other verdicts. */
export function heldLevels(verdict: Verdict | undefined): readonly LevelName[] | undefined {
  const reported = verdict?.evidence?.levels;
  if (typeof reported !== 'object' || reported === null) return undefined;
  return levelNames.filter((name) => Reflect.get(reported, name) === true);
}

/** "Not linearizable: ... The history is sequentially consistent." The reason stands beside the weakest violated level. */
function summaryOf(answers: Answers, strongest: readonly LevelName[]): string {
  for (const name of levelNames.toReversed()) {
    const answer = answers[name];
    if (answer.valid !== false) continue;
    return `Not ${levels[name].words}: ${answer.reason.because} ${describeHeld(strongest)}`;
  }
  return describeHeld(strongest);
}

function describeHeld(strongest: readonly LevelName[]): string {
  if (strongest.length === 0) return 'No level of consistency was shown to hold.';
  // A stale read can stand beside this level: the value is older in real time, but not in the order that one client saw.
  const scope = strongest.includes('monotonic-reads')
    ? ' Monotonic reads hold for each client by itself, which may see writes in another order than that of real time.'
    : '';
  return `The history is ${listLevels(strongest)}.${scope}`;
}

/** "coherent and causally consistent"; an empty text for no level. */
export function listLevels(names: readonly LevelName[]): string {
  const words = names.map((name) => levels[name].words);
  const last = words.pop() ?? '';
  return words.length === 0 ? last : `${words.join(', ')} and ${last}`;
}
