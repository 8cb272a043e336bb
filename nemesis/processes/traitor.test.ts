/** The nemesis `traitor`: how many nodes it turns, which ones, and that they stay traitors. */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { nodesOf, textOf } from '../decisions/decision.ts';
import type { AccessFaults } from '../faults.ts';
import { parseNemeses } from '../index.ts';
import type { ClusterView, FaultOp } from '../nemesis.ts';
import { type Turn, traitorFamily, traitorsIn } from './traitor.ts';

const CONDUCTS = { mute: 'sends nothing', lie: 'returns false results' };
const viewOf = (size: number, down: readonly NodeId[] = []): ClusterView => {
  const nodes = Array.from({ length: size }, (_, index) => `n${index + 1}`);
  return { nodes, up: nodes.filter((node) => !down.includes(node)), paused: [], clients: [], primaries: ['n1'] };
};
const obeys: Turn = async () => {};
const family = traitorFamily(CONDUCTS, obeys);

/** The decisions of one run. */
function decisions(shape: string | undefined, view: ClusterView, seed = 1): readonly FaultOp[] {
  const nemesis = family.of(shape);
  if (nemesis === undefined) throw new Error(`no shape ${shape}`);
  const random = randomOf(seed);
  const made: FaultOp[] = [];
  for (let count = 0; count < 50; count++) {
    const op = nemesis.next(view, made.at(-1), random);
    if (op !== undefined) made.push(op);
  }
  return made;
}
const turnedIn = (made: readonly FaultOp[]) => new Set(made.flatMap((op) => nodesOf(op)));

test.each<[shape: string | undefined, nodes: number, traitors: number]>([
  [undefined, 3, 1],
  [undefined, 4, 1],
  [undefined, 6, 1],
  [undefined, 7, 2],
  ['mute', 10, 3],
  ['2', 4, 2],
  ['2:lie', 4, 2],
  ['9', 4, 4],
  ['twins', 7, 2],
  ['2:twins', 4, 2],
])('traitor:%s turns in a cluster of %d exactly %d nodes', (shape, size, count) => {
  for (let seed = 0; seed < 20; seed++) expect(turnedIn(decisions(shape, viewOf(size), seed)).size).toBe(count);
});

test.each(['n2+n4', 'n4+n2:lie', 'n2+n4+n2:twins'])('traitor:%s turns exactly the named nodes', (shape) => {
  for (let seed = 0; seed < 20; seed++)
    expect(turnedIn(decisions(shape, viewOf(5), seed))).toEqual(new Set(['n2', 'n4']));
  expect(turnedIn(decisions(shape, viewOf(5, ['n2'])))).toEqual(new Set(['n4']));
});

test('named nodes turn right after each other, and others at the interval of the run', () => {
  const waits = (shape: string, view = viewOf(5)) =>
    decisions(shape, view)
      .slice(0, 3)
      .map((op) => family.of(shape)?.followUpMs?.(op));
  expect(waits('n2+n4')).toEqual([100, undefined, undefined]);
  expect(waits('n2+n4', viewOf(5, ['n2']))).toEqual([100, undefined, undefined]);
  expect(waits('2')).toEqual([undefined, undefined, undefined]);
});

test('a checker finds the traitors of all nemeses in the history', () => {
  const made = [...decisions('n2:lie', viewOf(5)), ...decisions('n4:twins', viewOf(5))];
  const others = [{ f: 'start-kill', value: { nemesis: 'kill', nodes: ['n1'] } }];
  const history = [...made, ...others].map(
    ({ f, value: decision }, index) =>
      ({ f, value: { nemesis: f, decision }, index, time: index, process: 'nemesis', type: 'info' }) as const,
  );
  expect(traitorsIn(history)).toEqual(['n2', 'n4']);
});

test('draws conducts, unless one is named', () => {
  const conductsOf = (shape?: string) => new Set(decisions(shape, viewOf(4)).map((op) => textOf(op, 'conduct')));
  expect([...conductsOf()].sort()).toEqual(['lie', 'mute']);
  expect([...conductsOf('lie')]).toEqual(['lie']);
  expect([...conductsOf('2:mute')]).toEqual(['mute']);
});

test('without conducts of its own, a program has twins', () => {
  const op = traitorFamily({}, obeys).of()?.next(viewOf(3), undefined, randomOf(1));
  expect(op).toMatchObject({ value: { nemesis: 'traitor', conduct: 'twins' } });
});

test('turns only nodes that can answer', () => {
  expect([...turnedIn(decisions(undefined, viewOf(4, ['n1', 'n2', 'n4'])))]).toEqual(['n3']);
  expect([...turnedIn(decisions(undefined, viewOf(4, ['n1', 'n2', 'n3', 'n4'])))]).toEqual([]);
});

test.each(['', '0', '2:', ':lie', 'lie:2', 'rob', '2:rob', 'toString', 'n1+', 'n1:', 'n1:rob', '2:n1'])(
  'refuses the shape "%s"',
  (shape) => {
    expect(family.of(shape)).toBeUndefined();
  },
);

test('is no part of `all`', () => {
  expect(parseNemeses('all', { traitor: family })).toEqual([]);
  expect(parseNemeses('traitor', { traitor: family })).toHaveLength(1);
});

describe('counts turned nodes', () => {
  const turning: FaultOp = {
    f: 'start-traitor',
    value: { nemesis: 'traitor', nodes: ['n1'], conduct: 'lie', traitors: [] },
  };
  const outcomeOf = async (turn: Turn) => {
    const nemesis = traitorFamily(CONDUCTS, turn).of();
    const access: AccessFaults = { settings: {}, run: async () => '' };
    const twins = { split: async () => {} };
    await nemesis?.invoke({ access, twins }, turning);
    await new Promise((resolve) => setImmediate(resolve));
    return nemesis?.heal({ access, twins }, ['n1'], []);
  };

  test('when they have confirmed it', async () => {
    const turned: string[] = [];
    const outcome = await outcomeOf(async (_access, node, conduct) => turned.push(`${node} ${conduct}`));
    // Healing turns nobody back.
    expect([outcome, turned]).toEqual([{ bites: 1 }, ['n1 lie']]);
  });

  test('and reports those that did not answer', async () => {
    const outcome = await outcomeOf(() => Promise.reject(new Error('no answer')));
    expect(outcome).toEqual({ bites: 0, detail: { errors: ['no answer'] } });
  });
});
