/**
 * Checks one random history with several strategies, and compares their answers with a reference. A strategy is a
 * search with a set of rules, a polynomial algorithm, or the whole checker. The reference is brute force for small
 * histories, and a plain search for larger ones.
 */
import type { Random } from '../../../../harness/core/random.ts';
import type { Operation, Vocabulary } from '../../../../histories/op.ts';
import { precedes } from '../../../../histories/operations.ts';
import type { Algorithm } from '../../../linearizable/algorithms/algorithm.ts';
import { algorithmsOf } from '../../../linearizable/algorithms/index.ts';
import { checkOperations, DEFAULT_SEEDS } from '../../../linearizable/check.ts';
import {
  ALL_RULES,
  type Core,
  type CoreSearch,
  type CoreStatus,
  type HashSeeds,
  type SearchName,
} from '../../../linearizable/core.ts';
import type { Witness } from '../../../linearizable/explanation.ts';
import { Limits } from '../../../linearizable/limits.ts';
import { StatesExhausted } from '../../../linearizable/model-error.ts';
import { PartChecker, type PartCheckerOptions } from '../../../linearizable/part.ts';
import { replay } from '../../../linearizable/replay.ts';
import { StateSpace } from '../../../linearizable/states.ts';
import { tiesOf, timelineOf } from '../../../linearizable/timeline.ts';
import type { AnyModel } from '../../../models/index.ts';
import type { Model } from '../../../models/model.ts';
import type { FuzzCase } from './history.ts';

export interface Cores {
  readonly core: Core;
  /** The instance under test. */
  readonly search: CoreSearch;
  /** Runs the reference search. Its core never has a planted defect. */
  readonly reference: CoreSearch;
}

/** A part of a history for which a strategy gave a wrong answer. */
export interface Difference {
  readonly model: AnyModel;
  readonly strategy: Strategy;
  readonly operations: readonly Operation[];
  readonly expected: Expected;
  readonly answer: Answer;
}

export interface Examination {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** The strategies that decided, once for each part. */
  readonly decided: readonly string[];
  readonly difference: Difference | undefined;
}

export async function examine({ subject, operations, isSmall, random }: FuzzCase, cores: Cores): Promise<Examination> {
  const { model } = subject;
  const strategies = drawStrategies(random, isSmall, model, cores.core);
  const decided: string[] = [];
  let verdict: Examination['verdict'] = 'valid';
  for (const part of partsOf(operations, model)) {
    let expected = expectedVerdict(part, model, cores.reference);
    if (expected === 'illegal') verdict = 'invalid';
    else if (expected === 'unknown' && verdict === 'valid') verdict = 'unknown';
    let isEasy = false;
    for (const strategy of strategies) {
      if (!strategy.isBounded && !isEasy) continue;
      const answer = await strategy.answer(part, model, cores.search);
      if (answer.verdict !== 'undecided') decided.push(strategy.name);
      isEasy ||= strategy === strategies[0] && answer.verdict !== 'undecided';
      if (isWrong(answer, expected)) {
        return { verdict, decided, difference: { model, strategy, operations: part, expected, answer } };
      }
      // If the reference search reached its limit, the strategies must at least agree with each other.
      if (expected === 'unknown' && answer.verdict !== 'undecided' && answer.verdict !== 'error')
        expected = answer.verdict;
    }
  }
  return { verdict, decided, difference: undefined };
}

export function isWrong(answer: Answer, expected: Expected): boolean {
  if (answer.verdict === 'error') return true;
  return answer.verdict !== 'undecided' && expected !== 'unknown' && answer.verdict !== expected;
}

function partsOf(operations: readonly Operation[], model: AnyModel): readonly (readonly Operation[])[] {
  const parts = new Map<string | undefined, Operation[]>();
  for (const operation of operations) {
    const key = model.partition?.(operation);
    const part = parts.get(key);
    if (part) part.push(operation);
    else parts.set(key, [operation]);
  }
  return [...parts.values()];
}

type Answer =
  | { readonly verdict: 'legal' | 'illegal' }
  /** A limit was reached, or the algorithm does not apply. */
  | { readonly verdict: 'undecided' }
  /** An error, which is always a defect. */
  | { readonly verdict: 'error'; readonly because: string };

export interface Strategy {
  /** The same name as in `algorithmNames`: `jit`, `wgl`, `register-zones`. */
  readonly name: string;
  /** The rules of the just-in-time search. 0 for all other strategies. */
  readonly rules: number;
  /** False if the strategy has no limit and might run for a very long time. */
  readonly isBounded: boolean;
  /** Returns the same strategy with other rules. */
  withRules(rules: number): Strategy;
  answer(operations: readonly Operation[], model: AnyModel, core: CoreSearch): Promise<Answer>;
}

