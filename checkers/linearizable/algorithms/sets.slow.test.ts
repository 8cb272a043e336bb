/** Compares the algorithms for sets with brute force, and tests their explanations. */
import { expect, test } from 'vitest';
import { gSet, set } from '../../models/sets.ts';
import { agreesWithBruteForce } from '../../testing/linearizable/algorithms/agreement.ts';
import { oneElement, uniqueAdds } from '../../testing/linearizable/algorithms/draws.ts';
import { operationsFromLines, type Written } from '../../testing/linearizable/algorithms/written.ts';
import { setTurns } from './set-turns.ts';
import { gSetInclusion } from './sets.ts';

test('brute force agrees', () => {
  agreesWithBruteForce({
    algorithm: setTurns,
    model: set,
    draw: oneElement,
    cases: 1_500,
    open: [0, 0, 0.15, 0.3],
    namedAlone: true,
  });
});

const cases: readonly (readonly [
  says: string,
  operations: readonly number[] | undefined,
  history: readonly Written[],
])[] = [
  [
    'The element was found, although no operation can have added it by then.',
    [0],
    [[0, 1, 'contains', { element: 'x' }, { found: true }]],
  ],
  [
    'The element was missing, although no operation can have removed it by then.',
    [0, 1],
    [
      [0, 1, 'add', { element: 'x' }, { added: true }],
      [2, 3, 'add', { element: 'x' }, { added: true }],
    ],
  ],
  [
    'The element was missing, although no operation can have removed it by then.',
    [2, 3],
    [
      [0, 1, 'add', { element: 'x' }, { added: true }],
      [2, 3, 'remove', { element: 'x' }, { removed: true }],
      [4, 5, 'add', { element: 'x' }, { added: true }],
      [6, 7, 'contains', { element: 'x' }, { found: false }],
    ],
  ],
  [
    'legal',
    undefined,
    [
      [0, 1, 'add', { element: 'x' }, { added: true }],
      [1.5, 0, 'remove', { element: 'x' }],
      [2, 3, 'contains', { element: 'x' }, { found: true }],
      [4, 5, 'contains', { element: 'x' }, { found: false }],
    ],
  ],
  [
    'legal',
    undefined,
    [
      [0, 9, 'add', { element: 'x' }, { added: true }],
      [0.5, 8, 'add', { element: 'x' }, { added: true }],
      [1, 2, 'remove', { element: 'x' }, { removed: true }],
      [3, 4, 'contains', { element: 'x' }, { found: true }],
    ],
  ],
  [
    'undecided',
    undefined,
    [
      [0, 1, 'add', { element: 'x' }, { added: true }],
      [2, 3, 'add', { element: 'y' }, { added: true }],
    ],
  ],
];

test.each(cases)('%s: %j of %j', (says, operations, history) => {
  const decision = setTurns.decide(operationsFromLines(...history));
  if (operations === undefined) expect(decision.decision).toBe(says);
  else expect(decision).toEqual({ decision: 'illegal', because: says, operations });
});

test('brute force agrees', () => {
  agreesWithBruteForce({
    algorithm: gSetInclusion,
    model: gSet,
    draw: uniqueAdds,
    cases: 1_500,
    open: [0, 0, 0.15, 0.3],
  });
});

const casesOfGSet: readonly (readonly [
  says: string,
  operations: readonly number[] | undefined,
  history: readonly Written[],
])[] = [
  ['Element 1 was read, but nobody added it.', [0], [[0, 1, 'read', {}, { elements: [1] }]]],
  [
    'One read has 1 but not 2, and another has 2 but not 1.',
    [0, 1, 2, 3],
    [
      [0, 5, 'add', { element: 1 }, {}],
      [0.5, 6, 'add', { element: 2 }, {}],
      [1, 7, 'read', {}, { elements: [1] }],
      [2, 8, 'read', {}, { elements: [2] }],
    ],
  ],
  [
    'A read returned fewer elements than one that had returned before it began.',
    [1, 2],
    [
      [0, 9, 'add', { element: 1 }, {}],
      [1, 2, 'read', {}, { elements: [1] }],
      [3, 4, 'read', {}, { elements: [] }],
    ],
  ],
  [
    'Element 1 was read before its add began.',
    [0, 1],
    [
      [0, 1, 'read', {}, { elements: [1] }],
      [2, 3, 'add', { element: 1 }, {}],
    ],
  ],
  [
    'Element 1 is missing in a read that began after its add.',
    [0, 1],
    [
      [0, 1, 'add', { element: 1 }, {}],
      [2, 3, 'read', {}, { elements: [] }],
    ],
  ],
  [
    'A read has element 2 but not 1, although 1 was added earlier.',
    [0, 2, 1],
    [
      [0, 2, 'add', { element: 1 }, {}],
      [1, 5, 'read', {}, { elements: [2] }],
      [3, 6, 'add', { element: 2 }, {}],
    ],
  ],
  [
    'legal',
    undefined,
    [
      [0, 0, 'add', { element: 1 }],
      [0.5, 0, 'add', { element: 2 }],
      [1, 2, 'read', {}, { elements: [2] }],
      [1.5, 3, 'read', {}, { elements: [] }],
      [4, 5, 'read', {}, { elements: [2, 1] }],
    ],
  ],
  [
    'Element 1 was returned twice by one read.',
    [1],
    [
      [0, 1, 'add', { element: 1 }, {}],
      [2, 3, 'read', {}, { elements: [1, 1] }],
    ],
  ],
  [
    'undecided',
    undefined,
    [
      [0, 1, 'add', { element: 1 }, {}],
      [2, 3, 'add', { element: 1 }, {}],
    ],
  ],
];

test.each(casesOfGSet)('%s: %j of %j', (says, operations, history) => {
  const decision = gSetInclusion.decide(operationsFromLines(...history));
  if (operations === undefined) expect(decision.decision).toBe(says);
  else expect(decision).toEqual({ decision: 'illegal', because: says, operations });
});
