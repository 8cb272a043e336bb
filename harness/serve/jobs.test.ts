/** The queue of runs that were started from the page: one at a time, cancelling, and shutdown. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { FakeStarter } from '../testing/serve/serve.ts';
import type { Job } from './api.ts';
import type { RunEnd } from './jobs.ts';
import { JobQueue, MAX_QUEUED } from './jobs.ts';

const request = { kind: 'test', options: {} } as const;
const ended = (output: RunEnd['output'], more: Partial<RunEnd> = {}): RunEnd => {
  return { code: 0, output, errors: '', ...more };
};
const valid = ended({ valid: true, run: '/somewhere/store/raft-register/x', interrupted: false });

let starter: FakeStarter;
let jobs: JobQueue;
let changes: Job[];
/** Lets pending promises continue. */
const settle = async (): Promise<void> => {
  for (let i = 0; i < 20; i++) await Promise.resolve();
};

const states = (): string =>
  [...jobs.jobs]
    .reverse()
    .map(({ state }) => state)
    .join(' ');

beforeEach(() => {
  changes = [];
  starter = new FakeStarter();
  jobs = new JobQueue(starter, (job) => changes.push(job));
});

test('runs one job at a time', async () => {
  for (let i = 0; i < 3; i++) await jobs.add(request);
  expect(states()).toBe('running queued queued');
  expect(starter.runs.map(({ isStarted }) => isStarted)).toEqual([true, false, false]);
  starter.runs[0]?.end(valid);
  await settle();
  expect(states()).toBe('done running queued');
  starter.runs[1]?.end(ended(undefined, { code: 255, errors: 'a stack' }));
  await settle();
  expect(states()).toBe('done failed running');
});

test('reports progress', async () => {
  await jobs.add(request);
  const progress = { phase: 'running', nowSeconds: 3, totalSeconds: 60, operations: 299, done: 0.05 };
  starter.runs[0]?.report(progress);
  expect(changes.at(-1)).toMatchObject({ state: 'running', progress });
});

test.each<[what: string, end: RunEnd, job: Partial<Job>]>([
  [
    'valid',
    valid,
    { state: 'done', verdict: 'valid', run: { test: 'raft-register', name: 'x' }, isInterrupted: false },
  ],
  ['invalid', ended({ valid: false, run: null }, { code: 1 }), { state: 'done', verdict: 'invalid' }],
  [
    'unknown',
    ended({ valid: 'unknown', interrupted: true }, { code: 130 }),
    { state: 'done', verdict: 'unknown', isInterrupted: true },
  ],
  ['a finished replay', ended({ valid: true, identical: false }), { state: 'done', isIdentical: false }],
  [
    'an error message',
    ended({ error: '--nodes is wrong' }, { code: 254 }),
    { state: 'failed', problem: '--nodes is wrong' },
  ],
  ['text on stderr', ended(undefined, { code: 255, errors: 'a stack' }), { state: 'failed', problem: 'a stack' }],
  [
    'no output',
    ended(undefined, { code: undefined }),
    { state: 'failed', problem: expect.stringContaining('printed no error') },
  ],
])('the state of a job after: %s', async (_what, end, job) => {
  await jobs.add(request);
  starter.runs[0]?.end(end);
  await settle();
  expect(jobs.jobs).toEqual([expect.objectContaining(job)]);
});

describe('cancelling a job', () => {
  test('removes it from the queue if it is waiting', async () => {
    await jobs.add(request);
    const second = await jobs.add(request);
    jobs.cancel(second.id);
    starter.runs[0]?.end(valid);
    await settle();
    expect(states()).toBe('done cancelled');
    expect(starter.runs[1]?.isStarted).toBe(false);
  });

  test('interrupts it if it is running, and keeps its verdict', async () => {
    const { id } = await jobs.add(request);
    jobs.cancel(id);
    expect(starter.runs[0]?.signals).toEqual(['interrupt']);
    expect(jobs.jobs[0]).toMatchObject({ state: 'running', isCancelling: true });
    starter.runs[0]?.end(ended({ valid: false, interrupted: true }, { code: 130 }));
    await settle();
    expect(jobs.jobs[0]).toMatchObject({ state: 'done', verdict: 'invalid', isInterrupted: true });
  });

  test('leaves it without a verdict if it had no output yet', async () => {
    const { id } = await jobs.add(request);
    jobs.cancel(id);
    starter.runs[0]?.end(ended(undefined, { code: undefined }));
    await settle();
    expect(states()).toBe('cancelled');
  });

  test('does nothing if it has ended', async () => {
    const { id } = await jobs.add(request);
    starter.runs[0]?.end(valid);
    await settle();
    expect(jobs.cancel(id)).toMatchObject({ state: 'done', isCancelling: false });
    expect(starter.runs[0]?.signals).toEqual([]);
  });
});

test('refuses a job if the queue is full', async () => {
  for (let i = 0; i <= MAX_QUEUED; i++) await jobs.add(request);
  await expect(jobs.add(request)).rejects.toThrow(/^20 runs are already waiting/);
});

test('drops the oldest finished jobs, and keeps the running one', async () => {
  await jobs.add(request);
  for (let i = 0; i < 100; i++) jobs.cancel((await jobs.add(request)).id);
  expect(jobs.jobs.length).toBe(50);
  expect(states()).toMatch(/^running cancelled/);
});

describe('when the server ends', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  test('interrupts the running job, and does not start the waiting ones', async () => {
    await jobs.add(request);
    await jobs.add(request);
    const closed = jobs.close();
    starter.runs[0]?.end(valid);
    await closed;
    expect(states()).toBe('done cancelled');
    expect(starter.runs[0]?.signals).toEqual(['interrupt']);
    await expect(jobs.add(request)).rejects.toThrow(/shutting down/);
  });
});
