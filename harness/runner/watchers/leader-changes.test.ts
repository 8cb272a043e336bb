import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { waitEvent } from '../../../histories/trials.ts';
import { LeaderChanges } from './leader-changes.ts';

/** `n1:2` leads in term 2, `n1:-` follows, and `n1:a,b` leads two shards. `|n1` pauses n1, and `.` heals and serves. */
function changesIn(script: string) {
  let time = 0;
  const nodes = ['n1', 'n2', 'n3', 'n4'];
  const leaders = new LeaderChanges({ nodes, replicas: nodes, nowNs: () => time });
  const record = (event: object) =>
    leaders.record({ index: 0, time, process: 'nemesis', type: 'info', ...event } as Op);
  const pause = (phase: string, paused: string[]) =>
    record({ f: `${phase}-pause`, value: { nemesis: 'pause', decision: { nodes: paused } } });
  for (const word of script.split(' ')) {
    const [node = '', says = ''] = word.split(':');
    time++;
    if (word.startsWith('|')) pause('start', [word.slice(1)]);
    else if (word === '.') {
      pause('stop', []);
      record(waitEvent({ for: 'service', isMet: true, ms: 0 }));
    } else {
      const shards = /[a-z]/.test(says) && { shards: says.split(',') };
      leaders.see(node, { role: 'any', primary: says !== '-', term: Number(says) || 0, ...shards });
    }
  }
  return leaders;
}

test.each([
  ['independent servers that restart', 'n1:1 n2:1 | n1:1 n2:1', 0],
  ['a former leader that resumes', 'n1:1 n2:- | n2:2 n1:1 n2:2 n1:-', 1],
  ['a leader that is elected again', 'n1:1 n2:- | n1:- n1:2', 0],
  ['a leader that was not seen to step down', 'n1:1 n2:- | n2:2 n1:3', 2],
  ['elections before the first fault', 'n1:1 n2:- n2:2 |', 0],
  ['no leader', 'n1:- | n2:-', undefined],
  ['the leader of a coordinator', 'n1:1 c1:1 c2:- | c2:2', 0],
  ['two shards whose leaders return', 'n1:1 n2:- n3:1 n4:- |n1 . n1:- n1:2 |n3 . n3:- n3:2 |', 0],
  ['two shards that fail over', 'n1:1 n2:- n3:1 n4:- |n1 n2:1 . n1:- |n3 n4:1 . n3:- |', 2],
  ['a transfer in one of two shards', 'n1:1 n2:- n3:1 | n2:1 n1:- . |', 1],
  ['a successor that leads already, and raises its term', 'n1:1 n2:1 |n1 n2:2 . n1:- |', 1],
  ['a successor that leads already, and says nothing', 'n1:1 n2:1 |n1 . n1:- |', 1],
  ['a successor that names its shards', 'n1:a,b n2:c n3:d |n1 n2:a,c n3:b,d . n1:- |', 2],
  ['a term of the whole cluster', 'n1:1 n2:- n3:1 |n1 n3:2 n2:2 . n1:- |', 1],
  ['a standby that forgets its promotion', 'n1:1 n2:- |n1 n2:1 . |n2 . n2:- |n1 n2:1', 2],
])('leader changes of %s', (_name, script, expected) => {
  expect(changesIn(script).count).toBe(expected);
});

test('a failover lasts from the fault to the takeover', () => {
  expect(changesIn('n1:1 n2:- |n1 n2:- n2:- n2:2 . n1:- n1:- n1:- n1:- n1:3').longestNs).toBe(3);
});
