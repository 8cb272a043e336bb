import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withFinding } from '../../../checkers/violation.ts';
import { DELAY, POWER, RESTART, withRestart } from '../../../nemesis/decisions/fault-class.ts';
import { harnessVersions } from '../../core/versions.ts';
import { targetNamed } from '../../definitions/names.ts';
import { mayLackSymbols, presentCondition, presentFinding } from '../../old-formats/findings.ts';
import { failsAs, failureOf as firstFailure } from '../../runner/bug/failure.ts';
import { symptomOf, TOLERANCES } from '../../runner/bug/symptom.ts';
import { brokenInvariants } from '../../runner/verdict/cluster-verdicts.ts';
import { type Condition, type Facts, lacksOf, namedOf, proposal, widened } from './condition.ts';
import { groupsOf } from './grouping.ts';
import type { KnownBug } from './known-bugs.ts';
import { provingFailure } from './replay-failure.ts';
import type { Sighting } from './sighting.ts';

const failureOf = (shape: string) => ({ checker: 'linearizable', shape, because: 'It is wrong.' });
const crashAt = (line: number) => ({
  checker: 'nodes',
  shape: 'node-failed',
  because: '',
  site: { error: 'Error', frames: [`log.py:${line}`] },
});

function seen(faults: string[], more: Partial<Sighting> & { env?: string } = {}): Sighting {
  const { env = 'sim', failure = failureOf('stale-read') } = more;
  const plan = { target: 'raft', env, bug: null, settings: {} };
  const facts = { faults: withRestart(faults), requests: [], situations: [], settings: {} };
  return { plan, failure, symptom: symptomOf(failure), later: [], run: null, ...facts, ...more } as Sighting;
}

function fileOf({ plan, symptom, failure }: Sighting, needs: string[], when?: Partial<Condition>): KnownBug {
  const identity = { ...symptom, needs, isShrunk: true };
  return {
    name: 'known',
    file: 'known.json',
    accepted: 'later',
    plan,
    failure,
    identity,
    when: when && { ...proposal(identity, []), ...when },
  } as unknown as KnownBug;
}

const groups = (sightings: Sighting[], ...known: KnownBug[]) =>
  groupsOf(sightings, { known, replays: new Map(), entries: [] })
    .map(({ isAccepted, members }) => `${members.length} ${isAccepted ? 'accepted' : 'red'}`)
    .join(', ');
const env = 'local';

test.each([
  ['other faults', [seen([DELAY]), seen([POWER]), seen([])], '3 red'],
  ['a stale read and a lost update', [seen([]), seen([], { failure: failureOf('lost-update') })], '2 red'],
  ['a later violation', [seen([]), seen([], { later: [crashAt(1)] })], '2 red'],
  ['crashes at two places', [1, 2, 1].map((line) => seen([], { failure: crashAt(line) })), '2 red, 1 red'],
  ['a real and a simulated run', [seen([], { env }), seen([])], '1 red, 1 red'],
  [
    'random load and two races',
    [[], ['pay'], ['pay and refund']].map((requests) => seen([], { requests })),
    '2 red, 1 red',
  ],
])('the findings of %s', (_, sightings, expected) => {
  expect(groups(sightings)).toBe(expected);
});

test.each<[Partial<Condition>, Sighting, Sighting]>([
  [{ faults: [POWER] }, seen([POWER, DELAY]), seen([RESTART])],
  [{ faults: [RESTART] }, seen([POWER]), seen([DELAY])],
  [
    { settings: { pipeline: [2, 8] } },
    seen([], { settings: { pipeline: 8 } }),
    seen([], { settings: { pipeline: 1 } }),
  ],
  [
    { settings: { pipeline: { not: 1 } } },
    seen([], { settings: { pipeline: 3 } }),
    seen([], { settings: { pipeline: 1 } }),
  ],
  [{ reached: ['a', 'b'] }, seen([], { situations: ['b', 'a'] }), seen([], { situations: ['a'] })],
  [{ also: [{ rule: 'nodes: node-failed' }] }, seen([], { later: [crashAt(1)] }), seen([], { failure: crashAt(1) })],
  [{ callers: ['a.js:1'] }, seen([], { callers: ['a.js:1', 'b.js:2'] }), seen([], { callers: ['a.js:2'] })],
])('the condition %j covers one run, and not the other', (when, covered, other) => {
  expect(groups([covered, other], fileOf(covered, [], when))).toBe('1 accepted, 1 red');
});

test('each further violation of a covered run is red, unless some acceptance names it', () => {
  const run = seen([], { later: [crashAt(1), crashAt(2), crashAt(3)] });
  const first = fileOf(run, [], { also: [namedOf(symptomOf(crashAt(1)))] });
  const second = { ...fileOf(seen([], { failure: crashAt(2) }), [], {}), name: 'second' };
  expect(groups([run], first, second)).toBe('1 accepted, 1 accepted, 1 red');
});

