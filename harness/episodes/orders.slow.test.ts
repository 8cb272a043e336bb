import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Footprint, type Touched, together } from './footprint.ts';
import { Orders, stepOf, type Walk } from './orders.ts';

type Choose = Walk['choose'];

/** Walks until no branch is left. `play` runs the actors once, and returns their outcome. */
function enumerate<T>(play: (choose: Choose) => T) {
  const orders = new Orders();
  const outcomes: T[] = [];
  while (orders.left > 0) {
    const walk = orders.next();
    const outcome = play(walk.choose);
    if (walk.end() === 'new') outcomes.push(outcome);
  }
  return { outcomes, strayed: orders.strayed };
}

const plain = (lengths: number[]) => (choose: Choose) => {
  const left = [...lengths];
  let order = '';
  while (left.some(Boolean)) {
    const { actor } = choose(
      left.flatMap((n, actor) => (n > 0 ? [{ actor, label: `${n}`, footprint: 'all' as const }] : [])),
    );
    left[actor] = Number(left[actor]) - 1;
    order += actor;
  }
  return order;
};

describe('without reduction', () => {
  test.each([
    [[2, 2], 6],
    [[2, 4], 15],
    [[3, 8], 165],
    [[2, 2, 2], 90],
    [[1, 2, 3], 60],
    [[0, 3], 1],
  ])('actors with %j steps have %i orders', (lengths, count) => {
    const { outcomes } = enumerate(plain(lengths));
    expect(outcomes).toHaveLength(count);
    expect(new Set(outcomes).size).toBe(count);
  });

  test('the orders in which one actor runs inside the other come before those with more preemptions', () => {
    const { outcomes } = enumerate(plain([6, 6]));
    const turns = outcomes.map((order) => order.match(/(.)\1*/g)?.length ?? 0);
    expect(turns.findLastIndex((n) => n <= 3)).toBeLessThan(30);
    expect(outcomes).toHaveLength(924);
  });

  test('a walk that leaves its plan is tried again, then given up, and counts as no order', () => {
    let walks = 0;
    const once = enumerate((choose) => plain(++walks === 2 ? [1, 1] : [2, 2])(choose));
    expect([once.outcomes.length, once.strayed]).toEqual([6, 0]);
    walks = 0;
    const always = enumerate((choose) => plain(++walks > 1 ? [1, 1] : [2, 2])(choose));
    expect([always.outcomes.length, always.strayed]).toEqual([1, 1]);
  });
});

/**
 * A small database with the locks of read committed. A statement that waits for a lock has been chosen, and takes effect
 * in the step that frees the lock. Handlers skip their next statement after an odd value, so paths depend on the order.
 */
function play(handlers: Handlers, choose: Choose) {
  const tables: Record<string, number> = { x: 0, y: 0, z: 0 };
  const owners = new Map<string, Actor>();
  const actors = handlers.map((list): Actor => ({ list, at: 0, seen: [] }));
  const waiting: [Actor, Statement][] = [];
  const footprintOf = ({ own }: Actor, { kind, table }: Statement): Footprint => {
    const of = (fields: Partial<Touched>) => ({ reads: NONE, locks: NONE, writes: NONE, ...fields });
    if (kind === 'commit') return of({ writes: new Set(Object.keys(own ?? {})) });
    const field = kind === 'read' ? 'reads' : kind === 'lock' || own ? 'locks' : 'writes';
    return of({ reads: new Set([table]), [field]: new Set([table]) });
  };
  const run = (actor: Actor, { kind, table }: Statement) => {
    if (kind === 'lock') actor.own ??= {};
    const value = Number(actor.own?.[table] ?? tables[table]);
    if (kind === 'commit') {
      for (const name of Object.keys(actor.own ?? {})) owners.delete(name);
      Object.assign(tables, actor.own);
      actor.own = undefined;
    } else if (kind !== 'read') {
      const written = kind === 'lock' ? value : (actor.seen.at(-1) ?? value) * 3 + actors.indexOf(actor) + 1;
      (actor.own ?? tables)[table] = written;
      if (actor.own) owners.set(table, actor);
    }
    if (kind === 'read' || kind === 'lock') actor.seen.push(value);
    actor.at += kind === 'read' && value % 2 === 1 ? 2 : 1;
  };
  const isFree = ([actor, { kind, table }]: [Actor, Statement]) =>
    !/write|lock/.test(kind) || (owners.get(table) ?? actor) === actor;
  const waits = (actor: Actor) => waiting.some(([one]) => one === actor);
  for (;;) {
    const blocked = waiting.map((one) => footprintOf(...one));
    const offered = actors.flatMap((one, actor) => {
      const next = one.list[one.at] ?? (one.own && { kind: 'commit', table: '' });
      if (waits(one) || !next) return [];
      return [{ actor, label: `${one.at}`, footprint: together([footprintOf(one, next), ...blocked]), one, next }];
    });
    if (offered.length === 0) return JSON.stringify([tables, actors.map((one) => [one.seen, waits(one)])]);
    const { actor } = choose(offered);
    for (const { one, next } of offered.filter((step) => step.actor === actor)) waiting.push([one, next]);
    for (let free = waiting.find(isFree); free !== undefined; free = waiting.find(isFree)) {
      waiting.splice(waiting.indexOf(free), 1);
      run(...free);
    }
  }
}

