/** Checks that a share of all operations succeeds, whatever the faults. A share of 1 is total availability. */

import type { Op } from '../histories/op.ts';
import type { Checker } from './checker.ts';
import { mostFrequentError } from './exceptions.ts';
import { isRecoveryOver, underLoad } from './nemesis.ts';
import { unknown } from './unknown.ts';
import { invalid, operationAt, returned, shownWithCulprit, withMore } from './violation.ts';

export const okFraction = (least: number): Checker => ({
  name: 'ok-fraction',
  summary: 'The share of operations that succeeded is at least that of --availability.',
  async check(history) {
    // At the end clients retry what has failed, which would lower the share.
    const ends = (least === 1 ? history : underLoad(history)).filter(isCompletion);
    const others = ends.filter(({ type }) => type !== 'ok');
    const succeeded = ends.length - others.length;
    const fraction = ends.length === 0 ? 1 : succeeded / ends.length;
    const evidence = { figures: { okFraction: fraction } };
    const first = others[0] && operationAt(history, others[0].index);
    if (fraction >= least || first === undefined) return { valid: true, evidence };
    if (least < 1 && !isRecoveryOver(history)) {
      return { ...unknown('The run ended early, so its share of successes is not known.'), evidence };
    }
    const because =
      `Only ${succeeded} of ${ends.length} operations succeeded, but --availability ${least === 1 ? 'total' : least} ` +
      `asks for ${least === 1 ? 'all' : 'more'}: the first that did not was client ${first.process}'s, at ${returned(first)}.`;
    const operations = shownWithCulprit([first], ({ text }) => text);
    return { ...withMore(invalid('unavailable', because, { operations }), mostFrequentError(others).trim()), evidence };
  },
});

const isCompletion = ({ process, type }: Op): boolean => process !== 'nemesis' && type !== 'invoke';
