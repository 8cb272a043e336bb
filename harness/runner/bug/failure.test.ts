/** Tests which failures count as the same: those of one checker with one kind, also if an old version stored one. */
import { expect, test } from 'vitest';
import { checkAll, type Verdict } from '../../../checkers/checker.ts';
import { invalid } from '../../../checkers/violation.ts';
import { presentFailure } from '../../old-formats/failures.ts';
import { failsAs, failureOf } from './failure.ts';
import { TOLERANCES } from './symptom.ts';

const bad = (kind: string): Verdict => invalid(kind, 'Something is wrong.');

test.each([
  ['stale-read', 'stale-read', true],
  ['stale-read', 'unwritten-value', false],
  ['stale-read', 'non-monotonic-read', true],
  ['stale-read', 'not-linearizable', true],
  ['not-linearizable', 'lost-update', true],
])('%s and %s are the same: %s', (one, other, isSame) => {
  const failure = failureOf({ checker: bad(one) });
  expect(failure && failsAs({ checker: bad(other) }, failure, TOLERANCES.replay)).toBe(isSame);
  expect(failure && failsAs({ another: bad(other) }, failure, TOLERANCES.replay)).toBe(false);
});

test.each<Verdict>([{ valid: true }, { valid: 'unknown', because: 'no time' }])('$valid is no failure', (checker) => {
  expect(failsAs({ checker }, { checker: 'checker', shape: 'read fits nowhere', because: '' }, TOLERANCES.replay)).toBe(
    false,
  );
});

test("a user's checker has one kind, whatever its sentence says, unless it names kinds", async () => {
  const kindOf = async (because: string, kind?: string) => {
    const check = async (): Promise<Verdict> => ({ valid: false, because, ...(kind && { kind }) });
    const { verdicts } = await checkAll([{ name: 'seats', summary: '', check }], [], new AbortController().signal);
    return failureOf(verdicts)?.shape;
  };
  expect(await kindOf('Hamlet seat 1 was sold twice.')).toBe(await kindOf('Faust seat 3 has two buyers.'));
  expect(await kindOf('Hamlet seat 1 was sold twice.', 'Sold twice')).toBe('sold-twice');
});

test.each([
  ['belief', 'client both believed that they held from s to s', 'two-holders', undefined],
  ['tokens', 'client got with token at s', 'token-went-back', 'token-repeated'],
  ['tokens', 'Client got the same token for two grants of', 'token-repeated', 'token-went-back'],
  ['invariants', 'election safety', 'election-safety', 'log-matching'],
  ['isolation', 'Write skew', 'write-skew', 'lost-update'],
  ['limits', 'longestOutageMs is', 'longest-outage-ms-too-high', 'elections-won-too-high'],
  ['linearizable', 'read fits nowhere', 'stale-read', undefined],
  ['liveness', 'The cluster did not recover for of client', 'clients-not-served', 'no-recovery'],
  ['seats', 'Hamlet seat was sold twice', 'violation', undefined],
  ['seats', 'duplicate', 'violation', undefined],
])('the old shape of %s "%s" is the kind %s', (checker, shape, kind, otherKind) => {
  const old = presentFailure({ checker, shape, because: `${shape} 17.` }, undefined);
  expect(failsAs({ [checker]: bad(kind) }, old, TOLERANCES.replay)).toBe(true);
  if (otherKind !== undefined) expect(failsAs({ [checker]: bad(otherKind) }, old, TOLERANCES.replay)).toBe(false);
});

test('uses the first checker that found a violation, or the requested one', () => {
  const verdicts = { a: { valid: true } as const, b: bad('b'), c: bad('c') };
  expect(failureOf(verdicts)?.checker).toBe('b');
  expect(failureOf(verdicts, 'c')?.checker).toBe('c');
  expect(failureOf(verdicts, 'a')).toBeUndefined();
});

test('a failure is still there if another key has gone wrong earlier', () => {
  const checker = invalid('stale-read', 'Something is wrong.', { facts: { laterKind: 'unwritten-value' } });
  const failsWith = (shape: string) =>
    failsAs({ checker }, { checker: 'checker', shape, because: 'It is wrong.' }, TOLERANCES.replay);
  expect(['stale-read', 'unwritten-value', 'lost-update'].map(failsWith)).toEqual([true, true, false]);
});
