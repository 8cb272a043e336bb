import { expect, test } from 'vitest';
import { withoutMeasurements } from './redis-info.ts';

const bulk = (text: string, type = '$'): string => `${type}${text.length}\r\n${text}\r\n`;
const REAL = '# Memory\r\nused_memory:912345\r\nused_memory_human:890.96K\r\nmaxmemory_policy:noeviction\r\n';
const FIXED = '# Memory\r\nused_memory:0\r\nused_memory_human:0\r\nmaxmemory_policy:noeviction\r\n';

test.each([
  ['between other answers', `+OK\r\n${bulk(REAL)}:1\r\n${bulk(REAL)}`, `+OK\r\n${bulk(FIXED)}:1\r\n${bulk(FIXED)}`],
  ['in RESP3', bulk(`txt:${REAL}`, '='), bulk(`txt:${FIXED}`, '=')],
  ['with a path', bulk('# Server\r\nexecutable:/opt/a b/redis\r\n'), bulk('# Server\r\nexecutable:simulated\r\n')],
])('replaces measurements %s', (_name, answers, expected) => {
  expect(String(withoutMeasurements(Buffer.from(answers)))).toBe(expected);
});

test.each([
  ['a value with such a field', bulk('# Notes\r\nused_memory:5\r\n')],
  ['an incomplete answer', bulk(REAL).slice(0, -9)],
  ['bytes that are no text', bulk('# \xff\xfe')],
])('keeps %s', (_name, answers) => {
  expect(withoutMeasurements(Buffer.from(answers, 'latin1')).toString('latin1')).toBe(answers);
});
