import { expect, test } from 'vitest';
import type { Action } from '../explain/cause/services/interleaving.ts';
import type { Cause } from '../explain/cause/steps.ts';
import { causeText } from './cause.ts';
import { styleOf } from './layout.ts';

const MARKS = new Map([
  [3, 'stale read'],
  [20, 'write that the read misses'],
  [41, 'write after the stale read'],
] as const) as ReadonlyMap<number, Action['mark']>;

const actions = Array.from({ length: 50 }, (_, at): Action => {
  const [text, result] = [`s${at} ${'column, '.repeat(40)}`, `1 row: ${'value '.repeat(30)}`];
  return {
    timeMs: 100 + at,
    client: `c${at % 3}`,
    node: 'api',
    kind: 'call',
    text: `${text} -> ${result}`,
    statement: { database: 'db', text, result, state: 'done' },
    mark: MARKS.get(at),
    source: [0, 100].map((line) => ({ file: 'api.mjs', line: line + at, code: 'await query();' })),
  };
});

const cause: Cause = {
  cause: 'A race.',
  symptom: 'A race.',
  isRecorded: true,
  steps: [1, 2, 3, 4, 100, 101, 102].map((timeMs) => ({ timeMs, text: `request-${timeMs} ${'field '.repeat(60)}` })),
  picture: { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] },
  interleaving: { actions, omitted: 0, episodeMs: 100 },
};

test.for([60, 80, 160])('a long episode fits into 60 lines of %i columns, with its race', (width) => {
  const text = causeText(cause, { style: styleOf(false), width });
  expect(text.split('\n').length).toBeLessThanOrEqual(60);
  expect(text).toMatch(/request-1 .*\n.*request-2 .*\n.*request-3 .*\n.*request-4 .*\n.*request-100 /);
  const words = text.replaceAll(/[\s│]+/g, ' ');
  for (const [at, mark] of MARKS) expect(words).toMatch(new RegExp(`s${at} [^<]*<- ${mark}`));
  expect(words).toContain(`Not shown: ${50 - (words.match(/ s\d+ /g)?.length ?? 0)} actions`);
});
