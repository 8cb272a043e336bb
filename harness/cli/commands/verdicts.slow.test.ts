/** `harness verdicts`, with short claims about Raft that are defined here. */
import { describe, expect, test, vi } from 'vitest';
import type { Claim } from '../../../targets/target.ts';
import type { TriedClaim } from '../../search/trial.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

vi.mock(import('../../../targets/index.ts'), async (load) => {
  const original = await load();
  const short = { workload: 'register', options: { timeLimitSeconds: 1, nodes: 1 } };
  const violated = { verdict: 'violated', checker: 'invariants' } as const;
  const claims: readonly Claim[] = [
    { ...short, name: 'calm', claim: 'Calm is fine.', nemesis: 'none', expect: { verdict: 'holds' } },
    { ...short, name: 'alone', claim: 'Alone is fine.', nemesis: 'partition', expect: { verdict: 'holds' } },
    { ...short, name: 'wishful', claim: 'Calm is not fine.', nemesis: 'none', expect: violated },
    {
      ...short,
      name: 'un-synced',
      claim: 'Syncing is a waste.',
      nemesis: 'disk:lose-unsynced',
      bug: 'log-not-synced',
      options: { nemesisIntervalSeconds: 1, timeLimitSeconds: 30 },
      expect: violated,
    },
  ];
  const quiet = { ...original.targets.raft, name: 'quiet', claims: [] };
  return {
    ...original,
    targets: { raft: { ...original.targets.raft, claims }, quiet, etcd: original.targets.etcd },
  } as unknown as typeof original;
});

const sandbox = new Sandbox();

interface Trials {
  readonly claims: readonly TriedClaim[];
}

describe('harness verdicts', () => {
  test('exits with 0 if all claims are as expected, and prints counts and a replay line', async () => {
    const { code, result } = await sandbox.json<Trials>('verdicts raft --claim calm --claim un-synced --seeds 2');
    expect(code).toBe(0);
    expect(result).toMatchObject({ all: 2, seeds: 2 });
    expect(result.claims.map(({ name }) => name)).toEqual(['calm', 'un-synced']);
    const [calm, unSynced] = result.claims;
    expect(calm).toMatchObject({
      target: 'raft',
      claim: 'Calm is fine.',
      expected: 'holds',
      checker: null,
      observed: 'holds',
      asExpected: true,
      runs: 2,
      valid: 2,
      invalid: 0,
      unknown: 0,
      seed: null,
      shown: null,
      replay: 'npx --no-install harness test --seed 1 --nodes 1 --time-limit 1',
      plan: { workload: 'register', nemesis: 'none', settings: {}, seed: 1 },
    });
    expect(unSynced).toMatchObject({
      expected: 'violated',
      checker: 'invariants',
      observed: 'violated',
      asExpected: true,
    });
    expect(unSynced?.shown).toMatchObject({ seed: unSynced?.seed, checker: 'invariants', verdict: { valid: false } });
    const again = await sandbox.json(unSynced?.replay.replace('npx --no-install harness ', '') ?? '');
    expect(again.result.checkers.invariants).toMatchObject({ because: unSynced?.shown?.verdict.because });
  });

  test('--fail-fast ends the runs of a claim after its first violation', async () => {
    const words = 'verdicts raft --claim calm --claim un-synced --seeds 12 --jobs 1 --fail-fast';
    const [calm, unSynced] = (await sandbox.json<Trials>(words)).result.claims;
    expect(calm).toMatchObject({ runs: 12, observed: 'holds' });
    expect(unSynced).toMatchObject({ runs: unSynced?.seed, observed: 'violated', invalid: 1 });
  });

  test('leaves out claims about real systems, unless their target is named', async () => {
    expectRefusal(await sandbox.run('verdicts --claim etcd-lock-excludes'), 'unknown claim etcd-lock-excludes');
  });

  test('exits with 1 if a claim is not as expected, and explains it', async () => {
    const { code, out } = await sandbox.run('verdicts --claim alone --claim calm --claim wishful --seeds 2 --seed 5');
    expect(code).toBe(1);
    const [head, ...rows] = out.split('\n').slice(0, 4);
    expect(head).toMatch(/^claim +expected +observed +valid +invalid +unknown +seed$/);
    expect(rows).toEqual([
      expect.stringMatching(/^calm +holds +holds +2 +0 +0 +-$/),
      expect.stringMatching(/^alone +holds +unknown +0 +0 +2 +-$/),
      expect.stringMatching(/^wishful +violated +holds +2 +0 +0 +-$/),
    ]);
    const text = out.replaceAll(/\s+/g, ' ');
    expect(text).toContain(
      'alone not as expected Alone is fine. raft, workload register, nemesis partition: unknown in',
    );
    expect(text).toContain('unknown in 2 of 2 runs, which does not count as valid seed 5, nemesis: ');
    expect(text.replaceAll(' \\ ', ' ')).toContain(
      'harness test --seed 5 --nemesis partition --nodes 1 --time-limit 1',
    );
    expect(text).toMatch(/1 of 3 claims as expected, with 2 seeds each, in [^;]+; not as expected: alone, wishful $/);
  });

  test('counts the claims that an interruption left out', async () => {
    const { code, out } = await sandbox.run('verdicts raft', { interrupted: AbortSignal.abort('SIGINT') });
    expect(code).toBe(130);
    expect(out).toMatch(
      /^0 of 0 claims as expected, with 50 seeds each, in \S+ ms;\s+interrupted\s+before\s+the\s+other\s+4\n$/,
    );
  });

  test.each(['', '--claim calm'])('refuses a target without claims: %j', async (flags) => {
    expectRefusal(await sandbox.run(`verdicts quiet ${flags}`), 'target quiet has no claims: add some in its field');
  });

  test('uses only its own flags from a configuration file, and its replay lines ignore the file', async () => {
    sandbox.write('harness.config.json', '{ "seeds": 1, "nodes": 3, "seed": 77, "jobs": 1 }');
    const { result } = await sandbox.json<Trials>('verdicts --claim calm');
    expect(result).toMatchObject({ seeds: 1, claims: [{ runs: 1, plan: { nodes: 1, seed: 1 } }] });
    expect(result.claims[0]?.replay).toMatch(/ --no-config$/);
  });
});
