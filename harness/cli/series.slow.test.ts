/** Series of runs (`--test-count`): counts, stored runs, output and exit codes. */
import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Judgement } from '../actions/check/judgement.ts';
import { elusiveBug } from '../testing/cli/elusive.ts';
import { Sandbox, terminal } from '../testing/cli.ts';
import type { Series } from './ci-outputs.ts';

const sandbox = new Sandbox();
const runsIn = (store: string): string[] => {
  const test = sandbox.path(store, 'raft-register');
  return existsSync(test) ? readdirSync(test).filter((name) => name !== 'latest') : [];
};

describe('a series', () => {
  test('of valid runs is valid and stores no run', async () => {
    const { code, result } = await sandbox.json<Series>('test --time-limit 1 --seed 10 --test-count 3');
    expect({ code, result }).toEqual({
      code: 0,
      result: {
        valid: true,
        seed: 10,
        testCount: 3,
        counts: { valid: 3, invalid: 0, unknown: 0, crashed: 0 },
        failures: [],
        tested: expect.objectContaining({ served: expect.objectContaining({ loadMs: expect.closeTo(3_000, -3) }) }),
        virtualMs: expect.any(Number),
        wallMs: expect.any(Number),
        interrupted: false,
      },
    });
    expect(result.virtualMs).toBeGreaterThanOrEqual(3000);
    expect(runsIn('store')).toEqual([]);
    const { out } = await sandbox.run('test --time-limit 1 --seed 10 --test-count 3');
    expect(out).toMatch(/^raft, .* seeds 10 to 12,.*\nVALID {2}3 runs: 3 valid, 0 invalid, 0 unknown, 0 crashed\n$/s);
  });

  test('with one violation is invalid, and stores failing runs that can be checked again', async () => {
    const { seed: first, typed } = await elusiveBug();
    const { code, result } = await sandbox.json<Series>(
      `${typed.replace(`--seed ${first}`, '--seed 1')} --test-count ${first}`,
    );
    expect({ code, valid: result.valid }).toEqual({ code: 1, valid: false });
    const { valid, unknown } = result.counts;
    expect(result.counts).toEqual({ valid: first - 1 - unknown, invalid: 1, unknown, crashed: 0 });
    expect(result.failures).toHaveLength(first - valid);
    expect(runsIn('store')).toHaveLength(result.failures.length);
    expect(result.failures.at(-1)).toMatchObject({ seed: first, outcome: 'invalid', checker: 'linearizable' });
    for (const { seed, outcome, checker, run, replay } of result.failures) {
      expect(replay).toContain(`--seed ${seed} `);
      const again = await sandbox.json<Judgement>(`check ${run}`);
      expect(again.result.valid).toBe(outcome === 'invalid' ? false : 'unknown');
      expect(again.result.checkers?.[checker ?? '']?.valid).toBe(again.result.valid);
    }
  });

  test('prints every failing run, and then the totals', async () => {
    const { code, out } = await sandbox.run(
      'test --nemesis kill:none --time-limit 1 --seed 1 --test-count 2 --verbose',
    );
    expect(code).toBe(2);
    expect(out).toMatch(
      /^UNKNOWN {2}seed 1 {2}nemesis: (?:.*\n)+? {2}Stored\s+\S+-1\n {2}Replay +npx --no-install harness test --seed 1 (?:.*\n)+UNKNOWN {2}seed 2 /,
    );
    expect(out).toMatch(/\nUNKNOWN {2}2 runs: 0 valid, 0 invalid, 2 unknown, 0 crashed\n/);
  });

  test('stores at most ten failing runs', async () => {
    const { result } = await sandbox.json<Series>('test --nemesis kill:none --time-limit 1 --seed 1 --test-count 12');
    expect(result.failures).toHaveLength(12);
    expect(runsIn('store')).toHaveLength(10);
    expect(result.failures.map(({ run }) => run === null).slice(-3)).toEqual([false, true, true]);
  });

  test('is unknown if it is interrupted before the first run', async () => {
    const interrupted = AbortSignal.abort('SIGINT');
    const { code, result } = await sandbox.json('test --time-limit 1 --test-count 3', { interrupted });
    expect({ code, valid: result.valid, interrupted: result.interrupted }).toEqual({
      code: 130,
      valid: 'unknown',
      interrupted: true,
    });
  });

  test('prints the results so far if it is interrupted', async () => {
    const controller = new AbortController();
    const interrupted = controller.signal;
    // The bar shows "run 2" or later only after the first run has ended.
    const bar = terminal((text) => {
      if (/run [2-9]/.test(text)) controller.abort('SIGINT');
    });
    const { code, out } = await sandbox.run('test --time-limit 1 --test-count 5000', { interrupted, bar });
    expect(code).toBe(130);
    expect(out).toMatch(
      /\nUNKNOWN {2}(\d+) runs?: \1 valid, 0 invalid, 0 unknown, 0 crashed, interrupted\safter\s\1\sof\s5,000/,
    );
  });
});
