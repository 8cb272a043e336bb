import { expect, test } from 'vitest';
import type { Invocation, Op } from '../../../histories/op.ts';
import { randomOf } from '../../core/random.ts';
import { repeat } from '../../generators/basic.ts';
import { rotatingKeys } from '../../generators/keys.ts';
import { simulate } from '../../generators/simulate.ts';
import { ReadBack } from './read-back.ts';

const keyOf = ({ value }: Invocation) => (value as { key: number }).key;
const writeOf = (key: number): Invocation => ({ f: 'write', value: { key } });

test.each([1, 2, 3])('a key that cannot be read does not stop the load on other keys (seed %d)', (seed) => {
  let primaries: string[] = [];
  const readBack = new ReadBack({
    keyCount: 3,
    readsOf: (op) => [{ f: 'read', value: { key: keyOf(op) } }],
    primaries: () => primaries,
  });
  readBack.record({ index: 0, time: 0, process: 0, type: 'invoke', ...writeOf(0) } as Op);
  primaries = ['n1'];
  const load = rotatingKeys({ keyCount: 3, opsPerKey: 1_000, generatorOf: (key) => repeat(writeOf(key)), keyOf });
  // With one thread, the load waits before each operation.
  const events = simulate({ generator: readBack.guard(load), concurrency: 1, random: randomOf(seed), maxOps: 100 });
  const late = new Set(events.slice(100).map(({ op }) => `${op.f} ${keyOf(op)}`));
  expect(late).toEqual(new Set(['read 0', 'write 1', 'write 2']));
});

test('while reads fail, the load writes new keys, and the old one stays due', () => {
  const readsOf = (op: Invocation) => [{ f: 'read', value: { key: keyOf(op) } }];
  const readBack = new ReadBack({ keyCount: 1, readsOf, primaries: () => [], skipsDueKeys: true });
  const record = (type: string, op: object, process: unknown = 0) =>
    readBack.record({ time: 0, process, type, ...op } as Op);
  const restart = () => record('info', { f: 'stop-kill', value: { nemesis: 'kill' } }, 'nemesis');
  record('invoke', writeOf(0));
  restart();
  for (const type of ['invoke', 'fail']) record(type, { f: 'read', value: { key: 0 } });
  const load = rotatingKeys({ keyCount: 1, opsPerKey: 10, generatorOf: (key) => repeat(writeOf(key)), keyOf });
  const events = simulate({ generator: readBack.guard(load), concurrency: 1, random: randomOf(1), maxOps: 100 });
  expect(events.filter(({ op }) => keyOf(op) === 0)).toEqual([]);
  for (const { op } of events) record('invoke', op);
  restart();
  expect(readBack.due.map(keyOf)).toContain(0);
});
