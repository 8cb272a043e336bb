import { expect, test } from 'vitest';
import { liveness } from './liveness.ts';
import { type EventLine, historyFrom } from './testing/operations.ts';

const { signal } = new AbortController();
const CONCURRENCY = 5;
const healed: EventLine = [1_000, 'nemesis', 'info', 'heal-all', { phase: 'done' }];
const over: EventLine = [9_000, 'nemesis', 'info', 'recovery-over', { phase: 'done' }];
const attempt = (process: number, outcome: 'ok' | 'fail' | 'info', f = 'read'): EventLine[] => [
  [1_100, process, 'invoke', f],
  [1_500, process, outcome, f],
];

const ended = (nemesis: string): EventLine => [
  999,
  'nemesis',
  'info',
  `heal-${nemesis}`,
  { nemesis, bites: 0, detail: { ended: ['n2'] } },
];

const aimed = (changed: { readonly [node: string]: string }): EventLine => [
  900,
  'nemesis',
  'info',
  'start-disk',
  { nemesis: 'disk:corrupt+files=*', decision: { minority: 1 }, bites: 1, detail: { changed } },
];

const cases: readonly [name: string, valid: boolean | 'unknown', because: string, events: readonly EventLine[]][] = [
  ['every client succeeds', true, '', [healed, ...attempt(0, 'ok'), ...attempt(1, 'ok'), over]],
  [
    'no client succeeds',
    false,
    'none of 2 operations by 2 clients succeeded in the 8.0 s',
    [healed, ...attempt(0, 'info'), ...attempt(1, 'fail'), over],
  ],
  [
    'one client never gets an answer',
    false,
    'did not recover for 1 of 2 clients: client 1 (read) never succeeded in the 8.0 s after the load ended.',
    [healed, ...attempt(0, 'ok'), ...attempt(1, 'info'), ...attempt(6, 'info'), over],
  ],
  [
    'another client repeats the only attempt of a client',
    'unknown',
    'each was tried only once',
    [healed, ...attempt(1, 'info'), [1_600, 0, 'invoke', 'read'], [1_700, 0, 'ok', 'read'], over],
  ],
  [
    'one kind of operation fails for every client',
    false,
    'did not recover for read: none of 2 attempts by 2 clients succeeded in the 8.0 s after the load ended, although write did.',
    [healed, ...attempt(0, 'ok', 'write'), ...attempt(0, 'info'), ...attempt(1, 'info'), over],
  ],
  [
    'each kind of operation fails for another client',
    false,
    'for 2 of 2 clients: client 0 (read), client 1 (write) never succeeded',
    [healed, ...attempt(0, 'ok', 'write'), ...attempt(0, 'info'), ...attempt(1, 'info', 'write'), over],
  ],
  [
    'no client succeeds after a fault',
    false,
    'in the 8.0 s after all faults were healed.',
    [[10, 'nemesis', 'info', 'start-kill', { nemesis: 'kill', bites: 1 }], healed, ...attempt(0, 'info'), over],
  ],
  [
    'one function never gets an answer',
    false,
    'client 0 (read)',
    [healed, ...attempt(0, 'ok', 'write'), ...attempt(0, 'info'), ...attempt(1, 'ok'), over],
  ],
  [
    'an operation is still open at the end',
    false,
    'client 1 (read)',
    [healed, ...attempt(0, 'ok'), [1_200, 1, 'invoke', 'read'], over],
  ],
  [
    'every request of one client is refused',
    'unknown',
    'every request of 1 of 2 clients was refused: client 1 (read)',
    [healed, ...attempt(0, 'ok'), ...attempt(1, 'fail'), over],
  ],
  [
    'every read of one client fails by a timeout',
    false,
    'client 1 (read) never succeeded in the 8.0 s after the load ended. The most frequent error (once): "late".',
    [healed, ...attempt(0, 'ok'), [1_600, 1, 'invoke', 'read'], [2_600, 1, 'fail', 'read', null, 'late'], over],
  ],
  [
    'the answers to a client were not understood',
    'unknown',
    'the answers were not understood',
    [healed, [1_100, 1, 'invoke', 'write'], [1_200, 1, 'info', 'write', null, 'unexplained: answered 302'], over],
  ],
  [
    'an overloaded cluster serves one client after the other until the end',
    'unknown',
    'more and more clients were served',
    [
      healed,
      ...attempt(0, 'ok'),
      [1_600, 1, 'invoke', 'read'],
      [1_600, 2, 'invoke', 'read'],
      [1_600, 3, 'invoke', 'read'],
      [6_000, 1, 'ok', 'read'],
      [8_000, 2, 'ok', 'read'],
      over,
    ],
  ],
  [
    'a client continues as another process and succeeds',
    true,
    '',
    [healed, ...attempt(0, 'info'), ...attempt(5, 'ok'), over],
  ],
  [
    'the success of another client does not count',
    false,
    'client 0 (read)',
    [healed, ...attempt(0, 'info'), ...attempt(6, 'ok'), over],
  ],
  [
    'no client succeeds, but successes took a quarter of the timeout already',
    'unknown',
    'even the fastest success before that took 0.3 s',
    [[0, 0, 'invoke', 'read', null], [300, 0, 'ok', 'read', null], healed, ...attempt(0, 'info'), over],
  ],
  [
    'no client succeeds, but timers were 10 % of the timeout late',
    'unknown',
    'timers of the harness were up to 100 ms late, and requests time out after 1000 ms',
    [healed, ...attempt(0, 'info'), [9_000, 'nemesis', 'info', 'recovery-over', { phase: 'done', lateMs: 100 }]],
  ],
  [
    'no client succeeds, and timers were less than 10 % of the timeout late',
    false,
    'none of 1 operations',
    [healed, ...attempt(0, 'info'), [9_000, 'nemesis', 'info', 'recovery-over', { phase: 'done', lateMs: 99 }]],
  ],
  [
    'one node has ended after its files were damaged, and refuses its clients',
    true,
    '',
    [ended('disk:corrupt'), healed, ...attempt(0, 'ok'), ...attempt(1, 'fail'), over],
  ],
  [
    'one node has ended after its files were damaged, and another client gets no answer',
    'unknown',
    '1 of 2 operations did not succeed after all faults were healed, but n2 had ended',
    [ended('disk:corrupt'), healed, ...attempt(0, 'ok'), ...attempt(1, 'info'), over],
  ],
  [
    'aimed damage has hit a minority, and nobody is served',
    false,
    'none of 1 operations',
    [aimed({ n2: 'log' }), ended('disk:corrupt+files=*'), healed, ...attempt(0, 'info'), over],
  ],
  [
    'aimed damage has hit more than a minority, and nobody is served',
    'unknown',
    'n2 had ended',
    [aimed({ n1: 'log', n2: 'log' }), ended('disk:corrupt+files=*'), healed, ...attempt(0, 'info'), over],
  ],
  [
    'a minority has ended after its files were damaged, and nobody is served',
    false,
    'none of 1 operations',
    [ended('disk:corrupt'), healed, ...attempt(0, 'info'), over],
  ],
  [
    'a minority has ended after its files were damaged, and all clients belong to it',
    'unknown',
    'n2 had ended',
    [ended('disk:corrupt'), healed, ...attempt(0, 'fail'), ...attempt(1, 'fail'), over],
  ],
  [
    'the files of all nodes were damaged, and nobody is served',
    'unknown',
    'n2 had ended because of damaged files, which is right',
    [ended('disk:corrupt+all'), healed, ...attempt(0, 'info'), over],
  ],
  ['the run ended early', 'unknown', 'ended before', [healed, ...attempt(0, 'ok'), ...attempt(1, 'info')]],
  ['every client succeeded before the run ended early', true, '', [healed, ...attempt(0, 'ok')]],
  ['no operation after healing', 'unknown', 'No operation was tried', [...attempt(0, 'ok'), healed, over]],
  ['no final phase', 'unknown', 'no final phase', attempt(0, 'ok')],
  [
    'healing did not end',
    'unknown',
    'no final phase',
    [[0, 'nemesis', 'info', 'heal-all', { phase: 'begin' }], ...attempt(0, 'ok'), over],
  ],
  [
    'operations that began before healing do not count',
    'unknown',
    'No operation',
    [[0, 0, 'invoke', 'read'], healed, [1_200, 0, 'ok', 'read'], over],
  ],
];

