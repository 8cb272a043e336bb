/** Changes of members that are refused, replaced by later ones, or given up at the end of the run. */
import { expect, test } from 'vitest';
import type { NodeId } from '../../targets/runtime.ts';
import { type ChangeReport, MemberChanges } from './member-changes.ts';

/** Time passes only while a timer waits. */
function fakeTime() {
  let nowMs = 0;
  return {
    clock: { monotonic: () => nowMs * 1e6, wall: () => nowMs },
    timers: {
      after(ms: number, fire: () => void) {
        setImmediate(() => {
          nowMs += ms;
          fire();
        });
        return { cancel: () => undefined };
      },
    },
  };
}

interface Heard extends ChangeReport {
  readonly events: string[];
}

function reportOf(): Heard {
  const events: string[] = [];
  return {
    events,
    accepted: () => void events.push('accepted'),
    moved: (node, how) => void events.push(`${node} ${how}`),
    failed: (why) => void events.push(why),
  };
}

/** A cluster that answers each step with the next of these: an error, or whether it has the members. */
function clusterOf(answers: readonly (Error | boolean)[]) {
  const asked: string[] = [];
  const takeStep = async (members: readonly NodeId[]): Promise<boolean> => {
    const answer = answers[Math.min(asked.length, answers.length - 1)] ?? true;
    asked.push(members.join(' '));
    if (answer instanceof Error) throw answer;
    return answer;
  };
  return { asked, changes: new MemberChanges(takeStep, fakeTime()) };
}

const never = () => false;
const refused = new Error('unhealthy cluster');

test('takes steps until the cluster has the members, and tries again after a refusal', async () => {
  const { asked, changes } = clusterOf([refused, false, refused, false, true]);
  const report = reportOf();
  changes.request(['n1', 'n2'], report);
  expect(await changes.finish(never)).toBeUndefined();
  expect(asked).toEqual(Array.from({ length: 5 }, () => 'n1 n2'));
  expect(report.events).toEqual(['accepted', 'accepted']);
});

test('gives up after some time, with the reason of the last refusal', async () => {
  const { asked, changes } = clusterOf([refused]);
  const report = reportOf();
  changes.request(['n1'], report);
  expect(await changes.finish(never)).toBe('unhealthy cluster');
  expect(report.events).toEqual(['unhealthy cluster']);
  expect(asked.length).toBeGreaterThan(10);
});

test('reports that steps were accepted in vain', async () => {
  const { changes } = clusterOf([false]);
  changes.request(['n1', 'n2'], reportOf());
  expect(await changes.finish(never)).toBe('the members did not become n1, n2 within 20 s');
});

test('finishes the current change, and then begins only the latest one', async () => {
  const { asked, changes } = clusterOf([false, true, true]);
  for (const node of ['n1', 'n2', 'n3']) changes.request([node], reportOf());
  await changes.finish(never);
  expect(asked).toEqual(['n1', 'n1', 'n3']);
});

test('gives up the current change to restore all nodes', async () => {
  const { asked, changes } = clusterOf([refused, true]);
  const [first, last] = [reportOf(), reportOf()];
  changes.request(['n1'], first);
  changes.restore(['n1', 'n2'], last);
  expect(await changes.finish(never)).toBeUndefined();
  expect(asked).toEqual(['n1', 'n1 n2']);
  expect([first.events, last.events]).toEqual([['unhealthy cluster'], []]);
});

test('does not wait if the user interrupts the run', async () => {
  const { asked, changes } = clusterOf([refused]);
  changes.restore(['n1', 'n2'], reportOf());
  await changes.finish(() => true);
  const before = asked.length;
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
  expect(asked.length).toBe(before);
});
