/** Tests which failed starts count as a collision. The tries are scripted: `+` starts, and `-` fails. */
import { expect, test } from 'vitest';
import { type ReplicaEnd, ReplicaEnded } from '../../environments/launch/supervisor.ts';
import { collisionOf } from './start-collision.ts';

const END: ReplicaEnd = {
  service: 'api',
  replicas: ['api-1', 'api-2'],
  node: 'api-2',
  error: 'error: relation "t" already exists\n    at Timeout._onTimeout (app.js:1:1)',
  output: [],
  afterMs: 700,
  statements: [{ node: 'db', error: 'relation "t" already exists', statement: 'create table t ()' }],
};

function judge(end: ReplicaEnd, isSimulated: boolean, tries: { readonly inTurn: string; readonly atOnce?: string }) {
  return collisionOf(end, isSimulated, async ({ round, gapMs }) => {
    expect([undefined, 1_400]).toContain(gapMs);
    const outcome = (gapMs === undefined ? tries.atOnce : tries.inTurn)?.[round];
    expect(outcome).toBeDefined();
    return outcome === '+' ? undefined : new ReplicaEnded(end, 'it ended');
  });
}

test.each([
  [true, { inTurn: '++' }, true],
  [true, { inTurn: '-' }, false],
  [true, { inTurn: '+-' }, false],
  [false, { inTurn: '++++++', atOnce: '-+--+-' }, true],
  [false, { inTurn: '+++-', atOnce: '---' }, false],
  [false, { inTurn: '++++++++', atOnce: '+-++-++-' }, false],
])('simulated: %s, with the tries %j: a collision is %s', async (isSimulated, tries, expected) => {
  expect((await judge(END, isSimulated, tries))?.finding.kind).toBe(expected ? 'start-collision' : undefined);
});

test.each(['listen EADDRINUSE :::80', 'Error: Connection terminated due to connection timeout', 'signal SIGKILL'])(
  '"%s" is no collision',
  async (error) => {
    expect(await judge({ ...END, error }, false, { inTurn: '' })).toBeUndefined();
  },
);

test('the finding has the error of the replica, and the statement', async () => {
  const { finding } = (await judge(END, true, { inTurn: '++' })) ?? {};
  expect(finding?.headline).toContain('api-2 ended when 2 started at once: error: relation "t" already exists');
  expect(finding?.details[0]).toBe('db refused "create table t ()": relation "t" already exists.');
});
