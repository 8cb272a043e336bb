/** Tests of plan files for campaigns: the entries that they define, and the line of each mistake. */
import { expect, test } from 'vitest';
import { parsePlanFile } from '../plan-file.ts';
import { entriesOf } from './entries.ts';

function read(text: string) {
  const { request, locationOf } = parsePlanFile('campaign.yaml', text);
  return { ...request, entries: request.entries.flatMap((entry, i) => entriesOf(entry, locationOf(i))) };
}

test('uses the values of the file, and defaults for the others', () => {
  const { minutes, entries } = read(`
minutes: 10
entries:
  - target: [raft, locks]
    nodes: 5
    rate: 20..50
    nemesis: partition, kill:primaries
  - target: quorum
    workload: convergence
    settings: { consistency: [dynamo, eventual], hints: on }
    key-count: [1, 40]
    share: 2
`);
  expect(minutes).toBe(10);
  expect(entries).toMatchObject([
    { target: 'raft', nodes: { choices: [5] }, rate: { low: 20, high: 50 }, nemeses: ['partition', 'kill:primaries'] },
    {
      target: 'locks',
      workloads: ['lock', 'fenced-counter', 'scheduler', 'fenced-writes', 'reentrant-lock'],
      share: 1,
      settings: null,
    },
    {
      target: 'quorum',
      workloads: ['convergence'],
      settings: { consistency: ['dynamo', 'eventual'], hints: ['on'] },
      keyCount: { choices: [1, 40] },
      share: 2,
    },
  ]);
});

test.each([
  ['entries: []', /^campaign\.yaml:1: entries: expected at least one entry$/],
  ['minutes: ten\nentries: [{}]', /^campaign\.yaml:1: minutes: expected a number of minutes/],
  ['entries:\n  - targt: raft', /^campaign\.yaml:2: unknown field targt \(did you mean target\?\)/],
  ['entires: []', /^campaign\.yaml:1: unknown field entires \(did you mean entries\?\)/],
  ['entries:\n  - target: rfat', /^campaign\.yaml:2: unknown target rfat \(did you mean raft\?\)/],
  ['entries:\n  - target: raft\n    nemesis: partiton', /^campaign\.yaml:3: unknown nemesis "partiton" \(did you mean/],
  ['entries:\n  - target: raft\n    nemesis: []', /^campaign\.yaml:3: nothing is selected/],
  ['entries:\n  - target: raft\n    nemesis: kill@2', /^campaign\.yaml:3: kill has an interval of its own/],
  ['entries:\n  - target: raft\n    workload: lock', /^campaign\.yaml:3: target raft cannot run the workload lock/],
  ['entries:\n  - target: raft\n    bug: votes-twic', /^campaign\.yaml:3: unknown bug of target raft votes-twic/],
  ['entries:\n  - target: raft\n    env: simm', /^campaign\.yaml:3: unknown environment simm/],
  ['entries:\n  - target: locks\n    settings: { ttl: 5 }', /^campaign\.yaml:3: target locks has no setting ttl/],
  [
    'entries:\n  - target: locks\n    settings: { renewal: [on, of] }',
    /^campaign\.yaml:3: the setting renewal must be one of/,
  ],
  ['entries:\n  - target: raft\n    nodes: 7..3', /^campaign\.yaml:3: nodes must be a number, several/],
  ['entries:\n  - target: raft\n    nodes: 0', /^campaign\.yaml:3: nodes must be a number, several/],
  ['entries:\n  - target: raft\n    nodes: 99', /^campaign\.yaml:3: nodes must be at most 64, got 99$/],
  ['entries:\n  - target: raft\n  nodes: 3', /^campaign\.yaml:\d: /],
  ['name: ../away\nentries: [{}]', /^campaign\.yaml:1: name: expected a name of letters/],
])('refuses %j', (text, message) => {
  expect(() => read(text)).toThrow(
    expect.objectContaining({ name: 'UserError', message: expect.stringMatching(message) }),
  );
});
