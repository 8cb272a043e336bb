/**
 * Runs each workload that users can choose in the simulation. The verdict must be valid for a correct server, even if
 * requests time out, and invalid for a server with a planted bug.
 */
import { describe, expect, test } from 'vitest';
import type { Vocabulary } from '../../histories/op.ts';
import { UserError } from '../core/errors.ts';
import {
  bank,
  counter,
  fencedLock,
  ids,
  log,
  mutex,
  never,
  type Occurs,
  queue,
  readWriteRegister,
  register,
  regularly,
  set,
} from '../testing/workloads/memory-objects.ts';
import { type Apply, type MemoryServerRun, runOnMemoryServer } from '../testing/workloads/memory-server.ts';
import * as workloads from './ready.ts';
import type { Workload } from './workload.ts';

interface Case {
  readonly name: string;
  /** The message of the checker that finds the planted bug. */
  readonly finds: RegExp;
  /** Whether the correct server is paused, so that requests time out. */
  readonly isPaused: boolean;
  run(isBuggy: boolean, options: MemoryServerRun): ReturnType<typeof runOnMemoryServer>;
}

function caseOf<V extends Vocabulary>(
  name: string,
  workload: Workload<V>,
  server: (isBuggy: boolean) => Apply<V>,
  finds: RegExp,
  isPaused = true,
): Case {
  return {
    name,
    finds,
    isPaused,
    run: (isBuggy, options) => runOnMemoryServer(workload, () => server(isBuggy), options),
  };
}

const occursIf = (isBuggy: boolean): Occurs => (isBuggy ? regularly() : never);

const cases: readonly Case[] = [
  caseOf('registers', workloads.registers(), (bad) => register(occursIf(bad)), /linearizable/),
  caseOf(
    'registers without compare-and-set',
    workloads.registers({ cas: false }),
    (bad) => readWriteRegister(occursIf(bad)),
    /linearizable/,
  ),
  caseOf('counter', workloads.counter(), (bad) => counter(occursIf(bad)), /linearizable/),
  caseOf('counter with decrements', workloads.counter({ decrements: true }), (bad) => counter(occursIf(bad)), /line/),
  caseOf(
    'set',
    workloads.set(),
    (bad) => set(occursIf(bad)),
    /^set: (\d+ of \d+ acknowledged elements are lost. )?Element \d+ is lost/,
  ),
  caseOf('set, linearizable', workloads.set({ linearizable: true }), (bad) => set(occursIf(bad)), /linearizable/),
  caseOf('queue that loses', workloads.queue(), (bad) => queue(bad ? 'loses' : 'none')(), /total-queue: .* lost/),
  caseOf('queue that repeats', workloads.queue(), (bad) => queue(bad ? 'repeats' : 'none')(), /delivered twice/),
  caseOf(
    'queue in order',
    workloads.queue({ linearizable: 'fifo', redelivers: true }),
    (bad) => queue(bad ? 'repeats' : 'none')(),
    /^linearizable/,
  ),
  caseOf('unique ids', workloads.uniqueIds(), (bad) => ids(occursIf(bad)), /handed out twice/),
  caseOf('mutex', workloads.mutex(), (bad) => mutex(occursIf(bad)), /linearizable/),
  caseOf('fenced lock', workloads.fencedLock(), (bad) => fencedLock(occursIf(bad)), /linearizable/),
  caseOf('bank', workloads.bank(), (bad) => bank(occursIf(bad)), /bank: The total changed/),
  // Not paused, because transfers with unknown outcome make the search for a linearization exponentially slow.
  caseOf('strict bank', workloads.bank({ strict: true }), (bad) => bank(occursIf(bad)), /linearizable/, false),
  caseOf('log that loses', workloads.log(), (bad) => log(bad ? 'loses' : 'none')(), /log: Offset \d+ .*two values/),
  caseOf('log that skips', workloads.log(), (bad) => log(bad ? 'skips' : 'none')(), /log: .* skipped offset/),
];

const messagesOf = ({ checkers }: Awaited<ReturnType<Case['run']>>): string[] =>
  Object.entries(checkers).flatMap(([name, verdict]) =>
    verdict.valid === true ? [] : [`${name}: ${verdict.because}`],
  );

describe.each(cases)('$name', ({ run, finds, isPaused }) => {
  test('is valid for a correct server', async () => {
    const result = await run(false, { seed: 1, isPaused });
    expect([result.valid, messagesOf(result)]).toEqual([true, []]);
    const unknown = Object.values(result.ops).reduce((sum, { info }) => sum + info, 0);
    if (isPaused) expect(unknown).toBeGreaterThan(0);
  });

  test('finds the planted bug', async () => {
    const result = await run(true, { seed: 1, isPaused: false });
    expect([result.valid, messagesOf(result)]).toEqual([false, expect.arrayContaining([expect.stringMatching(finds)])]);
  });
});

test.each([
  [() => workloads.bank({ accounts: 1 }), 'workloads.bank: accounts must be a whole number of at least 2, got 1'],
  [() => workloads.queue({ dequeues: 1 }), 'workloads.queue: dequeues must be at least 0 and below 1, such as'],
  [() => workloads.log({ partitions: 0.5 }), 'workloads.log: partitions must be a whole number of at least 1, got 0.5'],
  [
    () => workloads.set({ quietSeconds: -1 }),
    'workloads.set: quietSeconds must be a number of seconds of at least 0, got -1',
  ],
])('refuses the options of %s', (make, message) => {
  expect(make).toThrow(UserError);
  expect(make).toThrow(message);
});