test.each(cases)('%s: %s', async (_name, valid, because, events) => {
  const verdict = await liveness({ concurrency: CONCURRENCY, opTimeoutSeconds: 1 }).check(historyFrom(events), signal);
  expect(verdict.valid).toBe(valid);
  if (verdict.valid !== true) expect(verdict.because).toContain(because);
});

test('the timeout of a client of the load is no refusal, although later clients wait longer', async () => {
  const events: EventLine[] = [
    [500, 1, 'invoke', 'read'],
    [510, 1, 'ok', 'read'],
    healed,
    ...attempt(0, 'ok'),
    [1_600, 1, 'invoke', 'read'],
    [1_700, 1, 'fail', 'read', null, 'late'],
    [1_900, 6, 'invoke', 'read'],
    [2_900, 6, 'fail', 'read', null, 'late'],
    over,
  ];
  const verdict = await liveness({ concurrency: CONCURRENCY, opTimeoutSeconds: 0.1 }).check(
    historyFrom(events),
    signal,
  );
  expect(verdict).toMatchObject({ valid: false, because: expect.stringContaining('client 1 (read) never succeeded') });
});

test.each<[string, boolean | 'unknown', tookMs: readonly number[], faults: readonly EventLine[]]>([
  ['slower and slower answers are an overload', 'unknown', [5, 1_300, 2_000, 4_000], []],
  ['fast answers until the end are a hang', false, [2_000, 3_000, 4_000, 5], []],
  ['one slow answer is no overload', false, [5, 5, 5, 4_000], []],
  [
    'a fault explains slow answers',
    false,
    [5, 1_300, 2_000, 4_000],
    [[0, 'nemesis', 'info', 'start-kill', { nemesis: 'kill', bites: 1 }]],
  ],
])('%s', async (_name, valid, tookMs, faults) => {
  const history = historyFrom([
    ...faults,
    ...tookMs.flatMap((ms, at): EventLine[] => [
      [at * 5_000, 0, 'invoke', 'write'],
      [at * 5_000 + ms, 0, 'ok', 'write'],
    ]),
    [20_000, 'nemesis', 'info', 'heal-all', { phase: 'done' }],
    [20_000, 0, 'invoke', 'write'],
    [25_000, 0, 'info', 'write'],
    [25_000, 'nemesis', 'info', 'recovery-over', { phase: 'done' }],
  ]);
  expect(await liveness({ concurrency: CONCURRENCY }).check(history, signal)).toMatchObject({
    valid,
    because: expect.stringContaining(valid === false ? 'did not recover' : 'may only be overloaded'),
  });
});

test.each<[number, boolean | 'unknown']>([
  [1, 'unknown'],
  [2, false],
])('%i attempts without an answer, and then a success of another kind: %s', async (tries, valid) => {
  const lost = Array.from({ length: tries }, (_, at): EventLine[] => [
    [1_100 + at * 200, at * CONCURRENCY, 'invoke', 'acquire'],
    [1_200 + at * 200, at * CONCURRENCY, 'info', 'acquire'],
  ]);
  const served: EventLine[] = [
    [2_000, tries * CONCURRENCY, 'invoke', 'release'],
    [2_100, tries * CONCURRENCY, 'ok', 'release'],
  ];
  // The refusals of another client are no violation, and do not make one of the attempt.
  const refused: EventLine[] = [
    [2_200, 1, 'invoke', 'acquire'],
    [2_300, 1, 'fail', 'acquire'],
  ];
  for (const others of [[], refused]) {
    const history = historyFrom([healed, ...lost.flat(), ...served, ...others, over]);
    expect(await liveness({ concurrency: CONCURRENCY }).check(history, signal)).toMatchObject({ valid });
  }
});
