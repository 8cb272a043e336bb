/**
 * The fuzzer detects defects of the checker. Each rule of the search is broken in turn. Most defects are found within
 * some thousand histories, and the others with a history that a longer run found. `npm run fuzz checker -- --broken`
 * searches for all of them.
 */
import { describe, expect, test } from 'vitest';
import type { Vocabulary } from '../../../../histories/op.ts';
import type { RegisterOps } from '../../../../histories/vocabularies.ts';
import type { Validity } from '../../../checker.ts';
import { checkOperations } from '../../../linearizable/check.ts';
import { type Core, RULES } from '../../../linearizable/core.ts';
import { coreFromFile } from '../../../linearizable/platform.ts';
import type { Model } from '../../../models/model.ts';
import { casRegister } from '../../../models/registers.ts';
import { type Line, operationsFrom } from '../../operations.ts';
import { compileMutant, type Mutation, modelsWithWrongHints, mutations } from './broken.ts';
import { fuzz } from './jobs.ts';

type Ops = Line<RegisterOps>;
const wrote = (value: number, call: number, end: number): Ops => ['write', { value }, { value }, call, end];
const read = (value: number, call: number, end: number): Ops => ['read', {}, { value }, call, end];

/** Returns the verdict of the search with only these rules. */
function verdictOn<V extends Vocabulary, S>(model: Model<V, S>, rules: number, lines: readonly Line<V>[]) {
  return async (core: Core): Promise<Validity> =>
    (await checkOperations(operationsFrom<V>(lines), model, { core, algorithm: 'jit', rules })).valid;
}

/** Defects that random histories rarely reveal. Each one makes this legal history illegal. */
const rare: { readonly [mutation: string]: (core: Core) => Promise<Validity> } = {
  // The third write absorbs the second, but the search remembers this configuration from a visit in which nothing could
  // be absorbed.
  MEMO_IGNORES_ABSORPTION: verdictOn(casRegister, RULES.absorption | RULES.lookahead, [
    wrote(0, 0, 0),
    wrote(1, 0, 1),
    wrote(0, 1, 1),
    read(1, 2, 2),
  ]),
  // The write of unknown outcome does not change the value 1, but it can absorb the write of 2, which must come before
  // the cas.
  OPTIONAL_UNCHANGED_IS_USELESS: verdictOn(casRegister, RULES.absorption, [
    wrote(1, 0, 1),
    ['write', { value: 1 }, undefined, 2],
    wrote(2, 3, 10),
    ['cas', { from: 1, to: 3 }, { from: 1, to: 3, applied: true }, 4, 9],
    read(3, 11, 12),
  ]),
};

/** Four times what the slowest defect needs today, because the order of the search may change. */
const MAX_HISTORIES = 50_000;

describe('detects a broken rule', async () => {
  test.each(await mutations())('$name', async (mutation: Mutation) => {
    const mutant = await compileMutant(mutation);
    const referenceCore = await coreFromFile();
    const verdict = rare[mutation.name];
    if (verdict) {
      expect(await verdict(referenceCore)).toBe(true);
      expect(await verdict(mutant)).toBe(false);
    } else {
      const { found } = await fuzz({ seed: 1, from: 0, to: MAX_HISTORIES }, { core: mutant, referenceCore });
      expect(found).toBeDefined();
    }
  });
});

describe('detects a wrong hint', () => {
  test.each(modelsWithWrongHints)('$name', async (model) => {
    const core = await coreFromFile();
    const { found } = await fuzz({ seed: 1, from: 0, to: MAX_HISTORIES }, { core, subjects: [model] });
    expect(found).toBeDefined();
  });
});
