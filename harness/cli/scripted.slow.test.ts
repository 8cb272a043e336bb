/**
 * Whole runs with real processes and containers for the merge check. Each goes on until its history has reached a state that
 * decides the verdict, so a slow machine only makes it longer.
 */

import { beforeAll, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { objectOf } from '../core/json.ts';
import { build, root } from '../testing/built.ts';
import { hasSurvived, realRun } from '../testing/cli/real-run.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';

const UNTIL_STOPPED = '--time-limit 280 --rate 30 --key-count 1 --seed 1';
const FAULTS = ['partition', 'pause', 'kill'];

beforeAll(build);

test.for(['local', 'docker'])(
  '%s: Raft stays linearizable through a partition, a pause and a kill',
  async (env, { skip }) => {
    const reason = env === 'docker' ? await whyNoContainers() : undefined;
    skip(reason !== undefined, reason);
    const isDone = (history: readonly Op[]) => FAULTS.every((fault) => hasSurvived(history, fault));
    const nemesis = FAULTS.map((fault) => `${fault}:one`).join();
    const line = `test --env ${env} --nodes 3 --nemesis ${nemesis} --nemesis-interval 3 ${UNTIL_STOPPED}`;
    const { history, results, output } = await realRun(line, isDone);
    expect(isDone(history), output).toBe(true);
    const valid = { valid: true };
    expect(results.checkers, output).toMatchObject({ linearizable: valid, nemesis: valid, exceptions: valid });
    expect(results.valid, output).not.toBe(false);
  },
);

/** Whether a read returned a value that had been overwritten before the read began. */
function hasStaleRead(history: readonly Op[]): boolean {
  const operations = operationsOf(history);
  return operations.some((read) => {
    if (read.f !== 'read' || read.outcome !== 'ok') return false;
    const { key, value } = objectOf(read.output);
    const writes = operations.filter(({ f, input }) => f === 'write' && objectOf(input).key === key);
    const sources = writes.filter(({ input, call }) => objectOf(input).value === value && call < read.return);
    return writes.some(
      (write) =>
        write.outcome === 'ok' &&
        write.return < read.call &&
        sources.every((source) => source.outcome === 'ok' && source.return < write.call),
    );
  });
}

test('local: two servers that do not replicate are invalid', async () => {
  const target = ['--target', `${root}harness/testing/cli/fixtures/alone.ts`];
  const { results, output } = await realRun(
    [...`test --env local --nodes 2 ${UNTIL_STOPPED}`.split(' '), ...target],
    hasStaleRead,
  );
  expect(results, output).toMatchObject({ valid: false, checkers: { linearizable: { valid: false } } });
});
