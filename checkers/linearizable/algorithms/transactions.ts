/** Decides transactions on lists, registers and bank accounts. The inference is in checkers/isolation. */

import type { Operation } from '../../../histories/op.ts';
import type { Balances, BankOps, Key, ListAppendOps, TxnRegisterOps } from '../../../histories/vocabularies.ts';
import { type Found, strictOrder } from '../../isolation/strict-order.ts';
import { exactSum } from '../../models/counter.ts';
import { txnValueText as text } from '../../models/transactions.ts';
import { timelineOf } from '../timeline.ts';
import { type Algorithm, type Decision, legal, undecided } from './algorithm.ts';

export const listAppendDependencies: Algorithm<ListAppendOps> = {
  name: 'txn-dependencies',
  source: 'Kingsbury, Alvaro: Elle (PVLDB 14(3), 2020), sections 4 and 5; Adya (1999) for the graph',
  complexity: 'O(n + total length of all reads)',
  condition: 'No element is appended twice to one key.',
  decide(operations, scratch) {
    return decisionOf(strictOrder(operations, scratch?.timeline ?? timelineOf(operations), 'list'));
  },
};

function decisionOf(found: Found): Decision {
  if (found.kind === 'order') return legal(found.order);
  if (found.kind === 'ambiguous') return { decision: 'undecided', because: found.because, isFinal: true };
  if (found.kind === 'given-up') return undecided('Too many orders of writes are possible.');
  return { decision: 'illegal', because: found.because, operations: found.transactions, isExplained: true };
}

const about = {
  name: 'txn-versions',
  source:
    'Biswas, Enea: On the complexity of checking transactional consistency (OOPSLA 2019); saturation as in Tan et al.: Cobra (OSDI 2020)',
  complexity: 'O(n log n) for most histories; the question is NP-complete',
  condition: 'No value is written twice to one key.',
} as const;

/** Elle's rw-register tests: all registers begin unset, and each value is written once. */
export const unsetRegisters: Algorithm<TxnRegisterOps> = {
  ...about,
  decide(operations, scratch) {
    return decisionOf(strictOrder(operations, scratch?.timeline ?? timelineOf(operations), 'unset'));
  },
};

/**
 * Knossos' multi-register tests: registers can begin with any value, even one that is written later, so a read may have
 * seen that. An order found here proves the history legal; otherwise the search decides.
 */
export const registersOfAnyValue: Algorithm<TxnRegisterOps> = {
  ...about,
  onlyProvesLegal: true,
  decide(operations, scratch) {
    const found = strictOrder(operations, scratch?.timeline ?? timelineOf(operations), 'any');
    if (found.kind === 'order') return legal(found.order);
    return undecided('because' in found ? found.because : 'Too many orders of writes are possible.');
  },
};

/**
 * Refutes histories of a bank, whatever the initial balances are: transfers keep the total, so all reads of all
 * accounts must have the same total. The search decides whether the balances follow from the transfers.
 */
export const bankTotals: Algorithm<BankOps> = {
  name: 'bank-totals',
  source:
    'Kingsbury: jepsen.tests.bank, whose checker compares totals; a transfer does not change the sum of its two accounts',
  complexity: 'O(n)',
  condition: 'Only refutes: some total must be wrong, or some balance missing.',
  decide(operations) {
    const closed = closedUnder(operations);
    let first: { readonly at: number; readonly total: number } | undefined;
    for (const [at, operation] of operations.entries()) {
      if (operation.f !== 'read' || operation.outcome !== 'ok') continue;
      const { balances } = operation.output;
      const missing = balances.find(([, balance]) => balance === null);
      if (missing !== undefined)
        return refuted(`${name(operation)} found no balance in account ${text(missing[0])}.`, [at]);
      if (!closed(balances)) continue;
      const total = balances.reduce((sum, [, balance]) => exactSum(sum, balance ?? 0), 0);
      first ??= { at, total };
      if (total === first.total) continue;
      const other = operations[first.at];
      const before = other === undefined ? '' : name(other);
      return refuted(
        `${name(operation)} found a total of ${total} and ${before} one of ${first.total}, but transfers do not change the total.`,
        [first.at, at],
      );
    }
    return undecided('All totals are the same.');
  },
};

const name = ({ id }: Operation<BankOps>): string => `Read T${id}`;

const refuted = (because: string, operations: readonly number[]): Decision => ({
  decision: 'illegal',
  because,
  operations,
  isExplained: true,
});

/** Recognises reads of all accounts, because only their totals can be compared. */
function closedUnder(operations: readonly Operation<BankOps>[]): (balances: Balances) => boolean {
  const accounts = new Set<Key>();
  for (const operation of operations) {
    if (operation.f === 'transfer') accounts.add(operation.input.from).add(operation.input.to);
    else if (operation.outcome === 'ok') for (const [account] of operation.output.balances) accounts.add(account);
  }
  return (balances) => balances.length === accounts.size;
}
