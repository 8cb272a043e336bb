/** The rules of EPaxos: in random runs without a network, and single decisions of a recovery. */
import { describe, expect, test } from 'vitest';
import { type SearchOptions, search } from '../testing/epaxos-search.ts';
import { epaxosBugs } from './bugs.ts';
import { idOf } from './ids.ts';
import {
  afterReports,
  afterValidation,
  afterWaiting,
  clusterOf,
  type Decision,
  EPAXOS_RULES,
  NO_OP,
  type Report,
  slowQuorum,
} from './rules.ts';

test.each([
  [1, 1, 1],
  [2, 2, 2],
  [3, 2, 2],
  [4, 3, 3],
  [5, 3, 3],
  [7, 4, 5],
  [9, 5, 6],
])('%i nodes: quorums of %i and %i', (nodes, slow, fast) => {
  const cluster = clusterOf(nodes);
  expect([slowQuorum(cluster), EPAXOS_RULES.fastQuorum(cluster)]).toEqual([slow, fast]);
});

test.each([2, 3, 5, 7])('%i nodes agree, whatever happens to messages and nodes', (nodes) => {
  expect(search({ nodes }, 750)).toBeUndefined();
});

/**
 * Each of these bugs shows within 250 runs. `fast-with-a-majority` needs tens of thousands, and `answered-at-commitment`
 * breaks only what clients see. Both have stored regressions.
 */
test.each<[bug: string, problem: string, options: SearchOptions]>([
  ['one-ballot', 'neither depends on the other', { nodes: 5 }],
  ['fast-despite-differences', 'different decisions', { nodes: 3, submits: 0.3, recovers: 0.1, restarts: 0 }],
  ['not-validated', 'neither depends on the other', { nodes: 5 }],
  ['decision-not-synced', 'different decisions', { nodes: 3 }],
])('the search finds %s', (name, problem, options) => {
  const bug = epaxosBugs.find((one) => one.name === name);
  expect(search({ ...options, rules: bug?.overrides ?? {} }, 1_000)).toContain(problem);
});

describe('a recovery', () => {
  const cluster = clusterOf(5);
  /** Submitted by node 0. */
  const id = idOf(0, 7);
  const other = idOf(4, 3);
  const upTo = [6, 0, 0, 0, 2];
  const proposal = { command: 'write', dependencies: { upTo, ids: [] } };
  const seen = (rank: number, phase: Report<string>['phase'], decision: Decision<string>): Report<string> => {
    return { rank, phase, decision, initial: proposal };
  };
  const unknown: Report<string> = { rank: 0, phase: 'unknown', decision: undefined, initial: undefined };
  const supports = seen(0, 'pre-accepted', proposal);
  const differs = seen(0, 'pre-accepted', { command: 'write', dependencies: { upTo, ids: [other] } });
  const accepted = (rank: number, ids: readonly number[]): Report<string> =>
    seen(rank, 'accepted', { command: 'write', dependencies: { upTo, ids } });
  const giveUp = { do: 'accept', decision: NO_OP };

  test.each<[what: string, reports: readonly [node: number, report: Report<string>][], step: object]>([
    [
      'proposes what was accepted in the highest ballot',
      [
        [1, accepted(6, [])],
        [2, accepted(13, [other])],
        [3, supports],
      ],
      { do: 'accept', decision: { dependencies: { ids: [other] } } },
    ],
    [
      'gives up if the coordinator has not decided',
      [
        [0, supports],
        [1, supports],
        [2, supports],
      ],
      giveUp,
    ],
    [
      'gives up if no node knows the command',
      [
        [1, unknown],
        [2, unknown],
        [3, unknown],
      ],
      giveUp,
    ],
    [
      'gives up if too few nodes agree with the coordinator',
      [
        [1, supports],
        [2, differs],
        [3, differs],
        [4, unknown],
      ],
      giveUp,
    ],
    [
      'validates a command that may have been decided',
      [
        [1, supports],
        [2, differs],
        [3, unknown],
      ],
      { do: 'validate', proposal, supporters: [1] },
    ],
  ])('%s', (_what, reports, step) => {
    expect(afterReports(id, new Map(reports), cluster)).toMatchObject(step);
  });

  test.each([
    ['possible', [], [1, 2]],
    ['impossible', [{ id: other, isCommitted: true }], [1, 2]],
    ['wait', [{ id: other, isCommitted: false }], [1, 2]],
    // Node 4 submitted the rival and has not reported. If it decided fast, too few nodes were left for this command.
    ['impossible', [{ id: other, isCommitted: false }], [1]],
  ])('is %s with the rivals %j and the supporters %j', (finding, rivals, supporters) => {
    expect(afterValidation({ rivals, supporters, quorum: new Set([1, 2, 3]), cluster })).toBe(finding);
  });

  const before = { command: 'write', dependencies: { upTo: [6], ids: [] } };
  const after = { command: 'write', dependencies: { upTo: [6], ids: [id] } };

  test.each([
    ['wait', { decision: undefined, supporters: 1 }],
    ['impossible', { decision: undefined, supporters: 2 }],
    ['impossible', { decision: before, supporters: 0 }],
    ['possible', { decision: after, supporters: 0 }],
    ['possible', { decision: NO_OP, supporters: 0 }],
  ])('is %s after waiting for %j', (finding, rival) => {
    expect(afterWaiting(id, [rival], cluster)).toBe(finding);
  });
});
