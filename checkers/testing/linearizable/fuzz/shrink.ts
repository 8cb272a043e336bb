/**
 * Reduces a history with a wrong answer to a small one that also has a wrong answer. Removes operations, shortens
 * intervals, replaces values by simpler ones, and switches off rules of the search. The small history may show another
 * defect than the original one.
 */
import type { Operation } from '../../../../histories/op.ts';
import { ALL_RULES, RULES } from '../../../linearizable/core.ts';
import { type Cores, type Difference, expectedVerdict, isWrong, type Strategy } from './examine.ts';
import { inRecordedOrder, isRecorded, isSequential } from './history.ts';

type Operations = readonly Operation[];

export async function shrink(found: Difference, cores: Cores): Promise<Difference> {
  let best = found;
  const { model } = found;

  const stillWrong = async (strategy: Strategy, given: Operations): Promise<boolean> => {
    if (!isSequential(given)) return false;
    const operations = isRecorded(given) ? inRecordedOrder(given) : given;
    const expected = expectedVerdict(operations, model, cores.reference);
    const answer = await strategy.answer(operations, model, cores.search);
    if (!isWrong(answer, expected)) return false;
    best = { model, strategy, operations, expected, answer };
    return true;
  };
  /** Keeps the first candidate that still gets a wrong answer. Returns false if none does. */
  const tryCandidates = async (candidates: Iterable<Operations>): Promise<boolean> => {
    for (const operations of candidates) if (await stillWrong(best.strategy, operations)) return true;
    return false;
  };

  /**
   * Removes ranges of operations, beginning with half of them, because most operations of a medium history are
   * irrelevant.
   */
  const removeOperations = async (): Promise<boolean> => {
    const before = best.operations.length;
    for (let size = before >> 1; size >= 1; size >>= 1) {
      for (let from = 0; from < best.operations.length;) {
        const rest = [...best.operations.slice(0, from), ...best.operations.slice(from + size)];
        if (!(await stillWrong(best.strategy, rest))) from += size;
      }
    }
    return best.operations.length < before;
  };

  for (let smaller = true; smaller;) {
    smaller = await removeOperations();
    for (const step of STEPS) while (await tryCandidates(step(best.operations))) smaller = true;
  }
  for (let rule = 1; rule <= ALL_RULES; rule <<= 1) {
    if (best.strategy.rules & rule)
      await stillWrong(best.strategy.withRules(best.strategy.rules & ~rule), best.operations);
  }
  return best;
}

const STEPS: readonly ((operations: Operations) => Iterable<Operations>)[] = [
  delayUnknown,
  shortenIntervals,
  simplifyValues,
];

/** First removes gaps between positions, then shortens single operations. */
function* shortenIntervals(operations: Operations): Generator<Operations> {
  const positions = new Set(operations.flatMap(({ call, return: end }) => [call, end]).filter(Number.isFinite));
  const ranks = new Map([...positions].sort((a, b) => a - b).map((position, rank) => [position, rank]));
  const ranked = operations.map((one) =>
    withInterval(one, ranks.get(one.call) ?? 0, ranks.get(one.return) ?? Infinity),
  );
  if (operations.some(({ call }, i) => call !== ranked[i]?.call)) yield ranked;
  for (let i = 0; i < operations.length; i++) {
    const one = operations[i];
    if (one === undefined || one.call === one.return) continue;
    if (one.outcome === 'ok') yield replaced(operations, i, withInterval(one, one.call, one.return - 1));
    if (one.outcome === 'ok') yield replaced(operations, i, withInterval(one, one.call + 1, one.return));
  }
}

/** Moves the calls of operations of unknown outcome towards the end. */
function* delayUnknown(operations: Operations): Generator<Operations> {
  const last = Math.max(0, ...operations.map(({ return: end }) => end).filter(Number.isFinite));
  for (let i = 0; i < operations.length; i++) {
    const one = operations[i];
    if (one?.outcome === 'info' && one.call < last)
      yield replaced(operations, i, withInterval(one, one.call + 1, Infinity));
  }
}

