/** The text pictures of witnesses: the order of instants is kept in every width, and nothing overlaps. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { WitnessOperation } from '../../explain/story-data.ts';
import { styleOf } from '../layout.ts';
import { lineOf, picture, rowsOf, scaleOf } from './picture.ts';

const same = (text: string): string => text;

test('keeps the order of instants, and gives different instants different columns if there is space', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat(), { minLength: 1, maxLength: 30 }),
      fc.integer({ min: 20, max: 160 }),
      (instants, columns) => {
        const sorted = [...new Set(instants)].sort((a, b) => a - b);
        const { columnOf } = scaleOf(instants, columns);
        const places = sorted.map(columnOf);
        const isRoomy = sorted.length <= columns / 2;
        places.forEach((place, i) => {
          expect(place).toBeGreaterThanOrEqual(0);
          expect(place).toBeLessThan(columns);
          const before = places[i - 1];
          if (before !== undefined) expect(place - before).toBeGreaterThanOrEqual(isRoomy ? 1 : 0);
        });
      },
    ),
  );
});

test('draws every bar and every label completely within the width', async () => {
  const bar = fc
    .record({ from: fc.nat(39), length: fc.nat(39), label: fc.stringMatching(/^[a-z]{0,12}( [a-z]{1,30}){0,3}$/) })
    .map(({ from, length, label }) => ({ from, to: Math.min(39, from + length), label }));
  await fc.assert(
    fc.property(fc.array(bar, { maxLength: 8 }), (bars) => {
      const rows = rowsOf(
        bars.map((one) => ({ ...one, glyphs: '='.repeat(one.to - one.from + 1), paint: same })),
        40,
      );
      const lines = rows.map(lineOf);
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(40);
      const letters = (text: string): string =>
        text
          .replaceAll(/[^a-z]/g, '')
          .split('')
          .sort()
          .join('');
      expect(letters(lines.join(''))).toBe(letters(bars.map(({ label }) => label).join('')));
      expect(lines.join('').replaceAll(/[^=]/g, '').length).toBe(
        bars.reduce((sum, { from, to }) => sum + to - from + 1, 0),
      );
    }),
  );
});

test('draws a picture of 60 columns', () => {
  const operation = (
    process: number | string,
    from: number,
    to: number | undefined,
    text: string,
  ): WitnessOperation => {
    return {
      id: 0,
      process,
      fromNs: from * 1e6,
      toNs: to === undefined ? undefined : to * 1e6,
      text,
      isCulprit: false,
    };
  };
  const witness: readonly WitnessOperation[] = [
    operation(0, 0, 36, 'write 1'),
    { ...operation(1, 105, undefined, 'read (outcome unknown)'), isCulprit: true },
    { ...operation('n2', 48, 65, 'leads term 2'), kind: 'leading' },
  ];
  const around = [{ timeNs: 55e6, text: 'x', kind: 'leader' as const }];
  const drawn = picture({ witness, around }, { width: 60, style: styleOf(false) });
  expect(drawn.join('\n')).toBe(`          0.000 s                                    0.105 s
client 0  ├─────────────┤ write 1
client 1                      read (outcome unknown) ╞═════┄
n2                            ┝━━━━━━┥ leads term 2
around                           a
═ violation   ━ state, not an operation   ┄ never returned`);
});