const MEMORY_BYTES = 2 ** 28;

function checkerFor(
  operations: readonly Operation[],
  model: AnyModel,
  core: CoreSearch,
  options: Partial<PartCheckerOptions<Vocabulary, unknown>>,
): PartChecker<Vocabulary, unknown> {
  const settings = {
    model,
    core,
    algorithms: [],
    searches: [],
    rules: ALL_RULES,
    seeds: DEFAULT_SEEDS,
    limits: new Limits({}),
    memoryLimitBytes: MEMORY_BYTES,
    onConfigurations: () => {},
  };
  return new PartChecker({ key: undefined, operations }, { ...settings, ...options });
}

/** Searches with each of these budgets in turn, like the rounds of the checker. */
function searchStrategy(search: SearchName, rules: number, seeds: HashSeeds, budgets: readonly number[]): Strategy {
  return {
    name: search,
    rules,
    isBounded: true,
    withRules: (others) => searchStrategy(search, others, seeds, budgets),
    answer: (operations, model, core) =>
      guarded(async () => {
        const checker = checkerFor(operations, model, core, { searches: [search], rules, seeds });
        for (const budget of budgets) {
          const answer = await checker.search(budget);
          if (answer.answer === 'gave-up') {
            if (answer.reason.includes('memory limit')) return { verdict: 'undecided' };
            return { verdict: 'error', because: `gave up: ${answer.reason}` };
          }
          if (answer.answer !== 'out-of-budget') return { verdict: answer.answer };
        }
        return { verdict: 'undecided' };
      }),
  };
}

function algorithmStrategy(algorithm: Algorithm<Vocabulary>): Strategy {
  return {
    name: algorithm.name,
    ...withoutRules(() => algorithmStrategy(algorithm)),
    isBounded: true,
    answer: (operations, model, core) =>
      guarded(async () => {
        const checker = checkerFor(operations, model, core, { algorithms: [algorithm] });
        const answer = checker.decideByAlgorithm();
        if (answer === undefined || answer.answer === 'out-of-budget') throw new Error('an algorithm answers at once');
        return { verdict: answer.answer === 'gave-up' ? 'undecided' : answer.answer };
      }),
  };
}

/**
 * The whole checker, as users call it. Its only limit is time, and a case must not depend on time, so it only runs on
 * parts that the first strategy decided. For small histories, the witness is checked too.
 */
function checkerStrategy(core: Core, explain: boolean): Strategy {
  return {
    name: 'auto',
    ...withoutRules(() => checkerStrategy(core, explain)),
    isBounded: false,
    answer: (operations, model, search) =>
      guarded(async () => {
        const result = await checkOperations(operations, model, { core, explain, needsEvidence: false });
        if (result.valid === 'unknown') {
          if (isRefused(operations, model)) return { verdict: 'undecided' };
          return { verdict: 'error', because: `gave up: ${result.because}` };
        }
        if (result.valid) return { verdict: 'legal' };
        const problem = explain && witnessProblem(result.witness, operations, model, search);
        return problem ? { verdict: 'error', because: problem } : { verdict: 'illegal' };
      }),
  };
}

/** Whether the checker refuses to judge these operations, for example because transactions wrote a value twice. */
export function isRefused<V extends Vocabulary, S>(operations: readonly Operation<V>[], model: Model<V, S>): boolean {
  return algorithmsOf(model).some((algorithm) => {
    const decision = algorithm.decide(operations);
    return decision.decision === 'undecided' && decision.isFinal === true;
  });
}

const withoutRules = (again: () => Strategy): Pick<Strategy, 'rules' | 'withRules'> => ({ rules: 0, withRules: again });

/**
 * The witness of a small history must be minimal, illegal by itself, and contain the blocked operation. Returns what is
 * wrong with it, or undefined.
 */
function witnessProblem(
  { minimal, operations: shown, blocked }: Witness,
  operations: readonly Operation[],
  model: AnyModel,
  core: CoreSearch,
): string | undefined {
  if (!minimal) return 'the witness is not minimal';
  const ids = new Set(shown.map(({ id }) => id));
  if (!ids.has(blocked)) return `the witness ${[...ids]} lacks operation ${blocked}, which it blames`;
  const alone = operations.filter(({ id }) => ids.has(id));
  return expectedVerdict(alone, model, core) === 'legal' ? `the witness ${[...ids]} is legal by itself` : undefined;
}