/** Replaces one value everywhere by a simpler one. */
function* simplifyValues(operations: Operations): Generator<Operations> {
  const scalars = new Set<unknown>();
  for (const operation of operations) {
    mappedContent(operation, (value) => {
      if (['number', 'bigint', 'string'].includes(typeof value)) scalars.add(value);
      return value;
    });
  }
  const simple = [0, 1, 2, 'a'].filter((value) => !scalars.has(value));
  for (const value of scalars) {
    // In a model with appends, a value is a part of the text that a read returns.
    if (typeof value === 'string' && value !== '') yield operations.map((one) => withoutText(one, value));
    for (const other of [...scalars, ...simple]) {
      if (isSimpler(other, value)) yield operations.map((one) => renamed(one, value, other));
    }
  }
}

function isSimpler(one: unknown, other: unknown): boolean {
  if (typeof one !== typeof other) return typeof one === 'number' && typeof other === 'bigint';
  if (typeof one === 'number' && typeof other === 'number') {
    return Math.abs(one) < Math.abs(other) || (one === -other && one > 0);
  }
  return (
    String(one).length < String(other).length ||
    (String(one).length === String(other).length && String(one) < String(other))
  );
}

function renamed(operation: Operation, from: unknown, to: unknown): Operation {
  return { ...operation, ...mappedContent(operation, (value) => (value === from ? to : value)) } as Operation;
}

function withoutText(operation: Operation, text: string): Operation {
  const content = mappedContent(operation, (value) => (typeof value === 'string' ? value.replaceAll(text, '') : value));
  return { ...operation, ...content } as Operation;
}

/** Applies `scalar` to all scalars inside lists and objects. */
function mapped(value: unknown, scalar: (value: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map((part) => mapped(part, scalar));
  if (typeof value !== 'object' || value === null) return scalar(value);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, mapped(part, scalar)]));
}

/**
 * Applies `scalar` to the input and output of an operation, but not to the function names in a transaction, such as
 * `w`.
 */
function mappedContent(operation: Operation, scalar: (value: unknown) => unknown): object {
  const content = (value: unknown): unknown =>
    operation.f === 'txn'
      ? (value as readonly [string, ...unknown[]][]).map(([f, ...rest]) => [
          f,
          ...rest.map((one) => mapped(one, scalar)),
        ])
      : mapped(value, scalar);
  const input = content(operation.input);
  return operation.outcome === 'ok' ? { input, output: content(operation.output) } : { input };
}

/** Keeps the operations in the order of their calls. */
function replaced(operations: Operations, withInterval: number, operation: Operation): Operations {
  return operations.map((one, i) => (i === withInterval ? operation : one)).sort((a, b) => a.call - b.call);
}

function withInterval(operation: Operation, call: number, end: number): Operation {
  return { ...operation, call, callTime: call, return: end, returnTime: end } as Operation;
}

/** Formats a difference as lines for a test (see operations.ts), below a comment with the details. */
export function codeOf({ model, strategy, operations, expected, answer }: Difference): string {
  const rules = Object.entries(RULES).filter(([, bit]) => strategy.rules & bit);
  const by =
    strategy.name === 'jit'
      ? `jit with rules ${strategy.rules} (${rules.map(([name]) => name).join(', ')})`
      : strategy.name;
  const got = answer.verdict === 'error' ? answer.because : answer.verdict;
  return [`// model ${model.name}; ${by}; expected: ${expected}; got: ${got}`, linesOf(operations)].join('\n');
}

export function linesOf(operations: readonly Operation[]): string {
  const areShared = new Set(operations.map(({ process }) => process)).size < operations.length;
  const lines = operations.map((operation) => {
    return `  ${lineOf(operation)},${areShared ? ` // process ${operation.process}` : ''}`;
  });
  return ['const lines = [', ...lines, '];'].join('\n');
}

function lineOf(operation: Operation): string {
  const { f, input, call } = operation;
  const head = `'${f}', ${literal(input)}`;
  if (operation.outcome === 'info') return `[${head}, undefined, ${call}]`;
  return `[${head}, ${literal(operation.output)}, ${call}, ${operation.return}]`;
}

/** Formats a value as in the source code of this project. */
function literal(value: unknown): string {
  if (typeof value === 'string') return `'${value.replace(/[\\']/g, '\\$&')}'`;
  if (typeof value === 'bigint') return `${value}n`;
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const fields = Object.entries(value).map(([name, field]) => `${name}: ${literal(field)}`);
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`;
}
