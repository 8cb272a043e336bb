/** Damages real files: exactly the promised bytes change. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { fileDamages } from '../../../nemesis/faults.ts';
import { randomOf } from '../../core/random.ts';
import { damageFile } from './file-damage.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'harness-damage-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Four sectors with text, and then reserved space. */
const CONTENT = Buffer.concat([Buffer.from(randomText(2048)), Buffer.alloc(8192)]);

function randomText(length: number): string {
  const random = randomOf(1);
  return Array.from({ length }, () => random.pick([...'abcdefgh'])).join('');
}

test.each(fileDamages)('%s changes only bytes that were written', async (damage) => {
  const file = path.join(folder, 'data', 'log');
  mkdirSync(path.dirname(file));
  const found = new Set<string>();
  for (let seed = 0; seed < 40; seed++) {
    writeFileSync(file, CONTENT);
    const what = (await damageFile({ directory: folder, except: [] }, damage, randomOf(seed))) ?? '';
    expect(what).toMatch(/^data\/log: /);
    found.add(what);
    const after = readFileSync(file);
    const wrong = [...after.keys()].filter((at) => after[at] !== CONTENT[at]);
    if (damage === 'truncated') {
      expect(wrong).toEqual([]);
      expect(after.length).toBeLessThan(2048);
    } else {
      expect(after.length).toBe(CONTENT.length);
      expect(wrong.length).toBeGreaterThan(0);
      expect(wrong.length).toBeLessThanOrEqual(damage === 'flipped-bit' ? 1 : 512);
      expect(wrong.at(-1)).toBeLessThan(2048);
    }
  }
  expect(found.size).toBeGreaterThan(2);
});

test('chooses files that were written last, and neither empty nor excepted ones', async () => {
  const files = Array.from({ length: 10 }, (_, i) => path.join(folder, `f${i}`));
  const except = [path.join(folder, 'f6'), path.join(folder, 'configuration')];
  mkdirSync(path.join(folder, 'configuration'));
  const damaged = new Set<string | undefined>();
  for (let seed = 0; seed < 60; seed++) {
    for (const [i, file] of files.entries()) {
      writeFileSync(file, i < 8 ? 'text' : '');
      utimesSync(file, i, i);
    }
    writeFileSync(path.join(folder, 'configuration', 'x'), 'text');
    damaged.add((await damageFile({ directory: folder, except }, 'zeroed-sector', randomOf(seed)))?.split(':')[0]);
  }
  expect([...damaged].sort()).toEqual(['f2', 'f3', 'f4', 'f5', 'f7']);
  // No file has two sectors.
  expect(await damageFile({ directory: folder, except }, 'repeated-sector', randomOf(1))).toBeUndefined();
});

test('a pattern selects old files, too, and no link leads it out of the folder', async () => {
  const [directory, outside] = [path.join(folder, 'node'), path.join(folder, 'outside')];
  for (const one of [path.join(directory, 'data'), outside]) mkdirSync(one, { recursive: true });
  for (const file of ['node/data/old.blk', 'outside/other.blk']) writeFileSync(path.join(folder, file), CONTENT);
  utimesSync(path.join(directory, 'data/old.blk'), 1, 1);
  for (let i = 0; i < 6; i++) writeFileSync(path.join(directory, `new${i}`), CONTENT);
  symlinkSync(outside, path.join(directory, 'link'));
  symlinkSync(path.join(outside, 'other.blk'), path.join(directory, 'link.blk'));
  const damage = (pattern: string) => damageFile({ directory, except: [], pattern }, 'flipped-bit', randomOf(1));
  expect(await damage('*.blk')).toMatch(/^data\/old\.blk: /);
  for (const pattern of ['link/*', 'link.blk', 'other.blk', '../outside/*'])
    expect(await damage(pattern)).toBeUndefined();
});