/** Returns the strategies for one case, some of them random. The first one is the search with all rules. */
function drawStrategies(random: Random, isSmall: boolean, model: AnyModel, core: Core): Strategy[] {
  const lastBudget = isSmall ? Infinity : MEDIUM_BUDGET;
  const budgets = random.chance(SHARE_OF_ROUNDS)
    ? [random.between(1, 4), random.between(4, 30), lastBudget]
    : [lastBudget];
  const strategies = [
    searchStrategy('jit', ALL_RULES, seedsOf(random), budgets),
    searchStrategy('jit', random.int(ALL_RULES + 1), seedsOf(random), budgets),
    ...algorithmsOf(model).map(algorithmStrategy),
  ];
  if (isSmall && random.chance(SHARE_OF_WGL)) strategies.push(searchStrategy('wgl', 0, seedsOf(random), budgets));
  if (random.chance(SHARE_OF_CHECKER)) strategies.push(checkerStrategy(core, isSmall));
  strategies.push(searchStrategy('lazy', 0, seedsOf(random), budgets));
  return strategies;
}

const MEDIUM_BUDGET = 3_000;
const SHARE_OF_ROUNDS = 0.1;
const SHARE_OF_WGL = 0.2;
const SHARE_OF_CHECKER = 0.03;
const SHARE_OF_COLLISIONS = 0.1;

/** Sometimes the first hash is so short that it collides. The second one must then prevent a wrong verdict. */
function seedsOf(random: Random): HashSeeds {
  const fingerprintBits = random.chance(SHARE_OF_COLLISIONS) ? random.between(1, 6) : 64;
  return [
    { seed: random.int(2 ** 31), fingerprintBits },
    { seed: random.int(2 ** 31), fingerprintBits: 64 },
  ];
}

async function guarded(answer: () => Promise<Answer>): Promise<Answer> {
  try {
    return await answer();
  } catch (error) {
    return { verdict: 'error', because: error instanceof Error ? `${error.name}: ${error.message}` : String(error) };
  }
}

type Expected = 'legal' | 'illegal' | 'unknown';

/** Maximum number of operations for brute force. */
const MAX_BRUTE_FORCE_OPERATIONS = 8;

export function expectedVerdict(operations: readonly Operation[], model: AnyModel, core: CoreSearch): Expected {
  return operations.length <= MAX_BRUTE_FORCE_OPERATIONS
    ? bruteForce(operations, model)
    : plainSearch(operations, model, core);
}

/** The remaining operations are bits of `left`. `before` has the operations that precede each operation. */
function bruteForce(operations: readonly Operation[], model: AnyModel): Expected {
  let completed = 0;
  const before = operations.map((operation, i) => {
    if (operation.outcome === 'ok') completed |= 1 << i;
    return operations.reduce((bits, other, j) => (precedes(other, operation) ? bits | (1 << j) : bits), 0);
  });
  const place = (left: number, state: unknown): boolean => {
    if ((left & completed) === 0) return true;
    return operations.some((operation, i) => {
      if ((left & (1 << i)) === 0 || (left & (before[i] ?? 0)) !== 0) return false;
      return model.step(state, operation).some((next) => place(left & ~(1 << i), next));
    });
  };
  return place((1 << operations.length) - 1, model.init(operations[0])) ? 'legal' : 'illegal';
}

const STEPS = 10_000;
const SEEDS: HashSeeds = [
  { seed: 3, fingerprintBits: 64 },
  { seed: 4, fingerprintBits: 64 },
];
const REFERENCE_MEMORY_BYTES = 2 ** 27;

function plainSearch(operations: readonly Operation[], model: AnyModel, core: CoreSearch): Expected {
  const { name, summary, fs, init, step, key, describe } = model;
  const space = new StateSpace({ name, summary, fs, init, step, key, describe }, REFERENCE_MEMORY_BYTES, operations);
  const classes = Int32Array.from(operations, (operation) => space.classOf(operation));
  const classTable = new Int32Array(4 * space.classCount);
  const { events } = timelineOf(operations);
  const ties = tiesOf(operations);
  const history = { events, classes, classTable, namedStates: space.setCount, ties };
  const transition = (state: number, operationClass: number): number => space.transition(state, operationClass);
  if (!core.prepare('wgl', history, transition, REFERENCE_MEMORY_BYTES)) return 'unknown';
  core.start(space.initial, 0, SEEDS);
  const status = statusOf(core);
  if (status === 'refuted') return 'illegal';
  if (status !== 'ok') return 'unknown';
  replay(operations, core.placed(), model, { ties });
  return 'legal';
}

function statusOf(core: CoreSearch): CoreStatus {
  try {
    return core.run(STEPS);
  } catch (error) {
    if (error instanceof StatesExhausted) return 'out-of-memory';
    throw error;
  }
}
