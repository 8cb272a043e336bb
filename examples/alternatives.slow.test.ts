/** The alternatives to consensus: their claims with a few seeds, and their planted bugs. The full run uses 50 seeds. */
import { fileURLToPath } from 'node:url';
import { type AnyWorkload, type HuntedBug, loadTarget, type Op, type TriedClaim } from 'consistency-harness';
import { describe, expect, test } from 'vitest';
import { Sandbox } from '../harness/testing/cli.ts';
import { reasonWithout } from '../harness/testing/sim/server/servers.ts';

interface Example {
  /** From this folder. Add it to `ALTERNATIVES` in .ci/full-run.sh, too. */
  readonly file: string;
  /** Enough to violate each claim that is expected to be violated. */
  readonly seeds: number;
  /** Why this machine cannot run it. */
  readonly obstacle?: string | undefined;
}

const EXAMPLES: readonly Example[] = [
  { file: 'two-generals/target.ts', seeds: 3 },
  { file: 'commit-wait/target.ts', seeds: 3 },
  { file: 'longest-chain/target.ts', seeds: 3 },
  { file: 'stake/target.ts', seeds: 3 },
  { file: 'crdts/target.ts', seeds: 4 },
  { file: 'hierarchy/target.ts', seeds: 3 },
  { file: 'saga/target.yaml', seeds: 5, obstacle: reasonWithout('postgres') },
];

const sandbox = new Sandbox();

for (const { file, seeds, obstacle } of EXAMPLES) {
  const path = fileURLToPath(new URL(file, import.meta.url));

  describe.skipIf(obstacle)(obstacle ?? file, () => {
    test('some claims hold, the others are violated, and each as expected', async () => {
      const { result } = await sandbox.json<{ claims: TriedClaim[] }>(`verdicts ${path} --seeds ${seeds} --fail-fast`);
      const verdicts = (field: 'observed' | 'expected') => result.claims.map((claim) => [claim.name, claim[field]]);
      expect(verdicts('observed')).toEqual(verdicts('expected'));
      expect(new Set(result.claims.map(({ observed }) => observed))).toEqual(new Set(['holds', 'violated']));
    });

    test('each planted bug is found', async () => {
      const { result } = await sandbox.json<{ bugs: HuntedBug[] }>(`bugs ${path} --seed 1`);
      expect(result.bugs).not.toEqual([]);
      expect(result.bugs.filter(({ found }) => !found)).toEqual([]);
    });
  });
}

test('copies of CRDTs that differ are a violation only after the healing and a quiet time', async () => {
  const cwd = fileURLToPath(new URL('.', import.meta.url));
  const harness = () => import('consistency-harness');
  const { workloads } = await loadTarget({ file: 'crdts/target.ts', cwd, harness });
  const [workload] = workloads as AnyWorkload[];
  const [convergence] = workload?.checkers({ keyCount: 1, opsPerKey: 1, settings: {}, nodes: 2, bounds: {} }) ?? [];
  const copies = { n1: { counter: 1, register: null, set: [] }, n2: { counter: 0, register: null, set: [] } };
  const healing = { index: 0, time: 0, process: 'nemesis', type: 'info', f: 'heal-all' } as const;
  const judge = async (phase: 'start' | 'done', seconds: number) => {
    const read = { time: seconds * 1e9, process: 0, f: 'copies' };
    const history: Op[] = [
      { ...healing, value: { phase } },
      { ...read, index: 1, type: 'invoke', value: null },
      { ...read, index: 2, type: 'ok', value: copies },
    ];
    return (await convergence?.check(history, new AbortController().signal))?.valid;
  };
  expect([await judge('done', 4), await judge('done', 1), await judge('start', 4)]).toEqual([
    false,
    'unknown',
    'unknown',
  ]);
});
