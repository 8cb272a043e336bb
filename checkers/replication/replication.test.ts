/** Tests the checkers of replicated stores, each on small histories that it must accept or refuse. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import type { Context, Stamp } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import type { VersionedOps } from '../replication.ts';
import { acknowledgedWrites, convergence, lastWrite, siblings } from '../replication.ts';

const { signal } = new AbortController();
const KEY = 'x';

type Line = readonly [process: number, type: Op['type'], f: string, value: object];
/** The time between two events is one millisecond. */
const historyOf = (...lines: readonly (readonly Line[])[]): Op<VersionedOps>[] =>
  lines.flat().map(([process, type, f, value], index) => {
    const op = { index, time: index * 1e6, process, type, f, value: { key: KEY, ...value } };
    return op as unknown as Op<VersionedOps>;
  });
const put = (value: number, stamp: Stamp, process = 0): Line[] => [
  [process, 'invoke', 'put', { value }],
  [process, 'ok', 'put', { value, stamp }],
];
const lost = (value: number, process = 5, type: 'fail' | 'info' = 'info'): Line[] => [
  [process, 'invoke', 'put', { value }],
  [process, type, 'put', { value }],
];
const remove = (stamp: Stamp | null, process = 0): Line[] => [
  [process, 'invoke', 'remove', {}],
  [process, 'ok', 'remove', { stamp }],
];
const get = (context: Context, process = 0): Line[] => [
  [process, 'invoke', 'get', {}],
  [process, 'ok', 'get', { found: [], context }],
];
type Found = readonly (readonly [value: number | null, stamp: Stamp])[];
const replicas = (...states: readonly Found[]): Line[] => [
  [9, 'invoke', 'replicas', {}],
  [
    9,
    'ok',
    'replicas',
    {
      states: states.map((found, i) => ({
        node: `n${i + 1}`,
        found: found.map(([value, stamp]) => ({ value, stamp })),
        context: {},
      })),
    },
  ],
];
const all = (found: Found): Line[] => replicas(found, found, found);
const [A, B, C]: [Stamp, Stamp, Stamp] = [
  [1, 'n1'],
  [2, 'n1'],
  [2, 'n2'],
];

