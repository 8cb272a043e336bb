import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { cached } from './cache.ts';

const ENTRY = { name: 'thing', inputs: ['a', 'b'] };
const write = (text: string) => (folder: string) => writeFileSync(join(folder, 'file'), text);
const read = (folder: string): string => readFileSync(join(folder, 'file'), 'utf8');

describe.skipIf(process.platform !== 'linux')('the cache', () => {
  let home = '';
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'harness-cache-'));
    vi.stubEnv('XDG_CACHE_HOME', home);
    vi.stubEnv('TMPDIR', home);
  });
  afterEach(() => rmSync(home, { recursive: true }));

  test('makes an entry once for the same inputs, in a private folder', () => {
    const folder = cached(ENTRY, write('first'));
    expect(read(cached(ENTRY, write('second')))).toBe('first');
    expect(read(cached({ ...ENTRY, inputs: ['ab', ''] }, write('third')))).toBe('third');
    expect(statSync(dirname(folder)).mode & 0o777).toBe(0o700);
  });

  test('keeps the entry of the run that finishes first', () => {
    const folder = cached(ENTRY, (unfinished) => {
      write('slow')(unfinished);
      cached(ENTRY, write('quick'));
    });
    expect([read(folder), readdirSync(dirname(folder)).length]).toEqual(['quick', 1]);
  });

  test('keeps nothing of a failed or killed attempt', () => {
    const abandoned = join(home, 'consistency-harness', 'unfinished-old');
    mkdirSync(abandoned, { recursive: true, mode: 0o700 });
    utimesSync(abandoned, 0, 0);
    expect(() => cached(ENTRY, (unfinished) => read(unfinished))).toThrow('ENOENT');
    expect(readdirSync(dirname(abandoned))).toEqual([]);
  });

  test('uses no folder that others can write, and no link', () => {
    const [usual, other] = [join(home, 'consistency-harness'), join(home, `consistency-harness-${process.getuid?.()}`)];
    mkdirSync(usual);
    chmodSync(usual, 0o777);
    expect(dirname(cached(ENTRY, write('text')))).toBe(other);
    rmSync(other, { recursive: true });
    symlinkSync(home, other);
    expect(() => cached(ENTRY, write('text'))).toThrow('set XDG_CACHE_HOME to a folder of yours');
  });
});
