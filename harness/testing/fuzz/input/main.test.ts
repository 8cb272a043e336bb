/** Checks that the fuzzer reports wrong reactions of the harness. */
import { expect, test } from 'vitest';
import { complaintAbout } from './main.ts';

const refused = { code: 254, out: '', err: '--seed must be a number, got abc\n' };

test.each([
  [refused, undefined],
  [{ ...refused, out: 'UNKNOWN  3 files: 3 unreadable\n' }, undefined],
  [undefined, 'it hangs'],
  [{ ...refused, code: 255 }, 'exit code 255'],
  [{ ...refused, code: 0 }, 'not refused: exit code 0'],
  [{ ...refused, err: '' }, 'not one sentence'],
  [{ ...refused, err: `${'x'.repeat(2_000)}\n` }, 'not one sentence'],
  [{ ...refused, err: 'TypeError: x\n    at main (main.js:1:2)\n' }, 'a stack trace'],
  [{ ...refused, out: 'VALID\n' }, 'refused after something was printed'],
])('%j: %s', (result, complaint) => {
  expect(complaintAbout({ mustRefuse: true }, result)).toBe(complaint);
});

test('accepts a verdict for an input that may be valid', () => {
  expect(complaintAbout({ mustRefuse: false }, { ...refused, code: 1 })).toBeUndefined();
});