type Case = readonly [name: string, valid: boolean | 'unknown', because: string, history: Op<VersionedOps>[]];
const cases: readonly (readonly [Checker<VersionedOps>, readonly Case[]])[] = [
  [
    convergence,
    [
      ['all replicas are equal', true, '', historyOf(put(1, A), all([[1, A]]))],
      [
        'one replica lacks a write',
        false,
        'The replicas of key x still differ 0.0 s after the last write to it: n1 has 1 (1@n1), n2 has nothing, n3 has 1 (1@n1).',
        historyOf(put(1, A), replicas([[1, A]], [], [[1, A]])),
      ],
      [
        'the same value with two versions',
        false,
        'n2 has 1 (2@n1)',
        historyOf(put(1, A), replicas([[1, A]], [[1, B]])),
      ],
      ['one replica has deleted a tombstone', true, '', historyOf(remove(A), replicas([[null, A]], []))],
      [
        'siblings in another order',
        true,
        '',
        historyOf(
          replicas(
            [
              [1, A],
              [2, C],
            ],
            [
              [2, C],
              [1, A],
            ],
          ),
        ),
      ],
      ['only the last read of the replicas counts', true, '', historyOf(replicas([[1, A]], []), all([[1, A]]))],
      ['the replicas were not read', 'unknown', 'The replicas of no key were read', historyOf(put(1, A))],
    ],
  ],
  [
    acknowledgedWrites,
    [
      ['the replicas have the newest write', true, '', historyOf(put(1, A), put(2, B), all([[2, B]]))],
      ['a write comes after the replicas were read', true, '', historyOf(put(1, A), all([[1, A]]), put(2, B))],
      [
        'one replica has an old value that nobody wrote',
        false,
        'which nobody wrote',
        historyOf(put(2, B), replicas([[2, B]], [[7, A]])),
      ],
      ['the greater version wins', true, '', historyOf(put(2, C), put(1, B), all([[2, C]]))],
      [
        'the replicas have an older write',
        false,
        'the write of 2 to key x (op 2, version 2@n1) was acknowledged, but the replicas hold the older 1 (version 1@n1)',
        historyOf(put(1, A), put(2, B), all([[1, A]])),
      ],
      [
        'no replica has the write',
        false,
        'An acknowledged write is lost: no replica has the write of 1 to key x (op 0, version 1@n1).',
        historyOf(put(1, A), all([])),
      ],
      [
        'one replica has the write (convergence checks the others)',
        true,
        '',
        historyOf(put(1, A), replicas([], [[1, A]])),
      ],
      ['a write of unknown outcome took effect', true, '', historyOf(put(1, A), lost(7), all([[7, B]]))],
      ['a write of unknown outcome did not happen', true, '', historyOf(put(1, A), lost(7), all([[1, A]]))],
      ['a removal with its tombstone', true, '', historyOf(put(1, A), remove(B), all([[null, B]]))],
      ['a removal whose tombstone was deleted', true, '', historyOf(put(1, A), remove(B), all([]))],
      ['a removed key came back', false, 'A removed key came back', historyOf(put(1, A), remove(B), all([[1, A]]))],
      ['a value that nobody wrote', false, 'hold 9, which nobody wrote', historyOf(put(1, A), all([[9, B]]))],
      ['no acknowledged write', 'unknown', 'No write was acknowledged', historyOf(lost(1), all([]))],
      ['the replicas were not read', 'unknown', 'The replicas of no key were read', historyOf(put(1, A))],
    ],
  ],
  [
    lastWrite,
    [
      ['the replicas have the last write', true, '', historyOf(put(1, A), put(2, B), all([[2, B]]))],
      [
        'the replicas have an earlier write',
        false,
        'the replicas hold 1, although the write of 1 to key x (op 0, version 2@n2) had returned before the write of 2 to key x',
        historyOf(put(1, C), put(2, A), all([[1, C]])),
      ],
      [
        'either of two concurrent writes may win',
        true,
        '',
        historyOf(
          [[0, 'invoke', 'put', { value: 1 }]],
          put(2, B, 1),
          [[0, 'ok', 'put', { value: 1, stamp: A }]],
          all([[2, B]]),
        ),
      ],
      ['a write of unknown outcome may come last', true, '', historyOf(lost(7), put(1, A), all([[7, B]]))],
      ['a write that was not acknowledged is lost', true, '', historyOf(put(1, A), lost(7), all([[1, A]]))],
      ['the replicas were not read', 'unknown', 'The replicas of no key were read', historyOf(put(1, A))],
    ],
  ],
  [
    siblings,
    [
      [
        'both writes are siblings',
        true,
        '',
        historyOf(
          put(1, A),
          put(2, C, 1),
          all([
            [1, A],
            [2, C],
          ]),
        ),
      ],
      [
        'overwritten by a client that had seen it',
        true,
        '',
        historyOf(put(1, A), get({ n1: 1 }, 1), put(2, C, 1), all([[2, C]])),
      ],
      [
        'overwritten by a client that had seen another version',
        false,
        'An acknowledged write is lost: the write of 1 to key x (op 0, version 1@n1) is not among the siblings',
        historyOf(put(1, A), get({ n2: 1 }, 1), put(2, C, 1), all([[2, C]])),
      ],
      [
        'seen by another client than the one that overwrote it',
        false,
        'is not among the siblings',
        historyOf(put(1, A), get({ n1: 1 }, 2), put(2, C, 1), all([[2, C]])),
      ],
      ['removed by a client that had seen it', true, '', historyOf(put(1, A), get({ n1: 1 }), remove(null), all([]))],
      [
        'removed by a client that had not',
        false,
        'not among the siblings',
        historyOf(put(1, A), remove(null, 1), all([])),
      ],
      [
        'overwritten by a write of unknown outcome',
        true,
        '',
        historyOf(put(1, A), get({ n1: 1 }, 5), lost(2), all([])),
      ],
      [
        'overwritten only by a write that failed',
        false,
        'is not among the siblings',
        historyOf(put(1, A), get({ n1: 1 }, 5), lost(2, 5, 'fail'), all([])),
      ],
      [
        'a value that nobody wrote',
        false,
        'hold 9, which nobody wrote',
        historyOf(
          put(1, A),
          all([
            [1, A],
            [9, B],
          ]),
        ),
      ],
      ['no acknowledged write', 'unknown', 'No write was acknowledged', historyOf(lost(1), all([]))],
    ],
  ],
];

describe.each(cases.map(([checker, table]) => [checker.name, checker, table] as const))(
  '%s',
  (_name, checker, table) => {
    test.each(table)('%s', async (_what, valid, because, history) => {
      const verdict = await checker.check(history, signal);
      expect(verdict.valid).toBe(valid);
      if (verdict.valid !== true) expect(verdict.because).toContain(because);
      if (verdict.valid === false) expect(verdict.witness).toMatchObject({ key: KEY });
    });
  },
);
