/**
 * The disk becomes full during a run: one warning is printed, and the run is still judged. The test uses the real file
 * system, but limits how many bytes can be written to histories.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { Sandbox } from '../testing/cli.ts';

const disk = vi.hoisted(() => ({ freeBytes: Number.POSITIVE_INFINITY, code: 'ENOSPC' }));

vi.mock(import('node:fs'), async (load) => {
  const original = await load();
  const writeSync = (fd: number, bytes: Buffer, from = 0): number => {
    const room = Math.min(disk.freeBytes, bytes.length - from);
    if (room <= 0) throw Object.assign(new Error(`${disk.code}: no space`), { code: disk.code });
    disk.freeBytes -= room;
    return original.writeSync(fd, bytes, from, room);
  };
  return { ...original, writeSync: writeSync as typeof original.writeSync };
});

const sandbox = new Sandbox();
afterEach(() => {
  Object.assign(disk, { freeBytes: Number.POSITIVE_INFINITY, code: 'ENOSPC' });
});

describe.each([
  ['ENOSPC', 'the disk is full; free some space or choose another store with --store'],
  ['EDQUOT', 'the disk quota is used up; free some space or choose another store with --store'],
])('%s', (code, sentence) => {
  test('during a run is a warning', async () => {
    Object.assign(disk, { code, freeBytes: 20_000 });
    const typed = `test --nemesis kill --nemesis-interval 1 --time-limit ${60} --seed 1`;
    const { code: exitCode, out, err } = await sandbox.run(typed);
    expect(exitCode).toBe(0);
    expect(out).toMatch(/^VALID /);
    expect(err).toMatch(
      /^cannot write \S+: [^\n]+; the run continues and is judged, but its stored record is incomplete\n$/,
    );
    expect(err).toContain(sentence);
    // At the end the history is written again as a whole, which works here, because the limit affects only appended
    // events.
    const { history } = openRun(sandbox.path('store', 'latest')).history();
    expect(history).toContainEqual(expect.objectContaining({ f: 'heal-all' }));
    disk.freeBytes = Number.POSITIVE_INFINITY;
    expect((await sandbox.run(`check ${sandbox.path('store', 'latest')}`)).code).toBe(0);
  });
});

test('during a series does not hide failing runs', async () => {
  disk.freeBytes = 20_000;
  const { code, out, err } = await sandbox.run(
    'test --nemesis kill:none --time-limit 2 --seed 1 --test-count 3 --json',
  );
  expect(err).toMatch(/^cannot write [^\n]*the disk is full[^\n]*; the run continues and is judged/);
  const result = JSON.parse(out);
  expect({ code, counts: result.counts }).toEqual({
    code: 2,
    counts: { valid: 0, invalid: 0, unknown: 3, crashed: 0 },
  });
  expect(result.failures.at(-1)).toMatchObject({ seed: 3, replay: expect.stringContaining('--seed 3 ') });
});
