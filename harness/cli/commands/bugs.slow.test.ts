/** `harness bugs`: found, missed and interrupted searches for planted bugs. */

import { describe, expect, test } from 'vitest';
import { targets } from '../../definitions/names.ts';
import { elusiveBug } from '../../testing/cli/elusive.ts';
import { IDS_TARGET } from '../../testing/cli/ids.ts';
import { type Hunt, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const number = expect.any(Number);
const text = expect.any(String);
const elusive = await elusiveBug();

describe('harness bugs', () => {
  test('finds a bug', async () => {
    const { code, result } = await sandbox.json<Hunt>('bugs raft --bug log-not-synced');
    expect(code).toBe(0);
    expect(result).toEqual({
      valid: true,
      bugs: [
        {
          name: 'log-not-synced',
          target: 'raft',
          rule: targets.raft.bugs.find(({ name }) => name === 'log-not-synced')?.rule,
          found: true,
          checker: text,
          seed: number,
          runs: number,
          virtualMs: number,
          wallMs: number,
          operations: number,
          replay: expect.stringMatching(/^npx --no-install harness test --seed \d+ .*--bug log-not-synced/),
        },
      ],
      wallMs: number,
    });
    // The replay line reproduces the bug.
    const again = await sandbox.run(result.bugs[0]?.replay?.replace('npx --no-install harness ', '') ?? '');
    expect(again.code).toBe(1);
    const { out } = await sandbox.run('bugs --bug log-not-synced --bug log-not-synced');
    expect(out).toMatch(
      /^bug +found by +seed virtual +wall +ops\nlog-not-synced +\w+ +\d+ .*\n\nReplay\n {2}npx --no-install harness/,
    );
    expect(out).toMatch(/\n1 of 1 planted bug found in [\d.]+ m?s\n$/);
  });

  test('reports a bug that was not found, with exit code 1', async () => {
    const typed = `bugs --bug ${elusive.name} --max-runs ${elusive.seed - 1}`;
    const missed = await sandbox.json<Hunt>(typed);
    expect(missed.code).toBe(1);
    expect(missed.result.bugs).toEqual([
      expect.objectContaining({ found: false, checker: null, seed: null, operations: 0, replay: null }),
    ]);
    const { out } = await sandbox.run(typed);
    expect(out).toMatch(/NOT FOUND/);
    expect(out).toContain('0 of 1 planted bug found');
  });

  test('gives a bug without options the runs of a campaign', async () => {
    // Only the variant of this target has a single node, so the default options never show the bug.
    const alone = IDS_TARGET.replace('random, clock }', 'random, clock, peers }');
    sandbox.write('alone.mjs', alone.replace("bug === 'throws'", "bug === 'throws' && peers.length === 0"));
    const { code, result } = await sandbox.json<Hunt>('bugs ./alone.mjs --bug throws --max-runs 3 --jobs 1');
    expect([code, result.bugs]).toMatchObject([0, [{ found: true, seed: number }]]);
    expect((await sandbox.run(result.bugs[0]?.replay?.replace('npx --no-install harness ', '') ?? '')).code).toBe(1);
  });

  test('does not count a drawn run that also fails without the bug', async () => {
    sandbox.write('broken.mjs', IDS_TARGET.replace("bug === 'throws'", 'true'));
    const { code, out } = await sandbox.run('bugs ./broken.mjs --bug throws --max-runs 2 --jobs 1');
    expect([code, out]).toEqual([1, expect.stringMatching(/NOT FOUND.*fails without any planted bug/s)]);
  });

  test('counts the bugs that an interruption left out', async () => {
    const { code, out } = await sandbox.run('bugs raft', { interrupted: AbortSignal.abort('SIGINT') });
    expect(code).toBe(130);
    const all = targets.raft.bugs.length;
    expect(out).toMatch(new RegExp(`^0 of 0 planted bugs found in \\S+ ms; interrupted before the other ${all}\n$`));
    const { result } = await sandbox.json('bugs raft', { interrupted: AbortSignal.abort('SIGINT') });
    expect(result.valid).toBe('unknown');
  });
});
