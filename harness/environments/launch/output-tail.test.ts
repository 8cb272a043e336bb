/** A crash is named by the line with its reason. */
import { expect, test } from 'vitest';
import { OutputTail } from './output-tail.ts';

const noise = (count: number): string[] => Array.from({ length: count }, () => 'http: proxy error: context canceled');
const goroutines = Array.from({ length: 40 }, (_, n) => [
  `goroutine ${n} [running]:`,
  'main.(*Store).apply(0xc000120000, {0x0, 0x0})',
  '\t/src/store.go:41 +0x1d',
  '',
]).flat();

test.each([
  ['# Internal error in RDB reading offset 0', ['starting'], ['--- RDB ERROR ---', '0 keys', '0 expires', '0 expired']],
  ['# Bad file format reading the append only file', ['Redis is starting', 'Server initialized'], ['']],
  ['cannot open the journal', ['starting'], ['shutting down']],
  ['ERROR: wrong checksum', ['starting'], ['closing a', 'closing b', 'closing c', 'bye']],
  ['panic: assignment to entry in nil map', noise(5), goroutines.slice(0, 4)],
  ['fatal error: concurrent map writes', noise(30), goroutines],
  ["thread 'main' panicked at src/main.rs:7:5:", noise(3), ['index out of bounds', 'note: run with RUST_BACKTRACE=1']],
  ['KeyError: 7', ['ValueError: earlier', 'Traceback (most recent call last):', '  File "a.py", line 1'], []],
  [
    'TypeError: x is not a function',
    ['file:///a.mjs:1', 'x()', '^'],
    ['    at file:///a.mjs:1:1', '', 'Node.js v20.20.2'],
  ],
])('begins with %s', (reason, before, after) => {
  const tail = new OutputTail();
  for (const line of [...before, reason, ...after]) tail.add(line);
  expect(tail.text.split('\n')).toEqual([reason, ...[...before, reason, ...after].slice(-20)]);
});

test('an error that the process has survived for long is not its reason', () => {
  const tail = new OutputTail();
  expect(tail.text).toBe('no output');
  for (const line of ['Error: connection refused', ...noise(20)]) tail.add(line);
  expect(tail.text).toBe(noise(20).join('\n'));
});