test.each([
  ['sim', {}, '1 red'],
  ['sim', { doubt: 'It does not fit.' }, '1 accepted'],
  ['sim', { isCutShort: true }, '1 accepted'],
  [env, {}, '1 accepted'],
])('in %s, after a replay of its file with %j, an acceptance gives %s', (where, replay, expected) => {
  const run = seen([], { env: where });
  const bug = fileOf(run, [], {});
  const replays = new Map([[bug, { passed: 5, sightings: [], isCutShort: false, ...replay }]]);
  const [group] = groupsOf([run], { known: [bug], replays, entries: [] });
  expect(`1 ${group?.isAccepted ? 'accepted' : 'red'}`).toBe(expected);
});

test('a later crash that an acceptance names moves with the runs of its bug', () => {
  const proves = fileOf(seen([]), [], { also: [namedOf(symptomOf(crashAt(1)))] });
  expect(groups([seen([], { proves }), seen([], { later: [crashAt(2)] })], proves)).toBe('2 accepted');
  const runs = [1, 2].map((line) => seen([], { later: [crashAt(line)] }));
  expect(groups(runs, proves)).toBe('2 accepted, 1 red');
});

test('the callers of an accepted crash move with its replay, unless a run still has them', () => {
  const crash = (line: number, more = {}) => seen([], { failure: crashAt(1), callers: [`a.js:${line}`], ...more });
  const proves = fileOf(crash(5), [], { callers: ['a.js:5'] });
  expect(groups([crash(7, { proves }), crash(7), crash(8)], proves)).toBe('2 accepted, 1 red');
  expect(groups([crash(7, { proves }), crash(5)], proves)).toBe('2 red');
});

test('the place of an accepted crash moves with its replay', () => {
  const proves = fileOf(seen([], { failure: crashAt(10) }), [], {});
  const drawn = [12, 12, 10].map((line) => seen([], { failure: crashAt(line) }));
  expect(groups([seen([], { failure: crashAt(12), proves }), ...drawn], proves)).toBe('3 accepted, 1 red');
});

test.each([
  ['boot', 'Error', '1 accepted'],
  ['boot', 'ERROR', '1 accepted'],
  ['boot', 'Other error', '1 red'],
  ['count', 'Error', '1 red'],
])('after an accepted crash in boot, one at another line of %s with "%s" is %s', (name, message, expected) => {
  const crashIn = (caller: string, error: string, line: number) =>
    seen([], { failure: { ...crashAt(line), site: { ...crashAt(line).site, error, functions: [caller] } } });
  expect(groups([crashIn(name, message, 12)], fileOf(crashIn('boot', 'Error', 10), [], {}))).toBe(expected);
});

test('the place stays if shrinking has turned the crash into another one', () => {
  const proves = { ...fileOf(seen([], { failure: crashAt(10) }), [], {}), failure: crashAt(12) };
  const drawn = [12, 12, 10].map((line) => seen([], { failure: crashAt(line) }));
  expect(groups([seen([], { failure: crashAt(12), proves }), ...drawn], proves)).toBe('2 accepted, 2 red');
  expect(groups([seen([], { failure: crashAt(12), proves }), ...drawn.slice(0, 2)], proves)).toBe('1 accepted, 2 red');
});

test('an acceptance does not cover the replay of a committed file with its rule', () => {
  const accepted = fileOf(seen([]), [], {});
  const proves = { ...accepted, name: 'other', accepted: null };
  expect(groups([seen([], { proves }), seen([])], accepted, proves)).toBe('1 red, 1 accepted');
});

test.each([
  ['both conditions fit', [DELAY], [DELAY], 'second'],
  ['neither condition fits', [POWER], [POWER], 'second'],
  ['only its own condition fits', [POWER], [DELAY], 'second'],
  ['only the other condition fits', [DELAY], [POWER], 'first'],
])('the owner of a seed that fails in the replay of the second file, if %s', (_, ofFirst, ofSecond, expected) => {
  const open = (name: string, faults: string[]) => ({ ...fileOf(seen([]), faults, { faults }), name, accepted: null });
  const [first, second] = [open('first', ofFirst), open('second', ofSecond)];
  const sightings = [seen([DELAY], { replayOf: second })];
  for (const known of [
    [first, second],
    [second, first],
  ]) {
    const owners = groupsOf(sightings, { known, replays: new Map(), entries: [] }).map((group) => group.known?.name);
    expect(owners).toEqual([expected]);
  }
});

test('a file without a condition keeps its needs, and covers no later violation', () => {
  const real = [seen([RESTART], { env }), seen([POWER], { env })];
  expect(groups(real, fileOf(seen([], { env }), [RESTART]))).toBe('1 accepted, 1 red');
  const proves = fileOf(seen([]), [RESTART]);
  expect(groups([seen([POWER], { proves }), seen([DELAY])], proves)).toBe('1 accepted, 1 red');
  expect(groups([seen([POWER], { proves, later: [crashAt(1)] })], proves)).toBe('1 accepted, 1 red');
  const open = { ...fileOf(seen([]), [POWER]), file: null, accepted: null };
  expect(groups([seen([POWER], { proves }), seen([POWER], { proves: open })], proves, open)).toBe('1 accepted, 1 red');
});

