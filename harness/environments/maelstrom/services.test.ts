import { describe, expect, test } from 'vitest';
import { type Random, randomOf } from '../../core/random.ts';
import type { Body } from '../../workloads/maelstrom/index.ts';
import { type MaelstromService, services } from './services.ts';

function serviceOf(name: string, random: Random = randomOf(1)): MaelstromService {
  const create = services[name];
  if (create === undefined) throw new Error(`no service ${name}`);
  return create(random);
}

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

describe.each(['lin-kv', 'seq-kv'])('%s', (name) => {
  test('shows a sender its own writes, and compares by content', () => {
    const service = serviceOf(name);
    const steps: readonly (readonly [Body, Body | undefined])[] = [
      [{ type: 'read', key: 1 }, { code: 20 }],
      [{ type: 'cas', key: 1, from: null, to: 2 }, { code: 20 }],
      [{ type: 'cas', key: 1, from: 9, to: null, create_if_not_exists: true }, { type: 'cas_ok' }],
      [{ type: 'read', key: 1 }, { value: null }],
      [{ type: 'read', key: '1' }, { code: 20 }],
      [{ type: 'write', key: { a: 1, b: 2 }, value: { x: [2n ** 63n], y: 1 } }, { type: 'write_ok' }],
      [{ type: 'cas', key: { b: 2, a: 1 }, from: { y: 1, x: [2n ** 63n + 1n] }, to: 3 }, { code: 22 }],
      [{ type: 'cas', key: { b: 2, a: 1 }, from: { y: 1, x: [2n ** 63n] }, to: 3 }, { type: 'cas_ok' }],
    ];
    for (const [request, answer = {}] of steps) expect(service(request, 'n0')).toMatchObject(answer);
    expect(service({ type: 'delete', key: 1 }, 'n0')).toBeUndefined();
  });
});

test('seq-kv answers as a list of whole maps does', () => {
  const [drawing, twin, service] = [randomOf(2), randomOf(3), serviceOf('seq-kv', randomOf(3))];
  const maps: { [key: number]: number }[] = [{}];
  const last = new Map<string, number>();
  let stale = 0;
  for (let step = 0; step < 5_000; step++) {
    const sender = drawing.chance(0.02) ? 'rare' : drawing.pick(['n0', 'n1']);
    const [type, key, from, to] = [
      drawing.pick(['read', 'write', 'cas']),
      drawing.int(2),
      drawing.int(3),
      drawing.int(3),
    ];
    const on = (map: { [key: number]: number } = {}): [Body, typeof map] => {
      if (type === 'write') return [{ type: 'write_ok' }, { ...map, [key]: to }];
      if (map[key] === undefined) return [{ code: 20 }, map];
      if (type === 'read') return [{ value: map[key] }, map];
      return map[key] === from ? [{ type: 'cas_ok' }, { ...map, [key]: to }] : [{ code: 22 }, map];
    };
    const drawn = twin.between(Math.max(last.get(sender) ?? 0, maps.length - 32), maps.length - 1);
    let [expected, after] = on(maps[drawn]);
    if (after[key] === maps[drawn]?.[key]) last.set(sender, drawn);
    else {
      [expected, after] = on(maps.at(-1));
      last.set(sender, maps.push(after) - 1);
    }
    if (type === 'read' && expected.value !== maps.at(-1)?.[key]) stale++;
    expect(service({ type, key, from, to, value: to }, sender)).toMatchObject(expected);
  }
  expect(stale).toBeGreaterThan(100);
});

test('lww-kv often misses a new key, and has it in the end', () => {
  const service = serviceOf('lww-kv');
  const first = times(1_000, (key) => {
    service({ type: 'write', key, value: key }, 'n0');
    return service({ type: 'read', key }, 'n0');
  });
  // The other replica answers half of the reads, and a quarter of the merges reach it in time.
  expect(first.filter((answer) => answer?.code === 20).length / 1_000).toBeCloseTo(0.375, 1);
  expect(times(900, (key) => service({ type: 'read', key }, 'n1')?.value)).toEqual(times(900, (key) => key));
  expect(service({ type: 'cas', key: 'new', to: 1, create_if_not_exists: true }, 'n0')).toMatchObject({ code: 20 });
});

test('the replicas of lww-kv agree after concurrent writes', () => {
  const service = serviceOf('lww-kv');
  for (let key = 0; key < 100; key++) {
    times(3, (value) => service({ type: 'write', key, value }, 'n0'));
    const values = times(100, () => service({ type: 'read', key }, 'n0')?.value);
    expect(new Set(values.slice(70)).size).toBe(1);
  }
});

test('lin-tso counts from 0', () => {
  const service = serviceOf('lin-tso');
  expect(times(3, (i) => service({ type: 'ts' }, `n${i}`)?.ts)).toEqual([0, 1, 2]);
});
