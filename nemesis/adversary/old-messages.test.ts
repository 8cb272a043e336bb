import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { OldMessages, Stream } from './old-messages.ts';

test('a stream keeps the first and last messages of a few periods', () => {
  const [stream, random, drawn] = [new Stream(), randomOf(1), new Set<number>()];
  for (let message = 0; message < 1_000; message++) stream.add(() => drawn.add(message), Math.floor(message / 10));
  for (let draw = 0; draw < 2_000; draw++) for (const repeat of stream.draw(100, random)) repeat(0);
  expect(drawn.size).toBeLessThanOrEqual(36);
  expect([...drawn]).toEqual(expect.arrayContaining([0, 9, 980, 989, 999]));
  expect(drawn).not.toContain(985);
});

test('kinds that contain data do not fill the memory', () => {
  const old = new OldMessages();
  for (let kind = 0; kind < 5_500; kind++) old.stream('n1', 'n2', String(kind));
  expect(old.streamsTo('n2')).toHaveLength(500);
});
