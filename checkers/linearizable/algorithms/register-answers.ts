/**
 * Lets the algorithms for plain registers judge writes and cas that say what they found. Each becomes a plain operation
 * that is legal wherever it is, so a violation holds for the history itself. A legal order counts only if it explains
 * all answers, because no plain operation says "there was some value".
 */
import type { Operation } from '../../../histories/op.ts';
import type { RegisterOps } from '../../../histories/vocabularies.ts';
import { casRegister, previousOf, valueSeenBy } from '../../models/registers.ts';
import { outOfRange } from '../../out-of-range.ts';
import { CheckerScratch } from '../scratch.ts';
import { type Algorithm, undecided } from './algorithm.ts';

export const withAnswers = (algorithm: Algorithm<RegisterOps>): Algorithm<RegisterOps> => ({
  ...algorithm,
  decide(operations, scratch) {
    if (!operations.some(previousOf)) return algorithm.decide(operations, scratch);
    const plain = operations.map(plainOf);
    const decided = algorithm.decide(plain, new CheckerScratch(plain, scratch?.arrays));
    if (decided.decision !== 'legal') return decided;
    let state = casRegister.init();
    for (const at of decided.order) {
      const [next] = casRegister.step(state, operations[at] ?? outOfRange());
      if (next === undefined) return undecided('The order that was tried does not explain what an operation found.');
      state = next;
    }
    return decided;
  },
});

/** A write that found 3 is a cas from 3, and a refused cas that found 3 is a read of 3. */
function plainOf(operation: Operation<RegisterOps>): Operation<RegisterOps> {
  const from = previousOf(operation) && valueSeenBy(operation);
  if (from === undefined || operation.outcome !== 'ok') return operation;
  if (casRegister.readonly?.(operation)) return { ...operation, f: 'read', input: {}, output: { value: from } };
  if (operation.f !== 'write') return operation;
  const swap = { from, to: operation.input.value, applied: true };
  return { ...operation, f: 'cas', input: swap, output: swap };
}
