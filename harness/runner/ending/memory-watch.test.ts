import { expect, test, vi } from 'vitest';
import { moreMemoryAdvice } from './memory-watch.ts';

test('an option that is set for child processes does not change the limit of this one', () => {
  const before = moreMemoryAdvice();
  vi.stubEnv('NODE_OPTIONS', `--max-old-space-size=8 ${process.env.NODE_OPTIONS ?? ''}`);
  expect(moreMemoryAdvice()).toBe(before);
});
