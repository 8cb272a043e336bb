/** Results of any size fit one screen, and say what they leave out. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Cause, Step } from '../explain/cause/steps.ts';
import type { TestResult } from '../runner/result.ts';
import { isMadeUpFor, type Tested } from '../runner/verdict/tested.ts';
import { rowsOnScreen } from '../testing/cli.ts';
import { canvas, result } from '../testing/report.ts';
import { causeParts, causeText, stepParts } from './cause.ts';
import { openingText, runParts } from './run-screen.ts';
import { fit, listPart, rowsOf } from './screen.ts';

const many = (length: number, word: string): string[] =>
  Array.from({ length }, (_, at) => `${word} ${at} ${'and so on '.repeat(9)}`);

function screenOf(changes: Partial<TestResult>, cause?: Cause): string {
  const shown = { ...result, interrupted: false, ...changes };
  const opening = openingText(shown, canvas(80));
  return `${opening}\n${fit(runParts(shown, { cause, hasReport: true }, canvas(80)), { width: 80, used: rowsOf(opening, 80) })}`;
}

const served = { loadMs: 60_000, outages: 1, outageMs: 40_000, longestGapMs: 40_000, invoked: 100, succeeded: 90 };
const tested: Tested = { faults: {}, notTried: [], notReached: [], served };
const VALID = { valid: true, checkers: { stats: { valid: true } } } as const;

test('shortens the part of the lowest rank first, and counts wrapped lines', () => {
  const part = (rank: number, word: string) => listPart(rank, `${word}s`, many(10, word), canvas(80));
  const text = fit([part(1, 'high'), part(0, 'low')], { width: 80 });
  expect(rowsOnScreen(text)).toBe(29);
  expect(text).toMatch(/high 9 .*low 3 [^\n]+\n {2}\(6 lows not shown: add --verbose\)$/s);
});

test.each([0, 1, 5, 100])('a run with %i warnings and gaps shows or counts each warning', (size) => {
  const warnings = Object.fromEntries(many(size, 'odd').entries());
  const unknown = {
    valid: 'unknown',
    checkers: { stats: { valid: 'unknown', because: many(size + 1, 'why').join('\n') } },
  } as const;
  for (const verdict of [VALID, unknown, {}]) {
    const text = screenOf({ ...verdict, tested: { ...tested, warnings, notReached: many(size, 'gap') } });
    expect(rowsOnScreen(text), text).toBeLessThan(30);
    const counted = Number(/(\d+) warnings? not shown/.exec(text)?.[1] ?? 0);
    expect(text.split('Warning: odd').length - 1 + counted).toBe(size);
    if (verdict === VALID && size > 0) expect(text).toMatch(new RegExp(`gap\\s+${size - 1}\\s|on what was not tested`));
    expect(text).toMatch(/\nReplay .*\n\nVerdict /s);
  }
});

test.each([1, 10, 100])('a failure with %i steps ends with its last step, its cause and one command', (size) => {
  const steps = many(size, 'event').map((text, timeMs) => ({ text, timeMs }));
  const picture = { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] };
  const text = screenOf({}, { cause: 'n1 forgets.', symptom: 'A write is lost.', steps, picture });
  expect(rowsOnScreen(text)).toBeLessThan(30);
  expect(text).toContain(`event ${size - 1} `);
  expect(text.includes(`of ${size} not shown`)).toBe(size > 1);
  expect(text).toMatch(/: A write is lost\.\nCause +n1 forgets\.\nExplain +npx --no-install harness inspect$/);
});

test('the background is left out before an earlier restart, and untold events are counted', () => {
  const background = many(20, 'event').map((text) => ({ text, timeMs: 1, isBackground: true as const }));
  const steps = [{ text: 'n1 restarts.', timeMs: 0 }, ...background];
  const picture = { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] };
  const text = screenOf({}, { cause: 'n1 forgets.', symptom: 'A write is lost.', steps, picture, untold: 2 });
  expect(text).toMatch(/of 21 not shown.*n1 restarts.*also needs 2 more/s);
});

test('a needed step outlasts later steps that are not needed', () => {
  const later = many(20, 'event').map((text) => ({ text, timeMs: 1 }));
  const steps = [{ text: 'Client 4 writes.', timeMs: 0, isNeeded: true as const }, ...later];
  const picture = { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] };
  const text = screenOf({}, { cause: 'n1 forgets.', symptom: 'A write is lost.', steps, picture });
  expect(text).toMatch(/of 21 not shown.*Client 4 writes.*event 19 /s);
});

test('a long outage is a warning unless short runs made up for it', () => {
  const weak = { ...tested, warning: 'mostly-outage' } as const;
  const short = { ...served, loadMs: 7_000, outageMs: 1_000 };
  expect([0, 3, 4].map((runs) => isMadeUpFor(weak, Array(runs).fill(short)))).toEqual([false, false, true]);
  const shortRuns = { runs: 3, valid: 2, unknown: 1, operations: 9, faults: 9 };
  expect(screenOf({ ...VALID, tested: weak, shortRuns })).toContain('says little');
  const text = screenOf({ ...VALID, tested: weak, shortRuns: { ...shortRuns, servedEnough: true } });
  expect(text).not.toContain('says little');
  expect(text).toMatch(/1 long run and 2 short runs; 1 other run\s+could not be judged$/);
});

test.each([1, 100])('the level of consistency is whole or missing beside a reason of %i lines', (size) => {
  const says = `Not linearizable: ${'and so on '.repeat(20)}to the end.`;
  const consistency = { valid: true, evidence: { levels: { linearizable: false }, says } } as const;
  const own = { valid: false, because: many(size, 'why').join('\n') } as const;
  const text = screenOf({ valid: false, checkers: { own, consistency } });
  expect([/^Consistency/m.test(text), /\send\./.test(text)]).toEqual([size === 1, size === 1]);
});

test('extra steps do not push other steps off the screen', () => {
  const extra = many(20, 'write').map((text) => ({ text, timeMs: 1, isNeeded: true, isExtra: true }) as const);
  const steps = [{ text: 'n1 leads.', timeMs: 0, isBackground: true as const }, ...extra];
  const picture = { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] };
  const text = screenOf({}, { cause: 'n1 forgets.', symptom: 'A write is lost.', steps, picture });
  expect(text).toMatch(/of 21 not shown.*n1 leads/s);
});

const causeWith = (steps: readonly Step[]): Cause => ({
  cause: 'n1 forgets.',
  symptom: 'A write is lost.',
  steps,
  picture: { nodes: [], endNs: 1, states: [], faults: [], messages: [], contacts: [] },
});

const KINDS = {
  routine: { kind: 'log' },
  extra: { isExtra: true, isNeeded: true },
  background: { isBackground: true },
  other: {},
  needed: { isNeeded: true },
  operation: { kind: 'operation' },
  fault: { kind: 'fault' },
} as const satisfies { [name: string]: Partial<Step> };
const NAMES = Object.keys(KINDS) as (keyof typeof KINDS)[];

// Any pair of kinds, in either order, meets in a list of up to 40 steps, and each height cuts at another place.
test('at any height, a screen cuts by the kind of step, and has no empty table', async () => {
  const drawn = fc.record({ name: fc.constantFrom(...NAMES), words: fc.nat(50) });
  const screens = fc.constantFrom(stepParts, causeParts);
  const rankOf = (name: keyof typeof KINDS): number => NAMES.indexOf(name === 'fault' ? 'operation' : name);
  await fc.assert(
    fc.property(fc.array(drawn, { maxLength: 40, size: 'max' }), fc.nat(29), screens, (all, used, partsOf) => {
      const steps = all.map(({ name, words }, at) => ({
        timeMs: at,
        text: `<${at}>${' and'.repeat(words)}`,
        ...KINDS[name],
      }));
      const cause = causeWith([...steps, { timeMs: all.length, text: 'The end.', isViolation: true }]);
      const text = fit(partsOf(cause, canvas(80)), { width: 80, used });
      const shown = all.filter((_, at) => text.includes(`<${at}>`));
      const cut = all.filter((one) => !shown.includes(one));
      const [lowest, highest] = [
        Math.min(...shown.map(({ name }) => rankOf(name))),
        Math.max(...cut.map(({ name }) => rankOf(name))),
      ];
      expect(highest, text).toBeLessThanOrEqual(lowest);
      expect(text.includes('at (s)'), text).toBe(text.includes('The end.'));
      if (!text.includes('The end.')) expect(text).toContain(`(${all.length + 1} step`);
      if (shown.length > 0) expect(text).toContain('The end.');
      // Neither kind of cause pushes out the first step of the other.
      for (const kind of shown.length > 1 ? ['fault', 'operation'] : []) {
        const first = all.find(({ name }) => name === kind);
        if (first !== undefined) expect(shown, text).toContain(first);
      }
    }),
    { numRuns: 100 },
  );
});

test('a cause without steps has no table', () => {
  const cause = causeWith([]);
  expect(fit(stepParts(cause, canvas(80)), { width: 80 })).toBe('');
  expect(fit(causeParts(cause, canvas(80)), { width: 80 }) + causeText(cause, canvas(80))).not.toContain('at (s)');
});
