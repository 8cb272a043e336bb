/**
 * After the first illegal key of a register, looks at a few more. Keys are checked in the order of their first operation,
 * so another one may have gone wrong much earlier. Within the time limit, all limits count work, and none of this changes the verdict.
 */
import { number } from '../../harness/core/wording.ts';
import type { Vocabulary } from '../../histories/op.ts';
import { isBuiltIn } from '../models/index.ts';
import type { Explanation, Part } from './explanation.ts';
import { violationOf } from './kinds/index.ts';
import { Limits } from './limits.ts';
import { PartChecker, type PartCheckerOptions } from './part.ts';

const REGISTERS = new Set(['register', 'cas-register', 'kv']);
/** In all further keys together, so that the check of a large history takes no longer. */
const MAX_OPERATIONS = 5_000;
const CONFIGURATIONS_PER_OPERATION = 10;

interface Illegal<V extends Vocabulary> {
  readonly part: Part<V>;
  readonly why: Explanation;
}

/** The keys that are not known to be legal. */
export interface OpenKeys<V extends Vocabulary> {
  /** Those that can still be checked. */
  readonly parts: Iterable<Part<V>>;
  /** With those that were given up. */
  readonly count: number;
  /** The number of all keys of the history. */
  readonly total: number;
}

/** The violation that shows first, with the number of illegal keys. */
export async function earliestViolation<V extends Vocabulary, S>(
  first: Illegal<V>,
  open: OpenKeys<V>,
  options: PartCheckerOptions<V, S>,
): Promise<ReturnType<typeof violationOf>> {
  const { model } = options;
  const own = violationOf(first.why, first.part.operations, model);
  if (!isBuiltIn(model) || !REGISTERS.has((model.begins?.as ?? model).name)) return own;
  const { earliest, illegal, decided } = await lookAt(open.parts, options);
  if (illegal === 0) return own;
  const isEarlier = earliest !== undefined && endOf(earliest) < endOf(first);
  const shown = isEarlier ? violationOf(earliest.why, earliest.part.operations, model) : own;
  const isAll = decided === open.count;
  const { details, facts, kind } = shown.finding;
  const size = `${isAll ? '' : 'At least '}${number(illegal + 1)} of ${number(open.total)} keys have a violation.`;
  // A stored reproduction may have the kind of the first key.
  const other = kind !== own.finding.kind && { laterKind: own.finding.kind };
  return {
    ...shown,
    ...(details.length > 0 && shown.because.endsWith(details.join(' ')) && { because: `${shown.because} ${size}` }),
    finding: {
      ...shown.finding,
      details: [...details, size],
      facts: { ...facts, ...(isAll && { failingKeys: illegal + 1 }), ...other },
    },
  };
}

/** Only the key whose refutation ends first is explained in full. */
async function lookAt<V extends Vocabulary, S>(parts: Iterable<Part<V>>, given: PartCheckerOptions<V, S>) {
  const options = {
    ...given,
    limits: new Limits({ timeLimitMs: given.limits.remainingMs }),
    onConfigurations: () => {},
  };
  let best: { readonly end: number; explain(): Promise<Illegal<V>> } | undefined;
  let [illegal, decided, operations] = [0, 0, 0];
  for (const part of parts) {
    operations += part.operations.length;
    if (operations > MAX_OPERATIONS) break;
    const checker = new PartChecker(part, options);
    const budget = CONFIGURATIONS_PER_OPERATION * part.operations.length;
    const answer = checker.decideByAlgorithm() ?? (await checker.search(budget));
    if (answer.answer === 'legal' || answer.answer === 'illegal') decided++;
    if (answer.answer !== 'illegal') continue;
    illegal++;
    const end = endOf({ part, why: await checker.explain(answer, false) });
    if (best === undefined || end < best.end)
      best = { end, explain: async () => ({ part, why: await checker.explain(answer) }) };
  }
  return { earliest: await best?.explain(), illegal, decided };
}

/** When the operation returned that no legal order contains. */
const endOf = <V extends Vocabulary>({ part, why }: Illegal<V>): number =>
  part.operations.find(({ id }) => id === why.witness.blocked)?.return ?? Number.POSITIVE_INFINITY;
