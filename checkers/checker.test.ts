import { expect, test } from 'vitest';
import { UserError } from '../harness/core/errors.ts';
import { type Checker, checkAll, compose, type Verdict } from './checker.ts';
import { checkerNames, checkers, modelFor } from './index.ts';
import { ReplayError } from './linearizable/replay.ts';

const { signal } = new AbortController();
const fixed = (name: string, verdict: Verdict): Checker => ({ name, summary: '', check: async () => verdict });
const good = fixed('good', { valid: true });
const bad = fixed('bad', { valid: false, because: 'it broke' });
const unsure = fixed('unsure', { valid: 'unknown', because: 'no data' });
const throwing = (error: Error): Checker => ({
  name: 'throwing',
  summary: '',
  async check() {
    throw error;
  },
});

test.each([
  [[], 'unknown'],
  [[good], true],
  [[good, unsure], 'unknown'],
  [[unsure, bad, good], false],
  [[good, throwing(new Error('oops'))], 'unknown'],
  [[bad, throwing(new Error('oops'))], false],
] as const)('merges the verdicts of several checkers (case %#)', async (list, valid) => {
  expect((await checkAll(list, [], signal)).valid).toBe(valid);
});

test('a composition of no checkers passes nothing', async () => {
  expect(await compose('all', []).check([], signal)).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining('combines no checkers'),
  });
});

test('a composed verdict names the checker that decided, and contains the verdict of each', async () => {
  const verdict = await compose('all', [good, unsure, bad]).check([], signal);
  expect(verdict).toMatchObject({
    valid: false,
    finding: { kind: 'violation', headline: 'bad: it broke' },
    because: 'bad: it broke',
    evidence: {
      good: { valid: true },
      unsure: { valid: 'unknown', because: 'no data' },
      bad: { valid: false, because: 'it broke' },
    },
  });
});

test('a checker that throws is unknown with the reason, but defects of the harness are thrown', async () => {
  const { verdicts } = await checkAll([throwing(new TypeError('oops'))], [], signal);
  expect(verdicts.throwing).toEqual({
    valid: 'unknown',
    because: 'The checker throwing threw: oops',
    nothingToJudge: false,
  });
  await expect(checkAll([throwing(new ReplayError('not a proof'))], [], signal)).rejects.toThrow(ReplayError);
  await expect(checkAll([throwing(new UserError('not built'))], [], signal)).rejects.toThrow(UserError);
  expect(Object.keys((await checkAll([good, good], [], signal)).verdicts)).toEqual(['good', 'good (2)']);
});

test('every checker is listed under its own name', () => {
  for (const name of checkerNames)
    expect(
      checkers[name].create({ model: modelFor('register'), nemeses: [], concurrency: 1, opTimeoutSeconds: 1 }).name,
    ).toBe(name);
});
