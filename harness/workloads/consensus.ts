/**
 * The consensus workload: clients propose values for decisions, one for each key. All of them must get the same answer,
 * and it must be one of the proposed values.
 */
import { linearizable } from '../../checkers/linearizable/index.ts';
import { consensus as model } from '../../checkers/models/consensus.ts';
import type { Invocation } from '../../histories/op.ts';
import type { ConsensusOps } from '../../histories/vocabularies.ts';
import { repeat, unfold } from '../generators/basic.ts';
import { sequence } from '../generators/composition.ts';
import { rotatingKeys } from '../generators/keys.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { finalValue, hasWorked, retryIf, retryUntilOk } from './ending.ts';
import { withKeys } from './final-keys.ts';
import type { Workload } from './workload.ts';

/** After a decision, everybody gets the same answer for ever. So a key is interesting only for its first operations. */
const MOST_OPS_PER_KEY = 12;
const PROPOSALS = 0.7;

export interface ConsensusOptions {
  /** Default: `consensus`. */
  readonly name?: string;
}

/** Proposals for decisions, of which there is one for each key. */
export const consensus = ({ name = 'consensus' }: ConsensusOptions = {}): Workload<ConsensusOps> => ({
  name,
  summary: 'Clients propose values: for each key, all of them must get the same one.',
  inputs: ({ fields, key, name: value }) => ({ propose: fields({ key, value }), learn: fields({ key }) }),
  model: model.name,
  independent: { reads: ['learn'] },
  ...withKeys('learn', ['propose'], { write: (key, { value }) => ({ f: 'propose', value: { key, value } }) }),
  generator({ keyCount, opsPerKey }) {
    const count = Math.min(opsPerKey, MOST_OPS_PER_KEY);
    return rotatingKeys<Invocation<ConsensusOps>>({
      keyCount,
      opsPerKey: count,
      generatorOf: (key) =>
        unfold<number, Invocation<ConsensusOps>>(key * count + 1, {
          next: (value, { random }) =>
            random.chance(PROPOSALS)
              ? { op: { f: 'propose', value: { key, value } }, state: value + 1 }
              : { op: { f: 'learn', value: { key } }, state: value },
        }),
      keyOf: (op) => op.value.key,
    });
  },
  finalGenerator: ({ history = [] }) =>
    clients(eachThread(sequence(retryUntilOk(finalProposals), retryIf(hasWorked(history, 'learn'), finalLearning)))),
  checkers: ({ bounds }) => [linearizable(model, bounds)],
});

const finalLearning = repeat<Invocation<ConsensusOps>>({ f: 'learn', value: { key: 'final' } });

/** All threads propose for the same key, so that they have to agree. */
const finalProposals = unfold<number, Invocation<ConsensusOps>>(0, {
  next: (attempt, _context, thread) => ({
    op: { f: 'propose', value: { key: 'final', value: finalValue(thread, attempt) } },
    state: attempt + 1,
  }),
});
