/** `harness replay`: repeats a run and compares the histories. */
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';
import { fixture, withoutBug } from '../../testing/search/nearby.ts';

const sandbox = new Sandbox();
const number = expect.any(Number);
const text = expect.any(String);

describe('harness replay', () => {
  test('repeats a run with an identical history', async () => {
    const { result: original } = await sandbox.json(
      'test --nemesis partition --nemesis-interval 1 --time-limit 4 --seed 2',
    );
    const { code, result } = await sandbox.json('replay latest');
    expect(code).toBe(0);
    const { run, wallMs, checkers, ...same } = original;
    expect(result).toEqual({
      ...same,
      identical: true,
      firstDifferentLine: null,
      original: run,
      run: text,
      wallMs: number,
      checkers: expect.objectContaining({ linearizable: expect.objectContaining({ valid: true }) }),
    });
    expect(result.run).not.toBe(run);
    const { out } = await sandbox.run(`replay ${run}`);
    expect(out).toMatch(/Replayed {6}the history is identical\nOriginal\s/);
  });

  test('is unknown everywhere if a planted bug does not show', async () => {
    const typed = `replay ${fixture('raft-read-before-own-commit.json')} --exact --junit out.xml`;
    expect(await sandbox.run(typed)).toMatchObject({ code: 2, out: expect.stringMatching(/^UNKNOWN/) });
    expect(readFileSync(sandbox.path('out.xml'), 'utf8')).toMatch(/name="replay">\s*<error/);
    const { code, result } = await sandbox.json('replay latest --exact');
    expect({ code, valid: result.valid }).toEqual({ code: 2, valid: 'unknown' });
    expect(JSON.parse(readFileSync(`${result.run}/results.json`, 'utf8')).valid).toBe('unknown');
  });

  test('stores and explains a failure near a reproduction, and writes a new one', async () => {
    const { code, result } = await sandbox.json(`replay ${fixture('locks-token-not-checked.json')}`);
    expect(code).toBe(1);
    expect(result).toMatchObject({ valid: false, reproduction: { failed: true }, cause: text });
    expect(result.nearby).toMatchObject({ foundBy: 'schedule', file: `${result.run}/reproduction.json` });
    expect((await sandbox.json('replay latest --exact')).result).toMatchObject({ identical: true, valid: false });
    expect((await sandbox.json(`replay ${result.nearby?.file} --exact`)).code).toBe(1);
  });

  test('refuses a wrong original test, and --runs in the simulation', async () => {
    const original = '"original": {"seed":1,"nemesis":"none","nodes":900,"concurrency":2,"timeLimitSeconds":1}';
    const edited = withoutBug('locks-token-not-checked.json').replace('"untilMs"', `${original}, "untilMs"`);
    expectRefusal(await sandbox.run(`replay ${sandbox.write('a.json', edited)}`), 'reproduction.original: --nodes');
    expectRefusal(await sandbox.run(`replay ${fixture('locks-token-not-checked.json')} --runs 3`), 'real processes');
  });

  test('names the code of a service that has changed', async () => {
    cpSync(new URL('../../../examples/booking', import.meta.url), sandbox.path(), { recursive: true });
    await sandbox.run('test --target ./target.yaml --seed 1 --time-limit 0.2');
    appendFileSync(sandbox.path('api.mjs'), '// changed');
    const { out } = await sandbox.run('replay latest');
    expect(out).toMatch(/\nChanged {7}the code of api.mjs or of its imports has changed\nReport\s/);
  });

  test('names the first line that differs', async () => {
    const { result } = await sandbox.json('test --time-limit 2 --seed 2');
    const file = `${result.run}/history.jsonl`;
    const lines = readFileSync(file, 'utf8').split('\n');
    writeFileSync(file, lines.with(6, lines[6]?.replace('"process":', '"process":9') ?? '').join('\n'));
    const again = await sandbox.json(`replay ${result.run}`);
    expect(again.result).toMatchObject({ identical: false, firstDifferentLine: 7 });
    const { out } = await sandbox.run(`replay ${result.run}`);
    expect(out.replaceAll(/\s+/g, ' ')).toContain(
      'the history differs from line 7 on, although the recorded versions and hashes are the same',
    );
    rmSync(`${result.run}/results.json`);
    expect((await sandbox.run(`replay ${result.run}`)).out).toMatch(/that run was cut\s+short/);
  });
});
