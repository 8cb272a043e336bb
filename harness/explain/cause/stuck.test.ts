import { expect, test } from 'vitest';
import type { Telling } from './operations.ts';
import { stuckIn } from './stuck.ts';

const turn = (seconds: number, [before, after]: readonly number[], gets: string, from = 'n1') => ({
  host: 'n2',
  timeNs: seconds * 1e9,
  before: { logLength: before },
  after: { logLength: after },
  received: { from, to: 'n2', name: gets },
  sent: [{ from: 'n2', to: from, name: `${gets}Answer` }],
});

test('a replica that is behind is told by its last progress, and by what it still exchanges with nodes', () => {
  const all = [
    ...[1, 2, 3].map((second) => turn(second, [second, second + 1], 'append')),
    ...[20, 25, 30].flatMap((second) => [turn(second, [4, 4], 'snapshot'), turn(second, [4, 4], 'read', 'c0')]),
    turn(31, [4, 4], 'vote'),
  ];
  const traced = {
    plan: { recoverySeconds: 30, reproduction: { failure: { checker: 'liveness' }, nodes: ['n1', 'n2'] } },
    result: { checkers: { liveness: { valid: false, finding: { behind: ['n2'] } } } },
  };
  expect(stuckIn({ traced, turns: { all } } as unknown as Telling)).toEqual({
    clause: 'the log of n2 stops growing at 3.000 s; it keeps getting snapshot, and sending snapshotAnswer',
    lastProgress: all[2],
  });
});

test('a majority that only answers clients is told as silent', () => {
  const all = [turn(1, [0, 1], 'append'), turn(25, [1, 1], 'write', 'c0')];
  const traced = {
    plan: { recoverySeconds: 30, reproduction: { failure: { checker: 'majority' }, nodes: ['n1', 'n2', 'n3'] } },
    result: { checkers: { majority: { valid: false, finding: { nodes: ['n1', 'n2'], timeNs: 31e9 } } } },
  };
  expect(stuckIn({ traced, turns: { all } } as unknown as Telling)?.clause).toMatch(/^n1 and n2 send nothing to each/);
});
