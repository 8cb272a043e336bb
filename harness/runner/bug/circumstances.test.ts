import { expect, test } from 'vitest';
import { restartEvent } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { RESTART } from '../../../nemesis/decisions/fault-class.ts';
import { proposal } from '../../campaign/bugs/condition.ts';
import { lacksFor } from '../../campaign/bugs/grouping.ts';
import type { KnownBug } from '../../campaign/bugs/known-bugs.ts';
import { factsOf, type Sighting } from '../../campaign/bugs/sighting.ts';
import { planWith } from '../../testing/runner.ts';
import { failedNodes } from '../verdict/cluster-verdicts.ts';
import { circumstancesOf } from './circumstances.ts';

const EVENTS = {
  fault: { f: 'start-pause', value: { nemesis: 'pause', decision: { nemesis: 'pause', nodes: ['n1'] } } },
  end: { f: 'stop-pause', value: { nemesis: 'pause', decision: { nemesis: 'pause', nodes: ['n1'] }, bites: 1 } },
  restart: restartEvent({ node: 'n1', cause: 'restart-rule' }),
};

test.each<[order: (keyof typeof EVENTS | 'violation')[], counts: boolean]>([
  [['restart', 'violation'], false],
  [['restart', 'fault', 'violation'], false],
  [['fault', 'restart', 'violation'], true],
  [['fault', 'end', 'restart', 'violation'], false],
  [['fault', 'violation', 'restart'], false],
])('a restart by a rule counts only during a fault, and before the violation: %j', (order, counts) => {
  const history = order.flatMap((name, index): Op[] =>
    name === 'violation' ? [] : [{ index, time: index, process: 'nemesis', type: 'info', ...EVENTS[name] }],
  );
  const nodes =
    failedNodes([{ node: 'n1', timeNs: order.indexOf('violation'), error: 'lost' }]) ?? expect.unreachable();
  const plan = planWith({ seed: 1 });
  const symptom = { checker: 'nodes', kind: 'node-failed' };
  const run = { plan, symptom, ...factsOf(plan, [], circumstancesOf({ nodes }, history)) } as Sighting;
  const identity: KnownBug['identity'] = { ...symptom, needs: [RESTART], isShrunk: true };
  expect(lacksFor({ identity, when: proposal(identity, []) } as KnownBug, run)).toEqual(counts ? [] : [RESTART]);
  // A file of 0.4.0 has no condition, and still needs a kill.
  expect(lacksFor({ identity } as KnownBug, run)).toEqual([RESTART]);
});
