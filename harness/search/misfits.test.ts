import { expect, test } from 'vitest';
import { targetIn } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { operation, scriptedPlan, scriptedRun } from '../testing/reproduction.ts';
import { exactDoubt } from './repair/nearby.ts';
import { shrink } from './shrink.ts';

const operations = [operation(600, 'write', { key: 1, value: 5 }), operation(800, 'read', { key: 1 }, 1)];
const fault = (f: string, nemesis: string, nodes: string[], more = {}) => ({
  atMs: 700,
  f,
  value: { nemesis, nodes, ...more },
});

test.each([
  ['a removed client', fault('start-pause', 'pause:clients', ['c3'])],
  ['two removed clients', fault('start-pause', 'pause:clients', ['c3', 'c5'])],
  ['a removed client beside one that stays', fault('start-pause', 'pause:clients', ['c0', 'c3'])],
  ['the clock of a removed client', fault('start-clock', 'clock:clients', ['c3'], { fault: 'drift', ppm: { c3: 9 } })],
  ['a removed node, if it only ends', fault('stop-pause', 'pause', ['n9'])],
])('a repair is not in doubt for a fault of %s', async (_, one) => {
  const result = await scriptedRun(scriptedPlan({ operations, faults: [one] }));
  expect(result.reproduction?.misfits.length).toBeGreaterThan(0);
  expect(exactDoubt(result)).toBeUndefined();
});

test.each([700, 750])('a removed client does not excuse a missing node at %i ms', async (atMs) => {
  const faults = [fault('start-pause', 'pause:clients', ['c3']), { ...fault('start-pause', 'pause', ['n9']), atMs }];
  expect(exactDoubt(await scriptedRun(scriptedPlan({ operations, faults })))).toContain('no node n9');
});

test('the end of a fault is excused only for the hosts that it names', async () => {
  const ending = (node: string) => scriptedPlan({ operations, faults: [fault('stop-pause', 'pause', [node])] });
  expect(exactDoubt({ ...(await scriptedRun(ending('n9'))), plan: ending('n1') })).toContain('no node n9');
});

const cued = (kind?: string) => ({ aimedBy: 'adversary', cue: { node: 'n1', after: 'send', ...(kind && { kind }) } });

test.each([
  ['its event does not come', fault('start-pause', 'pause:clients', ['c0', 'c3'], cued('gossip')), 'did not happen'],
  ['its event comes before the client', fault('start-pause', 'pause:clients', ['c1'], cued()), 'no node c1'],
  ['only another client was removed', fault('start-pause', 'pause:clients', ['c2', 'c3']), 'no node c2'],
  ['it is malformed', fault('start-clock', 'clock:clients', ['c0', 'c3'], { fault: 'odd' }), 'start-clock'],
  ['its client begins later', fault('start-pause', 'pause:clients', ['c1']), 'no node c1'],
  ['its nemesis is gone', fault('start-freeze', 'freeze', ['c3']), 'no nemesis freeze'],
  ['a timeout would have opened its client', fault('start-pause', 'pause:clients', ['c2']), 'no node c2'],
])('a fault of a client casts doubt on a repair if %s', async (_, one, why) => {
  const plan = scriptedPlan({ operations: [...operations, operation(650, 'read', { key: 1 })], faults: [one] });
  expect(exactDoubt(await scriptedRun(plan))).toContain(why);
});

test.each(['c0', 'c0 c1'])('shrinking without a budget keeps only what applies, with a pause of %s', async (hosts) => {
  const messages = [{ afterMs: 0, from: 'n1', to: 'n2', name: 'gossip', fate: 'drop' } as const];
  const faults = [fault('start-kill', 'kill', ['n9']), fault('start-pause', 'pause:clients', hosts.split(' '))];
  const cas = operation(600, 'cas', { key: 1, from: 8, to: 9 });
  const late = operation(800, 'read', { key: 1 }, 1);
  const plan = scriptedPlan({ operations: [cas, late], faults, messages }, 'answered-before-replication');
  const failure = failureOf((await scriptedRun(plan)).checkers);
  if (failure === undefined) throw new Error('the planted bug did not show');
  const shrunk = await shrink({ plan, target: targetIn(plan), history: [], failure }, { budget: 0 });
  expect(shrunk?.plan.reproduction).toMatchObject({
    faults: [fault('start-pause', 'pause:clients', ['c0'])],
    messages: [],
  });
  expect(exactDoubt(await scriptedRun({ ...(shrunk?.plan ?? plan), bug: null }))).toBeUndefined();
});