type Statement = { kind: string; table: string };
type Handlers = Statement[][];
type Actor = { list: Statement[]; at: number; seen: number[]; own?: Record<string, number> | undefined };
const NONE = new Set<string>();

/** The oracle: every order, by plain backtracking. */
function allOutcomes(handlers: Handlers) {
  const outcomes = new Set();
  for (let plan: number[] | undefined = []; plan !== undefined;) {
    const [planned, taken]: [number[], { at: number; of: number }[]] = [plan, []];
    outcomes.add(
      play(handlers, (offered) => {
        const at = planned[taken.length] ?? 0;
        taken.push({ at, of: offered.length });
        return stepOf(offered, offered[at]?.actor);
      }),
    );
    const last = taken.findLastIndex(({ at, of }) => at + 1 < of);
    plan = last < 0 ? undefined : taken.slice(0, last + 1).map(({ at }, place) => at + Number(place === last));
  }
  return outcomes;
}

// A wrong sleep set or a missing race loses an outcome of two or three handlers with three statements each.
test('with reduction, random handlers have the same outcomes as in all orders', async () => {
  const statement = fc.record({
    kind: fc.constantFrom('read', 'read', 'write', 'write', 'lock', 'commit'),
    table: fc.constantFrom('x', 'y', 'z'),
  });
  const some = (count: number, maxLength: number) =>
    fc.array(fc.array(statement, { minLength: 1, maxLength }), { minLength: count, maxLength: count });
  await fc.assert(
    fc.property(fc.oneof(some(2, 5), some(3, 3)), (handlers) => {
      const { outcomes, strayed } = enumerate((choose) => play(handlers, choose));
      expect(strayed).toBe(0);
      expect(new Set(outcomes)).toEqual(allOutcomes(handlers));
    }),
    { numRuns: 100 },
  );
});

test('actors without a conflict have one order', () => {
  const handlers = ['x', 'y', 'z'].map((table) => ['read', 'write', 'read'].map((kind) => ({ kind, table })));
  expect(enumerate((choose) => play(handlers, choose)).outcomes).toHaveLength(1);
});

test('orders that differ only in writes that nobody reads come late', () => {
  const blind = { reads: NONE, locks: NONE, writes: new Set(['audit']) };
  const counter = { reads: new Set(['x']), locks: NONE, writes: new Set(['x']) };
  /** The number of walks until the steps on the counter have had all their orders. */
  const walksWith = (audit: Footprint) => {
    const list = [counter, audit, audit, audit, counter, counter];
    const { outcomes } = enumerate((choose) => {
      const at = [0, 0];
      let order = '';
      while (at.some((one) => one < list.length)) {
        const offered = at.flatMap((one, actor) =>
          list.slice(one, one + 1).map((footprint) => ({ actor, label: '', footprint })),
        );
        const { actor, footprint } = choose(offered);
        at[actor] = Number(at[actor]) + 1;
        if (footprint === counter) order += actor;
      }
      return order;
    });
    return { all: outcomes.length, needed: Math.max(...outcomes.map((one) => outcomes.indexOf(one))) };
  };
  const [weak, strong] = [walksWith(blind), walksWith({ ...blind, reads: blind.writes })];
  expect(weak.all).toBe(strong.all);
  expect(weak.needed).toBeLessThan(strong.needed);
});