/** The parts of a condition are independent, so a few values of each give all cases. */
test('a proposal covers all its runs, and a widened condition those of both', async () => {
  const run = fc.record({
    faults: fc.subarray([DELAY, POWER, RESTART]).map(withRestart),
    settings: fc.record({ pipeline: fc.constantFrom(1, 8) }),
    requests: fc.subarray(['pay', 'refund']),
    situations: fc.subarray(['a']),
  });
  const finding = fc
    .tuple(run, fc.array(run, { minLength: 1, maxLength: 3 }))
    .map(([{ faults, settings, requests }, runs]) => {
      const declared = runs.length > 1 ? targetNamed('raft').settings : {};
      const needs = [...faults, ...requests.map((one) => `an episode of ${one}`)];
      return {
        runs,
        when: proposal({ ...seen([]).symptom, needs, settings, isShrunk: true }, runs, declared, [
          { reached: ['a'], log: [] },
        ]),
      };
    });
  const lacks = (when: Condition, runs: Facts[]) => runs.flatMap((one) => lacksOf(when, one));
  await fc.assert(
    fc.property(finding, finding, (one, other) => {
      expect(lacks(one.when, one.runs)).toEqual([]);
      expect(lacks(widened(one.when, other.when), [...one.runs, ...other.runs])).toEqual([]);
    }),
  );
});

function broken(invariant: string) {
  const invariants = brokenInvariants([{ invariant, message: 'it is 7', timeNs: 1, step: 1, node: 'n1' }]);
  return (invariants && firstFailure({ invariants })) ?? expect.unreachable();
}

test.each([
  ['used <= limit', 'used >= limit'],
  ['a == b', 'a != b'],
  ['ready', '!ready'],
  ['a * b ≤ c', 'a / b ≤ c'],
])('accepting the invariant %s does not hide %s', (one, other) => {
  const [first, second] = [seen([], { failure: broken(one) }), seen([], { failure: broken(other) })];
  expect(groups([first, second], fileOf(first, [], {}))).toBe('1 accepted, 1 red');
});

test.each([
  ['invariants', broken('used <= limit').because],
  ['invariants', 'Broken invariant "used <= limit": it is > 7.'],
  ['assertions', 'n1 reported a false assertion: used <= limit'],
  ['assertions', 'n1 reported a false assertion: used <= limit {"used":7} (the first of 2 such lines)'],
])('a stored acceptance without symbols covers only its own rule: %s, %s', (checker, because) => {
  const run = (shape: string) => seen([], { failure: { checker, shape, because } });
  const stored = fileOf(run('used-limit'), [], {});
  const read = presentFinding(stored);
  const when = stored.when && presentCondition(stored.when, { identity: { kind: 'used-limit' } }, read.identity);
  expect(presentFinding(read)).toEqual(read);
  expect(groups([run('used-<=-limit'), run('used->=-limit')], { ...read, when })).toBe('1 accepted, 1 red');
});

test('a further rule without symbols still covers one invariant', () => {
  const file = fileOf(seen([]), [], { also: [{ rule: 'invariants: used-limit' }] });
  const run = (...names: string[]) => seen([], { later: names.map(broken) });
  expect(groups([run('used <= limit')], file)).toBe('1 accepted');
  expect(groups([run('used <= limit', 'used >= limit')], file)).toBe('1 accepted, 1 red');
});

const ofChecker = (kind: string) => ({ orders: withFinding({ valid: false, kind, because: 'It is wrong.' }, []) });
const withKind = (kind: string, more: Partial<Sighting> = {}) =>
  seen([], { failure: firstFailure(ofChecker(kind)) ?? expect.unreachable(), ...more });

test('accepting the kind of a checker does not hide one with another symbol', () => {
  const [first, second] = [withKind('paid < due'), withKind('paid > due')];
  expect(groups([first, second], fileOf(first, [], {}))).toBe('1 accepted, 1 red');
  expect(failsAs(ofChecker('paid > due'), first.failure, TOLERANCES.replay)).toBe(false);
});

test.each([{}, undefined])('a stored kind gets its symbols from its replay, with the condition %j', (when) => {
  const madeWith = { ...harnessVersions(), package: '0.6.0' };
  const file = { ...fileOf(withKind('paid due'), [], when), mayLackSymbols: mayLackSymbols(madeWith) };
  expect(failsAs(ofChecker('paid < due'), file.failure, TOLERANCES.replay)).toBe(true);
  const plan = { ...file.plan, reproduction: {} } as Sighting['plan'];
  expect(provingFailure({ plan, checkers: ofChecker('paid < due') }, file)?.shape).toBe('paid-<-due');
  const runs = [withKind('paid > due'), withKind('paid < due', { proves: file }), withKind('paid < due')];
  expect(groups(runs, file)).toBe('1 red, 2 accepted');
});

test.each([{}, undefined])('a file of this release keeps its kind, with the condition %j', (when) => {
  const file = { ...fileOf(withKind('ready'), [], when), mayLackSymbols: mayLackSymbols(harnessVersions()) };
  expect(groups([withKind('!ready', { proves: file }), withKind('!ready')], file)).toBe('2 red');
});
