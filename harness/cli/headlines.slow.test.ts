/** All commands and reports print the same headline for a violation, also for the checker of a user. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { checkAll, type Verdict } from '../../checkers/checker.ts';
import { setElements } from '../../checkers/contents/set.ts';
import { type Op, openRun } from '../../histories/index.ts';
import type { Json } from '../core/json.ts';
import { storyOf } from '../explain/story.ts';
import { suiteOf } from '../report/formats/junit.ts';
import { markdownOf } from '../report/formats/markdown.ts';
import { styleOf } from '../report/layout.ts';
import { summary } from '../report/summary.ts';
import { problems } from '../report/witness.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { runTest } from '../runner/run.ts';
import { judgeHistory } from '../runner/verdict/judge.ts';
import { rowOf } from '../serve/store-index.ts';
import { regression, regressionNames } from '../testing/cli/regressions.ts';
import { historyOf, RunStore } from '../testing/explain/inspect.ts';

const canvas = { style: styleOf(false), width: 10_000 };
const signal = new AbortController().signal;
const folder = mkdtempSync(join(tmpdir(), 'harness headlines-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const store = new RunStore();

const planted = regressionNames().filter((name) => regression(name).bug !== null);

test.each(planted)('%s has one headline', async (name) => {
  const plan = regression(name);
  const result = await runTest(plan, { store: null });
  const { checker } = plan.reproduction.failure;
  const verdict = result.checkers[checker];
  const { headline = '?', kind } = (verdict?.valid === false && verdict.finding) || {};
  const run = store.stored({ results: { ...result, checkers: { [checker]: verdict } } as unknown as Json });
  expect(storyOf(run)).toMatchObject({ headline, kind });
  expect(summary(result, canvas).split('\n')).toContain(`  ${headline}`);
  expect(suiteOf(run).cases[0]?.message).toBe(headline);
  // Campaigns and the list of runs print `because`, which may go on.
  expect(failureOf(result.checkers, checker)?.because.slice(0, headline.length)).toBe(headline);
  expect(rowOf(run).because?.slice(0, 60)).toBe(verdict?.valid === false && verdict.because.slice(0, 60));
});

test('printed commands quote a path with a space', async () => {
  const result = await runTest(regression('quorum-read-not-written-back'), { store: folder });
  const texts = [summary(result, canvas), ...storyOf(openRun(result.run ?? '')).next.map((one) => one.command)];
  const commands = texts
    .flatMap((text) => text.split('\n'))
    .filter((line) => /npx --no-install harness .*headlines-/.test(line));
  expect(commands.length).toBeGreaterThan(3);
  expect(commands.filter((line) => !/ '[^']*harness headlines-[^']*'/.test(line))).toEqual([]);
});

describe("a user's checker", () => {
  const history = historyOf([
    [0, 'book', { show: 1 }, { seat: 4 }, 0, 10],
    [1, 'book', { show: 1 }, { seat: 4 }, 20, 30],
  ]);
  const storyFor = async (more: Partial<Verdict & { valid: false }>) => {
    const check = async (): Promise<Verdict> => ({ valid: false, because: 'Sold twice.', ...more });
    const { verdicts } = await checkAll([{ name: 'seats', summary: '', check }], history, signal);
    return storyOf(store.stored({ history, results: { valid: false, checkers: verdicts } as unknown as Json }));
  };
  const second = {
    id: 2,
    process: 1,
    fromNs: 20e6,
    toNs: 30e6,
    text: 'book {"show":1} -> {"seat":4}',
    isCulprit: true,
  };

  test.each([2, 3])('gets a timeline from witness.op %i', async (op) => {
    const story = await storyFor({ witness: { op } });
    expect(story).toMatchObject({ headline: 'Sold twice.', kind: 'violation', witness: [second] });
    expect(story.window).toBeDefined();
  });

  test.each([{ ops: [1, 3] }, { ops: history.slice(1, 3) }, { witness: { operations: [{ id: 0 }, { id: 2 }] } }])(
    'gets a timeline from a list (%#)',
    async (more) => {
      const story = await storyFor({ kind: 'sold-twice', ...more });
      expect(story).toMatchObject({ kind: 'sold-twice', witness: [{ id: 0, isCulprit: false }, second] });
    },
  );

  test('is told of an index that is no operation', async () => {
    const { sentences } = await storyFor({ ops: [99, 3] });
    expect(sentences).toEqual(['The checker named 99, which is not the index of an event of a client.']);
  });
});

describe('values', () => {
  const storyFor = async (written: Json, value: Json) =>
    storyOf(
      await store.judged(
        historyOf([
          [0, 'write', { value: written }, { value: written }, 0, 10],
          [1, 'read', {}, { value }, 20, 30],
        ]),
        'register',
      ),
    );

  test('show their type', async () => {
    const { headline, witness } = await storyFor(4, '4');
    expect(headline).toBe('Client 1 read "4", but 4 had been written: they differ in type alone, a text and a number.');
    expect(witness.map(({ text }) => text)).toEqual(['write 4', 'read -> "4"']);
  });

  test('have their control characters escaped', async () => {
    const story = await storyFor(4, 'a\n\0\u001b[31m\u009b\u202e');
    expect(story.headline).toContain(String.raw`"a\n\u0000\u001b[31m\u009b\u202e"`);
    expect(markdownOf({ story, plan: '', replay: undefined })).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
  });
});

describe('the summary', () => {
  const withoutTimes = (history: readonly Op[]): Op[] => history.map((op) => ({ ...op, time: op.index }));

  test('shows the operations that its headline names', async () => {
    const history = historyOf([
      [0, 'write', { key: 7, value: 1 }, { key: 7, value: 1 }, 0, 10],
      [0, 'write', { key: 7, value: 2 }, { key: 7, value: 2 }, 20, 30],
      [1, 'read', { key: 7 }, { key: 7, value: 1 }, 40, 50],
    ]);
    const verdict = (await judgeHistory(withoutTimes(history), { model: 'register' })) as unknown as Verdict;
    expect(`\n${problems({ linearizable: verdict }, canvas)}`).toBe(`
INVALID  linearizable
  Stale read: client 1 read 1 from key 7, but 2 had been written before.
  A read must see every write that had been acknowledged before it began.
  These 3 operations on key 7 are enough to show it:
    call  return  client  operation
       0       1       0  write 1
       2       3       0  write 2
       4       5       1  read -> 1  <- impossible`);
  });

  test('names events in a history without times', async () => {
    const history = historyOf([
      [0, 'add', { element: 1 }, { element: 1 }, 0, 10],
      [1, 'read', {}, { elements: [] }, 20, 30],
    ]);
    const { verdicts } = await checkAll([setElements], withoutTimes(history) as never, signal);
    expect(problems(verdicts, canvas)[0]).toMatch(/Element 1 is lost: .* at event 1, .* at event 3/);
  });
});
