/**
 * Random invocations for tests of all built-in models, and of one nondeterministic model. Their domains are so small
 * that values often repeat.
 */
import type { Vocabulary } from '../../../histories/op.ts';
import { appendList } from '../../models/append-list.ts';
import { consensus } from '../../models/consensus.ts';
import { counter } from '../../models/counter.ts';
import type { AnyModel } from '../../models/index.ts';
import { kv } from '../../models/kv.ts';
import {
  fencedLock,
  fencedMutex,
  mutex,
  ownerAwareMutex,
  reentrantFencedMutex,
  reentrantMutex,
  semaphore,
} from '../../models/locks.ts';
import type { Model } from '../../models/model.ts';
import { fifoQueue, priorityQueue, stack, unorderedQueue } from '../../models/queues.ts';
import { casRegister, register, registerWithExists } from '../../models/registers.ts';
import { gSet, mutableSet, set } from '../../models/sets.ts';
import { bank, listAppend, multiRegister, rwRegister } from '../../models/transactions.ts';
import { uniqueIds } from '../../models/unique-ids.ts';
import * as containers from './draws/containers.ts';
import * as locks from './draws/locks.ts';
import * as registers from './draws/registers.ts';
import * as transactions from './draws/transactions.ts';
import type { Draw } from './oracle.ts';

export * from './draws/containers.ts';
export * from './draws/locks.ts';
export * from './draws/registers.ts';

export type CoinOps = { toss: { input: null; output: null }; look: { input: null; output: number } };

/** A toss adds 1 or 2, modulo 4. Its output does not say which one; only a look shows the state. */
export const coin: Model<CoinOps, number> = {
  name: 'coin',
  summary: 'A counter that each toss moves on by one or two.',
  fs: ['toss', 'look'],
  init: () => 0,
  step(state, operation) {
    if (operation.f === 'toss') return [(state + 1) % 4, (state + 2) % 4];
    return operation.outcome === 'info' || operation.output === state ? [state] : [];
  },
  key: String,
  describe: ({ f }) => f,
};

const drawCoin: Draw<CoinOps> = {
  input: (random) => ({ f: random.pick(['toss', 'look'] as const), input: null }),
  outputs: (f) => (f === 'toss' ? [null] : [0, 1, 2, 3]),
};

/** A model with its random invocations. */
export interface DrawnModel {
  readonly model: AnyModel;
  readonly draw: Draw<Vocabulary>;
}

function drawn<V extends Vocabulary, S>(model: Model<V, S>, draw: Draw<V>): DrawnModel {
  return { model: model as unknown as AnyModel, draw: draw as unknown as Draw<Vocabulary> };
}

export const allDrawnModels: readonly DrawnModel[] = [
  drawn(register, registers.drawReadWrite),
  drawn(registerWithExists, registers.drawExistence),
  drawn(casRegister, registers.drawRegister),
  drawn(casRegister, registers.drawAnswers),
  drawn(multiRegister, transactions.drawMultiRegister),
  drawn(rwRegister, transactions.drawRwRegister),
  drawn(listAppend, transactions.drawListAppend),
  drawn(bank, transactions.drawBank),
  drawn(kv, registers.drawKv),
  drawn(counter, containers.drawCounter),
  drawn(set, containers.drawSet),
  drawn(gSet, containers.drawGrowOnlySet),
  drawn(mutableSet, containers.drawMutableSet),
  drawn(fifoQueue, containers.drawQueue),
  drawn(unorderedQueue, containers.drawQueue),
  drawn(stack, containers.drawStack),
  drawn(priorityQueue, containers.drawPriorityQueue),
  drawn(appendList, containers.drawAppendList),
  drawn(mutex, locks.drawLock),
  drawn(ownerAwareMutex, locks.drawLock),
  drawn(reentrantMutex, locks.drawLock),
  drawn(semaphore(2), locks.drawSemaphore),
  drawn(semaphore(3), locks.drawSemaphore),
  drawn(fencedLock, locks.drawFencedLock),
  drawn(fencedMutex, locks.drawFencedMutex),
  drawn(reentrantFencedMutex, locks.drawFencedMutex),
  drawn(uniqueIds, containers.drawUniqueIds),
  drawn(consensus, containers.drawConsensus),
  drawn(coin, drawCoin),
];
