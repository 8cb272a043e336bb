/** Compares the short way through sets with the search, which looks at each element alone. */
import { expect, test } from 'vitest';
import { checkLinearizable } from '../../checkers/linearizable/index.ts';
import { PartsReplay, ReplayError, replay } from '../../checkers/linearizable/replay.ts';
import { SetSpans } from '../../checkers/linearizable/set-spans.ts';
import { set } from '../../checkers/models/sets.ts';
import { operationsFrom } from '../../checkers/testing/operations.ts';
import { randomOf } from '../../harness/core/random.ts';
import type { Operation } from '../../histories/op.ts';
import type { SetOps } from '../../histories/vocabularies.ts';
import { hardHistory } from '../histories/index.ts';

/** With a coarse clock, processes call again at the time of their return. */
function historyOf(seed: number): readonly Operation<SetOps>[] {
  const random = randomOf(seed);
  const domain = random.pick(['unique', 'small'] as const);
  const shape = { operations: random.pick([20, 200, 2_500]), clients: 4, unknown: 0.02, domain, valid: true, seed };
  const [tick, key] = [random.pick([1, 1, 3]), random.pick([{}, { key: 'a' }])];
  const changed = random.int(2 * shape.operations);
  const spread = [1, -1, 2 ** 32 + 1, 0.5][seed % 4] ?? 1;
  const operations = hardHistory('set', shape).map((operation, i) => {
    const { element } = operation.input;
    const answers = i === changed ? { output: { element, added: true, removed: true, found: true } } : {};
    const input = {
      ...key,
      element: Number(element) % 3 === 0 ? String(Number(element) + 1) : Number(element) * spread,
    };
    const times = { call: Math.floor(operation.call / tick), return: Math.floor(operation.return / tick) };
    return { ...operation, ...answers, ...times, input } as Operation<SetOps>;
  });
  return seed % 10 === 0 && tick === 1 ? operations.toReversed() : operations;
}

test('the verdict is that of the search, and each linearization is legal', async () => {
  const verdicts = new Set<unknown>();
  for (let seed = 0; seed < 60; seed++) {
    const operations = historyOf(seed);
    const result = await checkLinearizable(operations, set, { explain: false });
    const searched = await checkLinearizable(operations, set, { explain: false, algorithm: 'jit' });
    expect([seed, result.valid, result.parts]).toEqual([seed, searched.valid, searched.parts]);
    verdicts.add(result.valid);
    if (result.valid !== true) continue;
    const parts = new Map<string | undefined, Operation<SetOps>[]>();
    for (const one of operations) parts.set(set.partition?.(one), [...(parts.get(set.partition?.(one)) ?? []), one]);
    expect(result.linearizations.map(({ key }) => key).sort()).toEqual([...parts.keys()].sort());
    for (const { key, order } of result.linearizations) {
      const part = parts.get(key) ?? [];
      const positions = Int32Array.from(order, (id) => part.findIndex((one) => one.id === id));
      expect(replay(part, positions, set)).toEqual(order);
    }
  }
  expect(verdicts).toEqual(new Set([true, false]));
});

test('a span proves a few random operations on one element if and only if the search does', async () => {
  const random = randomOf(1);
  const counts = { proved: 0, illegal: 0 };
  for (let round = 0; round < 3_000; round++) {
    const drawn = Array.from({ length: random.between(1, 6) }, (_, process) => {
      const [f, answer] = [random.pick(['add', 'remove', 'contains'] as const), random.chance(0.6)];
      const call = random.int(6) + (f === 'add' ? 0 : 1);
      const end = random.chance(0.1)
        ? { outcome: 'info', return: Infinity }
        : { outcome: 'ok', return: call + random.int(5), output: { added: answer, removed: answer, found: answer } };
      return { id: process, process, f, input: { element: 1 }, call, ...end } as Operation<SetOps>;
    });
    const operations = drawn.toSorted((a, b) => a.call - b.call);
    const spans = new SetSpans(operations, new Int32Array(operations.length));
    const isLeft = new Uint8Array(1);
    spans.follow(0, operations.length, 1);
    spans.end(isLeft);
    const { valid } = await checkLinearizable(operations, set, { explain: false, algorithm: 'jit' });
    // Spans need not prove unknown outcomes, or an element that is added again.
    const adds = operations.filter((one) => one.f === 'add' && one.outcome === 'ok' && one.output.added);
    const isPlain = adds.length < 2 && operations.every(({ outcome }) => outcome === 'ok');
    if (isPlain || isLeft[0] === 0) expect([round, isLeft[0] === 0]).toEqual([round, valid]);
    if (isLeft[0] === 0) replay(operations, spans.order(), set);
    counts.proved += Number(isLeft[0] === 0);
    counts.illegal += Number(valid === false);
  }
  expect(Math.min(counts.proved, counts.illegal)).toBeGreaterThan(500);
});

test.each([
  ['is illegal where it was placed', [0, 1]],
  ['was placed after its return', [2, 1]],
  ['twice', [1, 1]],
  ['was never placed', [1, 0]],
])('the replay of many parts refuses an order: %s', (message, order) => {
  const operations = operationsFrom<SetOps>([
    ['add', { element: 1 }, { element: 1, added: true }, 0, 9],
    ['contains', { element: 1 }, { element: 1, found: false }, 1, 2],
    ['contains', { element: 1 }, { element: 1, found: false }, 3, 4],
  ]);
  const run = (): void => {
    const parts = new PartsReplay(operations, set, new Int32Array(3));
    parts.follow(Int32Array.from(order));
    parts.end(new Uint8Array(1));
  };
  expect(run).toThrow(ReplayError);
  expect(run).toThrow(message);
});
