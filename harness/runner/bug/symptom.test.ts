import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { invalid } from '../../../checkers/violation.ts';
import { hasRuleAndPlace, proposal } from '../../campaign/bugs/condition.ts';
import { harnessVersions } from '../../core/versions.ts';
import { presentFailure } from '../../old-formats/failures.ts';
import { presentFinding } from '../../old-formats/findings.ts';
import { type Failure, formatReproduction } from '../../plan/reproduction/reproduction.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { scriptedPlan } from '../../testing/reproduction.ts';
import { failureOf } from './failure.ts';
import { isSameSymptom, symptomKey, symptomOf, TOLERANCES } from './symptom.ts';

const crash = (error: string, ...frames: string[]) =>
  symptomOf({ checker: 'nodes', shape: 'node-failed', site: { error, frames } });
const register = (shape: string) => symptomOf({ checker: 'linearizable', shape });
const full = crash('full (#)', 'a.js:1', 'a.js:9');
const inFunction = (name: string, line: number) => ({
  ...crash('full (#)', 'a.js:1', `a.js:${line}`),
  functions: ['must', name],
});

test.each([
  ['moved lines', full, crash('full (#)', 'a.js:2', 'a.js:10'), 'knownBug replay hit sameRule'],
  ['a moved function', inFunction('boot', 9), inFunction('boot', 12), 'knownBug replay hit sameRule'],
  ['another function', inFunction('boot', 9), inFunction('count', 12), 'hit sameRule'],
  ['a rename in place', inFunction('boot', 9), inFunction('start', 9), Object.keys(TOLERANCES).join(' ')],
  ['unknown functions', full, inFunction('count', 12), 'knownBug replay hit sameRule'],
  ['other capitals', full, crash('Full (#)', 'a.js:1', 'a.js:9'), 'knownBug replay hit sameRule'],
  ['another file', full, crash('full (#)', 'b.js:1', 'a.js:9'), 'replay hit sameRule'],
  ['another message', full, crash('empty', 'a.js:1', 'a.js:9'), 'hit sameRule'],
  ['a shared assertion', full, crash('empty', 'a.js:1', 'a.js:8'), 'sameRule'],
  ['errors without frames', crash('full'), crash('empty'), 'sameRule'],
  ['a missed write', register('stale-read'), register('lost-update'), 'sameCode acceptance knownBug'],
  ['an unnamed kind', register('not-linearizable'), register('unwritten-value'), 'replay hit sameRule'],
  ['another kind', register('stale-read'), register('unwritten-value'), ''],
])('which comparisons tolerate %s', (_, wanted, found, expected) => {
  const matching = Object.entries(TOLERANCES).filter(([, tolerance]) => isSameSymptom(wanted, found, tolerance));
  expect(matching.map(([name]) => name).join(' ')).toBe(expected);
});

/** These checkers and beginnings reach each branch of the conversion of old shapes. */
const KINDS = ['lost', 'overdrawn', 'stale-read', 'lost-update', 'violation', 'not-linearizable'];
const violations = fc.record({
  checker: fc.constantFrom('orders', 'rule: a (b)', 'linearizable', 'bank', 'limits', 'invariants', 'nodes', 'logs'),
  kind: fc.constantFrom(...KINDS),
  error: fc.constantFrom('out of order', 'Error: full\n  at /a/b.js:1:1', 'Error: full\n  at put (/a/b.js:2:1)'),
});
const sentences = fc
  .tuple(fc.constantFrom(...KINDS, 'Lost', ''), fc.constantFrom(': ', ' 17, ', ' '), fc.string())
  .map((parts) => parts.join(''));

function judged({ checker, kind, error }: { checker: string; kind: string; error: string }, because: string): Failure {
  const witness = [{ node: 'n1', error, message: error }];
  return failureOf({ [checker]: { ...invalid(kind, because), because, witness } }) ?? expect.unreachable();
}

const MANY = { numRuns: 500 };

