import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { countedMs, totalProcessorMs, usageOf } from './thread-time.ts';

test.each([
  ['computes all the time', 500, false, 500],
  ['gets a tenth of a processor', 50, false, 50],
  ['gets no processor', 0, false, 0],
  ['sleeps', 0, true, 500],
  ['is measured together with other threads', 1500, true, 500],
])('of 500 ms in which a thread %s', (_name, processorMs, isSleeping, expected) => {
  expect(countedMs({ processorMs: 70, isSleeping }, { processorMs: 70 + processorMs, isSleeping }, 500)).toBe(expected);
});

test.runIf(process.platform === 'linux')('the total has the processor time of a child process that has ended', () => {
  const othersMs = () => totalProcessorMs() - Object.values(process.cpuUsage()).reduce((a, b) => a + b) / 1000;
  const beforeMs = othersMs();
  execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 200_000);']);
  expect(othersMs() - beforeMs).toBeGreaterThan(100);
});

test.runIf(process.platform === 'linux')('a thread that works and has not told its id is not asleep', async () => {
  const worker = new Worker('for (;;);', { eval: true });
  onTestFinished(async () => void (await worker.terminate()));
  await once(worker, 'online');
  await expect.poll(() => usageOf(0).isSleeping, { timeout: 60_000 }).toBe(false);
});
