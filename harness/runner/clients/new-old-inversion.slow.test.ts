/**
 * Tests the smallest proof that R + W > N is not enough for linearizability. Without write-back, one read returns the
 * new value of a register, and a later read returns the old one. The witness consists of these two reads and one write.
 */
import { expect, test } from 'vitest';
import type { Witness } from '../../../checkers/linearizable/index.ts';
import { targets } from '../../definitions/names.ts';
import { claimPlan } from '../../search/trial.ts';
import { runTest } from '../run.ts';

test('finds a witness of three operations for a store without write-back', async () => {
  const claim = targets.quorum.claims?.find(({ name }) => name === 'without-write-back');
  if (claim === undefined) throw new Error('no such claim');
  let three: readonly string[] = [];
  for (let seed = 1; seed <= 10 && three.length === 0; seed++) {
    const { checkers } = await runTest(claimPlan('quorum', claim, seed), { store: null });
    const verdict = checkers.linearizable;
    if (verdict?.valid !== false) continue;
    const { minimal, operations } = verdict.witness as unknown as Witness;
    expect(minimal).toBe(true);
    if (operations.length === 3) three = operations.map(({ text }) => text);
  }
  expect(three.map((text) => text.split(' ')[0]).sort()).toEqual(['read', 'read', 'write']);
  expect(three.some((text) => text.endsWith('-> null'))).toBe(true);
});