test('rewording never changes the symptom', async () => {
  const property = fc.property(violations, sentences, (violation, sentence) => {
    expect(symptomOf(judged(violation, sentence))).toEqual(symptomOf(judged(violation, 'It is wrong.')));
  });
  await fc.assert(property, MANY);
});

test('storing and reading never change a failure or its identity', async () => {
  const property = fc.property(violations, sentences, (violation, sentence) => {
    const failure = judged(violation, sentence);
    const stored = { ...scriptedPlan({ failure }), madeWith: harnessVersions() };
    expect(planIn(JSON.parse(formatReproduction(stored)), 'file').reproduction?.failure).toEqual(failure);
    const identity = { ...symptomOf(failure), isShrunk: true };
    const finding = { name: 'bug', identity, failure, firstNight: null, nightBefore: null };
    expect(presentFinding(JSON.parse(JSON.stringify(finding)))).toEqual(finding);
    const converted = presentFailure({ ...failure, shape: sentence }, undefined);
    expect(presentFailure(converted, harnessVersions())).toEqual(converted);
  });
  await fc.assert(property, MANY);
});

test.each([
  ['Error: full (b.js:2)', ['put']],
  ['Error: full (b.js:7)', undefined],
])('the finding "%s" of 0.5.0 keeps its key, and gets the functions %j', (site, functions) => {
  const because = 'Node n1 failed at 1 s: Error: full\n  at put (/a/b.js:2:1)';
  const failure = {
    checker: 'nodes',
    shape: 'node-failed',
    because,
    site: { error: 'Error: full', frames: ['b.js:2'] },
  };
  const identity = { checker: 'nodes', kind: 'node-failed', site, isShrunk: true };
  const read = presentFinding({ name: 'bug', identity, failure, firstNight: null, nightBefore: null });
  expect(read.identity).toEqual({ ...identity, functions });
  expect(symptomKey(read.identity)).toBe(symptomKey(identity));
});

test('the key of a night, the comparison and a proposed condition agree', async () => {
  const property = fc.property(violations, violations, (a, b) => {
    const one = symptomOf(judged(a, ''));
    const other = symptomOf(judged({ ...b, checker: a.checker }, ''));
    const isSame = symptomKey(one) === symptomKey(other);
    expect(isSameSymptom(one, other, TOLERANCES.sameCode)).toBe(isSame);
    expect(hasRuleAndPlace(proposal({ ...one, isShrunk: true }, []), other)).toBe(isSame);
  });
  await fc.assert(property, MANY);
});

test.each([
  ['linearizable', ['read fits nowhere', 'cas fits nowhere', 'stale-read', 'not-linearizable'], 1],
  ['linearizable', ['unwritten-value', 'not-linearizable', 'stale-read'], 2],
  ['tokens', ['client got with token at s', 'Client got with token at s', 'token-went-back'], 1],
  ['seats', ['Hamlet seat was sold twice', 'Faust seat was sold twice', 'violation'], 1],
])('the failures of %s %j from an old journal have %i symptoms', (checker, shapes, count) => {
  const failures = shapes.map((shape) => presentFailure({ checker, shape, because: 'It is wrong.' }, undefined));
  expect(new Set(failures.map(symptomOf).map(symptomKey)).size).toBe(count);
});

test.each([
  ['the code of n1 threw at 1.0 s: full', ['replay', 'hit', 'sameRule']],
  ['the code of n1 threw at 1.0 s: empty', ['sameRule']],
  ['edited by hand', ['replay', 'hit', 'sameRule']],
])('the crash "%s" of 0.1.0 matches the error "full" only with %j', (because, names) => {
  const old = presentFailure({ checker: 'nodes', shape: 'the code of threw at s', because }, undefined);
  const today = { checker: 'nodes', kind: 'node-failed', site: 'full' };
  const matching = Object.entries(TOLERANCES).filter(([, tolerance]) => isSameSymptom(old, today, tolerance));
  expect(matching.map(([name]) => name)).toEqual(names);
});
